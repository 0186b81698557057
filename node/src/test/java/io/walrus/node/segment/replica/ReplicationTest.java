package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.FakeMetadata;
import io.walrus.node.storage.OpenStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.write.DurableQuorum;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Stalls;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The metadata may name a node as the leader before it has begun to lead, and after that. */
final class ReplicationTest {

    private static final LeaseHolder SELF = new LeaseHolder(1, "s1", 1);

    @TempDir private Path dir;

    private final FakeMetadata metadata = new FakeMetadata();

    @Test
    void cursorIsNotMovedOnThisNodeAlone() {
        metadata.apply(new MetadataCommand.FoundCluster("cluster", 3, 2));
        for (int id = 1; id <= 3; id++) {
            var node = new NodeMetadata(id, "h:" + id, "h", id, "s" + id, 1);
            metadata.apply(new MetadataCommand.RegisterNode(node, ""));
        }
        var placement = new Placement(1, List.of(1, 2, 3));
        metadata.apply(new MetadataCommand.CreateTopic("events", placement));
        try (OpenStore open = OpenStore.in(dir, Runnable::run)) {
            var replication =
                    new Replication(
                            SELF,
                            metadata,
                            open.store(),
                            null,
                            () -> Set.of(1),
                            new ManualScheduler(),
                            new Stalls(new ManualScheduler()),
                            new MemoryBudget(64 << 20));
            TopicMetadata topic = metadata.view().topic("events").orElseThrow();
            StoredSegment segment = StoredSegment.of(topic, 1);
            assertThat(move(replication, segment)).isCompletedExceptionally();

            SegmentMetadata known = topic.lastSegment();
            replication.open(segment, known, DurableQuorum.of(1, List.of(1, 2, 3), 2));
            replication.stop();
            assertThat(move(replication, segment)).isCompletedExceptionally();
            assertThat(open.store().cursors().position(segment.topic()).toCompletableFuture())
                    .isCompletedWithValue(CursorPosition.START);
        }
    }

    private static CompletableFuture<Void> move(Replication replication, StoredSegment segment) {
        return replication
                .moveCursor(segment.topic(), segment.number(), new CursorPosition(1, 1))
                .toCompletableFuture();
    }
}
