package io.walrus.wal.format;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * What one run of a log leaves for the next: whether its acknowledged writes depend on the page
 * cache, and whether any may have been lost. Two copies of 48 little-endian bytes follow the {@link
 * DirectoryFormat} in {@code format.walrus}.
 *
 * <pre>
 *  0 u32 magic
 *  4 u16 run
 *  6 u16 cause of the loss, or 0 if there is none
 *  8 u64 id of the page cache, or 0 if it is unknown
 * 16 u64 id of the latest loss, even if that was cleared
 * 24 u64 id of the newest topic at the last closing
 * 32 u64 sum of the topics' end offsets then
 * 40 u32 number of topics then
 * 44 u32 CRC32C over [0,44)
 * </pre>
 *
 * <p>The record needs no new space there, so it can be written on a full disk. Releases up to 0.6.0
 * ignore these bytes, whereas they would refuse a directory with an unknown file.
 *
 * @param atClosing the totals at the last closing, unless a loss has been marked since
 */
public record RunRecord(Run run, int cause, long pageCacheId, long lossId, TopicTotals atClosing) {

    public static final int POSITION = DirectoryFormat.BYTES;
    public static final int BYTES = 96;

    /** Stands for the record of a new log, or of one that only earlier releases have used. */
    public static final RunRecord NONE = new RunRecord(Run.UNRECORDED, 0, 0, 0, TopicTotals.NONE);

    private static final int MAGIC = 0x4e55_5257; // "WRUN"
    private static final int COPY_BYTES = 48;
    private static final int CRC = 44;

    /** By their numbers on disk. */
    private static final List<Run> RUNS =
            List.of(Run.UNRECORDED, Run.SYNCED, Run.CACHED, Run.CLOSED, Run.JOURNALED);

    /** The state of the latest run. */
    public enum Run {
        UNRECORDED,
        /** Every acknowledged write is durable without the journal. */
        SYNCED,
        /** Every acknowledged write is durable, but some may be only in the journal. */
        JOURNALED,
        /** Acknowledged writes may be only in the page cache. */
        CACHED,
        /** The log was closed, which made everything durable. */
        CLOSED
    }

    public RunRecord with(Run next, long nextPageCacheId) {
        return new RunRecord(next, cause, nextPageCacheId, lossId, atClosing);
    }

    public RunRecord withLoss(int nextCause, long nextLossId) {
        return new RunRecord(run, nextCause, pageCacheId, nextLossId, atClosing);
    }

    public RunRecord with(TopicTotals totals) {
        return new RunRecord(run, cause, pageCacheId, lossId, totals);
    }

    /** Returns both copies. */
    public ByteBuffer bytes() {
        ByteBuffer bytes = LittleEndian.allocate(BYTES);
        for (int at = 0; at < BYTES; at += COPY_BYTES) {
            bytes.putInt(at, MAGIC).putShort(at + 4, (short) RUNS.indexOf(run));
            bytes.putShort(at + 6, (short) cause).putLong(at + 8, pageCacheId);
            bytes.putLong(at + 16, lossId).putLong(at + 24, atClosing.newestId());
            bytes.putLong(at + 32, atClosing.entries()).putInt(at + 40, atClosing.topics());
            bytes.putInt(at + CRC, Crc.of(bytes, at, CRC));
        }
        return bytes;
    }

    /**
     * Reads the first intact copy in a format file.
     *
     * @return empty if both copies are damaged
     */
    public static Optional<RunRecord> in(ByteBuffer file) {
        for (int at = POSITION; at < POSITION + BYTES; at += COPY_BYTES) {
            if (isWhole(file, at)) {
                return Optional.of(
                        new RunRecord(
                                RUNS.get(file.getShort(at + 4)),
                                file.getShort(at + 6),
                                file.getLong(at + 8),
                                file.getLong(at + 16),
                                new TopicTotals(
                                        file.getLong(at + 24),
                                        file.getInt(at + 40),
                                        file.getLong(at + 32))));
            }
        }
        return isUnwritten(file) ? Optional.of(NONE) : Optional.empty();
    }

    /** Returns the position of a damaged copy in a format file, or -1 if there is none. */
    public static int damagedCopy(ByteBuffer file) {
        for (int at = POSITION; at < POSITION + BYTES; at += COPY_BYTES) {
            if (!isWhole(file, at) && !isUnwritten(file)) {
                return at;
            }
        }
        return -1;
    }

    /** A power cut during the first write may leave any length, with or without the bytes. */
    private static boolean isUnwritten(ByteBuffer file) {
        return file.limit() < POSITION + BYTES
                || Zeros.from(file.duplicate(), POSITION + COPY_BYTES - Integer.BYTES, COPY_BYTES)
                        == COPY_BYTES;
    }

    private static boolean isWhole(ByteBuffer file, int at) {
        return at + COPY_BYTES <= file.limit()
                && file.getInt(at) == MAGIC
                && file.getInt(at + CRC) == Crc.of(file, at, CRC)
                && Short.toUnsignedInt(file.getShort(at + 4)) < RUNS.size();
    }
}
