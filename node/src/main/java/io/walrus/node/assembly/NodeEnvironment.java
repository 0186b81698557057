package io.walrus.node.assembly;

import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStores;
import java.io.IOException;

/**
 * Opens object stores with the process's {@code AWS_*} variables, which an embedded node uses too.
 */
final class NodeEnvironment {
    private NodeEnvironment() {}

    static ObjectStore openStore(String location) throws IOException {
        return ObjectStores.open(location, System.getenv());
    }

    /** Fails if the node could never open its store, as without the SDK. It sends no request. */
    static void checkStore(String location) {
        try {
            if (!location.isEmpty()) {
                openStore(location).close();
            }
        } catch (IOException failure) {
            throw new IllegalArgumentException(
                    "cannot use the object store: " + failure.getMessage(), failure);
        }
    }
}
