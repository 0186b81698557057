package io.walrus.node.adapter.spi;

import io.walrus.node.adapter.tcp.ProtocolOptions;

/**
 * The settings of the Kafka listener.
 *
 * @param connections the address and the limits, which are those of the native port
 * @param rpcTimeoutMillis how long a request waits for a leader or for another node
 * @param createsTopics whether a Metadata request may create the topics that it names
 * @param partitions the number of partitions of a topic that is created without a number
 * @param topicsMax the maximum number of partitions of all topics together
 * @param segmentBytesMax the size at which this node rolls a segment over
 * @param rebalanceDelayMillis Kafka's {@code group.initial.rebalance.delay.ms}
 */
public record KafkaOptions(
        ProtocolOptions connections,
        long rpcTimeoutMillis,
        boolean createsTopics,
        int partitions,
        int topicsMax,
        long segmentBytesMax,
        int rebalanceDelayMillis) {

    /** Kafka counts the offset and the length in front of a batch. */
    private static final int BATCH_PREFIX_BYTES = 12;

    /** The default of {@code max.message.bytes}. It is Kafka's, unless the frame limit was set. */
    public int messageBytesDefault() {
        return connections.frameBytesMax() + BATCH_PREFIX_BYTES;
    }
}
