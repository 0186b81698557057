package io.walrus.metadata.spec;

import java.util.stream.Stream;

/** An unused segment moves between leaders without a seal. */
class UnusedSegmentTest extends RulesTest {

    @Override
    Model safety() throws Exception {
        return Model.read("UnusedSegment", "UnusedSegment.cfg");
    }

    @Override
    int statesMin() {
        return 1_000;
    }

    @Override
    Stream<MissingRule> broken() {
        return Stream.of(
                without("UseBeforeWrite", "UnusedIsEmpty"),
                without("UseNamesEpoch", "SingleWriter"),
                without("MoveRaisesEpoch", "SingleWriter"),
                without("MoveChecksState", "UnusedIsEmpty"));
    }

    private static MissingRule without(String rule, String promise) {
        return new MissingRule(rule, promise, "MaxEpoch", 2);
    }
}
