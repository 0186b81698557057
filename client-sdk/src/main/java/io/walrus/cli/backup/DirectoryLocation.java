package io.walrus.cli.backup;

import io.walrus.internal.store.DirectoryStore;
import io.walrus.internal.store.ObjectStore.Item;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A backup in a directory. Its lock is a file lock, which ends with the process. */
final class DirectoryLocation extends BackupLocation {

    private final DirectoryStore store;
    private final Path dir;
    private @Nullable Closeable lock;

    DirectoryLocation(DirectoryStore store, Path dir) {
        super(store);
        this.store = store;
        this.dir = dir;
    }

    @Override
    void checkExists() throws IOException {
        if (!Files.isDirectory(dir)) {
            throw refused(
                    "%s is not a directory; pass the directory that 'walrus backup' wrote", dir);
        }
        // If another user owns the directory, this error names it rather than a file in it.
        store.namesIn("");
    }

    @Override
    Optional<String> foreignFile() throws IOException {
        if (Files.exists(dir) && !Files.isDirectory(dir)) {
            throw refused("%s is not a directory", dir);
        }
        List<String> names = store.namesIn("");
        return names.contains(LOCK_FILE) ? Optional.empty() : names.stream().findFirst();
    }

    @Override
    void lock(Use use) throws IOException {
        if (use != Use.READ || store.namesIn("").contains(LOCK_FILE)) {
            lock = store.tryLock(LOCK_FILE, use == Use.READ).orElseThrow(() -> inUse(""));
        }
    }

    @Override
    void recover(Series series) throws IOException {
        store.recover(series.prefix());
    }

    @Override
    void restrict() throws IOException {
        store.restrict("");
        store.restrict(LOCK_FILE);
        for (Item file : list(DATA_FILES).values()) {
            store.restrict(file.key());
        }
    }

    @Override
    boolean isRemote() {
        return false;
    }

    /**
     * Java reports a bad sector with the base class, but an interrupt or a failure to open the file
     * with a subclass.
     */
    @Override
    boolean isDamage(IOException failure) {
        return failure.getClass() == IOException.class;
    }

    @Override
    String nameOf(String key) {
        return dir.resolve(key).toString();
    }

    @Override
    public String toString() {
        return dir.toString();
    }

    @Override
    public void close() throws IOException {
        if (lock != null) {
            lock.close();
        }
    }
}
