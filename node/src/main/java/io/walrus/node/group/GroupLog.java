package io.walrus.node.group;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.append.AppendResult;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.task.SerialTask;
import io.walrus.protocol.ErrorCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Stores records in one segment of a group's topic, in order; all that wait share one write.
 *
 * <p>Once a record was not stored, or perhaps not, the log is broken: it takes nothing more, since
 * what follows would build on that record. The lock guards the waiting records and is not held
 * while a record is written or a stage completed.
 */
public final class GroupLog {

    /** Appends to that segment and no other one. */
    @FunctionalInterface
    public interface Segment {
        /** Completes when all are stored, with the first failure otherwise. */
        CompletionStage<AppendResult> append(List<Buffer> records);
    }

    /** One write has this many bytes, or one record. */
    private static final int BYTES_MAX = 1 << 20;

    private static final int RECORDS_MAX = 1_000;

    private static final AppendResult.Failed UNANSWERED =
            new AppendResult.Failed(
                    ErrorCode.UNKNOWN, "the topic that stores the group's state did not respond");

    private record Waiting(Buffer record, CompletableFuture<Void> stored) {}

    private final Segment segment;
    private final Runnable afterWrite;
    private final Deque<Waiting> waiting = new ArrayDeque<>();
    private final SerialTask writing = new SerialTask(this::writeNext);
    private RefusedException broken;
    private CompletableFuture<Void> last = CompletableFuture.completedFuture(null);
    private long bytes;
    private long snapshotBytes;

    public GroupLog(Segment segment) {
        this(segment, () -> {});
    }

    /**
     * @param afterWrite runs when a write has succeeded or has broken the log
     */
    public GroupLog(Segment segment, Runnable afterWrite) {
        this.afterWrite = afterWrite;
        this.segment = segment;
    }

    /**
     * Puts a record behind the others; {@link #flush} writes it. Completes when it is stored, and
     * with it all before.
     */
    public synchronized CompletionStage<Void> add(Buffer record) {
        if (broken != null) {
            return CompletableFuture.failedFuture(broken);
        }
        last = new CompletableFuture<>();
        waiting.add(new Waiting(record, last));
        bytes += record.length();
        return last;
    }

    /**
     * Writes a record that nothing builds on, unless other records are waiting. Its failure does
     * not break the log, so an idle group stays as it is when the disk is full.
     */
    void offer(Buffer record) {
        synchronized (this) {
            if (broken != null || !last.isDone()) {
                return;
            }
            bytes += record.length();
        }
        segment.append(List.of(record));
    }

    /** Completes when all that was added so far is stored. */
    public synchronized CompletionStage<Void> stored() {
        return broken == null ? last : CompletableFuture.failedFuture(broken);
    }

    /** Bytes added so far. */
    public synchronized long bytes() {
        return bytes;
    }

    /** Says that what was added up to now is the whole state. */
    public synchronized void endSnapshot() {
        snapshotBytes = bytes;
    }

    /** Bytes of the state with which the segment begins. */
    public synchronized long snapshotBytes() {
        return snapshotBytes;
    }

    public synchronized boolean isBroken() {
        return broken != null;
    }

    /** The error for requests that a broken log did not take. */
    public synchronized RefusedException failure() {
        return broken;
    }

    /** Writes what waits, at once or after the write in progress. */
    public void flush() {
        if (hasWaiting()) {
            writing.request();
        }
    }

    private synchronized boolean hasWaiting() {
        return !waiting.isEmpty();
    }

    private CompletionStage<Void> writeNext() {
        List<Waiting> next = next();
        if (next.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        var ended = new CompletableFuture<Void>();
        segment.append(next.stream().map(Waiting::record).toList())
                .whenComplete((result, failure) -> settle(next, result, ended));
        return ended;
    }

    private synchronized List<Waiting> next() {
        var next = new ArrayList<Waiting>();
        int size = 0;
        while (!waiting.isEmpty()
                && next.size() < RECORDS_MAX
                && (next.isEmpty() || size + waiting.peek().record().length() <= BYTES_MAX)) {
            size += waiting.peek().record().length();
            next.add(waiting.poll());
        }
        return next;
    }

    /** The next write starts before the replies are sent, and never after a failure. */
    private void settle(List<Waiting> written, AppendResult result, CompletableFuture<Void> ended) {
        if (result instanceof AppendResult.Stored) {
            flush();
            ended.complete(null);
            written.forEach(one -> one.stored().complete(null));
        } else {
            refuse(written, result);
            ended.complete(null);
        }
        afterWrite.run();
    }

    /** What was written may be stored if the result says so; what still waits is not. */
    private void refuse(List<Waiting> written, AppendResult result) {
        var refused = result instanceof AppendResult.Failed failed ? failed : UNANSWERED;
        List<Waiting> unwritten;
        synchronized (this) {
            broken = broken(refused);
            unwritten = List.copyOf(waiting);
            waiting.clear();
        }
        RefusedException perhaps =
                refused.code().mayHaveHappened()
                        ? new RefusedException(ErrorCode.UNKNOWN, refused.message())
                        : broken;
        written.forEach(one -> one.stored().completeExceptionally(perhaps));
        unwritten.forEach(one -> one.stored().completeExceptionally(broken));
    }

    private static RefusedException broken(AppendResult.Failed refused) {
        return refused.code() == ErrorCode.STORAGE_FULL
                ? new RefusedException(refused.code(), refused.message())
                : new RefusedException(
                        ErrorCode.NO_LEADER, "the group is moving to a new coordinator; try again");
    }
}
