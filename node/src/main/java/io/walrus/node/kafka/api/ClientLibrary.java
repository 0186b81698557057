package io.walrus.node.kafka.api;

/**
 * The library that a client has named in ApiVersions. Each has its own way to learn of a new leader
 * without reporting a failure. Any client works without that, because its requests are forwarded.
 */
public enum ClientLibrary {
    JAVA,
    FRANZ_GO,
    SARAMA,
    OTHER;

    public static ClientLibrary of(KafkaRequest request) {
        return switch (request.context().clientInformation.softwareName()) {
            case "apache-kafka-java" -> JAVA;
            case "kgo" -> FRANZ_GO;
            case "sarama" -> SARAMA;
            default -> OTHER;
        };
    }
}
