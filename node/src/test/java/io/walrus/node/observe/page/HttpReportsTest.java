package io.walrus.node.observe.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.node.observe.event.EventLog;
import io.walrus.node.observe.health.FakeNodeStatus;
import io.walrus.node.observe.metrics.NodeMetrics;
import io.walrus.node.observe.status.ReaderLags;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** What the HTTP port tells, from a node with knobs. */
class HttpReportsTest {

    private final FakeNodeStatus status = new FakeNodeStatus();
    private final EventLog events = new EventLog(() -> 0);
    private final HttpReports reports =
            new HttpReports(
                    status,
                    new NodeMetrics(status, events),
                    events,
                    new ReaderLags(
                            status,
                            List::of,
                            () -> CompletableFuture.completedStage(List.of()),
                            partition ->
                                    CompletableFuture.failedStage(
                                            new IllegalStateException("not asked")),
                            (partition, entries, offset) ->
                                    CompletableFuture.completedStage(entries.lagAt(offset))),
                    () -> 0);

    @Test
    void eventsBetweenTwoSamplesAreReported() {
        status.view = after(ClusterMetadata.EMPTY, new MetadataCommand.FoundCluster("c", 1, 1));
        reports.sample();
        status.view =
                after(
                        after(
                                status.view,
                                new MetadataCommand.RegisterNode(
                                        new NodeMetadata(1, "h:1", "h", 1, "store", 1), "")),
                        new MetadataCommand.CreateTopic("events", Placement.single(1)));
        assertThat(reports.events(0)).contains("topic created with node 1 as its leader");
        assertThat(reports.lastEvent()).isEqualTo(2);
        assertThat(reports.live(0).toCompletableFuture().join())
                .contains("topic created with node 1 as its leader");
    }

    private static ClusterMetadata after(ClusterMetadata view, MetadataCommand command) {
        ClusterMetadata.Transition done = view.apply(command);
        assertThat(done.outcome().isApplied()).as("%s: %s", command, done.outcome()).isTrue();
        return done.next();
    }
}
