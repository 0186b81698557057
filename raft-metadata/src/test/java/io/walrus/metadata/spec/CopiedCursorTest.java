package io.walrus.metadata.spec;

import java.util.stream.Stream;

/** The shared cursor over two failovers, checked in every reachable state of a small world. */
class CopiedCursorTest extends RulesTest {
    private static final String MODULE = "CopiedCursor";

    @Override
    Model safety() throws Exception {
        return Model.read(MODULE, "CopiedCursor.cfg");
    }

    @Override
    int statesMin() {
        return 60_000;
    }

    @Override
    Stream<MissingRule> broken() {
        return Stream.of(
                new MissingRule("CursorOnQuorumFirst", "DeliveredOnce", "MaxForgetful", 0),
                new MissingRule("FencedTakesNoCursor", "DeliveredOnce", "MaxForgetful", 0),
                new MissingRule("FurthestPlaceCounts", "DeliveredOnce", "MaxForgetful", 0),
                new MissingRule("PlaceCountsInItsTerm", "NothingIsSkipped", "MaxForgetful", 0),
                new MissingRule("LaterTermReplacesPlace", "DeliveredOnce", "MaxForgetful", 0),
                new MissingRule("CursorWaitsForCounts", "DeliveredOnce", "MaxForgetful", 0),
                new MissingRule("UnsurePlaceIsNoWitness", "DeliveredOnce", "MaxForgetful", 1));
    }
}
