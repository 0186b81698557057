package io.walrus.bench.kafka;

/** An application's connection to one topic of {@link Orders}. One thread calls it. */
interface OrderClient extends AutoCloseable {
    int IN_FLIGHT_MAX = 4_000;

    /** Appends the first orders with a call for each, and returns once all are acknowledged. */
    void append(Orders orders, int count) throws Exception;

    /**
     * Reads this many orders from all partitions, and returns the sum of their checksums. It skips
     * the record without a key with which each partition was created.
     */
    long read(int count) throws Exception;

    @Override
    void close();
}
