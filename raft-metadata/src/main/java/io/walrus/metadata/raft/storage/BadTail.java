package io.walrus.metadata.raft.storage;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * The bytes after the last intact frame of a log file, if they are not all zeros. They are either
 * torn or damaged.
 *
 * <p>A frame is only written over zeros that are already durable, and a disk writes a sector whole
 * or not at all. An interrupted write therefore leaves the frame inside the file, with zeros in its
 * whole share of some sector. This class calls such a share <em>blank</em>. A complete frame can
 * have a blank share too, for example the upper bytes of its length, so a frame is also damaged if
 * the checksums locate its error in a share that was written.
 */
final class BadTail {
    /** The polynomial of CRC32C, with its bits reversed. */
    private static final int POLYNOMIAL = 0x82f6_3b78;

    private final byte[] content;
    private final int start;
    private final long number;

    /**
     * @param content the whole file with that number
     */
    BadTail(byte[] content, int start, long number) {
        this.content = content;
        this.start = start;
        this.number = number;
    }

    /** Returns whether an interrupted write explains the bytes. */
    boolean isTorn() {
        if (content.length - start < LogFormat.FRAME_HEADER_BYTES) {
            return false;
        }
        // A torn length has only lost bits, so it is never too large.
        int length = ByteBuffer.wrap(content).getInt(start);
        if (length < 0 || length > content.length - start - 8) {
            return false;
        }
        int end = start + 8 + length;
        boolean mayHaveLostLength = isBlank(start) || isBlank(start + 3);
        boolean lacksSector =
                mayHaveLostLength || (isZeros(end, content.length) && hasBlankShare(end));
        return lacksSector
                && !hasWrittenError(withLengthOfEntries())
                && !hasWrittenError(withBitRestored(end));
    }

    private boolean hasBlankShare(int end) {
        return IntStream.iterate(start, at -> at < end, BadTail::nextSector)
                .anyMatch(this::isBlank);
    }

    /** Returns whether a guess is the original frame, and differs in a share that was written. */
    private boolean hasWrittenError(byte[] guess) {
        int end = LogFormat.endOfIntactEntries(guess, start);
        return end > 0
                && LogFormat.frameAt(guess, start, number) != null
                && IntStream.range(start, end)
                        .anyMatch(at -> guess[at] != content[at] && !isBlank(at));
    }

    private byte[] withLengthOfEntries() {
        byte[] guess = content.clone();
        int end = LogFormat.endOfIntactEntries(content, start);
        if (end > 0) {
            ByteBuffer.wrap(guess).putInt(start, end - start - 8);
        }
        return guess;
    }

    /**
     * Undoes one flipped bit after the length. A CRC is linear, so the difference between the
     * stored and the computed one depends only on the distance of that bit from the end.
     */
    private byte[] withBitRestored(int end) {
        byte[] guess = content.clone();
        int computed = LogFormat.frameCrc(content, start, end - start - 8, number, start);
        int difference = ByteBuffer.wrap(content).getInt(start + 4) ^ computed;
        if (Integer.bitCount(difference) == 1) {
            ByteBuffer.wrap(guess).putInt(start + 4, computed);
            return guess;
        }
        int effect = POLYNOMIAL;
        for (long bit = 8L * end - 1; bit >= 8L * (start + 8); bit--) {
            if (effect == difference) {
                guess[(int) (bit / 8)] ^= (byte) (1 << (bit % 8));
                break;
            }
            effect = (effect >>> 1) ^ ((effect & 1) * POLYNOMIAL);
        }
        return guess;
    }

    /** Returns whether the tail has only zeros in the sector of that position. */
    private boolean isBlank(int position) {
        int next = nextSector(position);
        return isZeros(
                Math.max(start, next - RaftDisk.SECTOR_BYTES), Math.min(content.length, next));
    }

    private boolean isZeros(int from, int to) {
        return Arrays.equals(content, from, to, new byte[to - from], 0, to - from);
    }

    private static int nextSector(int position) {
        return (position / RaftDisk.SECTOR_BYTES + 1) * RaftDisk.SECTOR_BYTES;
    }
}
