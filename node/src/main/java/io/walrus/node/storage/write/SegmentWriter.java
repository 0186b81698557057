package io.walrus.node.storage.write;

import io.walrus.internal.wire.Advice;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.TopicKind;
import io.walrus.node.storage.engine.AppendOutcome;
import io.walrus.node.storage.engine.AppendOutcome.Appended;
import io.walrus.node.storage.engine.AppendOutcome.NotHere;
import io.walrus.node.storage.engine.AppendOutcome.Unknown;
import io.walrus.node.storage.engine.OriginalStreams;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.engine.StorageFailures;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.GrowingIndexes;
import io.walrus.node.storage.producer.AppendCondition;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.producer.ProducerMemory;
import io.walrus.node.storage.producer.ProducerTable;
import io.walrus.node.storage.producer.QueuedAppend;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.Retry;
import io.walrus.node.task.Scheduler;
import io.walrus.wal.Wal;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The one writer of one segment: whatever waits in its queue becomes one write of the log engine.
 *
 * <p>Threads: {@link #offer} and {@link #stop} from any thread; {@link #drain} on one at a time. A
 * small append is written by the thread that offers it if that is a copy into memory, which saves
 * two changes of threads; everything else by a storage worker. Outcomes are given in the order of
 * the offers. The write gate is asked before each write and again before each ack.
 */
public final class SegmentWriter {

    private static final int READ_AT_ONCE_BYTES_MAX = 64 << 10;

    /** A lease that is late for two seconds is lost. */
    private static final int LEASE_WAIT_MILLIS_MAX = 2_000;

    private static final int LEASE_POLL_MILLIS = 10;

    private final StoredSegment segment;
    private final SegmentId id;
    private final long epoch;
    private final String stream;
    private final OriginalStreams.Appender appender;
    private final Wal wal;
    private final WriteGate gate;
    private final DurableQuorum quorum;
    private final ReplicaFeed feed;
    private final GrowingIndexes.Feed index;
    private final StorageOptions options;
    private final Executor workers;
    private final Scheduler scheduler;
    private final ClusterClock clock;
    private final Retry leasePoll;
    private final Runnable whenFull;
    private final Runnable whenAcked;
    private final Listeners listeners;
    private final Runnable whenOffered = this::writeOrSchedule;

    private final Deque<QueuedAppend> queue = new ConcurrentLinkedDeque<>();
    private final Queue<CompletableFuture<Boolean>> settling = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean draining = new AtomicBoolean();
    private final AtomicLong acked = new AtomicLong();
    private final CompletableFuture<Void> drained = new CompletableFuture<>();
    private final CompletableFuture<Void> halted = new CompletableFuture<>();
    private volatile boolean stopped;
    private volatile boolean endsEarly;
    private volatile int writesInFlight;

    /** Completes when all outcomes so far were reported, in order; replaced by the drain only. */
    private CompletionStage<Void> reported = CompletableFuture.completedFuture(null);

    /** The end of the last write that reached its quorum while this node had no lease. */
    private volatile long inDoubtEnd;

    /** Gathered by a thread that must not wait, for which the engine had to; used by the drain. */
    private WriteBatch unwritten;

    /** Of the next entry, and the last write that the engine took; used by the drain only. */
    private long nextOffset;

    /** The writes that this segment takes whatever its limits are; used by the drain only. */
    private long exemptWrites;

    /** Used by the drain only. */
    private long firstWriteNanos;

    private CompletionStage<Long> lastWrite = CompletableFuture.completedStage(0L);

    /** Entries and payload bytes handed to the engine and not refused by it. */
    private final AtomicLong written = new AtomicLong();

    private final AtomicLong writtenBytes = new AtomicLong();
    private final ProducerTable producers = new ProducerTable();
    private final ProducerMemory.Account memory;
    private final RecentKeys keys;
    private final WarmTail warmTail = new WarmTail();

    public SegmentWriter(
            StoredSegment segment,
            OriginalStreams.Appender appender,
            long epoch,
            ProducerMemory budget,
            Wal wal,
            WriteGate gate,
            DurableQuorum quorum,
            ReplicaFeed feed,
            GrowingIndexes.Feed index,
            StorageOptions options,
            Executor workers,
            Scheduler scheduler,
            ClusterClock clock,
            Runnable whenFull,
            Runnable whenAcked) {
        this.segment = segment;
        this.id = segment.id();
        this.epoch = epoch;
        this.stream = SegmentStreams.streamOf(segment);
        this.appender = appender;
        this.memory = budget.newLeaderAccount(this::endEarly);
        this.keys = new RecentKeys(budget);
        this.wal = wal;
        this.gate = gate;
        this.quorum = quorum;
        this.feed = feed;
        this.index = index;
        this.options = options;
        this.workers = workers;
        this.scheduler = scheduler;
        this.clock = clock;
        this.leasePoll = Retry.every(scheduler, LEASE_POLL_MILLIS);
        this.whenFull = whenFull;
        this.whenAcked = whenAcked;
        this.listeners = new Listeners(segment);
        this.exemptWrites = TopicKind.of(segment.topic().name()).writesBeyondLimits();
        this.nextOffset = wal.exists(stream) ? wal.endOffset(stream) : 0;
        this.written.set(nextOffset);
        this.acked.set(nextOffset);
    }

    /** Entries that were acked, or were there when the writer was opened. */
    public long ackedCount() {
        return acked.get();
    }

    /**
     * Whether these entries can be read on a thread that must never wait: they are few, and still
     * in memory.
     */
    public boolean isReadAtOnce(long offset, long count) {
        long averageBytes = writtenBytes.get() / Math.max(1, written.get());
        return count * averageBytes <= READ_AT_ONCE_BYTES_MAX
                && warmTail.isWarm(offset, scheduler.nanoTime());
    }

    /** Whether every entry that the log has taken was acknowledged. Final once it has stopped. */
    boolean isAllAcked() {
        return acked.get() == written.get();
    }

    /** What it knows of its producers' entries; complete once the writer has stopped. */
    public ProducerTable producers() {
        return producers;
    }

    /** Treats the segment as full, so that its rollover frees the table of producers. */
    public void endEarly() {
        endsEarly = true;
        schedule();
    }

    public boolean isStopped() {
        return stopped;
    }

    /**
     * Queues an append. It gets its outcome also when the writer has stopped.
     *
     * @return starts the write
     */
    Runnable offer(QueuedAppend append) {
        queue.add(append);
        return whenOffered;
    }

    /**
     * Completes after the appends whose conditions have been checked so far, with whether all that
     * were written are acknowledged.
     */
    public CompletionStage<Boolean> settle() {
        var settled = new CompletableFuture<Boolean>();
        settling.add(settled);
        schedule();
        return settled;
    }

    /** Takes no more entries from now on; completes when every write in flight has its outcome. */
    CompletableFuture<Void> stop() {
        stopped = true;
        schedule();
        return drained;
    }

    /**
     * Takes no more entries from now on; completes when the log has all that it was given, whatever
     * the other replicas have.
     */
    CompletionStage<Void> halt() {
        stopped = true;
        schedule();
        return halted;
    }

    /**
     * Others have sealed the segment at that count: what is in it is stored, and what is behind it
     * never was.
     */
    void sealedAt(long count) {
        stopped = true;
        quorum.sealedAt(count);
        schedule();
    }

    /** As {@link #stop}, without waiting for other replicas: what they have is unknown then. */
    CompletableFuture<Void> abandon() {
        stopped = true;
        quorum.abandon();
        return stop();
    }

    private void schedule() {
        if (draining.compareAndSet(false, true)) {
            workers.execute(() -> drain(true));
        }
    }

    /** Writes the next append on this thread if it is small, and leaves the others to a worker. */
    private void writeOrSchedule() {
        if (draining.compareAndSet(false, true)) {
            QueuedAppend next = queue.peek();
            if (next == null || isSmall(next)) {
                drain(false);
            } else {
                workers.execute(() -> drain(true));
            }
        }
    }

    /** Tracking the keys of a compressed batch means expanding it. */
    private boolean isSmall(QueuedAppend append) {
        return append.isSmall()
                && (append.bytes <= QueuedAppend.AT_ONCE_BYTES_MAX || !keys.isTracking());
    }

    /**
     * Writes what waits in the queue.
     *
     * @param mayWait false: the first append only, and if the engine would have to wait for the
     *     disk, a worker writes it
     */
    private void drain(boolean mayWait) {
        boolean isDone = true;
        boolean sawStop = false;
        boolean sawEnd = endsEarly;
        try {
            if (unwritten != null) {
                write(unwritten, true);
                unwritten = null;
            }
            SegmentLimits limits = gate.limitsOf(id);
            reportSettled();
            QueuedAppend next = queue.poll();
            while (next != null) {
                reportSettled();
                stopIfFullFor(next, limits);
                if (mustSplit(next)) {
                    putBack(next.split());
                } else if (stopped) {
                    refuse(next, "the segment is closed for writing");
                } else if (next.pipeline.isAborted() || !mayWrite()) {
                    refuse(next, "this node does not hold the lease");
                } else if (next.request.isAfterMarker()) {
                    refuse(next, "the transaction has ended");
                } else if (isMisrouted(next) && isNew(next)) {
                    refuseMisrouted(next);
                } else if (!producers.isNext(next)) {
                    answerNumbered(next);
                } else if (next.request.isConditional()) {
                    isDone = writeConditional(next, mayWait);
                } else {
                    isDone = write(mayWait ? gather(next) : alone(next), mayWait);
                }
                memory.resize(producers.essentialBytes(), producers.reclaimableBytes());
                next = mayWait ? queue.poll() : null;
            }
            if (isDone) {
                stopIf(isFull(limits));
                sawStop = stopped;
                if (sawStop) {
                    lastWrite.whenComplete((offset, failure) -> halted.complete(null));
                }
            }
        } finally {
            draining.set(!isDone);
        }
        if (!isDone) {
            workers.execute(() -> drain(true));
            return;
        }
        // An append or a stop that came during this drain could not schedule another.
        if (!queue.isEmpty()
                || !settling.isEmpty()
                || stopped && !sawStop
                || endsEarly && !sawEnd) {
            schedule();
        }
        reportDrained();
    }

    /**
     * A request that must stay together and does not fit ends the segment, unless the segment is
     * empty.
     */
    private void stopIfFullFor(QueuedAppend next, SegmentLimits limits) {
        boolean tooBig =
                next.request.isAtomic()
                        && next.request.count() > entriesLeft()
                        && written.get() > 0;
        stopIf(isFull(limits) || tooBig || isTooOld(limits));
    }

    /** Joined records have one outcome only if all are new, and the segment takes all or none. */
    private boolean mustSplit(QueuedAppend next) {
        return next.request.isJoinedRecords()
                && (!producers.isNext(next) || (!stopped && next.request.count() > entriesLeft()));
    }

    private void putBack(List<QueuedAppend> appends) {
        for (int i = appends.size() - 1; i >= 0; i--) {
            queue.addFirst(appends.get(i));
        }
    }

    private boolean isTooOld(SegmentLimits limits) {
        long ageMillisMax = limits.ageMillisMax();
        return ageMillisMax < Long.MAX_VALUE
                && written.get() > 0
                && TimeUnit.NANOSECONDS.toMillis(scheduler.nanoTime() - firstWriteNanos)
                        > ageMillisMax;
    }

    private void stopIf(boolean full) {
        if (full && !stopped && exemptWrites == 0) {
            stopped = true;
            listeners.call(whenFull);
        }
    }

    private boolean isFull(SegmentLimits limits) {
        long ofTopic = limits.bytesMax();
        return written.get() >= options.segmentEntriesMax()
                || writtenBytes.get() >= (ofTopic > 0 ? ofTopic : options.segmentBytesMax())
                || producers.isFull()
                || endsEarly;
    }

    /** A gate that throws refuses. */
    private boolean mayWrite() {
        try {
            return gate.mayWrite(id, epoch);
        } catch (RuntimeException | Error failed) {
            listeners.threw(failed);
            return false;
        }
    }

    /**
     * Compares with the end after the writes in flight, since the batch survives only if they do.
     * Returns false as {@link #write} does.
     */
    private boolean writeConditional(QueuedAppend append, boolean mayWait) {
        OptionalLong base = gate.baseOffsetOf(id);
        if (base.isEmpty()) {
            refuse(append, "the offsets of the segment are unknown");
            return true;
        }
        AppendCondition condition = append.request.condition();
        long expected = condition.offset();
        long end = producers.endFor(append.request, base.getAsLong() + nextOffset);
        int partitions = condition.partitions() == 0 ? 0 : gate.partitionCountOf(id);
        int grownTo = partitions > condition.partitions() ? partitions : 0;
        boolean holds =
                condition.isOnKey()
                        ? expected <= end && isKeyUnchanged(append, expected - base.getAsLong())
                        : expected == end;
        if (holds && grownTo == 0) {
            return write(alone(append), mayWait);
        }
        report(
                append,
                () ->
                        confirmEnd(end - base.getAsLong())
                                ? new AppendOutcome.WrongOffset(expected, end, grownTo)
                                : new NotHere(id, "the end of the partition is not confirmed"));
        return true;
    }

    /** The view is read for each append, so none passes after {@link #settle} has taken the end. */
    private boolean isMisrouted(QueuedAppend append) {
        int routedBy = append.request.partitions();
        return routedBy > 0 && routedBy != gate.partitionCountOf(id);
    }

    /** Whether no attempt was stored. A refused append leaves a gap before its successors. */
    private boolean isNew(QueuedAppend append) {
        return producers.isNext(append) || producers.look(append) == ProducerTable.Look.GAP;
    }

    private void refuseMisrouted(QueuedAppend append) {
        var outcome = new AppendOutcome.Misrouted(gate.partitionCountOf(id));
        producers.refused(append);
        report(append, () -> outcome);
    }

    private boolean isKeyUnchanged(QueuedAppend append, long since) {
        return keys.isUnchanged(append.request.payloads().get(0), since, nextOffset);
    }

    private void reportSettled() {
        while (!settling.isEmpty()) {
            CompletableFuture<Boolean> settled = settling.remove();
            long count = nextOffset;
            reported = reported.thenRun(() -> settled.complete(confirmEnd(count)));
        }
    }

    /** Whether a refusal may name the end after this many entries, whose writes have ended. */
    private boolean confirmEnd(long count) {
        if (stopped || !mayWrite()) {
            return false;
        }
        if (acked.get() < count) {
            // A seal must settle these entries, since a resend or another write may never come.
            endEarly();
            return false;
        }
        return true;
    }

    /** Entries that are not written, because they are here already or not the next ones. */
    private void answerNumbered(QueuedAppend append) {
        ProducerSequence first = producers.firstOf(append);
        ProducerTable.Look look = producers.look(append);
        if (look == ProducerTable.Look.KNOWN) {
            report(append, () -> known(append, first));
            return;
        }
        AppendOutcome outcome =
                switch (look) {
                    case EARLIER -> knownEarlier(append, first);
                    case FORGOTTEN ->
                            new Unknown(
                                    "%s has later entries from this producer and no longer remembers whether it has these; %s once their segment is sealed"
                                            .formatted(
                                                    segment.topic(), Advice.FIND_ENTRIES.text()));
                    case FENCED -> new AppendOutcome.OldEpoch(producers.fenced(append));
                    default ->
                            append.request.isRecords()
                                    ? new AppendOutcome.OutOfOrder(producers.outOfOrder(append))
                                    : new NotHere(
                                            segment.id(),
                                            "the sequence number is not the next one for this producer");
                };
        report(append, () -> outcome);
    }

    private AppendOutcome knownEarlier(QueuedAppend append, ProducerSequence first) {
        ProducerHistory.Run run = append.earlier.of(first.producer()).holding(first.sequence());
        return repeated(
                append,
                segment.topic().segment(run.segment()),
                run.offset() + first.sequence() - run.sequence(),
                (int) Math.min(run.end() - first.sequence(), append.request.count()));
    }

    /**
     * The outcome of the first try, which is known by now, for those entries that follow each other
     * in the log.
     */
    private AppendOutcome known(QueuedAppend append, ProducerSequence first) {
        long offset = producers.offsetOf(first);
        if (offset < 0 || !mayWrite()) {
            return new Unknown("the outcome of the first attempt is unknown");
        }
        if (acked.get() < inDoubtEnd) {
            // The lease is back, and readers must see what the sender is told was stored.
            acked.accumulateAndGet(inDoubtEnd, Math::max);
            listeners.call(whenAcked);
        }
        return repeated(append, segment, offset, producers.inARow(first, append.request.count()));
    }

    private static AppendOutcome repeated(
            QueuedAppend append, StoredSegment segment, long offset, int count) {
        if (append.request.isAtomic() && count < append.request.count()) {
            return new Unknown(
                    "%s already has the first %d of these %d entries; send the remaining ones separately"
                            .formatted(segment, count, append.request.count()));
        }
        return Appended.again(segment.id(), offset, count);
    }

    /**
     * Refuses an append after the outcomes of the writes before it, so that appends that are sent
     * elsewhere keep their order.
     */
    private void refuse(QueuedAppend append, String why) {
        append.pipeline.abort();
        producers.refused(append);
        report(append, () -> new NotHere(segment.id(), why));
    }

    private void report(QueuedAppend append, Supplier<AppendOutcome> outcome) {
        writeStarted();
        reported =
                reported.thenRun(
                        () -> {
                            listeners.call(() -> append.complete(outcome.get()));
                            writeEnded();
                        });
    }

    /**
     * Takes what waits behind {@code first}, up to what one write may carry and the segment can
     * hold.
     */
    private WriteBatch gather(QueuedAppend first) {
        WriteBatch write = alone(first);
        QueuedAppend next;
        while ((next = queue.peek()) != null && write.takes(next) && !isMisrouted(next)) {
            write.add(queue.poll());
        }
        return write;
    }

    private WriteBatch alone(QueuedAppend append) {
        long room = Math.min(WriteBatch.ENTRIES_MAX, entriesLeft());
        int capacity =
                (int) (append.request.isAtomic() ? Math.max(room, append.request.count()) : room);
        var write = new WriteBatch(id, producers, capacity);
        write.add(append);
        return write;
    }

    private long entriesLeft() {
        return exemptWrites > 0 ? Long.MAX_VALUE : options.segmentEntriesMax() - written.get();
    }

    /**
     * @return false if it would have to wait for the disk and may not; then it is {@link
     *     #unwritten}
     */
    private boolean write(WriteBatch write, boolean mayWait) {
        CompletionStage<Long> stored = append(write, mayWait);
        if (stored == null) {
            unwritten = write;
            return false;
        }
        exemptWrites = Math.max(0, exemptWrites - 1);
        if (written.getAndAdd(write.size()) == 0) {
            firstWriteNanos = scheduler.nanoTime();
        }
        writtenBytes.addAndGet(write.bytes());
        writeStarted();
        reported =
                reported.thenCombine(stored.handle(Result::new), (before, result) -> result)
                        .thenCompose(result -> settle(write, result))
                        .exceptionally(unexpected -> failUnexpectedly(write, unexpected))
                        .thenRun(this::writeEnded);
        return true;
    }

    /** The first offset, or the failure of the log engine. */
    private record Result(Long firstOffset, Throwable failure) {}

    /** An entry is acknowledged when enough copies are durable, of which this log is one. */
    private CompletionStage<Void> settle(WriteBatch write, Result result) {
        if (result.failure() instanceof SegmentStateException deleted) {
            write.turnBack();
            write.fail(new NotHere(id, deleted.getMessage()), listeners);
            return CompletableFuture.completedFuture(null);
        }
        if (result.failure() != null) {
            giveUp(write, StorageFailures.outcomeOf(result.failure()));
            return CompletableFuture.completedFuture(null);
        }
        long end = result.firstOffset() + write.size();
        quorum.ownDurable(end);
        return quorum.reached(end)
                .thenCompose(reached -> untilLeaseIsClear(end))
                .thenRun(() -> acknowledge(write, result.firstOffset()));
    }

    /**
     * A busy node may renew its lease late, and then it still leads the segment: nobody took it
     * away, so that all entries stay. Until that is clear they are neither acknowledged nor given
     * up.
     */
    private CompletionStage<Void> untilLeaseIsClear(long end) {
        return leasePoll.await(
                () -> quorum.isSealedBehind(end) || !gate.isLate(id, epoch), LEASE_WAIT_MILLIS_MAX);
    }

    /** Failures of listeners do not get here, so no append of the batch has an outcome yet. */
    private Void failUnexpectedly(WriteBatch write, Throwable unexpected) {
        if (DurableQuorum.isCut(unexpected)) {
            write.turnBack();
            write.fail(
                    new NotHere(segment.id(), "the segment was sealed without these entries"),
                    listeners);
        } else {
            write.fail(StorageFailures.outcomeOf(unexpected), listeners);
        }
        return null;
    }

    /** The other replicas get the entries, with the same time, while this one syncs them. */
    private CompletionStage<Long> append(WriteBatch write, boolean mayWait) {
        try {
            if (!mayWait && nextOffset == 0 && !wal.exists(stream)) {
                // The first append creates the stream, which may block.
                return null;
            }
            List<ByteBuffer> entries = write.entries(gate.marksKafkaProducers());
            Instant now = Instant.ofEpochMilli(clock.latestMillis());
            CompletionStage<Long> stored =
                    mayWait
                            ? appender.append(entries, now)
                            : appender.tryAppend(entries, now).orElse(null);
            if (stored == null) {
                return null;
            }
            lastWrite = stored;
            if (keys.isTracking()) {
                keys.written(write.requests(), nextOffset);
            }
            long millis = now.toEpochMilli();
            index.written(nextOffset, entries, millis, write.batchTimestampMillisMax(millis));
            feed.written(nextOffset, entries, now);
            nextOffset += entries.size();
            return lastWrite;
        } catch (RuntimeException | Error refused) {
            if (StorageFailures.outcomeOf(refused) instanceof AppendOutcome.Refused) {
                // At once, or the producer's next batch would be written after a gap.
                write.undo();
            }
            return CompletableFuture.failedFuture(refused);
        }
    }

    private void giveUp(WriteBatch write, AppendOutcome outcome) {
        if (outcome instanceof AppendOutcome.Refused) {
            written.addAndGet(-write.size());
            writtenBytes.addAndGet(-write.bytes());
            write.undo();
        }
        write.fail(outcome, listeners);
    }

    /**
     * Acknowledges entries that are durable on enough copies, if this node still leads the segment.
     * Otherwise, a later write or a {@linkplain #known resend} may do so.
     */
    private void acknowledge(WriteBatch write, long firstOffset) {
        write.stored(firstOffset);
        if (!quorum.isSealedBehind(firstOffset + write.size()) && !mayWrite()) {
            inDoubtEnd = firstOffset + write.size();
            write.fail(
                    new Unknown("the lease ran out before the write could be acknowledged"),
                    listeners);
            return;
        }
        warmTail.written(firstOffset, scheduler.nanoTime());
        acked.accumulateAndGet(firstOffset + write.size(), Math::max);
        write.succeed(firstOffset, listeners);
        listeners.call(whenAcked);
    }

    private synchronized void writeStarted() {
        writesInFlight++;
    }

    private void writeEnded() {
        synchronized (this) {
            writesInFlight--;
        }
        reportDrained();
    }

    private void reportDrained() {
        if (!stopped || drained.isDone()) {
            return;
        }
        boolean quiet;
        synchronized (this) {
            quiet = writesInFlight == 0 && !draining.get() && queue.isEmpty();
        }
        if (quiet) {
            memory.close();
            keys.drop();
            drained.complete(null);
        }
    }
}
