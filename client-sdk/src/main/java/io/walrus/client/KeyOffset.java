package io.walrus.client;

/**
 * An offset up to which a caller has read a key, and the number of partitions that the topic had.
 *
 * <p>An offset means nothing in another partition. If it could be mistaken for one of a former
 * partition, or the key has records there, the caller therefore gets both in one number, which any
 * client can check.
 *
 * @param partitions 0 if that is not known
 */
record KeyOffset(long offset, int partitions) {
    static final KeyOffset START = new KeyOffset(0, 0);

    /** No partition gets this long, and 10,000 times as much still fits into a long. */
    private static final long UNIT = 100_000_000_000_000L;

    private static final long PARTITIONS_MAX = 10_000;

    static KeyOffset decode(long number) {
        return number < UNIT || number / UNIT > PARTITIONS_MAX
                ? new KeyOffset(number, 0)
                : new KeyOffset(number % UNIT, (int) (number / UNIT));
    }

    long encode() {
        return partitions * UNIT + offset;
    }
}
