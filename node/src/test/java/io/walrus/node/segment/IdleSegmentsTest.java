package io.walrus.node.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.replica.DeletionQueue;
import io.walrus.node.storage.OpenStore;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.Stalls;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Opening a segment on demand races with its rollover, and neither may lose an entry. */
class IdleSegmentsTest implements Rollover.Cursors {

    private static final LeaseHolder SELF = new LeaseHolder(1, "store-1", 1);

    private final FakeMetadata metadata = new FakeMetadata();
    private Set<Integer> live = Set.of(1, 2);
    private Function<StoredSegment, CompletionStage<Void>> whenFreezing =
            segment -> CompletableFuture.completedStage(null);
    private boolean isFrozen;
    private OpenStore open;
    private SegmentStore store;
    private Rollover rollover;

    @BeforeEach
    void start(@TempDir Path dir) {
        metadata.apply(new MetadataCommand.FoundCluster("cluster", 1, 1));
        register(1);
        register(2);
        assertThat(
                        metadata.apply(new MetadataCommand.UseFeatureLevel(FeatureLevel.BATCHES))
                                .isApplied())
                .isTrue();
        open = OpenStore.in(dir, Runnable::run);
        store = open.store();
        var replicas = new OneReplica(store);
        rollover =
                new Rollover(
                        SELF,
                        metadata,
                        store,
                        this,
                        replicas,
                        () -> live,
                        new Stalls(new ManualScheduler()));
        var reconciler =
                new SegmentReconciler(
                        SELF,
                        store,
                        rollover,
                        replicas,
                        new RemovedSegments(
                                store,
                                replicas,
                                new DeletionQueue(store, new ManualScheduler(), () -> true),
                                System::nanoTime));
        store.writers()
                .onDemand(
                        new SegmentOpener(
                                SELF,
                                metadata,
                                store,
                                rollover,
                                replicas,
                                reconciler,
                                topic -> false));
    }

    @AfterEach
    void close() {
        open.close();
    }

    @Test
    void segmentWithoutAWriterIsSealedInTheMetadataOnly() {
        StoredSegment first = create("a", 1);

        assertThat(rollover.start(first)).isCompleted();

        assertThat(known(first).count()).hasValue(0);
        assertThat(topic("a").lastSegment().isUnused()).isTrue();
        assertThat(store.segments()).isEmpty();
    }

    @Test
    void unusedSegmentMovesAndKeepsItsNumber() {
        StoredSegment second = unused("a");

        assertThat(rollover.start(second)).isCompleted();

        assertThat(topic("a").lastSegment().number()).isEqualTo(2);
        assertThat(known(second).leaderNode()).isEqualTo(2);
        assertThat(store.segments()).isEmpty();
        assertThat(isFrozen).isFalse();
    }

    @Test
    void unusedSegmentThatStaysOnThisNodeAcceptsEntriesAfterwards() {
        StoredSegment second = unused("a");
        live = Set.of(1);

        assertThat(rollover.start(second)).isCompleted();

        assertThat(store.writers().isTopicEnd(second, known(second).epoch())).isTrue();
        assertThat(store.writers().ensureWritable(second)).isCompleted();
        open.append(second, "entry");
    }

    @Test
    void unusedSegmentWithTooFewLiveReplicasMovesInsteadOfBeingUsed() {
        StoredSegment second = unused("a");
        register(3);
        metadata.apply(new MetadataCommand.SetReplicas("", 0, 2));
        metadata.apply(
                new MetadataCommand.BeginSeal(
                        second.id(),
                        known(second).epoch(),
                        Optional.of(new MetadataCommand.Placement(1, List.of(1, 3)))));
        assertThat(known(second).replicas()).containsExactly(1, 3);

        assertThat(store.writers().ensureWritable(second)).isCompletedExceptionally();

        assertThat(known(second).isUnused()).isTrue();
        assertThat(known(second).replicas()).containsExactlyInAnyOrder(1, 2);
    }

    @Test
    void writerWaitsUntilTheViewShowsThatTheSegmentIsUsed() {
        StoredSegment second = unused("a");
        metadata.way(FakeMetadata.Way.REQUEST_LOST);

        assertThat(store.writers().ensureWritable(second)).isCompletedExceptionally();
        assertThat(store.writers().isWritable(second)).isFalse();

        metadata.way(FakeMetadata.Way.GOOD);
        assertThat(store.writers().ensureWritable(second)).isCompleted();
        assertThat(known(second).isUnused()).isFalse();
    }

    @Test
    void segmentThatWasMovedUnnoticedGetsNoWriter() {
        StoredSegment second = unused("a");
        metadata.applyUnseen(takeOver(second, 2));

        assertThat(store.writers().ensureWritable(second)).isCompletedExceptionally();

        assertThat(store.writers().isWritable(second)).isFalse();
    }

    @Test
    void segmentWhoseEmptySealMayStillBeAppliedAcceptsNoEntries() {
        StoredSegment first = create("a", 1);
        metadata.way(FakeMetadata.Way.REQUEST_LOST);
        assertThat(rollover.start(first)).isCompletedExceptionally();

        assertThat(store.writers().ensureWritable(first)).isCompletedExceptionally();

        assertThat(store.writers().isTopicEnd(first, known(first).epoch())).isFalse();
        assertThat(isFrozen).isTrue();
    }

    @Test
    void cursorMayOpenTheWriterWhileItFreezes() {
        StoredSegment second = unused("a");
        var position = new CursorPosition(2, 0);
        whenFreezing =
                segment ->
                        store.writers()
                                .ensureWritable(segment)
                                .thenCompose(
                                        opened -> store.cursors().move(segment.topic(), position));

        rollover.start(second).toCompletableFuture().join();

        assertThat(topic("a").cursor()).isEqualTo(position);
        assertThat(topic("a").lastSegment().number()).isEqualTo(3);
    }

    @Test
    void topicWithAWaitingClientOvertakesTheQueuedRollovers() {
        List<StoredSegment> all =
                IntStream.range(0, RolloverQueue.RUNNING_MAX + 10)
                        .mapToObj(i -> unused("topic-" + i))
                        .toList();
        // The segments now belong to an earlier start of this node.
        var restarted =
                new Rollover(
                        new LeaseHolder(1, "store-1", 2),
                        metadata,
                        store,
                        this,
                        new OneReplica(store),
                        () -> live,
                        new Stalls(new ManualScheduler()));
        metadata.way(FakeMetadata.Way.DEAD_BEFORE);
        all.forEach(restarted::startInBackground);
        assertThat(metadata.proposed()).hasSize(RolloverQueue.RUNNING_MAX);
        metadata.way(FakeMetadata.Way.GOOD);
        StoredSegment last = all.get(all.size() - 1);

        restarted.hurry(last.topic().name());

        assertThat(known(last).leaderNode()).isEqualTo(2);
        assertThat(metadata.proposed()).hasSize(RolloverQueue.RUNNING_MAX + 1);
    }

    @Override
    public CompletionStage<Void> freeze(StoredSegment segment) {
        isFrozen = true;
        return whenFreezing.apply(segment);
    }

    @Override
    public void thaw(StoredSegment segment) {
        isFrozen = false;
    }

    private void register(int node) {
        metadata.apply(
                new MetadataCommand.RegisterNode(
                        new NodeMetadata(node, "h:" + node, "h", node, "store-" + node, 1), ""));
    }

    private StoredSegment create(String name, int leader) {
        metadata.apply(
                new MetadataCommand.CreateTopic(name, MetadataCommand.Placement.single(leader)));
        return StoredSegment.of(topic(name), 1);
    }

    /** The second segment of a topic that this node has taken over. */
    private StoredSegment unused(String name) {
        metadata.apply(takeOver(create(name, 2), 1));
        metadata.apply(
                new MetadataCommand.CompleteSeal(
                        new SegmentId(name, 1),
                        topic(name).firstSegment().epoch(),
                        "store-2",
                        0,
                        CursorPosition.START,
                        Optional.empty()));
        assertThat(topic(name).lastSegment().isUnused()).isTrue();
        return StoredSegment.of(topic(name), 2);
    }

    private MetadataCommand takeOver(StoredSegment segment, int leader) {
        return new MetadataCommand.BeginSeal(
                segment.id(),
                known(segment).epoch(),
                Optional.of(MetadataCommand.Placement.single(leader)));
    }

    private SegmentMetadata known(StoredSegment segment) {
        return segment.knownIn(metadata.view()).orElseThrow();
    }

    private TopicMetadata topic(String name) {
        return metadata.view().topic(name).orElseThrow();
    }
}
