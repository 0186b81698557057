package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.ViewChange;
import io.walrus.node.task.DiskUsage;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Node 1 leads every topic at first, and node 2 none. */
final class ClusterLoadTest {
    private final ClusterLoad load = new ClusterLoad();
    private ClusterMetadata view = ClusterMetadata.EMPTY;

    @BeforeEach
    void twoNodes() {
        apply(new MetadataCommand.FoundCluster("c", 1, 1));
        for (int id = 1; id <= 2; id++) {
            apply(
                    new MetadataCommand.RegisterNode(
                            new NodeMetadata(id, "h:" + id, "h", id, "s" + id, 1), ""));
        }
        for (int topic = 0; topic < 4; topic++) {
            apply(
                    new MetadataCommand.CreateTopic(
                            "topic-" + topic, MetadataCommand.Placement.single(1)));
        }
        load.count();
    }

    @Test
    void countingTheChangesEqualsCountingEverything() {
        seal("topic-0", 100);
        seal("topic-1", 30);
        load.count();
        apply(
                new MetadataCommand.ChangeReplica(
                        new SegmentId("topic-0", 1),
                        view.topic("topic-0").orElseThrow().id(),
                        new Replica(2, "s2"),
                        true));
        seal("topic-2", 7);

        ClusterLoad.Sums sums = load.count();

        assertThat(sums.bytes()).isEqualTo(Map.of(1, 137L, 2, 100L));
        assertThat(sums.led()).isEqualTo(Map.of(1, 1L, 2, 3L));
        assertThat(sums.extra()).isEqualTo(1);
        load.onChange(ViewChange.whole(view));
        assertThat(load.count()).isEqualTo(sums);
    }

    @Test
    void topicsThatAreNotReportedAreNotVisited() {
        view =
                view.apply(
                                new MetadataCommand.CreateTopic(
                                        "unreported", MetadataCommand.Placement.single(2)))
                        .next();
        load.onChange(new ViewChange(view, Optional.of(Set.of("topic-0"))));

        assertThat(load.count().led()).isEqualTo(Map.of(1, 4L));
    }

    @Test
    void evenClusterIsRecognizedByItsSumsAlone() {
        var disks =
                Map.of(1, new DiskUsage(0, 10_000, 10_000), 2, new DiskUsage(0, 10_000, 10_000));
        seal("topic-0", 100);
        seal("topic-1", 100);
        assertThat(new SegmentBalance(load.count(), 2, Set.of(1, 2), disks, 0).mayReceive())
                .isTrue();

        seal("topic-0", 190);
        ClusterLoad.Sums sums = load.count();

        assertThat(new SegmentBalance(sums, 2, Set.of(1, 2), disks, 0).mayReceive()).isFalse();
        assertThat(LeaderBalance.successors(sums, 1, Set.of(1, 2))).isEmpty();
    }

    /** Seals the open segment with that size; node 2 leads the next one. */
    private void seal(String topic, long bytes) {
        SegmentMetadata open = view.topic(topic).orElseThrow().lastSegment();
        var id = new SegmentId(topic, open.number());
        var seal =
                new MetadataCommand.RollOver(
                        id,
                        open.epoch(),
                        open.leaderStore(),
                        1,
                        CursorPosition.START,
                        MetadataCommand.Placement.single(2));
        apply(new MetadataCommand.SealWithSize(seal, id, new SegmentSize(1, bytes, 1, 1)));
    }

    private void apply(MetadataCommand command) {
        ClusterMetadata before = view;
        view = before.apply(command).next();
        load.onChange(ViewChange.of(before, command, view));
    }
}
