package io.walrus.node.segment.replica;

import io.walrus.node.segment.Deletions;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.AppendLoad;
import io.walrus.node.task.JobOutcomes;
import io.walrus.node.task.Pace;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.SerialTask;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Deletes in batches that share a sync, on one storage worker at a time. Freeing files slows the
 * syncs of appends, so it pauses after each batch unless the node is idle or short of space. The
 * pauses shrink as data or segments are created faster.
 *
 * <p>The lock guards the two sets. They are limited by what the cluster once had, since nothing is
 * queued twice.
 */
public final class DeletionQueue implements Deletions {

    /** What a stream costs however small it is. */
    private static final long STREAM_BYTES_MIN = 8 << 20;

    private static final long BYTES_PER_SECOND = 32 * STREAM_BYTES_MIN;
    private static final long BATCH_BYTES = 4 * STREAM_BYTES_MIN;

    private static final long UNPACED_BATCH_BYTES = 64 * STREAM_BYTES_MIN;

    /** The seals of other topics wait for a batch. */
    private static final int BATCH_ITEMS_MAX = 256;

    private static final long RETRY_MILLIS = 125;

    /**
     * A failed batch leaves the queue, so its failure expires unless it is queued and fails again.
     */
    private static final long FAILURE_MILLIS = 60_000;

    private final SegmentStore store;
    private final BooleanSupplier isNearlyFull;
    private final Pace pace;
    private final AppendLoad load;
    private final AtomicLong createdSegments = new AtomicLong();
    private final SerialTask deleting = new SerialTask(this::deleteNext);
    private final Scheduler scheduler;
    private final JobOutcomes outcomes;
    private final Set<StoredSegment> segments = new LinkedHashSet<>();
    private final Set<StoredTopic> topics = new LinkedHashSet<>();
    private volatile Runnable whenFailed = () -> {};
    private volatile Predicate<StoredSegment> isNeeded = segment -> false;
    private volatile boolean isStopped;

    public DeletionQueue(SegmentStore store, Scheduler scheduler, BooleanSupplier isNearlyFull) {
        this.store = store;
        this.isNearlyFull = isNearlyFull;
        this.scheduler = scheduler;
        this.outcomes =
                new JobOutcomes(store.failingWork(), store.clock(), "deleting", "removed data");
        this.load =
                new AppendLoad(
                        scheduler,
                        () -> store.appendedBytes() + createdSegments.get() * STREAM_BYTES_MIN,
                        store.saturation()::isSaturated);
        this.pace = new Pace(Pace.Kind.DELETION, BYTES_PER_SECOND, load);
    }

    @Override
    public void add(StoredSegment segment) {
        enqueue(segments, segment);
        deleting.request();
    }

    @Override
    public void add(StoredTopic topic) {
        enqueue(topics, topic);
        deleting.request();
    }

    @Override
    public void created(int count) {
        createdSegments.addAndGet(count);
    }

    @Override
    public synchronized int backlog() {
        return segments.size();
    }

    @Override
    public boolean isIdle() {
        return deleting.isIdle();
    }

    @Override
    public boolean isUrgent() {
        return store.writeFault().isPresent()
                || !store.disk().hasRoomToSpare()
                || isNearlyFull.getAsBoolean();
    }

    @Override
    public void whenFailed(Runnable listener) {
        whenFailed = listener;
    }

    @Override
    public void unless(Predicate<StoredSegment> check) {
        isNeeded = check;
    }

    @Override
    public long millisFor(int count) {
        return isPaced() ? count * STREAM_BYTES_MIN * 1_000 / scaled(BYTES_PER_SECOND) : 0;
    }

    @Override
    public void stop() {
        isStopped = true;
    }

    private CompletionStage<?> deleteNext() {
        if (isStopped || isEmpty()) {
            return CompletableFuture.completedStage(null);
        }
        CompletionStage<Long> batch =
                outcomes.watch("", "", () -> store.onWorker(this::deleteBatch));
        deleting.request();
        return batch.thenCompose(this::pause).exceptionallyCompose(this::failed);
    }

    /** Returns the cost. Segments and topics take turns, so that neither starves the other. */
    private long deleteBatch() {
        var someSegments = new ArrayList<StoredSegment>();
        var someTopics = new LinkedHashSet<StoredTopic>();
        long cost = 0;
        long costMax = scaled(isPaced() ? BATCH_BYTES : UNPACED_BATCH_BYTES);
        while (cost < costMax
                && someSegments.size() + someTopics.size() < BATCH_ITEMS_MAX
                && !isEmpty()) {
            Optional<StoredSegment> segment = take(segments).filter(isNeeded.negate());
            Optional<StoredTopic> topic = take(topics);
            segment.ifPresent(someSegments::add);
            topic.ifPresent(someTopics::add);
            cost +=
                    segment.map(this::bytesOf).orElse(0L)
                            + (topic.isPresent() ? STREAM_BYTES_MIN : 0);
        }
        store.delete(someSegments, someTopics);
        outcomes.succeeded("", "");
        return cost;
    }

    private long bytesOf(StoredSegment segment) {
        return store.replicas().isHeld(segment)
                ? Math.max(STREAM_BYTES_MIN, store.packed().storedBytes(segment))
                : 0;
    }

    private CompletionStage<Void> failed(Throwable failure) {
        if (isStopped) {
            return CompletableFuture.completedStage(null);
        }
        long endMillis = store.clock().monotonicMillis() + FAILURE_MILLIS;
        outcomes.failed(
                "", "", () -> !isStopped && store.clock().monotonicMillis() < endMillis, failure);
        whenFailed.run();
        return scheduler.delay(RETRY_MILLIS);
    }

    /** A pause lasts at most a second, because the disk may fill up meanwhile. */
    private CompletionStage<Void> pause(long cost) {
        return pace.after(isPaced() ? Math.min(cost, scaled(BYTES_PER_SECOND)) : 0);
    }

    private long scaled(long nominalBytes) {
        return (long) (nominalBytes * pace.busyFactor());
    }

    private boolean isPaced() {
        return !load.isIdle() && !isUrgent();
    }

    private synchronized boolean isEmpty() {
        return segments.isEmpty() && topics.isEmpty();
    }

    private synchronized <T> void enqueue(Set<T> queue, T item) {
        queue.add(item);
    }

    private synchronized <T> Optional<T> take(Set<T> queue) {
        Iterator<T> items = queue.iterator();
        if (!items.hasNext()) {
            return Optional.empty();
        }
        T first = items.next();
        items.remove();
        return Optional.of(first);
    }
}
