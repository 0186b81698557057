package io.walrus.node.storage.remote;

import io.walrus.internal.store.DirectoryStore;
import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.RangeReader;
import io.walrus.internal.store.StoreException;
import io.walrus.node.storage.remote.StoreWatch.Access;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * A store that is changed, and believed to lack an object, only while it has the cluster's marker.
 * Otherwise, an unmounted directory or a wrong endpoint would take uploads that no other node can
 * read, and would look like lost history.
 */
final class MarkedStore implements ObjectStore {
    private static final byte[] MARKER =
            "Walrus uses this store only while this object exists.\n"
                    .getBytes(StandardCharsets.UTF_8);

    private interface Action {
        void run() throws IOException;
    }

    private final ObjectStore store;
    private final String marker;
    private final StoreWatch watch;

    MarkedStore(ObjectStore store, String owner, StoreWatch watch) {
        this.store = store;
        this.marker = RemoteStore.markerOf(owner);
        this.watch = watch;
    }

    void requireMarker() throws IOException {
        watch.request(Access.READ, this::readMarker);
        watch.saw(marker);
    }

    private byte[] readMarker() throws IOException {
        return store.find(marker, 1).orElseThrow(this::markerIsMissing);
    }

    private StoreException markerIsMissing() {
        return new StoreException(
                StoreException.Kind.REFUSED,
                "the cluster's marker object %s is not there; check that every node reaches the same bucket, or mounts the same directory"
                        .formatted(marker));
    }

    /** Checks the marker, and whether a store that has refused a write accepts them again. */
    void probe() throws IOException {
        requireMarker();
        if (watch.faultOf(Access.WRITE).isPresent()) {
            // The upload has chosen its file system by the time of the second check.
            createMarker(this::requireStillMounted);
        }
    }

    void createMarker() throws IOException {
        createMarker(() -> {});
    }

    /** If the marker exists, this tests the right to write without changing anything. */
    private void createMarker(Action beforeCommit) throws IOException {
        Action creation =
                () -> {
                    try (Upload upload = store.create(marker)) {
                        upload.write(MARKER);
                        beforeCommit.run();
                        upload.commit();
                    }
                };
        try {
            watch.request(Access.WRITE, of(creation));
        } catch (IOException failure) {
            if (!StoreException.is(StoreException.Kind.EXISTS, failure)) {
                throw failure;
            }
        }
    }

    @Override
    public <T> T read(String key, long position, int length, RangeReader<T> reader)
            throws IOException {
        StoreWatch.Request<T> request = () -> store.read(key, position, length, reader);
        try {
            return readOnce(request);
        } catch (IOException failure) {
            if (!StoreException.is(StoreException.Kind.NOT_FOUND, failure)) {
                throw failure;
            }
            // The directory may have been mounted between the read and the check of the marker.
            return readOnce(request);
        }
    }

    private <T> T readOnce(StoreWatch.Request<T> request) throws IOException {
        try {
            return watch.request(Access.READ, request);
        } catch (IOException failure) {
            if (StoreException.is(StoreException.Kind.NOT_FOUND, failure)) {
                requireMarker();
            }
            throw failure;
        }
    }

    @Override
    public Upload create(String key) throws IOException {
        requireMarker();
        Upload upload = watch.step(Access.WRITE, () -> store.create(key));
        return new Upload() {
            @Override
            public void write(byte[] bytes) throws IOException {
                watch.step(Access.WRITE, of(() -> upload.write(bytes)));
            }

            @Override
            public void commit() throws IOException {
                change(Access.WRITE, upload::commit);
            }

            @Override
            public void close() throws IOException {
                watch.step(Access.WRITE, of(upload::close));
            }
        };
    }

    @Override
    public void replace(String key, byte[] bytes) throws IOException {
        requireMarker();
        change(Access.WRITE, () -> store.replace(key, bytes));
    }

    @Override
    public List<Item> list(String prefix) throws IOException {
        requireMarker();
        return watch.request(Access.READ, () -> store.list(prefix));
    }

    @Override
    public void delete(String key) throws IOException {
        requireMarker();
        change(Access.DELETE, () -> store.delete(key));
    }

    private void change(Access access, Action change) throws IOException {
        watch.request(access, of(change));
        requireStillMounted();
    }

    /**
     * A directory may be unmounted after the first check, so that a change reaches its mount point.
     */
    private void requireStillMounted() throws IOException {
        if (store instanceof DirectoryStore) {
            requireMarker();
        }
    }

    /** Does nothing, because all calls share the underlying store. */
    @Override
    public void close() {}

    @Override
    public String toString() {
        return store.toString();
    }

    private static StoreWatch.Request<Boolean> of(Action action) {
        return () -> {
            action.run();
            return true;
        };
    }
}
