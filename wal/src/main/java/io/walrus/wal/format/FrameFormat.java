package io.walrus.wal.format;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * A frame: one append or one batch, little-endian, at a multiple of 8, padded with zeros to the
 * next.
 *
 * <pre>
 *  0       4       8       12      16              24
 * +-------+-------+-------+-------+---------------+---------------+
 * | magic | bytes | stream|durable| first offset  | timestamp, ms |
 * +-------+-------+-------+-------+---------------+---------------+
 *  32      36      40      44      48
 * +-------+-------+-------+-------+----------------------------- -
 * | count | flags | salt  | crc   | body: lengths (batch), payloads
 * +-------+-------+-------+-------+----------------------------- -
 * </pre>
 *
 * {@code bytes} is header and body without the padding. {@code durable} is how many bytes of this
 * file were known to be durable when the frame was written: recovery can tell a place that was once
 * safe and is now damaged from one that a power cut never let reach the disk. {@code flags} 1: the
 * body starts with {@code count} lengths of 4 bytes; 0: the body is the one payload. The CRC32C
 * covers bytes 0 to 44 and the body.
 *
 * <p>A frame has at most 2,000 entries in a directory of version 1, and 200,000 from version 2 on.
 */
public final class FrameFormat {

    public static final int HEADER_BYTES = 48;
    public static final int ALIGNMENT = 8;
    public static final int FLAG_BATCH = 1;
    public static final int LENGTH_BYTES = 4;
    public static final int CRC_AT = 44;

    /** The most entries in one frame in format 1, and in one read. */
    public static final int COUNT_MAX = 2_000;

    /** The most entries in one frame in {@link DirectoryFormat#LARGE_BATCHES}. */
    public static final int LARGE_COUNT_MAX = 200_000;

    private static final int MAGIC = 0x4d524657; // "WFRM"

    private static final int BYTES_AT = 4;
    private static final int STREAM_AT = 8;
    private static final int DURABLE_AT = 12;
    private static final int OFFSET_AT = 16;
    private static final int TIMESTAMP_AT = 24;
    private static final int COUNT_AT = 32;
    private static final int FLAGS_AT = 36;
    private static final int SALT_AT = 40;

    private FrameFormat() {}

    /** Bytes that a frame takes in its file, padding included. */
    public static int padded(int frameBytes) {
        return (frameBytes + ALIGNMENT - 1) & -ALIGNMENT;
    }

    /**
     * Writes the header over a body that is already in place, the checksum included.
     *
     * @param view a view of {@code to} whose position and limit this moves
     */
    public static void seal(
            ByteBuffer to,
            ByteBuffer view,
            CRC32C crc,
            int at,
            int frameBytes,
            int stream,
            int durable,
            long firstOffset,
            long timestampMillis,
            int count,
            int flags,
            int salt) {
        to.putInt(at + BYTES_AT, frameBytes);
        to.putInt(at + STREAM_AT, stream);
        to.putInt(at + DURABLE_AT, durable);
        to.putLong(at + OFFSET_AT, firstOffset);
        to.putLong(at + TIMESTAMP_AT, timestampMillis);
        to.putInt(at + COUNT_AT, count);
        to.putInt(at + FLAGS_AT, flags);
        to.putInt(at + SALT_AT, salt);
        to.putInt(at, MAGIC);
        to.putInt(at + CRC_AT, crc(view, crc, at, frameBytes));
    }

    /** The checksum as it should be. */
    public static int crc(ByteBuffer view, CRC32C crc, int at, int frameBytes) {
        crc.reset();
        crc.update(view.limit(at + CRC_AT).position(at));
        crc.update(view.limit(at + frameBytes).position(at + HEADER_BYTES));
        return (int) crc.getValue();
    }

    /**
     * These 48 bytes may start a frame of that stream's file, which ends within {@code room} bytes;
     * the checksum is another question.
     */
    public static boolean looksLikeFrame(ByteBuffer from, int at, int room, int stream, int salt) {
        if (room < HEADER_BYTES
                || from.getInt(at) != MAGIC
                || salt(from, at) != salt
                || from.getInt(at + STREAM_AT) != stream) {
            return false;
        }
        int frameBytes = frameBytes(from, at);
        int count = count(from, at);
        return HEADER_BYTES <= frameBytes
                && frameBytes <= room
                && 1 <= count
                && count <= LARGE_COUNT_MAX
                && firstOffset(from, at) >= 0;
    }

    /**
     * The length of the frame at an index if it is no batch, has that offset and salt, and ends
     * within {@code room} bytes; else -1. The checksum must vouch for the other fields.
     */
    public static int singleEntryBytes(ByteBuffer from, int at, int room, long offset, int salt) {
        boolean isExpected =
                room >= HEADER_BYTES
                        && firstOffset(from, at) == offset
                        && salt(from, at) == salt
                        && !isBatch(from, at);
        return isExpected ? ifFits(frameBytes(from, at), room) : -1;
    }

    /** The same for an array, which the JVM reads faster than a buffer around it. */
    public static int singleEntryBytes(byte[] from, int at, int room, long offset, int salt) {
        boolean isExpected =
                room >= HEADER_BYTES
                        && LittleEndian.getLong(from, at + OFFSET_AT) == offset
                        && LittleEndian.getInt(from, at + SALT_AT) == salt
                        && LittleEndian.getInt(from, at + FLAGS_AT) != FLAG_BATCH;
        return isExpected ? ifFits(frameBytes(from, at), room) : -1;
    }

    private static int ifFits(int frameBytes, int room) {
        return HEADER_BYTES <= frameBytes && frameBytes <= room ? frameBytes : -1;
    }

    /** Returns what is known about the next frame of a file. */
    public static ExpectedHeader expected(FileHeader file, long firstOffset) {
        return expectedIn(file).withLong(OFFSET_AT, firstOffset);
    }

    static ExpectedHeader expectedIn(FileHeader file) {
        return new ExpectedHeader(HEADER_BYTES, true)
                .withInt(0, MAGIC)
                .withInt(STREAM_AT, (int) file.streamId())
                .withInt(SALT_AT, file.salt());
    }

    /** Header and body match the checksum. */
    public static boolean isWhole(ByteBuffer from, ByteBuffer view, CRC32C crc, int at) {
        return from.getInt(at + CRC_AT) == crc(view, crc, at, frameBytes(from, at));
    }

    public static int frameBytes(ByteBuffer from, int at) {
        return from.getInt(at + BYTES_AT);
    }

    public static int frameBytes(byte[] from, int at) {
        return LittleEndian.getInt(from, at + BYTES_AT);
    }

    public static int durable(ByteBuffer from, int at) {
        return from.getInt(at + DURABLE_AT);
    }

    public static long firstOffset(ByteBuffer from, int at) {
        return from.getLong(at + OFFSET_AT);
    }

    public static long timestampMillis(ByteBuffer from, int at) {
        return from.getLong(at + TIMESTAMP_AT);
    }

    public static long timestampMillis(byte[] from, int at) {
        return LittleEndian.getLong(from, at + TIMESTAMP_AT);
    }

    public static int count(ByteBuffer from, int at) {
        return from.getInt(at + COUNT_AT);
    }

    public static int salt(ByteBuffer from, int at) {
        return from.getInt(at + SALT_AT);
    }

    public static boolean isBatch(ByteBuffer from, int at) {
        return from.getInt(at + FLAGS_AT) == FLAG_BATCH;
    }

    /** Length of the n-th payload of a batch. */
    public static int lengthOf(ByteBuffer from, int at, int n) {
        return from.getInt(at + HEADER_BYTES + n * LENGTH_BYTES);
    }

    public static int crcOf(ByteBuffer from, int at) {
        return from.getInt(at + CRC_AT);
    }
}
