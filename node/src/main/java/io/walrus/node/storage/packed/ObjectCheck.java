package io.walrus.node.storage.packed;

import io.walrus.metadata.RemoteCopy;
import io.walrus.wal.WalException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Compares a segment's object with its checksums, one range after the other. One thread at a time.
 */
public final class ObjectCheck {

    private static final int RANGE_BYTES = 32 << 20;

    private final long bytes;
    private final long count;
    private final boolean isWhole;
    private final long tailPosition;
    private final ByteBuffer tail;
    private final CRC32C checksum = new CRC32C();
    private long position;

    /** How much of the current range has arrived. */
    private int receivedBytes;

    /**
     * @param count the segment's range of offsets
     * @param isWhole false checks only the summary and the index
     */
    public ObjectCheck(RemoteCopy copy, long count, boolean isWhole) {
        this.bytes = copy.bytes();
        this.count = count;
        this.isWhole = isWhole;
        this.tailPosition = bytes - copy.tailBytes();
        this.tail = ByteBuffer.allocate(copy.tailBytes());
        this.position = isWhole ? 0 : tailPosition;
    }

    /** The start of the next range. */
    public long position() {
        return position;
    }

    /** The length of the next range. */
    public int length() {
        return (int) Math.min(RANGE_BYTES, bytes - position);
    }

    /** Takes a piece of the current range. Bytes that a retried request repeats are ignored. */
    public void add(int positionInRange, byte[] piece, int pieceBytes) {
        int from = Math.min(pieceBytes, receivedBytes - positionInRange);
        int newBytes = pieceBytes - from;
        int beforeTail =
                (int) Math.max(0, Math.min(newBytes, tailPosition - position - receivedBytes));
        checksum.update(piece, from, beforeTail);
        tail.put(piece, from + beforeTail, newBytes - beforeTail);
        receivedBytes += newBytes;
    }

    /**
     * Ends the current range, given the length that the store returned. Returns whether another one
     * is needed.
     */
    public boolean endRange(int foundBytes) {
        if (foundBytes != length()) {
            return false;
        }
        position += foundBytes;
        receivedBytes = 0;
        return position < bytes;
    }

    /** Returns whether the object is intact. Call it once, after the last range. */
    public boolean finish() {
        try {
            return position == bytes && matches(PackedFooter.endOf(tail.array()));
        } catch (WalException malformed) {
            return false;
        }
    }

    private boolean matches(PackedFooter footer) {
        long summaryBytes = footer.indexPosition() - tailPosition;
        if (summaryBytes <= 0 || summaryBytes >= tail.capacity() || footer.count() != count) {
            return false;
        }
        int indexAt = (int) summaryBytes;
        StoredBlock.copyOf(tail.slice(0, indexAt)).require(StoredBlock.SUMMARY);
        PackedIndex.decode(StoredBlock.copyOf(tail.slice(indexAt, tail.capacity() - indexAt)));
        checksum.update(tail.slice(0, indexAt));
        return !isWhole || footer.checksum() == (int) checksum.getValue();
    }
}
