package io.walrus.node.adapter.kafka.data;

import static io.walrus.internal.BatchCodec.GZIP;
import static io.walrus.internal.BatchCodec.LZ4;
import static io.walrus.internal.BatchCodec.NONE;
import static io.walrus.internal.BatchCodec.SNAPPY;
import static io.walrus.internal.BatchCodec.ZSTD;

import io.walrus.internal.BatchCodec;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.adapter.kafka.api.ClientLibrary;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.protocol.internal.TopicOption;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Decides which stored batches a consumer may get without being expanded. The protocol does not
 * negotiate codecs, and the node may have chosen one that no producer uses, so any doubt means no.
 *
 * @param certain the codecs that the consumer's library always includes
 * @param possible the codecs that a topic may add with its {@code compression.type}
 */
record ConsumerCodecs(Set<BatchCodec> certain, Set<BatchCodec> possible) {

    private static final int VERSION_WITH_ZSTD = 10;
    private static final int VERSION_OF_KAFKAJS = 11;

    private static final Set<BatchCodec> ALL = EnumSet.allOf(BatchCodec.class);
    private static final Set<BatchCodec> BEFORE_ZSTD = EnumSet.complementOf(EnumSet.of(ZSTD));
    private static final Set<BatchCodec> UNCOMPRESSED = EnumSet.of(NONE);

    /** The others are build options, and Rust's binding leaves out zstd by default. */
    private static final Set<BatchCodec> IN_LIBRDKAFKA = EnumSet.of(NONE, SNAPPY, LZ4);

    private static final Set<BatchCodec> IN_KAFKAJS = EnumSet.of(NONE, GZIP);

    static ConsumerCodecs of(KafkaRequest request) {
        String name = request.context().clientInformation.softwareName();
        boolean isShared = request.context().header.apiKey() == ApiKeys.SHARE_FETCH;
        Set<BatchCodec> all =
                isShared || request.version() >= VERSION_WITH_ZSTD ? ALL : BEFORE_ZSTD;
        boolean mayBeKafkaJs =
                request.version() == VERSION_OF_KAFKAJS
                        && name.equals(ClientInformation.UNKNOWN_NAME_OR_VERSION);
        return switch (ClientLibrary.of(request)) {
            case JAVA, FRANZ_GO, SARAMA -> new ConsumerCodecs(all, all);
            // Confluent's packages have their own names, and contain a complete build.
            case LIBRDKAFKA ->
                    new ConsumerCodecs(name.equals("librdkafka") ? IN_LIBRDKAFKA : all, all);
            case OTHER -> new ConsumerCodecs(UNCOMPRESSED, mayBeKafkaJs ? IN_KAFKAJS : all);
        };
    }

    /** There are none under {@code LogAppendTime}, since stored batches have the other type. */
    Set<BatchCodec> forTopic(Map<String, String> settings) {
        if (TopicSettings.usesAppendTime(settings)) {
            return Set.of();
        }
        return switch (TopicOption.COMPRESSION_TYPE.textIn(settings)) {
            case "uncompressed" -> UNCOMPRESSED;
            case "gzip" -> with(GZIP);
            case "snappy" -> with(SNAPPY);
            case "lz4" -> with(LZ4);
            case "zstd" -> with(ZSTD);
            default -> certain;
        };
    }

    private Set<BatchCodec> with(BatchCodec named) {
        Set<BatchCodec> codecs = EnumSet.copyOf(certain);
        if (possible.contains(named)) {
            codecs.add(named);
        }
        return codecs;
    }
}
