package io.walrus.internal.store;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Named byte sequences, each of which appears whole and durably or not at all. A key consists of
 * names that are separated by slashes.
 *
 * <p>Thread-safe, and every method blocks. A request that fails may have taken effect. Only a
 * {@link StoreException} says anything about an object; any other failure is an outage.
 */
public interface ObjectStore extends Closeable {
    /** An object and its size. */
    record Item(String key, long bytes) {}

    /**
     * An object that is being written, by one thread at a time. Closing discards it, unless it is
     * committed.
     */
    interface Upload extends Closeable {
        void write(byte[] bytes) throws IOException;

        /**
         * Creates the object, or fails with {@link StoreException.Kind#EXISTS}. On a server without
         * conditional writes, two simultaneous commits of one key may both succeed.
         */
        void commit() throws IOException;
    }

    /** Takes a range piece by piece. After a broken transfer, the pieces begin at 0 again. */
    interface Receiver {
        /** Takes the first {@code count} bytes of an array that is reused afterwards. */
        void put(int positionInRange, byte[] bytes, int count);
    }

    Upload create(String key) throws IOException;

    /** Creates an object, or fails with {@link StoreException.Kind#EXISTS}. */
    default void create(String key, byte[] bytes) throws IOException {
        try (Upload upload = create(key)) {
            upload.write(bytes);
            upload.commit();
        }
    }

    /** Creates an object, or atomically replaces it. */
    void replace(String key, byte[] bytes) throws IOException;

    /**
     * Reads a range with one request, or fails with {@link StoreException.Kind#NOT_FOUND}. The
     * reader gets fewer bytes only if the object ends first. After a broken transfer, it may be
     * called again.
     */
    <T> T read(String key, long position, int length, RangeReader<T> reader) throws IOException;

    default byte[] read(String key, long position, int length) throws IOException {
        return read(key, position, length, RangeReader.WHOLE);
    }

    /** Needs no array for the whole range, and returns the number of bytes. */
    default int read(String key, long position, int length, Receiver receiver) throws IOException {
        return read(key, position, length, RangeReader.into(receiver));
    }

    default byte[] read(String key) throws IOException {
        return read(key, 0, Integer.MAX_VALUE);
    }

    /** Returns the start of an object, or nothing if it does not exist. */
    default Optional<byte[]> find(String key, int bytesMax) throws IOException {
        try {
            return Optional.of(read(key, 0, bytesMax));
        } catch (IOException failure) {
            if (StoreException.is(StoreException.Kind.NOT_FOUND, failure)) {
                return Optional.empty();
            }
            throw failure;
        }
    }

    /**
     * Returns the objects at any depth below a prefix, which is empty or ends with a slash, by key.
     */
    List<Item> list(String prefix) throws IOException;

    /**
     * Like {@link #list}, but returns all objects below a longer prefix as one empty item, whose
     * key is that prefix.
     */
    default List<Item> listChildren(String prefix) throws IOException {
        var children = new TreeMap<String, Item>();
        for (Item item : list(prefix)) {
            int slash = item.key().indexOf('/', prefix.length());
            Item child = slash < 0 ? item : new Item(item.key().substring(0, slash + 1), 0);
            children.put(child.key(), child);
        }
        return List.copyOf(children.values());
    }

    /** Durably deletes an object and its unfinished uploads, if there are any. */
    void delete(String key) throws IOException;

    /** Deletes the unfinished uploads of a key that has neither an object nor a writer. */
    default void discardUploads(String key) throws IOException {
        if (find(key, 1).isEmpty()) {
            delete(key);
        }
    }
}
