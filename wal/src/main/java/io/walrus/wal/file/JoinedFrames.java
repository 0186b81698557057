package io.walrus.wal.file;

import static io.walrus.wal.format.LittleEndian.getInt;
import static io.walrus.wal.format.LittleEndian.getLong;
import static io.walrus.wal.format.LittleEndian.putInt;
import static io.walrus.wal.format.LittleEndian.putLong;

import io.walrus.wal.EntryVisitor;
import io.walrus.wal.format.FrameFormat;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * A copy of adjacent frames with one entry each, which are verified by a single checksum. Starting
 * and finishing a CRC costs as much as several hundred bytes do, and a frame alone needs two parts.
 * Not thread-safe.
 *
 * <p>Each header is moved over its checksum, so that it touches its payload, and the inverted
 * checksum follows the payload instead:
 *
 * <pre>
 *  in the file   | header | crc | payload | padding | header | crc | payload | padding |
 *  in the copy   | ~0 | header | payload | ~crc | zeros | header | payload | ~crc |
 * </pre>
 *
 * A CRC's register becomes zero when it reads its own value, which is the inverted checksum, and
 * then stays zero while it reads zeros. Inverting the first four bytes of a header has the effect
 * of starting a new CRC. The register is therefore zero after intact frames. It is never zero if
 * exactly one frame fails its own checksum, or if up to three bits of payloads and checksums have
 * flipped. Other damage in several frames cancels out about as rarely as it escapes the checksum of
 * one frame.
 */
final class JoinedFrames {

    /** Small enough to stay in the processor's first-level cache while it is verified and used. */
    static final int BYTES_MAX = 8 << 10;

    private static final int SHIFT = Integer.BYTES;

    /** What {@link CRC32C#getValue} returns for a register of zero. */
    private static final long INTACT = 0xffff_ffffL;

    /** The last checksum needs room after the copied bytes. */
    private final byte[] bytes = new byte[BYTES_MAX + Long.BYTES];

    private final ByteBuffer filled = ByteBuffer.wrap(bytes);
    private final ByteBuffer payload = filled.asReadOnlyBuffer();
    private final CRC32C crc = new CRC32C();
    private long firstOffset;
    private int count;

    /** The index of the last frame that was visited. */
    private int visitedAt;

    private long visitedOffset;

    /** Returns the buffer into which the caller copies this many bytes, from a frame's start on. */
    ByteBuffer toFill(int length) {
        return filled.clear().limit(length);
    }

    /**
     * Verifies the frames of {@code [offset, endOffset)}, as far as they have been copied whole and
     * have one entry each. Returns false if there are none, or if any of them is damaged.
     */
    boolean verify(long offset, long endOffset, int salt) {
        byte[] copy = bytes;
        int limit = filled.limit();
        int at = 0;
        int payloadEnd = 0;
        int register = ~0;
        long next = offset;
        while (next < endOffset) {
            int frameBytes = FrameFormat.singleEntryBytes(copy, at, limit - at, next, salt);
            if (frameBytes < 0) {
                break;
            }
            int stored = getInt(copy, at + FrameFormat.CRC_AT);
            join(copy, at, payloadEnd, register);
            register = ~stored;
            payloadEnd = at + frameBytes;
            at += FrameFormat.padded(frameBytes);
            next++;
        }
        putInt(copy, payloadEnd, register);
        crc.reset();
        crc.update(copy, 0, payloadEnd + Integer.BYTES);
        firstOffset = offset;
        count = crc.getValue() == INTACT ? (int) (next - offset) : 0;
        return count > 0;
    }

    /** Ends the previous payload with the CRC's register, and moves the header at an index. */
    private static void join(byte[] copy, int at, int previousEnd, int register) {
        long first = getLong(copy, at);
        putInt(copy, at + SHIFT + 40, getInt(copy, at + 40));
        putLong(copy, at + SHIFT + 32, getLong(copy, at + 32));
        putLong(copy, at + SHIFT + 24, getLong(copy, at + 24));
        putLong(copy, at + SHIFT + 16, getLong(copy, at + 16));
        putLong(copy, at + SHIFT + 8, getLong(copy, at + 8));
        // The register and the zeros take 4 to 11 bytes. The header overwrites any excess.
        putInt(copy, previousEnd, register);
        putLong(copy, previousEnd + Integer.BYTES, 0);
        putLong(copy, at + SHIFT, first ^ 0xffff_ffffL);
    }

    /** Shows the verified entries to a visitor, and returns false if it wants no more. */
    boolean visit(EntryVisitor visitor) {
        byte[] copy = bytes;
        ByteBuffer shown = payload;
        long offset = firstOffset;
        long endOffset = offset + count;
        int next = 0;
        int at;
        boolean isWanted;
        do {
            at = next;
            int frameBytes = FrameFormat.frameBytes(copy, at + SHIFT);
            next = at + FrameFormat.padded(frameBytes);
            shown.limit(at + frameBytes).position(at + FrameFormat.HEADER_BYTES);
            isWanted =
                    visitor.visit(offset++, FrameFormat.timestampMillis(copy, at + SHIFT), shown);
        } while (isWanted && offset < endOffset);
        visitedAt = at;
        visitedOffset = offset - 1;
        return isWanted;
    }

    /** Returns how far the last visited frame is from the first, in bytes. */
    int visitedAt() {
        return visitedAt;
    }

    long visitedOffset() {
        return visitedOffset;
    }

    int visitedFrameBytes() {
        return FrameFormat.frameBytes(bytes, visitedAt + SHIFT);
    }

    long visitedTimestampMillis() {
        return FrameFormat.timestampMillis(bytes, visitedAt + SHIFT);
    }
}
