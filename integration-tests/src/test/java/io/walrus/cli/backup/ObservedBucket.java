package io.walrus.cli.backup;

import io.walrus.internal.store.DirectoryStore;
import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.RangeReader;
import io.walrus.internal.store.StoreException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Wraps a directory so that the backup commands treat it as a bucket, and lets a test count and
 * fail its requests. It syncs nothing, because the tests make thousands of changes.
 */
public final class ObservedBucket implements ObjectStore {

    /** Is given each request as its verb and key. */
    public interface Fault {
        Fault NONE = request -> {};

        void at(String request) throws IOException;
    }

    public final List<String> requests = new CopyOnWriteArrayList<>();
    public volatile Fault before = Fault.NONE;

    /** Fails a change that has taken effect. */
    public volatile Fault after = Fault.NONE;

    final AtomicLong readBytes = new AtomicLong();
    final AtomicBoolean garblesNextRead = new AtomicBoolean();

    private final Path dir;
    private final DirectoryStore files;

    public ObservedBucket(Path dir) {
        this.dir = dir;
        files = new DirectoryStore(dir);
    }

    private void send(String request) throws IOException {
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException(request);
        }
        requests.add(request);
        before.at(request);
    }

    @Override
    public Upload create(String key) throws IOException {
        send("begin " + key);
        var content = new ByteArrayOutputStream();
        return new Upload() {
            private boolean isCommitted;

            @Override
            public void write(byte[] bytes) throws IOException {
                content.write(bytes);
                after.at("write " + key);
            }

            @Override
            public void commit() throws IOException {
                send("commit " + key);
                if (Files.exists(dir.resolve(key))) {
                    throw new StoreException(StoreException.Kind.EXISTS, key + " already exists");
                }
                put(key, content.toByteArray());
                isCommitted = true;
                after.at("commit " + key);
            }

            @Override
            public void close() throws IOException {
                // A lock is too small for a multipart upload, so it cannot leave one behind.
                if (!isCommitted && !key.startsWith(BucketLock.PREFIX)) {
                    put(key + ".tmp", new byte[0]);
                    send("abort " + key);
                    remove(key + ".tmp");
                }
            }
        };
    }

    @Override
    public void replace(String key, byte[] bytes) throws IOException {
        send("replace " + key);
        put(key, bytes);
        after.at("replace " + key);
    }

    @Override
    public <T> T read(String key, long position, int length, RangeReader<T> reader)
            throws IOException {
        send("read " + key);
        byte[] bytes = files.read(key, position, length);
        readBytes.addAndGet(bytes.length);
        if (garblesNextRead.getAndSet(false)) {
            bytes[0] ^= 1;
        }
        return reader.read(new ByteArrayInputStream(bytes), bytes.length);
    }

    @Override
    public List<Item> list(String prefix) throws IOException {
        send("list " + prefix);
        return files.list(prefix);
    }

    @Override
    public void delete(String key) throws IOException {
        send("delete " + key);
        remove(key + ".tmp");
        remove(key);
        after.at("delete " + key);
    }

    @Override
    public void discardUploads(String key) throws IOException {
        send("abort " + key);
        remove(key + ".tmp");
    }

    private void put(String key, byte[] bytes) throws IOException {
        Path file = dir.resolve(key);
        Files.createDirectories(file.getParent());
        Files.deleteIfExists(file);
        Files.write(file, bytes);
    }

    private void remove(String key) throws IOException {
        Path file = dir.resolve(key);
        try {
            if (Files.deleteIfExists(file) && key.contains("/")) {
                Files.delete(file.getParent());
            }
        } catch (DirectoryNotEmptyException inUse) {
            // Other keys have the same prefix.
        }
    }

    @Override
    public void close() {}

    @Override
    public String toString() {
        return "s3://bucket/backup";
    }
}
