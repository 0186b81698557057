package io.walrus.cli.backup;

import io.walrus.cli.CliStreams;
import io.walrus.cli.output.CliFailure;
import io.walrus.internal.store.DirectoryStore;
import io.walrus.internal.store.ObjectStore;
import io.walrus.internal.store.ObjectStore.Item;
import io.walrus.internal.store.ObjectStore.Upload;
import io.walrus.internal.store.ObjectStores;
import io.walrus.internal.store.OutageRetries;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The store that holds a backup, for one command. The subclasses have what differs between a
 * directory and a bucket.
 */
abstract sealed class BackupLocation implements Closeable
        permits DirectoryLocation, BucketLocation {

    static final String MARKER = "manifest.jsonl";
    static final String LOCK_FILE = "walrus-backup.lock";
    static final Series SNAPSHOTS = new Series("snapshots/", ".jsonl");
    static final Series PACKS = new Series("packs/", ".pack");

    /** Only format 1 wrote these. */
    static final Series DATA_FILES = new Series("", ".data");

    /** Files that are named by ascending numbers. */
    record Series(String prefix, String suffix) {
        String key(int number) {
            return String.format(Locale.ROOT, "%s%08d%s", prefix, number, suffix);
        }
    }

    /** Why a command locks the backup. Only readers share it. */
    enum Use {
        READ,
        BACKUP,
        PRUNE
    }

    private final ObjectStore store;

    BackupLocation(ObjectStore store) {
        this.store = store;
    }

    /** Opens a location as the user has typed it. */
    static BackupLocation open(String location, CliStreams streams) {
        // An invalid location may contain a secret, so these errors do not add it.
        try {
            var retries = new OutageRetries(streams.err()::println);
            ObjectStore store = ObjectStores.open(location, streams.environment(), retries);
            return of(store, location, streams, new BucketTimer.Real(retries));
        } catch (IllegalArgumentException invalid) {
            throw CliFailure.misused(String.valueOf(invalid.getMessage()));
        } catch (IOException failure) {
            throw refused("%s", DirectoryStore.reasonOf(failure));
        }
    }

    static BackupLocation of(
            ObjectStore store, String location, CliStreams streams, BucketTimer timer) {
        return store instanceof DirectoryStore directory
                ? new DirectoryLocation(directory, Path.of(location))
                : new BucketLocation(store, location, streams, timer);
    }

    /** Fails the command if there cannot be a backup to read. */
    void checkExists() throws IOException {}

    /** Returns the name of a file that is here, unless a run has used this location before. */
    abstract Optional<String> foreignFile() throws IOException;

    /** Locks the backup until this is closed, or fails the command. */
    abstract void lock(Use use) throws IOException;

    /** Deletes the unfinished files of an interrupted command. It must precede any change. */
    abstract void recover(Series series) throws IOException;

    /**
     * Must precede the deletion of the last file of a series. A bucket then never reuses its
     * number.
     */
    void retire(Series series, int number) throws IOException {}

    /** Returns the number for a new file, given that of the last existing one or 0. */
    int numberAfter(Series series, int last) {
        return last + 1;
    }

    /** Makes what a user or an earlier release has created private. */
    void restrict() throws IOException {}

    /** Whether a request costs so much that blocks have to be read together. */
    abstract boolean isRemote();

    /** Whether a read has failed because of the stored bytes themselves. */
    abstract boolean isDamage(IOException failure);

    /** Returns a file's name for messages. */
    abstract String nameOf(String key);

    final NavigableMap<Integer, Item> list(Series series) throws IOException {
        var files = new TreeMap<Integer, Item>();
        Pattern form =
                Pattern.compile(series.prefix() + "([0-9]{8,9})" + Pattern.quote(series.suffix()));
        for (Item item : store.listChildren(series.prefix())) {
            var name = form.matcher(item.key());
            if (name.matches()) {
                files.put(Integer.valueOf(name.group(1)), item);
            }
        }
        return files;
    }

    final Optional<byte[]> find(String key) throws IOException {
        return store.find(key, Integer.MAX_VALUE);
    }

    final byte[] read(String key) throws IOException {
        return store.read(key);
    }

    /** Reads a range that the listing has shown to exist. */
    final byte[] read(String key, long position, int length) throws IOException {
        byte[] bytes = store.read(key, position, length);
        if (bytes.length != length) {
            throw new IOException(
                    "expected %d bytes at position %d of %s, got %d"
                            .formatted(length, position, nameOf(key), bytes.length));
        }
        return bytes;
    }

    /**
     * Starts the pack that {@link #numberAfter} has numbered. A command writes one file at a time.
     */
    Upload create(String key) throws IOException {
        return store.create(key);
    }

    void createManifest(String key, byte[] bytes) throws IOException {
        store.create(key, bytes);
    }

    void replace(String key, byte[] bytes) throws IOException {
        store.replace(key, bytes);
    }

    void delete(String key) throws IOException {
        store.delete(key);
    }

    static CliFailure refused(String format, Object... arguments) {
        return CliFailure.refused(format.formatted(arguments));
    }

    final CliFailure inUse(String advice) {
        return refused(
                "another backup or restore is using %s, or it is being pruned; wait until that has finished%s",
                this, advice);
    }

    /** Returns the location as it is written in a command. */
    @Override
    public abstract String toString();
}
