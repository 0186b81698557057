package io.walrus.node.storage.producer;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TransactionCheckpoint;
import io.walrus.metadata.TransactionCheckpoint.Open;
import io.walrus.metadata.TransactionCheckpoint.Status;
import io.walrus.node.storage.format.VarBytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What one segment's own entries show about its transactions. Committed ones take no memory. Any
 * thread may call; the lock guards all fields.
 */
public final class SegmentTransactions {

    /** A segment with this many aborted transactions is full. */
    private static final int ABORTED_MAX = 20_000;

    private static final int BYTES_PER_UNFINISHED = 96;

    /** The transactions without a marker among a segment's first {@code count} entries. */
    public record Prefix(long count, List<Open> unfinished) {}

    private record First(long producer, long offset) {}

    private final Map<Long, First> unfinished = new LinkedHashMap<>();

    /** The first {@code abortedCount} are in use, in ascending order. */
    private long[] aborted = {};

    private int abortedCount;

    /** The offset after the last transactional entry. */
    private long end;

    private volatile boolean isFull;

    public synchronized void addRecords(long transaction, long producer, long offset, int count) {
        unfinished.putIfAbsent(transaction, new First(producer, offset));
        end = offset + count;
    }

    public synchronized void addMarker(long transaction, boolean commits, long offset) {
        if (unfinished.remove(transaction) != null && !commits) {
            addAborted(transaction);
            isFull = abortedCount >= ABORTED_MAX;
        }
        end = offset + 1;
    }

    /** Transactions end roughly in the order of their numbers, so few have to move. */
    private void addAborted(long transaction) {
        int at = -indexOfAborted(transaction) - 1;
        if (at < 0) {
            return;
        }
        if (abortedCount == aborted.length) {
            aborted = Arrays.copyOf(aborted, abortedCount + abortedCount / 2 + 4);
        }
        System.arraycopy(aborted, at, aborted, at + 1, abortedCount - at);
        aborted[at] = transaction;
        abortedCount++;
    }

    private int indexOfAborted(long transaction) {
        return Arrays.binarySearch(aborted, 0, abortedCount, transaction);
    }

    /** The status of a transaction that has a record here; it is open until its marker is here. */
    public synchronized Status statusOf(long transaction) {
        if (unfinished.containsKey(transaction)) {
            return Status.OPEN;
        }
        return indexOfAborted(transaction) >= 0 ? Status.ABORTED : Status.COMMITTED;
    }

    /** Likewise, but takes the status of a transaction without a marker from the checkpoint. */
    public Status statusOf(
            long transaction, Optional<TransactionCheckpoint> checkpoint, int segment) {
        Status byMarker = statusOf(transaction);
        return byMarker == Status.OPEN && checkpoint.isPresent()
                ? checkpoint.get().statusOf(transaction, segment)
                : byMarker;
    }

    /** The transactions without a marker, oldest first, given the number of this segment. */
    public synchronized List<Open> unfinished(int segment) {
        var all = new ArrayList<Open>(unfinished.size());
        unfinished.forEach(
                (transaction, first) ->
                        all.add(
                                new Open(
                                        transaction,
                                        first.producer(),
                                        new CursorPosition(segment, first.offset()))));
        return all;
    }

    /** Describes at least the first {@code count} entries, all of which must have been added. */
    public synchronized Prefix prefix(int segment, long count) {
        return new Prefix(Math.max(count, end), unfinished(segment));
    }

    /**
     * Encodes the state of a sealed segment as {@link VarBytes}: the offset after its last
     * transactional entry, the number of unfinished transactions, the number, producer and first
     * offset of each, and then the distances between the aborted ones.
     */
    public synchronized byte[] encode() {
        Buffer out = Buffer.buffer();
        VarBytes.append(out, end);
        VarBytes.append(out, unfinished.size());
        unfinished.forEach(
                (transaction, first) -> {
                    VarBytes.append(out, transaction);
                    VarBytes.append(out, first.producer());
                    VarBytes.append(out, first.offset());
                });
        long last = 0;
        for (long transaction : Arrays.copyOf(aborted, abortedCount)) {
            VarBytes.append(out, transaction - last);
            last = transaction;
        }
        return out.getBytes();
    }

    /** Throws an {@link IndexOutOfBoundsException} if the bytes end too early. */
    public static SegmentTransactions decode(VarBytes.Reader in) {
        var decoded = new SegmentTransactions();
        decoded.end = in.number();
        for (long left = in.number(); left > 0; left--) {
            decoded.unfinished.put(in.number(), new First(in.number(), in.number()));
        }
        long transaction = 0;
        while (!in.isAtEnd()) {
            transaction += in.number();
            decoded.addAborted(transaction);
        }
        return decoded;
    }

    boolean isFull() {
        return isFull;
    }

    public synchronized long memoryBytes() {
        return (long) BYTES_PER_UNFINISHED * unfinished.size() + (long) Long.BYTES * aborted.length;
    }
}
