package io.walrus.node.operation.coordinator;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.routing.AppendResult;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.Payloads;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.WriteCork;
import io.walrus.protocol.ErrorCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores the records of one term, in order, in the term's segment and no other. All records that
 * wait share one write.
 *
 * <p>Two writes may be in flight, so that a request does not wait for the previous one's quorum
 * before its own. The second is conditional on the offset after the first, so it leaves no gap.
 *
 * <p>Storing a record proves that this node is still the coordinator. A reply that stores none
 * waits for {@link #confirmed} instead. After a write has failed or its outcome is unknown, the log
 * is broken. It accepts nothing more, and the next term finds out what was stored.
 *
 * <p>Any thread may call. The lock guards the fields, and is not held while a record is written or
 * a stage is completed.
 */
public final class StateLog {

    /** One write has at most this many bytes, unless a single record is larger. */
    private static final int BYTES_MAX = 1 << 20;

    private static final int RECORDS_MAX = 1_000;

    /**
     * A segment holds at least this multiple of its snapshot, which bounds the cost of snapshots.
     */
    private static final int TIMES_SNAPSHOT = 3;

    private static final long UNKNOWN_END = -1;

    private static final AppendResult.Failed UNANSWERED =
            new AppendResult.Failed(
                    ErrorCode.UNKNOWN,
                    "the topic that stores the coordinator's state did not respond");

    private record Waiting(Buffer record, boolean needsSync, CompletableFuture<Void> stored) {}

    private final CoordinatorNode node;
    private final StoredSegment segment;
    private final Supplier<OptionalLong> baseOffset;
    private final String owner;
    private final Runnable afterWrite;
    private final Deque<Waiting> waiting = new ArrayDeque<>();
    private final SerialTask writing = new SerialTask(this::writeNext);
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private @Nullable RefusedException broken;
    private CompletableFuture<Void> last = CompletableFuture.completedFuture(null);
    private @Nullable Buffer offered;
    private long bytes;
    private long snapshotBytes;

    /** The offset in the segment after the writes that have started, if they all succeed. */
    private long end = UNKNOWN_END;

    /** Completes once the latest write is settled, with its failure. Only rounds use it. */
    private CompletableFuture<Optional<AppendResult.Failed>> latest =
            CompletableFuture.completedFuture(Optional.empty());

    /**
     * @param baseOffset the topic offset of the segment's first entry, once that is known
     * @param afterWrite runs when a write has succeeded, and when the log breaks or ends
     */
    StateLog(
            CoordinatorNode node,
            StoredSegment segment,
            Supplier<OptionalLong> baseOffset,
            String owner,
            Runnable afterWrite) {
        this.baseOffset = baseOffset;
        this.node = node;
        this.segment = segment;
        this.owner = owner;
        this.afterWrite = afterWrite;
    }

    /**
     * Queues a record, which {@link #flush} writes. Completes when it and all earlier ones are
     * stored.
     */
    public CompletionStage<Void> add(Buffer record) {
        return add(record, false);
    }

    private synchronized CompletionStage<Void> add(Buffer record, boolean needsSync) {
        if (broken == null) {
            last = new CompletableFuture<>();
            offered = null;
            waiting.add(new Waiting(record, needsSync, last));
            bytes += record.length();
        }
        return stored();
    }

    /** Like {@link #add}, for records that must stay together. */
    public synchronized CompletionStage<Void> addAll(List<Buffer> records) {
        records.forEach(this::add);
        return stored();
    }

    /**
     * Like {@link #addAll}, for records that must survive a power cut under every fsync policy.
     * They count as stored only once this node has synced them. One disk is enough, because a
     * recovery waits for the replicas that may have more than the others.
     */
    public synchronized CompletionStage<Void> addSynced(List<Buffer> records) {
        records.forEach(record -> add(record, true));
        return stored();
    }

    /** Like {@link #addAll}, for the first records of the segment, which hold the whole state. */
    public synchronized CompletionStage<Void> addSnapshot(List<Buffer> records) {
        CompletionStage<Void> stored = addAll(records);
        snapshotBytes = bytes;
        return stored;
    }

    /** Writes the queued records, after any {@link WriteCork}. */
    public void flush() {
        if (hasWaiting()) {
            WriteCork.request(writing);
        }
    }

    /**
     * Writes a record that nothing builds on, unless other records are waiting. Its failure does
     * not break the log, so an idle coordinator keeps its term when the disk is full.
     */
    public void offer(Buffer record) {
        synchronized (this) {
            if (broken != null || !last.isDone()) {
                return;
            }
            offered = record;
            bytes += record.length();
        }
        writing.request();
    }

    /** Completes when all records that were added so far are stored. */
    public synchronized CompletionStage<Void> stored() {
        return broken == null ? last : CompletableFuture.failedFuture(broken);
    }

    /**
     * Completes when what was read from the state so far may be sent to a client: all earlier
     * records are stored, and after that this node still holds the lease. Otherwise, another
     * coordinator may have changed the state, and the stage fails with an error that may be
     * retried.
     */
    public CompletionStage<Void> confirmed() {
        return stored().handle(
                        (done, failure) -> {
                            requireCoordinator();
                            if (failure != null) {
                                throw failure();
                            }
                            return null;
                        });
    }

    /** Returns whether this node may answer from the state at this moment. */
    public boolean isCoordinator() {
        return !ended.isDone() && node.leads(segment);
    }

    /** Throws {@code NO_LEADER} unless this node {@linkplain #isCoordinator is the coordinator}. */
    public void requireCoordinator() {
        if (!isCoordinator()) {
            throw notCoordinator(owner);
        }
    }

    /** Returns whether the state needs a new term before it can be changed again. */
    public synchronized boolean isBroken() {
        return broken != null;
    }

    /** Breaks this log and ends its coordinator. A segment that is still open is rolled over. */
    public void end() {
        synchronized (this) {
            broken = notCoordinator(owner);
        }
        ended.complete(null);
        afterWrite.run();
    }

    /** Completes after {@link #end}, which the runtime calls when the segment is closed. */
    public CompletionStage<Void> ended() {
        return ended;
    }

    synchronized boolean isDiskFull() {
        return broken != null && broken.reply().code() == ErrorCode.STORAGE_FULL;
    }

    synchronized boolean isLongerThan(long segmentBytes) {
        return bytes > Math.max(segmentBytes, TIMES_SNAPSHOT * snapshotBytes);
    }

    static RefusedException notCoordinator(String owner) {
        return Reason.NOT_LEADER.refusal(
                "this node does not coordinate %s at the moment; try again".formatted(owner));
    }

    private synchronized RefusedException failure() {
        return Objects.requireNonNull(broken);
    }

    private synchronized boolean hasWaiting() {
        return !waiting.isEmpty();
    }

    /** Ends when the write before this round's has been settled. */
    private CompletionStage<?> writeNext() {
        takeOffered().ifPresent(record -> append(List.of(record), OptionalLong.empty()));
        CompletableFuture<Optional<AppendResult.Failed>> earlier = latest;
        boolean overlaps = !earlier.isDone();
        OptionalLong at = overlaps ? topicOffsetOfEnd() : OptionalLong.empty();
        if (overlaps && at.isEmpty()) {
            writing.request();
            return earlier;
        }
        List<Waiting> next = next();
        if (next.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        var done = new CompletableFuture<Optional<AppendResult.Failed>>();
        latest = done;
        var _ =
                earlier.thenAcceptBoth(
                        write(next, at).exceptionally(failure -> UNANSWERED),
                        (failure, own) ->
                                settle(next, failure.isEmpty() ? own : failure.get(), done));
        return earlier;
    }

    /** No write is in flight beside an offered record, since adding another record drops it. */
    private synchronized Optional<Buffer> takeOffered() {
        Optional<Buffer> taken = Optional.ofNullable(offered);
        offered = null;
        end = taken.isPresent() ? UNKNOWN_END : end;
        return taken;
    }

    private synchronized OptionalLong topicOffsetOfEnd() {
        OptionalLong base = baseOffset.get();
        return end == UNKNOWN_END || base.isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(base.getAsLong() + end);
    }

    private CompletionStage<AppendResult> write(List<Waiting> records, OptionalLong at) {
        CompletionStage<AppendResult> appended =
                append(records.stream().map(Waiting::record).toList(), at);
        return records.stream().anyMatch(Waiting::needsSync)
                ? appended.thenCompose(this::syncIfStored)
                : appended;
    }

    private CompletionStage<AppendResult> syncIfStored(AppendResult result) {
        return result instanceof AppendResult.Stored
                ? node.sync().thenApply(synced -> result)
                : CompletableFuture.completedStage(result);
    }

    private synchronized List<Waiting> next() {
        var next = new ArrayList<Waiting>();
        int size = 0;
        while (!waiting.isEmpty()
                && next.size() < RECORDS_MAX
                && (next.isEmpty() || size + waiting.element().record().length() <= BYTES_MAX)) {
            size += waiting.element().record().length();
            next.add(waiting.remove());
        }
        end += end == UNKNOWN_END ? 0 : next.size();
        return next;
    }

    /** Names the segment and the topic's id, so that a former coordinator cannot write. */
    private CompletionStage<AppendResult> append(List<Buffer> records, OptionalLong at) {
        var request =
                AppendRequest.ofLeader(segment, records.stream().map(Payloads::copyOf).toList());
        return node.append(
                segment.topic().name(), at.isEmpty() ? request : request.onlyAt(at.getAsLong()));
    }

    /**
     * A write shares the failure of the one before it, because it is stored only if that one is.
     */
    private void settle(
            List<Waiting> written,
            AppendResult result,
            CompletableFuture<Optional<AppendResult.Failed>> done) {
        if (result instanceof AppendResult.Stored stored) {
            learnEnd(stored.firstOffset() + written.size());
            flush();
            written.forEach(one -> one.stored().complete(null));
            done.complete(Optional.empty());
        } else {
            var failure = result instanceof AppendResult.Failed failed ? failed : UNANSWERED;
            refuse(written, failure);
            done.complete(Optional.of(failure));
        }
        afterWrite.run();
    }

    private synchronized void learnEnd(long offset) {
        end = end == UNKNOWN_END ? offset : end;
    }

    /** What was written may be stored if the result says so; what still waits is not. */
    private void refuse(List<Waiting> written, AppendResult.Failed refused) {
        RefusedException notStored =
                refused.code() == ErrorCode.STORAGE_FULL
                        ? new RefusedException(refused.code(), refused.message())
                        : notCoordinator(owner);
        List<Waiting> unwritten;
        synchronized (this) {
            broken = notStored;
            unwritten = List.copyOf(waiting);
            waiting.clear();
        }
        RefusedException perhaps =
                refused.code().mayHaveHappened()
                        ? new RefusedException(ErrorCode.UNKNOWN, refused.message())
                        : notStored;
        written.forEach(one -> one.stored().completeExceptionally(perhaps));
        unwritten.forEach(one -> one.stored().completeExceptionally(notStored));
    }
}
