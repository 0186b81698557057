package io.walrus.node.segment.replica;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.segment.Refusals;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Reservation;
import io.walrus.node.task.Retry;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;

/**
 * Sends the entries of one open segment to one of its other replicas, in order.
 *
 * <p>Entries go out as they are written. A replica that is slow, or comes back, is fed from the
 * leader's log until it has caught up, so that memory for it is bounded. All senders of a node
 * share one budget. Each may always have one write in flight, and otherwise no more than the budget
 * has left, so that a replica that hangs does not stop the others.
 *
 * <p>After a request without a reply, a sender starts slowly, as TCP does: its window is small, and
 * grows by what the replica confirms. A replica that cannot keep up is therefore not sent its whole
 * backlog after each timeout.
 *
 * <p>Any thread; the lock guards what was sent and is not held while the log is read.
 */
final class ReplicaSender {

    private static final int IN_FLIGHT_BYTES_MAX = 16 << 20;
    private static final int WINDOW_BYTES_MIN = 64 << 10;

    private static final int READ_BYTES = 1 << 20;
    private static final long RETRY_MILLIS_MIN = 20;
    private static final long RETRY_MILLIS_MAX = 500;

    /** How long to wait for entries of the leader's log that are not synced yet. */
    private static final long UNSYNCED_MILLIS = 2;

    /** A replica lags if it lacks entries that the leader had so long ago. */
    private static final long LAG_NANOS_MAX = 2_000_000_000L;

    /** The other end, and the leader's log. */
    interface Line {
        /** Completes with the number of entries that the replica has stored in a row. */
        CompletionStage<Reply> send(long offset, List<Buffer> entries);

        /** Whole writes from an offset on; none if they are not synced yet. */
        CompletionStage<List<Buffer>> read(long offset, int bytesMax);

        /**
         * Returns false unless the replica's node has stopped answering. In that case, the task
         * runs later, on another thread, once the node answers again. It replaces an earlier task.
         */
        boolean awaitNode(Runnable task);

        /** Reports how long a write took, and how many bytes the replica has stored for it. */
        default void answered(long storedBytes, long nanos) {}
    }

    private final Line line;
    private final LongConsumer stored;
    private final Scheduler scheduler;
    private final Retry retry;
    private final FailureLog log;
    private final MemoryBudget budget;

    /** The end of what was written, of what was sent, and of what is stored there. */
    private long end;

    private long next;
    private long confirmed;

    /** The offset at which the leader's last write begins. */
    private long lastWrite;

    private long inFlightBytes;
    private long windowBytes = IN_FLIGHT_BYTES_MAX;
    private boolean isBehind;
    private boolean isReading;
    private boolean isPausing;
    private boolean isClosed;
    private boolean expectsRefusals;
    private long pauseMillis = RETRY_MILLIS_MIN;

    /** Grows whenever entries are sent again, so that answers to the first try are told apart. */
    private int attempt;

    private long progressNanos;

    /** The replica has all that the leader had at this time. */
    private long caughtUpNanos;

    /** A later end of the leader's log, and its time: the next value of {@link #caughtUpNanos}. */
    private long targetEnd;

    private long targetNanos;

    /**
     * @param stored told how many entries the replica has in a row
     */
    ReplicaSender(
            Line line,
            LongConsumer stored,
            Scheduler scheduler,
            FailureLog log,
            MemoryBudget budget) {
        this.budget = budget;
        this.line = line;
        this.stored = stored;
        this.scheduler = scheduler;
        this.retry = new Retry(scheduler, RETRY_MILLIS_MIN, RETRY_MILLIS_MAX);
        this.log = log;
    }

    /** The leader has written these; called in order. */
    void written(long offset, List<Buffer> entries, long bytes) {
        long to = offset + TimedEntry.count(entries);
        Write sent = null;
        synchronized (this) {
            if (confirmed == end) {
                progressNanos = scheduler.nanoTime();
                caughtUpNanos = progressNanos;
                targetNanos = progressNanos;
                targetEnd = to;
            }
            lastWrite = offset;
            end = to;
            if (isClosed) {
                return;
            }
            if (!isBehind && inFlightBytes <= inFlightBytesMax() && !waitsForNode()) {
                sent = send(offset, to, entries, bytes);
            } else {
                isBehind = true;
            }
        }
        if (sent != null) {
            sent.awaitReply();
        } else {
            catchUp();
        }
    }

    /**
     * Makes the next {@link #catchUp} repeat the last write, whose reply shows whether the replica
     * still has all that it has confirmed. Returns false if nothing has been written.
     */
    synchronized boolean rewind() {
        next = Math.min(next, lastWrite);
        isBehind |= next < end;
        return isBehind;
    }

    /** A node that is down costs no timer and no read of the log per segment. */
    private boolean waitsForNode() {
        return line.awaitNode(this::catchUp);
    }

    private long inFlightBytesMax() {
        return Math.max(0, Math.min(windowBytes, budget.freeBytes()));
    }

    /** Under the lock, which keeps the order. */
    private Write send(long offset, long to, List<Buffer> entries, long bytes) {
        next = to;
        inFlightBytes += bytes;
        CompletionStage<Reply> answer = line.send(offset, entries);
        Reservation reserved = budget.newReservation();
        reserved.add(bytes);
        return new Write(this, attempt, offset, to, bytes, scheduler.nanoTime(), reserved, answer);
    }

    private record Write(
            ReplicaSender sender,
            int attempt,
            long from,
            long to,
            long bytes,
            long sentNanos,
            Reservation reserved,
            CompletionStage<Reply> answer)
            implements BiConsumer<Reply, Throwable> {

        /** Call this without the lock, since an early reply acknowledges appends on this thread. */
        void awaitReply() {
            Stages.onComplete(answer, this);
        }

        @Override
        public void accept(Reply result, Throwable failure) {
            reserved.close();
            sender.line.answered(
                    result instanceof Reply.Place ? bytes : 0,
                    sender.scheduler.nanoTime() - sentNanos);
            sender.answered(attempt, from, to, bytes, result);
        }
    }

    /**
     * A reply confirms only the entries of its request, which the replica has compared with its
     * own, and only if all earlier ones are confirmed. Whatever else it holds may come from another
     * run of this node.
     */
    private void answered(int sentAt, long from, long to, long bytes, Reply result) {
        long has = result instanceof Reply.Place place ? place.offset() : -1;
        boolean isConfirmed;
        boolean isOpen;
        synchronized (this) {
            inFlightBytes -= bytes;
            isConfirmed = has >= to && from <= confirmed;
            isOpen = !isClosed && !expectsRefusals;
            if (isConfirmed && to > confirmed) {
                confirmed = to;
                progressNanos = scheduler.nanoTime();
                pauseMillis = RETRY_MILLIS_MIN;
                windowBytes = Math.min(IN_FLIGHT_BYTES_MAX, windowBytes + bytes);
                if (confirmed >= targetEnd) {
                    caughtUpNanos = targetNanos;
                    targetNanos = progressNanos;
                    targetEnd = end;
                }
            }
            if (!isConfirmed && sentAt == attempt && !isClosed) {
                windowBytes = result == null ? WINDOW_BYTES_MIN : windowBytes;
                sendAgainFrom(Math.min(has < 0 ? from : has, confirmed));
            }
        }
        if (isConfirmed) {
            log.succeeded();
            stored.accept(to);
        } else if (isOpen && result instanceof Reply.Err err) {
            log.failed(err.message());
        }
        catchUp();
    }

    private void sendAgainFrom(long offset) {
        attempt++;
        next = offset;
        isBehind = true;
        pause(pauseMillis);
        pauseMillis = retry.after(pauseMillis);
    }

    private void pause(long millis) {
        if (!isPausing) {
            isPausing = true;
            scheduler.schedule(millis, this::goOn);
        }
    }

    private void goOn() {
        synchronized (this) {
            isPausing = false;
        }
        catchUp();
    }

    /** Sends what the replica lacks from the leader's log. */
    void catchUp() {
        long from;
        int bytesMax;
        synchronized (this) {
            if (!isBehind || isReading || isPausing || isClosed) {
                return;
            }
            if (next == end) {
                isBehind = false;
                return;
            }
            if (inFlightBytes > inFlightBytesMax() / 2 || waitsForNode()) {
                return;
            }
            isReading = true;
            from = next;
            bytesMax = (int) Math.min(READ_BYTES, windowBytes);
        }
        line.read(from, bytesMax)
                .whenComplete(
                        (entries, failure) -> {
                            if (failure != null) {
                                log.failed(Refusals.of(failure).message());
                            }
                            read(from, entries);
                        });
    }

    /**
     * @param entries null if the log refused
     */
    private void read(long from, List<Buffer> entries) {
        Write sent = null;
        synchronized (this) {
            isReading = false;
            if (isClosed) {
                return;
            }
            if (entries == null || entries.isEmpty()) {
                pause(entries == null ? RETRY_MILLIS_MAX : UNSYNCED_MILLIS);
                return;
            }
            if (from == next) {
                sent =
                        send(
                                from,
                                from + TimedEntry.count(entries),
                                entries,
                                entries.stream().mapToLong(Buffer::length).sum());
            }
        }
        if (sent != null) {
            sent.awaitReply();
        }
        catchUp();
    }

    /** Nanoseconds without progress, or 0 if the replica is caught up. */
    synchronized long silentNanos() {
        return confirmed >= end ? 0 : Math.max(1, scheduler.nanoTime() - progressNanos);
    }

    /** Whether the replica stores nothing, or is far behind. */
    synchronized boolean isLagging() {
        return confirmed < end && scheduler.nanoTime() - caughtUpNanos > LAG_NANOS_MAX;
    }

    /** A seal may overtake the last entries. It copies them, and reports its own failures. */
    synchronized void expectRefusals() {
        expectsRefusals = true;
    }

    /** Sends nothing more. */
    synchronized void close() {
        isClosed = true;
    }
}
