package io.walrus.node.observe.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.connection.TopicEnd;
import io.walrus.cli.connection.TopicStates;
import io.walrus.client.Place;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Compacted;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Loss;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.health.FakeNodeStatus;
import io.walrus.report.ReportJson;
import io.walrus.report.TopicState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** What clients compute from the STATE of a partition with a million folded segments. */
final class StateReportTest {
    private static final int SEGMENTS = 1_000_000;
    private static final int RUN = 1_000;
    private static final long ENTRIES = 1_000_000;
    private static final CursorPosition CURSOR = new CursorPosition(300_500, 7);
    private static final TopicState STATE = state();

    @Test
    void replyStaysSmall() {
        assertThat(ReportJson.write(STATE).encode().length()).isLessThan(2 << 20);
    }

    @Test
    void sizeLagAndRecentPlacesAreExact() {
        var end = new TopicEnd(new Place(SEGMENTS + 1, 0), STATE);
        int recent = StateReport.COUNTED_SEGMENTS_MAX;

        assertThat(STATE.hasHoles()).isFalse();
        assertThat(end.entries()).isEqualTo(SEGMENTS * ENTRIES);
        assertThat(end.entriesFrom(new Place(CURSOR.segment(), CURSOR.offset())))
                .isEqualTo((SEGMENTS + 1 - CURSOR.segment()) * ENTRIES - CURSOR.offset());
        assertThat(end.back((recent - 1) * ENTRIES)).isEqualTo(new Place(SEGMENTS + 2 - recent, 0));
    }

    @Test
    void oldRunsAreAbridgedUnlessTheyHoldTheStartOrACursor() {
        assertThat(List.of(1, 5_001, 5_500, 6_000, CURSOR.segment(), SEGMENTS))
                .filteredOn(segment -> TopicStates.isAbridged(STATE, segment))
                .containsExactly(5_001, 5_500, 6_000);
    }

    private static TopicState state() {
        var rows = new ArrayList<SegmentMetadata>();
        for (int first = 1; first <= SEGMENTS; first += RUN) {
            var parts = new ArrayList<Compacted.Part>();
            for (int at = 0; at < RUN; at++) {
                parts.add(new Compacted.Part(first + at, at * ENTRIES));
            }
            rows.add(row(first, Optional.of(new Compacted(1, RUN * ENTRIES, 0, parts, true))));
        }
        rows.add(row(SEGMENTS + 1, Optional.empty()));
        var topic =
                new TopicMetadata(
                        "t",
                        1,
                        rows,
                        CursorPosition.START,
                        new TreeMap<>(Map.of("slow", CURSOR)),
                        ReadRule.AS_NODE);
        return new StateReport(ClusterMetadata.EMPTY, topic).build("t", new FakeNodeStatus());
    }

    /** Returns a folded segment, or else the open one. */
    private static SegmentMetadata row(int number, Optional<Compacted> run) {
        return new SegmentMetadata(
                number,
                OptionalLong.of((number - 1) * ENTRIES),
                run.isPresent() ? SegmentState.SEALED : SegmentState.OPEN,
                1,
                1,
                "s",
                1,
                List.of(0),
                run.stream().mapToLong(Compacted::records).findAny(),
                List.of("none"),
                Optional.empty(),
                false,
                Loss.NONE,
                run,
                run.map(
                        one ->
                                new RemoteCopy(
                                        "key", true, 1, 1, one.records(), 0, List.of(), false)));
    }
}
