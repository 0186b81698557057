package io.walrus.node.adapter.kafka;

import io.walrus.node.task.NodeMemory;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * How large requests may be, and how much memory they take. Kafka's parser creates objects for a
 * request's fields, which can take far more memory than the request itself.
 *
 * @param produceBytesMax the maximum length of a Produce request, which may hold many batches
 * @param fieldsMax the maximum number of fields in a request
 */
record RequestLimits(int produceBytesMax, int fieldsMax) {

    /** The maximum length of a request before the client has authenticated. */
    static final int UNAUTHENTICATED_BYTES_MAX = 16 << 10;

    /** The maximum length of an array. Kafka's keyed arrays take quadratic time at worst. */
    static final int ELEMENTS_MAX = 32_767;

    /** Kafka's default for {@code socket.request.max.bytes}. */
    private static final int BYTES_CEILING = 100 << 20;

    private static final int OTHER_BYTES_MAX = 16 << 20;
    private static final int FIELD_BYTES = 32;
    private static final int OVERHEAD_BYTES = 512;
    private static final int FIELDS_MIN = 16 << 10;
    private static final int FIELDS_CEILING = 1 << 20;

    /** A request may fill the node's budget for requests, and always holds one batch. */
    static RequestLimits of(NodeMemory memory, int frameBytesMax) {
        long budget = memory.budget(NodeMemory.Use.REQUESTS).limitBytes();
        return new RequestLimits(
                (int) Math.min(BYTES_CEILING, Math.max(budget, frameBytesMax + (64L << 10))),
                (int) Math.min(FIELDS_CEILING, Math.max(FIELDS_MIN, budget / 2 / FIELD_BYTES)));
    }

    int bytesMax(int apiKey) {
        return isProduce(apiKey) ? produceBytesMax : Math.min(produceBytesMax, OTHER_BYTES_MAX);
    }

    /** Every partition of a Produce request has a batch, so it has few fields for its length. */
    int fieldsMax(int apiKey, int length) {
        return Math.min(fieldsMax, isProduce(apiKey) ? 1_024 + length / 8 : length);
    }

    /**
     * The memory to reserve before a request is read. It covers any request but a Produce with many
     * small batches, since the worst case of a Produce is five times its usual size.
     */
    long memoryBeforeParsing(int apiKey, int length) {
        return memoryOf(length, Math.min(fieldsMax, isProduce(apiKey) ? length / 256 : length));
    }

    static long memoryOf(int length, int fields) {
        return OVERHEAD_BYTES + length + (long) fields * FIELD_BYTES;
    }

    private static boolean isProduce(int apiKey) {
        return apiKey == ApiKeys.PRODUCE.id;
    }
}
