package io.walrus.node.observe.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.SegmentId;
import io.walrus.node.observe.event.EventLog;
import io.walrus.node.observe.health.FakeNodeStatus;
import io.walrus.node.storage.engine.AppendOutcome;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeMetricsTest {

    private final NodeMetrics metrics =
            new NodeMetrics(new FakeNodeStatus(), new EventLog(() -> 0));

    @Test
    void appendMovedToTheNextSegmentIsNotCountedAsFailed() {
        metrics.notAppended(new AppendOutcome.NotHere(new SegmentId("events", 1), "it is full"));
        assertThat(failures()).endsWith(" 0.0");

        metrics.notAppended(new AppendOutcome.Refused("the disk is full", true));
        metrics.notAppended(new AppendOutcome.Unknown("a sync failed"));
        assertThat(failures()).endsWith(" 2.0");
    }

    private String failures() {
        return metrics.page(List.of(), List.of(), List.of())
                .lines()
                .filter(line -> line.startsWith("walrus_appends_failed_total"))
                .findFirst()
                .orElseThrow();
    }
}
