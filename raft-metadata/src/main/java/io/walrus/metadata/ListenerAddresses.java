package io.walrus.metadata;

import java.util.Objects;
import java.util.Optional;

/**
 * The addresses that one listener of a node advertises. Each is empty if it has no such port.
 *
 * @param client the {@code host:port} for clients of the native protocol
 */
public record ListenerAddresses(Optional<String> client, Optional<KafkaAddress> kafka) {
    /** The addresses of a listener that a node does not have. */
    public static final ListenerAddresses NONE =
            new ListenerAddresses(Optional.empty(), Optional.empty());

    public ListenerAddresses {
        Objects.requireNonNull(client, "client");
        Objects.requireNonNull(kafka, "kafka");
    }
}
