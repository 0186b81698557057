package io.walrus.node.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.replica.DeletionQueue;
import io.walrus.node.storage.OpenStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.write.DurableQuorum;
import io.walrus.node.storage.write.ReplicaFeed;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.Stalls;
import io.walrus.node.task.SystemScheduler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A node that dies while retention deletes segments 1 and 2 has neither of them after its next
 * start, and all others. The cluster has decided on it before the first file goes.
 */
class RemovedSegmentsTest {

    private static final LeaseHolder SELF = new LeaseHolder(1, "store-1", 1);
    private static final int FIRST_LEFT = 3;

    @TempDir private Path dir;
    @TempDir private Path copies;

    private final FakeMetadata metadata = new FakeMetadata();
    private OpenStore open;

    /** How many tasks the store's workers still do before the process dies. */
    private int tasksLeft = Integer.MAX_VALUE;

    @BeforeEach
    void fourSegments() {
        metadata.apply(new MetadataCommand.FoundCluster("cluster", 1, 1));
        var node = new NodeMetadata(1, "h:1", "h", 1, "store-1", 1);
        metadata.apply(new MetadataCommand.RegisterNode(node, ""));
        metadata.apply(new MetadataCommand.CreateTopic("logs", Placement.single(1)));
        start();
        var replicas = new OneReplica(open.store());
        var rollover =
                new Rollover(
                        SELF,
                        metadata,
                        open.store(),
                        new NoCursors(),
                        replicas,
                        () -> Set.of(1),
                        new Stalls(new SystemScheduler("test-timer")));
        for (int number = 1; number <= FIRST_LEFT; number++) {
            TopicMetadata topic = metadata.view().topic("logs").orElseThrow();
            open.store()
                    .writers()
                    .openSegment(
                            StoredSegment.of(topic, number),
                            topic.epoch(),
                            DurableQuorum.of(1, List.of(1), 1),
                            ReplicaFeed.NONE);
            open.append(StoredSegment.of(topic, number), "entry");
            rollover.start(new SegmentId("logs", number)).toCompletableFuture().join();
        }
        TopicMetadata topic = metadata.view().topic("logs").orElseThrow();
        StoredSegment last = StoredSegment.of(topic, FIRST_LEFT + 1);
        open.store()
                .writers()
                .openSegment(
                        last, topic.epoch(), DurableQuorum.of(1, List.of(1), 1), ReplicaFeed.NONE);
        open.append(last, "entry");
        assertThat(numbers()).containsExactly(1, 2, 3, 4);
    }

    private void start() {
        open =
                OpenStore.in(
                        dir,
                        task -> {
                            if (tasksLeft-- > 0) {
                                task.run();
                            }
                        });
    }

    @AfterEach
    void close() {
        open.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void deathBetweenTwoDeletions(int deletions) {
        RemovedSegments before = removedSegments();
        decide();
        tasksLeft = deletions;
        before.onChange(ViewChange.whole(metadata.view()));
        tasksLeft = Integer.MAX_VALUE;
        assertThat(numbers()).hasSize(4 - deletions);

        open.close();
        start();
        removedSegments();

        assertThat(numbers()).containsExactly(3, 4);
    }

    /** The log has noted that a segment is gone, and its files are there in whole or in part. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void deathBeforeAllFilesAreGone(boolean isWhole) throws IOException {
        Path streams = dir.resolve("streams");
        copy(streams, copies);
        RemovedSegments before = removedSegments();
        decide();
        before.onChange(ViewChange.whole(metadata.view()));
        open.close();
        List<Path> left = list(streams);
        for (Path copied : list(copies)) {
            Path stream = streams.resolve(copied.getFileName());
            if (!left.contains(stream)) {
                Files.createDirectory(stream);
                if (isWhole) {
                    copy(copied, stream);
                }
            }
        }
        assertThat(list(streams)).hasSize(left.size() + 2);

        start();
        removedSegments();

        assertThat(numbers()).containsExactly(3, 4);
        assertThat(list(streams)).isEqualTo(left);
    }

    @Test
    void nothingIsDeletedBeforeTheClusterHasDecided() {
        removedSegments().onChange(ViewChange.whole(metadata.view()));

        assertThat(numbers()).containsExactly(1, 2, 3, 4);
    }

    /** A node that installs a snapshot of the metadata skips the views in between. */
    @Test
    void topicThatIsFirstSeenAfterItsRemovalIsSwept() {
        RemovedSegments removed = startingWith(ClusterMetadata.EMPTY);
        decide();
        assertThat(numbers()).containsExactly(1, 2, 3, 4);

        removed.onChange(ViewChange.whole(metadata.view()));

        assertThat(numbers()).containsExactly(3, 4);
    }

    /** As a node makes them at its start. */
    private RemovedSegments removedSegments() {
        return startingWith(metadata.view());
    }

    private RemovedSegments startingWith(ClusterMetadata view) {
        var removed =
                new RemovedSegments(
                        open.store(),
                        new OneReplica(open.store()),
                        new DeletionQueue(open.store(), new ManualScheduler(), () -> true),
                        System::nanoTime);
        removed.onChange(ViewChange.whole(view));
        return removed;
    }

    private void decide() {
        TopicMetadata topic = metadata.view().topic("logs").orElseThrow();
        var remove =
                new MetadataCommand.RemoveSegments(
                        "logs", topic.id(), FIRST_LEFT, metadata.view().retentionOf(topic));
        assertThat(metadata.apply(remove).isApplied()).isTrue();
    }

    private List<Integer> numbers() {
        return open.store().segments().stream().map(StoredSegment::number).sorted().toList();
    }

    private static List<Path> list(Path folder) throws IOException {
        try (Stream<Path> all = Files.list(folder)) {
            return all.sorted().toList();
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        for (Path one : list(from)) {
            Path copied = to.resolve(one.getFileName());
            Files.copy(one, copied);
            if (Files.isDirectory(one)) {
                copy(one, copied);
            }
        }
    }

    private static final class NoCursors implements Rollover.Cursors {
        @Override
        public CompletionStage<Void> freeze(StoredSegment segment) {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public void thaw(StoredSegment segment) {}
    }
}
