package io.walrus.client;

/**
 * An offset up to which a caller has read a key, and the number of partitions that the topic had.
 *
 * <p>An offset means nothing in another partition. If it could be mistaken for one of a former
 * partition, or the key has records there, the caller therefore gets both in one number, which any
 * client can check.
 *
 * <p>A <i>counted</i> offset also says how many {@link LateRecords} the caller has seen, and has a
 * range of numbers of its own. Only such an offset stays valid when its key moves, because version
 * 0.6.0 combined the offset of one partition with the number of another after an incomplete read.
 *
 * @param partitions 0 if that is not known
 */
record KeyOffset(long offset, int partitions, int lateRecords) {
    static final int UNCOUNTED = -1;
    static final KeyOffset START = new KeyOffset(0, 0);

    /**
     * An encoded offset has the exact number of late records below this one. It has room only for
     * the remainder of a higher number after this divisor.
     */
    private static final int LATE_EXACT_END = 350;

    /** No partition gets this long, and 10,000 times as much still fits into a long. */
    private static final long UNIT = 100_000_000_000_000L;

    private static final long PARTITIONS_MAX = 10_000;
    private static final long COUNTED_START = 2 * PARTITIONS_MAX * UNIT;
    private static final long COUNTED_UNIT = 1_000_000_000_000L;
    private static final long COUNTED_END =
            COUNTED_START + 2 * LATE_EXACT_END * PARTITIONS_MAX * COUNTED_UNIT;

    KeyOffset(long offset, int partitions) {
        this(offset, partitions, UNCOUNTED);
    }

    static KeyOffset decode(long number) {
        if (COUNTED_START <= number && number < COUNTED_END) {
            long prefix = (number - COUNTED_START) / COUNTED_UNIT;
            return new KeyOffset(
                    number % COUNTED_UNIT,
                    (int) (prefix % PARTITIONS_MAX) + 1,
                    (int) (prefix / PARTITIONS_MAX));
        }
        return number < UNIT || number / UNIT > PARTITIONS_MAX
                ? new KeyOffset(number, 0)
                : new KeyOffset(number % UNIT, (int) (number / UNIT));
    }

    boolean isCounted() {
        return lateRecords != UNCOUNTED;
    }

    boolean isCountExact() {
        return isCounted() && lateRecords < LATE_EXACT_END;
    }

    /** Whether the caller has seen this many late records, as far as an encoded offset can show. */
    boolean hasCounted(int count) {
        return folded(count) == folded(lateRecords);
    }

    private static int folded(int count) {
        return count < LATE_EXACT_END ? count : LATE_EXACT_END + count % LATE_EXACT_END;
    }

    long encode() {
        if (!isCounted() || offset >= COUNTED_UNIT) {
            return encodeUncounted();
        }
        long prefix = folded(lateRecords) * PARTITIONS_MAX + partitions - 1;
        return COUNTED_START + prefix * COUNTED_UNIT + offset;
    }

    /** Returns the form that version 0.6.0 understands too. */
    long encodeUncounted() {
        return partitions * UNIT + offset;
    }
}
