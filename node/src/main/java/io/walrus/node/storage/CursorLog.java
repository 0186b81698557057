package io.walrus.node.storage;

import io.walrus.metadata.CursorPosition;
import io.walrus.node.task.SerialTask;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * The stored shared cursor of one topic: a small log of places, of which the last one counts.
 *
 * <p>A place may point into a segment that this node does not hold, so it is kept as an entry of
 * its own and not as an offset of a stream.
 *
 * <pre>
 *  0               8               16              24
 *  +---------------+---------------+---------------+
 *  | segment (i64) | offset (i64)  | term (i64)    |   big-endian
 *  +---------------+---------------+---------------+
 * </pre>
 *
 * The term is the segment whose leader moved the cursor there, and is left out where segments have
 * one replica. A leader may have told only this node of a place before it failed, and handed
 * nothing out: so a place counts in its own term only, and the next term may begin before it.
 *
 * <p>If the log is damaged, the last readable place counts, and the next move starts a new log.
 */
final class CursorLog {

    /** Where segments have one replica, nobody else stores the cursor. */
    static final int NO_TERM = 0;

    private static final System.Logger LOG = System.getLogger(CursorLog.class.getName());

    private static final int PLACE_BYTES = 16;
    private static final int WITH_TERM_BYTES = 24;

    /** Older places are given up each time this many have piled up. */
    private static final int PLACES_KEPT_MAX = 1_000;

    /** A place, and the term in which the cursor came there. */
    private record Mark(int term, CursorPosition place) {
        boolean isBefore(Mark other) {
            return term == other.term ? place.compareTo(other.place) < 0 : term < other.term;
        }
    }

    private final Wal wal;

    private final String stream;
    private final SerialTask truncation;
    private volatile long firstNeeded;

    /** A damaged stream takes no more entries. */
    private boolean isDamaged;

    /** The last one that is stored, and the last one that is stored or being written. */
    private Mark stored;

    private Mark written;
    private CompletionStage<Void> lastWrite = CompletableFuture.completedStage(null);

    private CursorLog(Wal wal, Executor workers, String stream, Mark stored, boolean isDamaged) {
        this.isDamaged = isDamaged;
        this.wal = wal;
        this.truncation = new SerialTask(() -> CompletableFuture.runAsync(this::truncate, workers));
        this.stream = stream;
        this.stored = stored;
        this.written = stored;
    }

    /**
     * @param workers where older places are given up, which waits for a sync
     */
    static CursorLog open(Wal wal, Executor workers, StoredTopic topic) {
        String stream = SegmentStreams.cursorStreamOf(topic);
        wal.create(stream);
        boolean isDamaged =
                wal.recovery().damages().stream().anyMatch(damage -> damage.topic().equals(stream));
        Optional<Mark> last = Optional.empty();
        for (long at = wal.endOffset(stream) - 1;
                last.isEmpty() && at >= wal.startOffset(stream);
                at--) {
            last = read(wal, stream, at);
            isDamaged |= last.isEmpty();
        }
        Mark stored = last.orElse(new Mark(NO_TERM, CursorPosition.START));
        if (isDamaged) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "the shared cursor of {0} is damaged on this node; its last readable position is {1}."
                            + " If no other replica has a later one, entries after it may be delivered again. Check the disk",
                    topic,
                    stored.place());
        }
        return new CursorLog(wal, workers, stream, stored, isDamaged);
    }

    /** Empty if the entry is damaged. */
    private static Optional<Mark> read(Wal wal, String stream, long offset) {
        try {
            ByteBuffer bytes = wal.readAt(stream, offset, 1).get(0).payload();
            int term =
                    bytes.remaining() == PLACE_BYTES ? NO_TERM : (int) bytes.getLong(PLACE_BYTES);
            return Optional.of(new Mark(term, placeIn(bytes)));
        } catch (WalException refused) {
            if (StorageFailures.isDamage(refused)) {
                return Optional.empty();
            }
            throw refused;
        }
    }

    /** Whether these bytes are what a cursor log stores. */
    static boolean isPlace(ByteBuffer stored) {
        return (stored.remaining() == PLACE_BYTES || stored.remaining() == WITH_TERM_BYTES)
                && 1 <= stored.getLong(0)
                && stored.getLong(0) <= Integer.MAX_VALUE
                && 0 <= stored.getLong(Long.BYTES);
    }

    static CursorPosition placeIn(ByteBuffer stored) {
        return new CursorPosition((int) stored.getLong(0), stored.getLong(Long.BYTES));
    }

    /** Whether later places than {@link #place()} may have been lost. */
    synchronized boolean isDamaged() {
        return isDamaged;
    }

    synchronized CursorPosition place() {
        return stored.place();
    }

    /** The place in that term; the start if the cursor was not moved in it, as far as is known. */
    synchronized CursorPosition place(int term) {
        return stored.term() == NO_TERM || stored.term() == term
                ? stored.place()
                : CursorPosition.START;
    }

    /** Writes the position to disk first and then changes it in memory. */
    CompletionStage<Void> move(CursorPosition next) {
        return move(NO_TERM, next);
    }

    /** As {@link #move(CursorPosition)}, in the name of the leader of that segment. */
    synchronized CompletionStage<Void> move(int term, CursorPosition next) {
        var mark = new Mark(term, next);
        if (mark.isBefore(written)) {
            return CompletableFuture.failedFuture(
                    new IllegalArgumentException(
                            "a cursor cannot move backwards: it is at "
                                    + written.place()
                                    + ", but "
                                    + next
                                    + " was requested"));
        }
        if (mark.equals(written)) {
            return lastWrite;
        }
        if (isDamaged) {
            wal.delete(stream);
            isDamaged = false;
        }
        CompletionStage<Long> appended = wal.appendAsync(stream, bytesOf(mark));
        written = mark;
        lastWrite = appended.thenAccept(at -> stored(mark, at));
        lastWrite.whenComplete((done, failure) -> forgetIf(failure));
        return lastWrite;
    }

    /** As {@link #move(int, CursorPosition)}; an earlier place of the same term changes nothing. */
    synchronized CompletionStage<Void> reach(int term, CursorPosition next) {
        if (term < written.term()) {
            return CompletableFuture.failedStage(
                    new SegmentStateException(
                            "the leader of segment %d has already moved the cursor"
                                    .formatted(written.term())));
        }
        boolean isPassed = written.term() == term && next.compareTo(written.place()) <= 0;
        return isPassed ? lastWrite : move(term, next);
    }

    private static ByteBuffer bytesOf(Mark mark) {
        ByteBuffer bytes =
                ByteBuffer.allocate(mark.term() == NO_TERM ? PLACE_BYTES : WITH_TERM_BYTES);
        bytes.putLong(mark.place().segment()).putLong(mark.place().offset());
        if (mark.term() != NO_TERM) {
            bytes.putLong(mark.term());
        }
        return bytes.flip();
    }

    private void stored(Mark mark, long offset) {
        synchronized (this) {
            stored = stored.isBefore(mark) ? mark : stored;
        }
        if (offset % PLACES_KEPT_MAX == PLACES_KEPT_MAX - 1) {
            firstNeeded = offset;
            truncation.request();
        }
    }

    private synchronized void forgetIf(Throwable failure) {
        if (failure != null) {
            written = stored;
            lastWrite = CompletableFuture.completedStage(null);
        }
    }

    /** The cursor has moved whether or not this succeeds; the next truncation removes the rest. */
    private void truncate() {
        try {
            wal.truncateBefore(stream, firstNeeded);
        } catch (WalException refused) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "could not remove old cursor positions from {0} and will try again later: {1}",
                    stream,
                    refused.getMessage());
        }
    }
}
