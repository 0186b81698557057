package io.walrus.node.segment;

import static io.walrus.node.task.PartTickers.tickerOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.replica.DeletionQueue;
import io.walrus.node.storage.OpenStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.Stalls;
import io.walrus.node.task.SystemScheduler;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The store follows the view, told which topics have changed or not. */
class SegmentReconcilerTest {

    private static final LeaseHolder SELF = new LeaseHolder(1, "store-1", 1);

    @TempDir private Path dir;

    private final FakeMetadata metadata = new FakeMetadata();

    private OpenStore open;
    private SegmentReconciler reconciler;
    private RemovedSegments removed;
    private final ManualScheduler scheduler = new ManualScheduler();

    @BeforeEach
    void oneNode() {
        metadata.apply(new MetadataCommand.FoundCluster("cluster", 1, 1));
        var node = new NodeMetadata(1, "h:1", "h", 1, "store-1", 1);
        metadata.apply(new MetadataCommand.RegisterNode(node, ""));
        open = OpenStore.in(dir, Runnable::run);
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
        var deletions = new DeletionQueue(open.store(), scheduler, () -> false);
        removed = new RemovedSegments(open.store(), replicas, deletions, scheduler::nanoTime);
        reconciler = new SegmentReconciler(SELF, open.store(), rollover, replicas, removed);
        open.store()
                .writers()
                .onDemand(
                        new SegmentOpener(
                                SELF,
                                metadata,
                                open.store(),
                                rollover,
                                replicas,
                                reconciler,
                                topic -> false));
        reconciler.onChange(ViewChange.whole(metadata.view()));
        removed.onChange(ViewChange.whole(metadata.view()));
    }

    @AfterEach
    void close() {
        open.close();
    }

    private void create(String topic) {
        metadata.apply(new MetadataCommand.CreateTopic(topic, Placement.single(1)));
    }

    private void delete(String topic) {
        long id = metadata.view().topic(topic).orElseThrow().id();
        metadata.apply(new MetadataCommand.DeleteTopic(topic, id));
    }

    private void told(String... topics) {
        var change = new ViewChange(metadata.view(), Optional.of(Set.of(topics)));
        reconciler.onChange(change);
        removed.onChange(change);
        scheduler.advance(1_000);
    }

    @Test
    void newTopicHasNoWriterAndNoStream() {
        create("a");

        told("a");

        assertThat(open.store().writers().isWritable(firstOf("a"))).isFalse();
        assertThat(open.store().topics()).isEmpty();
        assertThat(open.store().writers().openCounts().getCount()).isEqualTo(1);
    }

    @Test
    void streamThatReappearsAfterTheDeletionIsDroppedAgain() {
        create("a");
        told("a");
        StoredSegment gone = firstOf("a");
        delete("a");
        told("a");
        open.store()
                .replicas()
                .store(gone, 0, List.of(ByteBuffer.allocate(8)), Instant.EPOCH)
                .toCompletableFuture()
                .join();
        assertThat(open.store().topics()).contains(gone.topic());

        tickerOf(removed).tick();

        assertThat(open.store().topics()).isEmpty();
    }

    /** Only a listing of all streams can find the segment that no view has named. */
    @Test
    void largeNodeDeletesATopicWithoutListingItsStreamsAndFindsLeftoversLater() {
        String[] topics = IntStream.range(0, 3_000).mapToObj(i -> "t" + i).toArray(String[]::new);
        List.of(topics).forEach(this::create);
        told(topics);
        write("t0");
        StoredSegment unnamed = firstOf("t0").topic().segment(9);
        open.store()
                .replicas()
                .store(unnamed, 0, List.of(ByteBuffer.allocate(8)), Instant.EPOCH)
                .toCompletableFuture()
                .join();

        delete("t0");
        told("t0");
        tickerOf(removed).tick();
        assertThat(open.store().segments()).containsExactly(unnamed);

        scheduler.advance(20_000);
        tickerOf(removed).tick();
        assertThat(open.store().segments()).isEmpty();
    }

    private StoredSegment firstOf(String topic) {
        return StoredSegment.of(metadata.view().topic(topic).orElseThrow(), 1);
    }

    private void write(String topic) {
        open.store().writers().ensureWritable(firstOf(topic)).toCompletableFuture().join();
        open.append(firstOf(topic), "entry");
    }

    @Test
    void aTopicThatIsGoneIsDropped() {
        create("a");
        told("a");
        write("a");
        StoredTopic gone = StoredTopic.of(metadata.view().topic("a").orElseThrow());
        assertThat(open.store().topics()).contains(gone);
        delete("a");
        told("a");
        assertThat(open.store().topics()).doesNotContain(gone);
    }

    @Test
    void theNextLifeOfATopicIsOpenedWhereTheEarlierOneIsDropped() {
        create("a");
        told("a");
        write("a");
        StoredTopic gone = StoredTopic.of(metadata.view().topic("a").orElseThrow());
        delete("a");
        create("a");
        told("a");
        write("a");
        StoredTopic next = StoredTopic.of(metadata.view().topic("a").orElseThrow());
        assertThat(open.store().topics()).contains(next).doesNotContain(gone);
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
