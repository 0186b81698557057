package io.walrus.node.storage.write;

import static io.walrus.node.storage.format.SegmentStreams.streamOf;

import io.walrus.node.storage.copy.ReplicaStore;
import io.walrus.node.storage.engine.AppendOutcome;
import io.walrus.node.storage.engine.DiskWatch;
import io.walrus.node.storage.engine.StorageObserver;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.AppendPipeline;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.producer.QueuedAppend;
import io.walrus.node.storage.producer.SegmentTransactions;
import io.walrus.node.task.Scheduler;
import io.walrus.wal.Wal;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The writers of the segments that this node leads. A segment is writable from {@link #openSegment}
 * until {@link #seal}, and never again. Its entries keep the order of the appends. Any thread may
 * call; nothing blocks.
 */
public final class SegmentWriters {

    /** Creates the writer of an empty segment. */
    @FunctionalInterface
    public interface Factory {
        SegmentWriter create(
                StoredSegment segment,
                long epoch,
                DurableQuorum quorum,
                ReplicaFeed feed,
                Runnable whenAcked);
    }

    private final Wal wal;
    private final Executor workers;
    private final ReplicaStore replicas;
    private final Factory factory;
    private final WriteGate lease;
    private final DiskWatch disk;
    private final StorageObserver observer;
    private final Scheduler scheduler;
    private final Map<StoredSegment, SegmentWriter> writers = new ConcurrentHashMap<>();
    private final WriterHistory history = new WriterHistory();
    private volatile SegmentDemand demand = SegmentDemand.NONE;
    private volatile Consumer<StoredTopic> whenAcked = topic -> {};

    public SegmentWriters(
            Wal wal,
            Executor workers,
            ReplicaStore replicas,
            Factory factory,
            WriteGate lease,
            DiskWatch disk,
            StorageObserver observer,
            Scheduler scheduler) {
        this.wal = wal;
        this.workers = workers;
        this.replicas = replicas;
        this.factory = factory;
        this.lease = lease;
        this.disk = disk;
        this.observer = observer;
        this.scheduler = scheduler;
    }

    /**
     * Sets the listener for topics with newly acknowledged entries. Called on engine threads after
     * the entries can be read; must not block.
     */
    public void whenAcked(Consumer<StoredTopic> listener) {
        whenAcked = listener;
    }

    /** Sets who opens writers on demand. */
    public void onDemand(SegmentDemand node) {
        demand = node;
    }

    /**
     * Makes a segment writable under {@code epoch}, and fails if that epoch is retired. The first
     * append creates the stream, so this works on a full disk too. Idempotent.
     *
     * @param quorum decides when an entry is durable on enough copies
     * @param feed gets what is written
     */
    public CompletionStage<Void> openSegment(
            StoredSegment segment, long epoch, DurableQuorum quorum, ReplicaFeed feed) {
        Runnable open =
                () -> writers.computeIfAbsent(segment, s -> newWriter(s, epoch, quorum, feed));
        return CompletableFuture.runAsync(() -> history.open(segment, epoch, open), Runnable::run);
    }

    /** A leader never resumes a segment, so that an empty one is all there can be. */
    private SegmentWriter newWriter(
            StoredSegment segment, long epoch, DurableQuorum quorum, ReplicaFeed feed) {
        if (replicas.count(segment) > 0) {
            throw new IllegalStateException(
                    "expected an empty segment, found entries in " + segment);
        }
        return factory.create(
                segment, epoch, quorum, feed, () -> whenAcked.accept(segment.topic()));
    }

    /** Ensures that no writer is opened under that epoch from now on. */
    public void retire(StoredSegment segment, long epoch) {
        history.retire(segment.topic(), epoch);
    }

    /**
     * Has the segment's writer opened, unless that has already happened. An append or a move of the
     * shared cursor must wait for this.
     */
    public CompletionStage<Void> ensureWritable(StoredSegment segment) {
        return wasOpened(segment) ? CompletableFuture.completedStage(null) : demand.open(segment);
    }

    /** Whether this process has opened the segment's writer, which may have stopped since. */
    public boolean wasOpened(StoredSegment segment) {
        return history.wasOpened(segment);
    }

    /** Whether requests on this node may be waiting for the recovery of the topic. */
    public boolean isAwaited(String topic) {
        return demand.isAwaited(topic);
    }

    /** Whether the segment is open for writing on this node. */
    public boolean isWritable(StoredSegment segment) {
        return writers.containsKey(segment);
    }

    /**
     * Whether this node wrote the segment and takes no more entries for it: its writer has stopped,
     * or it is sealed.
     */
    public boolean isStopped(StoredSegment segment) {
        SegmentWriter writer = writers.get(segment);
        if (writer != null) {
            return writer.isStopped();
        }
        return replicas.isSealed(segment);
    }

    /**
     * Whether no entry can have been acknowledged after the end of this segment as it is here: this
     * node holds its lease, and has not begun to hand it over. Ask after reading the end.
     */
    public boolean isTopicEnd(StoredSegment segment, long epoch) {
        return !isStopped(segment)
                && !history.isRetired(segment.topic(), epoch)
                && lease.mayWrite(segment.id(), epoch);
    }

    /**
     * Queues entries for the segment's writer, unless an earlier segment already has them. Outcomes
     * come in the order of the calls.
     *
     * @param pipeline keeps the order of appends whose sender does not wait for each outcome
     * @param whenDone called exactly once, on a storage or engine thread; must not block or throw
     * @return starts the write. The caller runs it once, after it has released its locks: the
     *     outcome may come before it returns
     */
    public Runnable append(
            StoredSegment segment,
            AppendRequest request,
            ProducerHistory earlier,
            AppendPipeline pipeline,
            Consumer<AppendOutcome> whenDone) {
        SegmentWriter writer = writers.get(segment);
        if (writer != null) {
            disk.writing();
            return writer.offer(
                    new QueuedAppend(request, earlier, pipeline, whenDone, observer, scheduler));
        }
        pipeline.abort();
        return () ->
                whenDone.accept(
                        new AppendOutcome.NotHere(
                                segment.id(), "the segment is not open on this node"));
    }

    /**
     * Stops the segment's writer, waits for writes in flight, freezes the stream.
     *
     * @return the exact count of entries; the same answer however often it is asked
     */
    public CompletionStage<Long> seal(StoredSegment segment) {
        SegmentWriter writer = writers.get(segment);
        CompletionStage<Void> quiet =
                writer == null ? CompletableFuture.completedFuture(null) : writer.stop();
        return quiet.thenCompose(
                done ->
                        CompletableFuture.supplyAsync(
                                () -> {
                                    long count = sealStream(segment);
                                    if (writer != null) {
                                        rememberProducers(segment, count, writer);
                                    }
                                    writers.remove(segment);
                                    return count;
                                },
                                workers));
    }

    /**
     * Stops the segment's writer, and waits for its writes in flight.
     *
     * @return the count that {@link #seal} will return, or empty unless all entries were
     *     acknowledged
     */
    public CompletionStage<OptionalLong> finalCount(StoredSegment segment) {
        SegmentWriter writer = writers.get(segment);
        if (writer == null) {
            return CompletableFuture.completedStage(OptionalLong.empty());
        }
        return writer.stop()
                .thenApply(
                        quiet ->
                                writer.isAllAcked()
                                        ? OptionalLong.of(writer.ackedCount())
                                        : OptionalLong.empty());
    }

    /** A writer does not know the entries whose outcome was unknown. */
    private void rememberProducers(StoredSegment segment, long count, SegmentWriter writer) {
        if (writer.ackedCount() == count) {
            replicas.producers().remember(segment, count, writer.producers());
        }
    }

    /**
     * The transactions among the acknowledged entries of a segment, and perhaps among some that are
     * about to be acknowledged. The result is valid only if {@link #isTopicEnd} holds afterwards.
     */
    public SegmentTransactions.Prefix transactions(StoredSegment segment) {
        SegmentWriter writer = writers.get(segment);
        return writer == null
                ? new SegmentTransactions.Prefix(0, List.of())
                : writer.producers().transactions().prefix(segment.number(), writer.ackedCount());
    }

    private long sealStream(StoredSegment segment) {
        if (!replicas.hasOnlyBlocks(segment)) {
            wal.create(streamOf(segment));
            long count = wal.seal(streamOf(segment));
            // The stream is empty if the packed form has just replaced it.
            if (!replicas.hasOnlyBlocks(segment)) {
                return count;
            }
        }
        return replicas.count(segment);
    }

    /** Stops the segment's writer, if any. Its appends in flight get their outcome later. */
    public void stopWriting(StoredSegment segment) {
        SegmentWriter writer = writers.get(segment);
        if (writer != null) {
            var _ = writer.stop();
        }
    }

    /**
     * Has this replica of a segment take nothing more from the segment's leader, which may be this
     * node; completes with its number of entries.
     */
    public CompletionStage<Long> fence(StoredSegment segment) {
        SegmentWriter writer = writers.get(segment);
        return writer == null
                ? replicas.fence(segment)
                : writer.halt().thenCompose(halted -> replicas.fence(segment));
    }

    /**
     * Others have sealed a segment that this node wrote. Its appends in flight are stored if they
     * are within the count, and certainly not if they are beyond it.
     */
    public void sealedByOthers(StoredSegment segment, long count) {
        SegmentWriter writer = writers.get(segment);
        if (writer != null) {
            writer.sealedAt(count);
            var _ = writer.stop().thenRun(() -> writers.remove(segment, writer));
        }
    }

    /** The numbers of readable entries of the segments that are open here. */
    public LongSummaryStatistics openCounts() {
        LongStream idle =
                LongStream.generate(() -> 0).limit(Math.max(0, demand.ledCount() - writers.size()));
        return LongStream.concat(
                        writers.values().stream().mapToLong(SegmentWriter::ackedCount), idle)
                .summaryStatistics();
    }

    public @Nullable SegmentWriter find(StoredSegment segment) {
        return writers.get(segment);
    }

    /**
     * Removes a segment's writer once its appends in flight have their outcome.
     *
     * @param count the count that the segment was sealed with, if that is known
     */
    public CompletionStage<Void> remove(StoredSegment segment, OptionalLong count) {
        SegmentWriter writer = writers.get(segment);
        CompletionStage<Void> quiet = CompletableFuture.completedStage(null);
        if (writer != null) {
            count.ifPresent(writer::sealedAt);
            quiet = count.isPresent() ? writer.stop() : writer.abandon();
        }
        return quiet.thenRun(() -> writers.remove(segment));
    }

    /** Stops the writers of some topics; completes when their writes in flight have an outcome. */
    public CompletableFuture<Void> abandon(Predicate<StoredTopic> topics) {
        return CompletableFuture.allOf(
                writers.entrySet().stream()
                        .filter(open -> topics.test(open.getKey().topic()))
                        .map(open -> open.getValue().abandon())
                        .toArray(CompletableFuture[]::new));
    }

    public void forget(Set<StoredTopic> topics) {
        writers.keySet().removeIf(segment -> topics.contains(segment.topic()));
        topics.forEach(history::forget);
    }
}
