package io.walrus.wal.format;

import java.nio.ByteBuffer;

/**
 * The start of an entry of a shared log, which holds one frame of a small topic. The body of that
 * frame follows it. The checksum of the shared log's own frame covers both.
 *
 * <pre>
 *  0       4       8               16              24              32
 * +-------+-------+---------------+---------------+---------------+------- -
 * | flags | count | stream id     | first offset  | timestamp, ms | body
 * +-------+-------+---------------+---------------+---------------+------- -
 * </pre>
 *
 * <p>A shared log is a hidden stream with files of up to 16 MiB. The catalog names it {@code
 * #shared.<n>}, or {@code #reserved.<n>} if it holds the topics that may use the reserve. After
 * damage, a new shared log takes over.
 *
 * <p>Flag 1 marks a batch, and flag 2 a copy that the cleaner made. Flag 4 marks lost entries and
 * has no body; a count of 0 then means that the end of the topic is unknown.
 *
 * @param flags {@link FrameFormat#FLAG_BATCH}, {@link #MOVED} and {@link #LOST}
 */
public record SharedRecord(
        int flags, int count, long streamId, long firstOffset, long timestampMillis) {
    public static final int BYTES = 32;

    /** The record was copied from an older file, so later entries of its topic may precede it. */
    public static final int MOVED = 2;

    /** The entries were lost, and there is no body. A count of 0 means an unknown number. */
    public static final int LOST = 4;

    public static SharedRecord read(ByteBuffer from, int at) {
        return new SharedRecord(
                from.getInt(at),
                from.getInt(at + 4),
                from.getLong(at + 8),
                from.getLong(at + 16),
                from.getLong(at + 24));
    }

    public void write(ByteBuffer to, int at) {
        to.putInt(at, flags).putInt(at + 4, count).putLong(at + 8, streamId);
        to.putLong(at + 16, firstOffset).putLong(at + 24, timestampMillis);
    }

    public boolean has(int flag) {
        return (flags & flag) != 0;
    }

    public SharedRecord moved() {
        return new SharedRecord(flags | MOVED, count, streamId, firstOffset, timestampMillis);
    }

    /** Returns the space that a record with such a body takes in its file. */
    public static int storedBytes(int bodyBytes) {
        return FrameFormat.padded(FrameFormat.HEADER_BYTES + BYTES + bodyBytes);
    }
}
