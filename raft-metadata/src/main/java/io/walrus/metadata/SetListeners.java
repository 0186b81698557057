package io.walrus.metadata;

import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Replaces the addresses of a node's listeners, other than the default one. The command is refused
 * unless the node is registered with the given store and boot. The addresses survive restarts.
 *
 * @param listeners the addresses by the listener's name
 */
public record SetListeners(
        int nodeId, String storeId, long boot, Map<String, ListenerAddresses> listeners)
        implements MetadataCommand.OfNodes {
    public SetListeners {
        Objects.requireNonNull(storeId, "storeId");
        listeners = Collections.unmodifiableMap(new TreeMap<>(listeners));
    }

    @Override
    public int featureLevel() {
        return FeatureLevel.SAFEGUARDS;
    }
}
