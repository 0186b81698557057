package io.walrus.metadata;

import java.util.Objects;
import java.util.Optional;

/**
 * Sets or clears the address that a node advertises to Kafka clients. The command is refused unless
 * the node is registered with the given store and boot. The address survives restarts.
 */
public record SetKafkaAddress(int nodeId, String storeId, long boot, Optional<KafkaAddress> address)
        implements MetadataCommand.OfRecords, MetadataCommand.OfNodes {

    public SetKafkaAddress {
        Objects.requireNonNull(storeId, "storeId");
        Objects.requireNonNull(address, "address");
    }
}
