package io.walrus.node.storage.remote;

import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.RangeReader;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Tiering;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Refuses the changes that the cluster's {@link Ownership} does not allow. All of a node's requests
 * pass through it, except those for the marker and the claims.
 *
 * <p>A new object is harmless. Each request that destroys one lists the claims again, because the
 * process may have been paused since it last did so.
 */
final class OwnedStore implements ObjectStore {
    private final ObjectStore store;
    private final Supplier<ClusterMetadata> view;
    private final RemoteStore remote;

    OwnedStore(ObjectStore store, Supplier<ClusterMetadata> view, RemoteStore remote) {
        this.store = store;
        this.view = view;
        this.remote = remote;
    }

    @Override
    public Upload create(String key) throws IOException {
        require(remote.ownership().mayWrite(), key);
        return store.create(key);
    }

    @Override
    public void replace(String key, byte[] bytes) throws IOException {
        require(ownershipOf(key).mayWrite(), key);
        store.replace(key, bytes);
    }

    /** Any other object is derived from the metadata, so its deletion is like a replacement. */
    @Override
    public void delete(String key) throws IOException {
        Ownership now = ownershipOf(key);
        require(ObjectKey.parse(key).isPresent() ? now.mayDelete() : now.mayWrite(), key);
        store.delete(key);
    }

    private Ownership ownershipOf(String key) throws IOException {
        String owner = view.get().tiering().orElseThrow().owner();
        List<String> claims =
                store.list(ClaimListing.prefixOf(owner)).stream().map(Item::key).toList();
        ClusterMetadata after = view.get();
        Tiering tiering = after.tiering().orElseThrow();
        require(tiering.owner().equals(owner) && remote.owns(tiering, key), key);
        return Ownership.of(after, Optional.of(new ClaimListing(tiering, claims)));
    }

    /** This is not a fault of the store, and a view that lags can cause it for a moment. */
    private static void require(boolean isAllowed, String key) {
        if (!isAllowed) {
            throw new IllegalStateException(
                    "%s was not changed, because another cluster may own it; see 'walrus cluster health'"
                            .formatted(key));
        }
    }

    @Override
    public <T> T read(String key, long position, int length, RangeReader<T> reader)
            throws IOException {
        return store.read(key, position, length, reader);
    }

    @Override
    public List<Item> list(String prefix) throws IOException {
        return store.list(prefix);
    }

    @Override
    public List<Item> listChildren(String prefix) throws IOException {
        return store.listChildren(prefix);
    }

    @Override
    public void close() throws IOException {
        store.close();
    }

    @Override
    public String toString() {
        return store.toString();
    }
}
