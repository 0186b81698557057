package io.walrus.node.storage.remote;

import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStores;
import io.walrus.internal.store.RangeReader;
import io.walrus.metadata.RemoteCopy;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Reads the keys of the form {@code LOCATION#KEY} from the stores of other clusters, and passes all
 * other keys to the cluster's own store. It changes nothing at such a location, and a fault there
 * does not count against the cluster's own store.
 *
 * <p>Thread-safe; the lock guards the open stores.
 */
public final class AttachedStores {
    /** Each row of the metadata repeats the location. */
    private static final int LOCATION_BYTES_MAX = 1_024;

    /** Beyond this, the store that was used longest ago is closed. */
    private static final int OPEN_MAX = 64;

    private final RemoteStore.Opener opener;
    private final Map<String, ObjectStore> opened = new LinkedHashMap<>(16, 0.75f, true);

    /** By {@linkplain #ownerOf owner}, since a location may have lost the marker of only one. */
    private final Map<String, StoreWatch> watches = new ConcurrentSkipListMap<>();

    public AttachedStores(RemoteStore.Opener opener) {
        this.opener = opener;
    }

    /**
     * Checks a key that a client has named. A location cannot name an endpoint or credentials, so
     * the node uses only those of its own environment.
     *
     * @throws IllegalArgumentException unless it is a segment's key at a normalized location
     */
    public static ObjectKey check(String key) {
        String location = RemoteCopy.locationOf(key);
        return ObjectKey.parse(key)
                .filter(
                        parsed ->
                                location.getBytes(StandardCharsets.UTF_8).length
                                        <= LOCATION_BYTES_MAX)
                .filter(parsed -> ObjectStores.normalize(location).equals(location))
                .filter(
                        parsed ->
                                RemoteCopy.withoutLocation(parsed.owner()).matches("[\\w-]{1,64}"))
                .orElseThrow(
                        () ->
                                new IllegalArgumentException(
                                        "an object must be a segment in a bucket or an absolute directory, whose location has at most %d bytes and no '#'"
                                                .formatted(LOCATION_BYTES_MAX)));
    }

    /** Returns a call that fails unless it can read the marker of each key's owner. */
    public static RemoteStore.Call<Boolean> markersOf(List<ObjectKey> keys) {
        return objects -> {
            for (ObjectKey key : keys) {
                objects.read(RemoteStore.markerOf(key.owner()), 0, 1);
            }
            return true;
        };
    }

    /** Returns the {@code LOCATION#OWNER} with which an attached key or prefix begins. */
    public static String ownerOf(String key) {
        int end = key.indexOf('/', key.indexOf(RemoteCopy.LOCATION_END));
        return end < 0 ? key : key.substring(0, end);
    }

    /**
     * Sets the owners whose faults count as {@link #problems}. One thread at a time may call it.
     *
     * @param onFault gets the owner after each request that has failed or was slow
     */
    public void watchOnly(Set<String> owners, LongSupplier clockNanos, Consumer<String> onFault) {
        watches.keySet().retainAll(owners);
        for (String owner : owners) {
            var watch = new StoreWatch();
            watch.start(clockNanos, () -> onFault.accept(owner));
            watches.putIfAbsent(owner, watch);
        }
    }

    public boolean isWatched(String owner) {
        return watches.containsKey(owner);
    }

    /** Returns why each location that is down, slow or refusing cannot be read. */
    public SortedMap<String, String> problems() {
        var problems = new TreeMap<String, String>();
        watches.forEach(
                (owner, watch) ->
                        watch.problem()
                                .ifPresent(why -> problems.put(RemoteCopy.locationOf(owner), why)));
        return problems;
    }

    /** Returns a store for all keys. It asks for the cluster's own only when a key needs that. */
    ObjectStore beside(StoreWatch.Request<ObjectStore> own) {
        return new Combined(own);
    }

    /** Likewise, for a command that has already opened its store. */
    public ObjectStore beside(ObjectStore own) {
        return beside(() -> own);
    }

    public synchronized void close() {
        closeDownTo(0);
    }

    private synchronized ObjectStore open(String location) throws IOException {
        ObjectStore store = opened.get(location);
        if (store == null) {
            closeDownTo(OPEN_MAX - 1);
            store = opener.open(location);
            opened.put(location, store);
        }
        return store;
    }

    private void closeDownTo(int count) {
        for (Iterator<ObjectStore> oldest = opened.values().iterator();
                opened.size() > count;
                oldest.remove()) {
            try {
                oldest.next().close();
            } catch (IOException ignored) {
                // Nothing was written to it.
            }
        }
    }

    /** As in the cluster's own store, absence counts only beside the marker of the key's owner. */
    MarkedStore marked(String owner) throws IOException {
        // A location that is only being tried must not affect health.
        StoreWatch watch = watches.getOrDefault(owner, new StoreWatch());
        ObjectStore store =
                watch.step(StoreWatch.Access.READ, () -> open(RemoteCopy.locationOf(owner)));
        return new MarkedStore(store, RemoteCopy.withoutLocation(owner), watch);
    }

    /** Only the probe waits for a location that hangs, because all stores share the threads. */
    private ObjectStore storeOf(String key) throws IOException {
        String owner = ownerOf(key);
        StoreWatch watch = watches.get(owner);
        if (watch != null && watch.isHanging()) {
            throw new IOException(
                    "the attached location "
                            + RemoteCopy.locationOf(key)
                            + " has stopped answering");
        }
        return marked(owner);
    }

    private final class Combined implements ObjectStore {
        private final StoreWatch.Request<ObjectStore> own;

        Combined(StoreWatch.Request<ObjectStore> own) {
            this.own = own;
        }

        @Override
        public <T> T read(String key, long position, int length, RangeReader<T> reader)
                throws IOException {
            String location = RemoteCopy.locationOf(key);
            if (location.isEmpty()) {
                return own.send().read(key, position, length, reader);
            }
            return storeOf(key).read(RemoteCopy.withoutLocation(key), position, length, reader);
        }

        @Override
        public List<Item> list(String prefix) throws IOException {
            String location = RemoteCopy.locationOf(prefix);
            if (location.isEmpty()) {
                return own.send().list(prefix);
            }
            return storeOf(prefix).list(RemoteCopy.withoutLocation(prefix)).stream()
                    .map(
                            item ->
                                    new Item(
                                            location + RemoteCopy.LOCATION_END + item.key(),
                                            item.bytes()))
                    .toList();
        }

        /** The default would list every object below the prefix. */
        @Override
        public List<Item> listChildren(String prefix) throws IOException {
            return RemoteCopy.locationOf(prefix).isEmpty()
                    ? own.send().listChildren(prefix)
                    : ObjectStore.super.listChildren(prefix);
        }

        @Override
        public Upload create(String key) throws IOException {
            return toChange(key).create(key);
        }

        @Override
        public void create(String key, byte[] bytes) throws IOException {
            toChange(key).create(key, bytes);
        }

        @Override
        public void replace(String key, byte[] bytes) throws IOException {
            toChange(key).replace(key, bytes);
        }

        @Override
        public void delete(String key) throws IOException {
            toChange(key).delete(key);
        }

        private ObjectStore toChange(String key) throws IOException {
            if (!RemoteCopy.locationOf(key).isEmpty()) {
                throw new IllegalArgumentException(
                        "an attached object must not be changed, got " + key);
            }
            return own.send();
        }

        /** Does nothing, because all calls share the underlying stores. */
        @Override
        public void close() {}
    }
}
