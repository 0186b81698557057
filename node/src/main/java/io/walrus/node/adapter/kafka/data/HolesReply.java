package io.walrus.node.adapter.kafka.data;

import io.walrus.node.adapter.kafka.api.ClientLibrary;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.requests.FetchMetadata;

/**
 * What a consumer gets if there are only holes between its position and the end of the partition.
 * It is never a control batch without a record, at which aiokafka throws.
 */
enum HolesReply {
    /** An ordinary batch without records, like those that Kafka's cleaner leaves. */
    EMPTY_BATCH,

    /** A commit marker, as at the end of a partition with transactions in Kafka. */
    MARKER,

    /** The consumer waits, and passes the holes with the next record. */
    NOTHING;

    private static final int VERSION_OF_KAFKA_GO = 10;

    /**
     * Chooses the reply for a partition without transactions. In Kafka, records usually follow an
     * empty batch, and two clients mishandle one that comes alone. librdkafka doubles its fetch
     * size each time, and eventually fails. kafka-go's reader goes back to offset 1.
     */
    static HolesReply to(KafkaRequest request) {
        return switch (ClientLibrary.of(request)) {
            case LIBRDKAFKA -> MARKER;
            case JAVA, FRANZ_GO, SARAMA -> EMPTY_BATCH;
            case OTHER -> mayBeKafkaGo(request) ? NOTHING : EMPTY_BATCH;
        };
    }

    /** kafka-go does not name itself. The Java clients that use its version ask for a session. */
    private static boolean mayBeKafkaGo(KafkaRequest request) {
        return request.version() == VERSION_OF_KAFKA_GO
                && request.data(FetchRequestData.class).sessionEpoch() == FetchMetadata.FINAL_EPOCH;
    }
}
