package io.walrus.node.storage.remote;

import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStore.Item;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Caches a store's recent listings, so that a check of many objects needs few requests. Each check
 * needs a new instance, because the cache misses later changes. It blocks, and is not thread-safe.
 */
public final class ObjectListings {
    /** A manifest's pieces lie below a few prefixes, and the next manifest may share them. */
    private static final int PREFIXES_MAX = 8;

    private final ObjectStore objects;
    private final Map<String, Map<String, Long>> byPrefix = new HashMap<>();

    public ObjectListings(ObjectStore objects) {
        this.objects = objects;
    }

    /** Returns whether the listing of the key's directory has it. */
    public boolean contains(String key) throws IOException {
        return sizesBelow(key.substring(0, key.lastIndexOf('/') + 1)).containsKey(key);
    }

    /** Returns the size in bytes of each object below a prefix, by key. */
    public Map<String, Long> sizesBelow(String prefix) throws IOException {
        Map<String, Long> sizes = byPrefix.get(prefix);
        if (sizes == null) {
            if (byPrefix.size() == PREFIXES_MAX) {
                byPrefix.clear();
            }
            sizes =
                    objects.list(prefix).stream()
                            .collect(
                                    Collectors.toMap(
                                            Item::key, Item::bytes, (first, last) -> last));
            byPrefix.put(prefix, sizes);
        }
        return sizes;
    }
}
