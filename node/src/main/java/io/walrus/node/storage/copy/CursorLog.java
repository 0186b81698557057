package io.walrus.node.storage.copy;

import io.walrus.metadata.CursorPosition;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.engine.StorageFailures;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.SerialTask;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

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
 * <p>The first move creates the log. If the log is damaged, the last readable place counts until a
 * move or a {@link #repair} has started a new log. A marker stream records the damage between the
 * deletion of the old log and the sync of the new one.
 *
 * <p>The lock orders the writes, and may be held while the disk works. Reading the place and
 * completing a write do not take it.
 */
public final class CursorLog {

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
    private final String marker;
    private final SerialTask truncation;
    private volatile long firstNeeded;

    private final ReentrantLock lock = new ReentrantLock();

    /** A damaged stream takes no more entries, so the next write replaces it. */
    private volatile boolean isDamaged;

    private final AtomicReference<Mark> stored;

    /** The last mark that is stored or being written. */
    private Mark written;

    private CompletableFuture<Void> lastWrite = CompletableFuture.completedFuture(null);

    private CursorLog(
            Wal wal, Executor workers, StoredTopic topic, Mark stored, boolean isDamaged) {
        this.isDamaged = isDamaged;
        this.wal = wal;
        this.truncation = new SerialTask(() -> CompletableFuture.runAsync(this::truncate, workers));
        this.stream = SegmentStreams.cursorStreamOf(topic);
        this.marker = SegmentStreams.cursorMarkerOf(topic);
        this.stored = new AtomicReference<>(stored);
        this.written = stored;
    }

    /**
     * @param workers where older places are given up, which waits for a sync
     */
    static CursorLog open(Wal wal, Executor workers, StoredTopic topic) {
        String stream = SegmentStreams.cursorStreamOf(topic);
        boolean isDamaged =
                wal.exists(SegmentStreams.cursorMarkerOf(topic))
                        || wal.recovery().damages().stream()
                                .anyMatch(damage -> damage.topic().equals(stream));
        Optional<Mark> last = Optional.empty();
        for (long at = wal.exists(stream) ? wal.endOffset(stream) - 1 : -1;
                last.isEmpty() && at >= 0 && at >= wal.startOffset(stream);
                at--) {
            last = read(wal, stream, at);
            isDamaged |= last.isEmpty();
        }
        Mark stored = last.orElse(new Mark(NO_TERM, CursorPosition.START));
        if (isDamaged) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "the shared cursor of {0} is damaged on this node; its last readable position is {1}."
                            + " It will be repaired, but if no other replica has a later position, entries may be delivered again. Check the disk",
                    topic,
                    stored.place());
        }
        return new CursorLog(wal, workers, topic, stored, isDamaged);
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
    public static boolean isPlace(ByteBuffer stored) {
        return (stored.remaining() == PLACE_BYTES || stored.remaining() == WITH_TERM_BYTES)
                && 1 <= stored.getLong(0)
                && stored.getLong(0) <= Integer.MAX_VALUE
                && 0 <= stored.getLong(Long.BYTES);
    }

    public static CursorPosition placeIn(ByteBuffer stored) {
        return new CursorPosition((int) stored.getLong(0), stored.getLong(Long.BYTES));
    }

    /** Whether later places than {@link #place()} may have been lost. */
    boolean isDamaged() {
        return isDamaged;
    }

    /**
     * Starts a new log if this one is damaged. May block.
     *
     * @param place where the leader of that term has the cursor; a later place is kept
     */
    CompletionStage<Void> repair(int term, CursorPosition place) {
        lock.lock();
        try {
            forgetFailedWrite();
            var mark = new Mark(term, place);
            return isDamaged ? append(written.isBefore(mark) ? mark : written) : lastWrite;
        } finally {
            lock.unlock();
        }
    }

    CursorPosition place() {
        return stored.get().place();
    }

    /** The segment whose leader has last moved the cursor, or 0. */
    int term() {
        return stored.get().term();
    }

    /** The place in that term; the start if the cursor was not moved in it, as far as is known. */
    CursorPosition place(int term) {
        Mark last = stored.get();
        return last.term() == NO_TERM || last.term() == term ? last.place() : CursorPosition.START;
    }

    /**
     * Writes the position to disk and then to memory, for the leader of that segment. May block.
     */
    CompletionStage<Void> move(int term, CursorPosition next) {
        lock.lock();
        try {
            forgetFailedWrite();
            return write(new Mark(term, next));
        } finally {
            lock.unlock();
        }
    }

    /** As {@link #move(int, CursorPosition)}; an earlier place of the same term changes nothing. */
    CompletionStage<Void> reach(int term, CursorPosition next) {
        lock.lock();
        try {
            forgetFailedWrite();
            if (term < written.term()) {
                return CompletableFuture.failedStage(
                        new SegmentStateException(
                                "the leader of segment %d has already moved the cursor"
                                        .formatted(written.term())));
            }
            var mark = new Mark(term, next);
            return written.isBefore(mark) ? write(mark) : lastWrite;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Moves the cursor forward if that only takes a copy into memory, so an event loop may call it.
     *
     * @return null, with nothing done, in every other case
     */
    @Nullable CompletionStage<Void> tryAdvance(int term, CursorPosition next) {
        if (!lock.tryLock()) {
            return null;
        }
        try {
            forgetFailedWrite();
            var mark = new Mark(term, next);
            return isDamaged || !written.isBefore(mark) || !wal.exists(stream)
                    ? null
                    : wal.tryAppendBatchAsync(stream, List.of(bytesOf(mark)), Instant.EPOCH)
                            .map(appended -> track(mark, appended))
                            .orElse(null);
        } catch (RuntimeException | Error refused) {
            return CompletableFuture.failedStage(refused);
        } finally {
            lock.unlock();
        }
    }

    private void forgetFailedWrite() {
        if (lastWrite.isCompletedExceptionally()) {
            written = stored.get();
            lastWrite = CompletableFuture.completedFuture(null);
        }
    }

    private CompletionStage<Void> write(Mark mark) {
        if (mark.isBefore(written)) {
            return CompletableFuture.failedFuture(
                    new IllegalArgumentException(
                            "a cursor cannot move backwards: it is at "
                                    + written.place()
                                    + ", but "
                                    + mark.place()
                                    + " was requested"));
        }
        return mark.equals(written) ? lastWrite : append(mark);
    }

    private CompletionStage<Void> append(Mark mark) {
        return track(mark, isDamaged ? replace(mark) : wal.appendAsync(stream, bytesOf(mark)));
    }

    /** Without the marker, a crash could leave what looks like a cursor that has never moved. */
    private CompletionStage<Long> replace(Mark first) {
        wal.create(marker);
        wal.sync();
        if (wal.exists(stream)) {
            wal.delete(stream);
        }
        long offset = wal.append(stream, bytesOf(first));
        wal.sync();
        wal.delete(marker);
        return CompletableFuture.completedStage(offset);
    }

    private CompletionStage<Void> track(Mark mark, CompletionStage<Long> appended) {
        written = mark;
        lastWrite = appended.thenAccept(at -> stored(mark, at)).toCompletableFuture();
        return lastWrite;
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
        stored.accumulateAndGet(mark, (before, now) -> before.isBefore(now) ? now : before);
        isDamaged = false;
        if (offset % PLACES_KEPT_MAX == PLACES_KEPT_MAX - 1) {
            firstNeeded = offset;
            truncation.request();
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
