package io.walrus.metadata.spec;

import java.util.stream.Stream;

/** Replication and failover of one segment, checked in every reachable state of a small world. */
class CopiesTest extends RulesTest {
    private static final String MODULE = "Copies";

    @Override
    Model safety() throws Exception {
        return Model.read(MODULE, "Copies.cfg");
    }

    @Override
    int statesMin() {
        return 30_000;
    }

    @Override
    Stream<MissingRule> broken() {
        return Stream.of(
                new MissingRule("AckNeedsQuorum", "AckedIsNeverLost", "MaxForgetful", 0),
                new MissingRule("FenceEnough", "AckedIsNeverLost", "MaxForgetful", 0),
                new MissingRule("FencedRefusesAppends", "AckedIsNeverLost", "MaxForgetful", 0),
                new MissingRule("AnswerAfterForce", "AckedIsNeverLost", "MaxForgetful", 0),
                new MissingRule("PromiseIsDurable", "AckedIsNeverLost", "MaxForgetful", 0),
                new MissingRule("CountIsLongest", "AckedIsNeverLost", "MaxForgetful", 0),
                new MissingRule("CopyBeforeCommit", "SealedIsFrozen", "MaxForgetful", 0),
                new MissingRule("LostStoreDoesNotAnswer", "AckedIsNeverLost", "MaxForgetful", 0),
                new MissingRule("AckNeedsLeader", "AckedIsNeverLost", "MaxForgetful", 1),
                new MissingRule("UnsureIsNoWitness", "AckedIsNeverLost", "MaxForgetful", 1),
                new MissingRule("UnsureLengthCounts", "IntactCopyIsKept", "MaxForgetful", 1),
                new MissingRule("DoubtIsDurable", "AckedIsNeverLost", "MaxForgetful", 1));
    }
}
