package io.walrus.metadata.spec;

import java.util.stream.Stream;

/** Several recoveries of one segment at the same time, checked in every reachable state. */
class RecoveryTest extends RulesTest {
    private static final String MODULE = "Recovery";

    @Override
    Model safety() throws Exception {
        return Model.read(MODULE, "Recovery.cfg");
    }

    @Override
    int statesMin() {
        return 100_000;
    }

    /** Without a lost disk, since each missing rule breaks its promise there too. */
    @Override
    Stream<World> quickWorlds() throws Exception {
        return Stream.of(new World(safety().with("MaxLostDisks", 0), 15_000));
    }

    @Override
    Stream<MissingRule> broken() {
        return Stream.of(
                new MissingRule("NothingIsCut", "SealedIsFrozen", "MaxForgetful", 0),
                new MissingRule("SealedCountStays", "CountCanBeHeld", "MaxForgetful", 0),
                new MissingRule("SealedIsAskedFirst", "AckedIsNeverLost", "MaxForgetful", 0),
                new MissingRule("SealEndsDoubt", "CountCanBeHeld", "MaxForgetful", 1));
    }
}
