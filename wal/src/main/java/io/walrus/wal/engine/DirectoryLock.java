package io.walrus.wal.engine;

import io.walrus.wal.WalException;
import io.walrus.wal.WalException.Kind;
import io.walrus.wal.WalOptions;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.DiskFiles;
import io.walrus.wal.format.DirectoryFormat;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.format.RunRecord;
import io.walrus.wal.health.DiskErrors;
import io.walrus.wal.health.LossMark;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;

/**
 * Checks that a directory is a log's own, of a known format and without foreign files, and locks it
 * against other processes. A directory that is refused is left unchanged.
 */
final class DirectoryLock {

    private static final Set<String> OURS =
            Set.of(
                    LogLayout.LOCK,
                    LogLayout.FORMAT,
                    LogLayout.fresh(LogLayout.FORMAT),
                    LogLayout.CATALOG,
                    LogLayout.fresh(LogLayout.CATALOG),
                    LogLayout.CURSORS,
                    LogLayout.fresh(LogLayout.CURSORS),
                    LogLayout.FAILURE_MARK,
                    LogLayout.JOURNAL,
                    LogLayout.TAILS,
                    LogLayout.STREAMS);

    /** The root directory of a file system contains this. */
    private static final String LOST_AND_FOUND = "lost+found";

    private DirectoryLock() {}

    /**
     * Locks a log's directory; creates it if necessary.
     *
     * @return releases the directory when it is closed
     * @throws WalException ILLEGAL_NAME, FOREIGN, NEWER_VERSION, DAMAGED or LOCKED with nothing
     *     written; FULL or IO if the disk refuses
     */
    static Closeable take(Disk disk, WalOptions options) {
        checkNamespace(options.namespace());
        Path dir = options.directory();
        try {
            checkNamespaceOnDisk(disk, dir, options.namespace());
            if (disk.exists(dir)) {
                refuseForeign(disk, dir);
                refuseUnreadable(disk, dir);
            }
            disk.createDirectories(dir);
            Closeable lock = lock(disk, dir, options);
            try {
                markFormat(disk, dir, options.clock().millis());
                return lock;
            } catch (IOException | RuntimeException | Error failed) {
                lock.close();
                throw failed;
            }
        } catch (IOException refused) {
            throw DiskErrors.of("prepare and lock the log directory", dir, refused);
        }
    }

    private static void checkNamespace(String namespace) {
        if (namespace.isEmpty()) {
            return;
        }
        TopicNames.check(namespace, WalOptions.TOPIC_NAME_LENGTH_MAX_DEFAULT);
        if (OURS.contains(namespace)) {
            throw new WalException(
                    Kind.ILLEGAL_NAME,
                    "the namespace %s is reserved for one of the log's own files; choose another name"
                            .formatted(namespace));
        }
    }

    /** A namespace is the only name of the caller's that becomes the name of a file. */
    private static void checkNamespaceOnDisk(Disk disk, Path dir, String namespace)
            throws IOException {
        if (!disk.allowsName(namespace)) {
            throw new WalException(
                    Kind.ILLEGAL_NAME,
                    ("the namespace %s is not a valid directory name on"
                                    + " this system; choose another name")
                            .formatted(namespace));
        }
        if (namespace.isEmpty() || !disk.mayIgnoreCase()) {
            return;
        }
        Collection<String> taken =
                disk.exists(dir) ? disk.list(dir.toAbsolutePath().getParent()) : OURS;
        Optional<String> twin = inAnotherCase(namespace, taken);
        if (twin.isPresent()) {
            throw new WalException(
                    Kind.ILLEGAL_NAME,
                    ("the namespace %s differs from %s only in case, which this "
                                    + "file system may ignore; choose another name")
                            .formatted(namespace, twin.get()));
        }
    }

    private static Optional<String> inAnotherCase(String name, Collection<String> names) {
        return names.contains(name)
                ? Optional.empty()
                : names.stream().filter(name::equalsIgnoreCase).findAny();
    }

    private static void refuseForeign(Disk disk, Path dir) throws IOException {
        for (String name : disk.list(dir)) {
            boolean hidesOurs = disk.mayIgnoreCase() && inAnotherCase(name, OURS).isPresent();
            if (!OURS.contains(name)
                    && !name.equals(LOST_AND_FOUND)
                    && (hidesOurs || !isNamespace(disk, dir.resolve(name)))) {
                throw new WalException(
                        Kind.FOREIGN,
                        ("%s is not a log directory and is not empty: it contains %s. "
                                        + "Nothing was changed. Choose another directory")
                                .formatted(dir, name));
            }
        }
    }

    /** Another log, or one whose creation was interrupted before its first file. */
    private static boolean isNamespace(Disk disk, Path path) {
        if (disk.exists(path.resolve(LogLayout.FORMAT))
                || disk.exists(path.resolve(LogLayout.LOCK))) {
            return true;
        }
        try {
            return disk.list(path).isEmpty();
        } catch (IOException notADirectory) {
            return false;
        }
    }

    private static void refuseUnreadable(Disk disk, Path dir) throws IOException {
        Path path = dir.resolve(LogLayout.FORMAT);
        if (!disk.exists(path)) {
            if (disk.exists(dir.resolve(LogLayout.CATALOG))
                    || disk.exists(dir.resolve(LogLayout.STREAMS))) {
                throw damaged(
                        "the format file is missing, although the log has been used before", path);
            }
            return;
        }
        int version = readVersion(disk, path);
        if (version < 0) {
            throw damaged("the format file is damaged", path);
        }
        if (version > DirectoryFormat.NEWEST) {
            throw new WalException(
                    Kind.NEWER_VERSION,
                    ("the log in %s has format %d, but this version reads only formats up to %d. "
                                    + "Nothing was changed. Use the version of Walrus that wrote it")
                            .formatted(dir, version, DirectoryFormat.NEWEST));
        }
    }

    static int readVersion(Disk disk, Path path) throws IOException {
        try (DiskFile file = disk.openReadOnly(path)) {
            return DirectoryFormat.versionIn(DiskFiles.readStart(file, DirectoryFormat.BYTES));
        }
    }

    private static WalException damaged(String problem, Path path) {
        return new WalException(
                Kind.DAMAGED,
                "%s. Nothing was changed. Restore the file from a backup".formatted(problem),
                path,
                0,
                null);
    }

    private static Closeable lock(Disk disk, Path dir, WalOptions options) throws IOException {
        Path path = dir.resolve(LogLayout.LOCK);
        String holder =
                "pid %s since %s"
                        .formatted(ProcessHandle.current().pid(), options.clock().instant());
        try {
            return disk.lock(path, holder);
        } catch (Disk.HeldElsewhereException held) {
            throw new WalException(
                    Kind.LOCKED,
                    "%s is in use by %s; close that log or choose another directory"
                            .formatted(dir, held.getMessage()),
                    held);
        }
    }

    /**
     * Checked again under the lock, because the previous holder may have created the mark. The sync
     * covers directory entries that a killed process did not sync.
     */
    private static void markFormat(Disk disk, Path dir, long nowMillis) throws IOException {
        refuseUnreadable(disk, dir);
        Path path = dir.resolve(LogLayout.FORMAT);
        if (!disk.exists(path)) {
            syncAncestors(disk, dir);
            writeMark(disk, dir, DirectoryFormat.VERSION, nowMillis, RunRecord.NONE);
        }
        disk.syncDirectory(dir);
    }

    /** The process that created these directories may have been killed before it synced them. */
    private static void syncAncestors(Disk disk, Path dir) throws IOException {
        for (Path at = dir.toAbsolutePath().getParent(); at != null; at = at.getParent()) {
            try {
                disk.syncDirectory(at);
            } catch (AccessDeniedException notOurs) {
                // Then this process did not create it.
                return;
            }
        }
    }

    /**
     * Durably raises the format of a locked directory, so that older releases refuse to open it.
     */
    static void raiseFormat(Disk disk, WalOptions options, int version, LossMark loss) {
        Path dir = options.directory();
        try {
            loss.replaceFormatFile(
                    kept -> {
                        if (readVersion(disk, dir.resolve(LogLayout.FORMAT)) < version) {
                            writeMark(disk, dir, version, options.clock().millis(), kept);
                        }
                        disk.syncDirectory(dir);
                    });
        } catch (IOException refused) {
            throw DiskErrors.of("raise the format of the log", dir, refused);
        }
    }

    private static void writeMark(Disk disk, Path dir, int version, long nowMillis, RunRecord run)
            throws IOException {
        Path fresh = dir.resolve(LogLayout.fresh(LogLayout.FORMAT));
        DiskFiles.deleteIfExists(disk, fresh);
        try (DiskFile file = disk.create(fresh)) {
            file.write(0, DirectoryFormat.bytesOf(version, nowMillis));
            file.write(RunRecord.POSITION, run.bytes());
            file.force();
        }
        disk.rename(fresh, dir.resolve(LogLayout.FORMAT));
    }
}
