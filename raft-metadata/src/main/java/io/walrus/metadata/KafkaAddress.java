package io.walrus.metadata;

/** The host and port at which Kafka clients reach a node. */
public record KafkaAddress(String host, int port) {

    public KafkaAddress {
        if (host.isEmpty() || host.length() > 255 || port < 1 || port > 65_535) {
            throw new IllegalArgumentException(
                    "expected a host of 1 to 255 characters and a port from 1 to 65535, got '%s' and %d"
                            .formatted(host, port));
        }
    }
}
