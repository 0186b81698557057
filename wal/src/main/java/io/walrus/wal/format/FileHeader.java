package io.walrus.wal.format;

import java.nio.ByteBuffer;

/**
 * The first 64 bytes of a stream's file, little-endian.
 *
 * <pre>
 *  0               8       12      16              24      28
 * +---------------+-------+-------+---------------+-------+-------+
 * | magic         |version| salt  | stream id     | seq   | size  |
 * +---------------+-------+-------+---------------+-------+-------+
 *  32              40              48      52      56      60
 * +---------------+---------------+-------+-------+-------+-------+
 * | first offset  | created, ms   | crc   |entries| bytes | crc   |
 * +---------------+---------------+-------+-------+-------+-------+
 * </pre>
 *
 * The first crc covers bytes 0 to 48. The last three fields are the {@link Mark}: the one part that
 * changes, with a crc of its own over the two before it.
 *
 * <p>A topic's files grow fourfold from 16 KiB to {@code fileBytes} (64 MiB), and a frame that does
 * not fit gets a file of its own size. A file is trimmed when its topic is sealed or the next file
 * takes over. After a power cut, it may be shorter than its header says.
 *
 * @param streamId whose file it is
 * @param seq its number in the stream's chain, from 1
 * @param salt random per file; every frame repeats it, so no other file's frame passes as this
 *     one's
 * @param firstOffset offset of the first entry in it
 * @param createdMillis wall-clock time of its creation, or the timestamp of the preceding entry if
 *     the clock has gone back since
 * @param fileBytes size it was prepared with
 */
public record FileHeader(
        long streamId, int seq, int salt, long firstOffset, long createdMillis, int fileBytes) {

    public static final int BYTES = 64;
    public static final int VERSION = 1;

    private static final long MAGIC = 0x31465355524c4157L; // "WALRUSF1"

    /** Where the mark is. */
    public static final int MARK_AT = 52;

    public static final int MARK_BYTES = 12;

    private static final int CRC_AT = 48;
    private static final int MARK_CRC_AT = 8;

    /**
     * How much of a file was durable when the log was closed or synced.
     *
     * @param bytes of the file, its header included
     * @param entries in them: however damaged they are later, nobody has to guess their count
     */
    public record Mark(int bytes, int entries) {

        /** Nothing is known to be durable. */
        public static final Mark NONE = new Mark(0, 0);

        /** Covers no frame of its own file, but shows that all earlier entries were durable. */
        public static final Mark EARLIER_FILES = new Mark(BYTES, 0);

        /** Writes {@link #MARK_BYTES} bytes from an index on. */
        public void write(ByteBuffer to, int at) {
            to.putInt(at, entries);
            to.putInt(at + 4, bytes);
            to.putInt(at + MARK_CRC_AT, Crc.of(to, at, MARK_CRC_AT));
        }

        /** The mark of the header at a place; none if it is torn or damaged. */
        public static Mark read(ByteBuffer from, int headerAt) {
            int at = headerAt + MARK_AT;
            return from.getInt(at + MARK_CRC_AT) == Crc.of(from, at, MARK_CRC_AT)
                    ? new Mark(from.getInt(at + 4), from.getInt(at))
                    : NONE;
        }
    }

    /** Writes all 64 bytes, with a mark of nothing durable. */
    public void write(ByteBuffer to, int at) {
        to.putLong(at, MAGIC);
        to.putInt(at + 8, VERSION);
        to.putInt(at + 12, salt);
        to.putLong(at + 16, streamId);
        to.putInt(at + 24, seq);
        to.putInt(at + 28, fileBytes);
        to.putLong(at + 32, firstOffset);
        to.putLong(at + 40, createdMillis);
        to.putInt(at + CRC_AT, Crc.of(to, at, CRC_AT));
        Mark.NONE.write(to, at + MARK_AT);
    }

    /** The header at a place, or null if these bytes are none. */
    public static FileHeader read(ByteBuffer from, int at) {
        boolean whole =
                at + BYTES <= from.limit()
                        && from.getLong(at) == MAGIC
                        && from.getInt(at + 8) == VERSION
                        && from.getInt(at + CRC_AT) == Crc.of(from, at, CRC_AT);
        return whole
                ? new FileHeader(
                        from.getLong(at + 16),
                        from.getInt(at + 24),
                        from.getInt(at + 12),
                        from.getLong(at + 32),
                        from.getLong(at + 40),
                        from.getInt(at + 28))
                : null;
    }

    /**
     * Returns whether these bytes, which are all that a file has, are the beginning of a header.
     * The first two do not show that, because a {@link PreallocationMark} starts with them too.
     */
    public static boolean isCutOff(ByteBuffer file) {
        int common = file.mismatch(LittleEndian.allocate(Long.BYTES).putLong(MAGIC).flip());
        return file.remaining() < BYTES && (common < 0 || common > 2);
    }
}
