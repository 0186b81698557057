package io.walrus.node.kafka.api;

/**
 * The library that a client has named in ApiVersions. Each has its own way to learn of a new leader
 * without reporting a failure. Any client works without that, because its requests are forwarded.
 */
public enum ClientLibrary {
    JAVA,
    /** Also Confluent's clients for other languages, which are built on it. */
    LIBRDKAFKA,
    FRANZ_GO,
    SARAMA,
    OTHER;

    public static ClientLibrary of(KafkaRequest request) {
        String name = request.context().clientInformation.softwareName();
        return switch (name) {
            case "apache-kafka-java" -> JAVA;
            case "librdkafka" -> LIBRDKAFKA;
            case "kgo" -> FRANZ_GO;
            case "sarama" -> SARAMA;
            default -> name.startsWith("confluent-kafka-") ? LIBRDKAFKA : OTHER;
        };
    }
}
