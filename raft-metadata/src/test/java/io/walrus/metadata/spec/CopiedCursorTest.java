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
                new MissingRule("CursorOnQuorumFirst", "DeliveredOnce", 1),
                new MissingRule("FencedTakesNoCursor", "DeliveredOnce", 1),
                new MissingRule("FurthestPlaceCounts", "DeliveredOnce", 1),
                new MissingRule("PlaceCountsInItsTerm", "NothingIsSkipped", 1),
                new MissingRule("LaterTermReplacesPlace", "DeliveredOnce", 1),
                new MissingRule("CursorWaitsForCounts", "DeliveredOnce", 1),
                new MissingRule("UnsurePlaceIsNoWitness", "DeliveredOnce", 1));
    }
}
