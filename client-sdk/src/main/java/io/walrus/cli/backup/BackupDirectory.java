package io.walrus.cli.backup;

import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ExitCode;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots of a backup directory, locked for as long as this object is open.
 *
 * <p>A snapshot is one manifest, which is renamed into place after its blocks are durable and never
 * changes. The single manifest of format 1 counts as a snapshot too. Before the first write, it is
 * copied to the other snapshots and replaced by a marker, which makes earlier releases refuse the
 * directory.
 */
final class BackupDirectory implements AutoCloseable {

    private static final String MARKER = "manifest.jsonl";
    private static final String LOCK = "walrus-backup.lock";
    private static final String SNAPSHOT_SUFFIX = ".jsonl";

    private final Path dir;
    private final Path marker;
    private final Path snapshotsDir;
    private final @Nullable FileChannel lock;
    private final NavigableMap<Integer, Path> snapshots = new TreeMap<>();
    private @Nullable BlockStore blocks;

    private BackupDirectory(Path dir, @Nullable FileChannel lock) throws IOException {
        this.dir = dir;
        this.marker = dir.resolve(MARKER);
        this.snapshotsDir = dir.resolve("snapshots");
        this.lock = lock;
        snapshots.putAll(BackupFiles.allNumbered(snapshotsDir, SNAPSHOT_SUFFIX));
        if (Files.exists(marker)) {
            readMarker();
        }
    }

    /** A damaged marker hides no snapshot, and the next run replaces it. */
    private void readMarker() throws IOException {
        byte[] bytes = Files.readAllBytes(marker);
        if (Arrays.equals(bytes, BackupManifest.marker(BackupManifest.FORMAT))
                || Arrays.equals(bytes, BackupManifest.marker(BackupManifest.UNCOMPRESSED_FORMAT))
                || (!snapshots.isEmpty() && !BackupManifest.hasValidChecksum(bytes))) {
            return;
        }
        parse(0, marker);
        if (snapshots.isEmpty()
                || !Arrays.equals(bytes, Files.readAllBytes(snapshots.lastEntry().getValue()))) {
            snapshots.put(nextNumber(), marker);
        }
    }

    /** Opens a directory that is new, empty or used for backups. */
    static BackupDirectory forWriting(Path dir) throws IOException {
        if (Files.exists(dir) && !Files.isDirectory(dir)) {
            throw refused("%s is not a directory", dir);
        }
        BackupFiles.createDirectory(dir);
        List<String> names =
                BackupFiles.namesIn(dir).stream()
                        .filter(name -> !name.equals("lost+found"))
                        .toList();
        if (!names.isEmpty()
                && !names.contains(LOCK)
                && new BackupDirectory(dir, null).snapshots.isEmpty()) {
            throw refused(
                    "%s contains %s and is not a backup; choose a new or empty directory",
                    dir, names.get(0));
        }
        return locked(dir, BackupFiles.open(dir.resolve(LOCK)), false);
    }

    /** Opens a directory that has a snapshot, and excludes every other command that locks it. */
    static BackupDirectory forPruning(Path dir) throws IOException {
        forListing(dir).close();
        return forWriting(dir);
    }

    /** Changes nothing, so the backup may be on read-only storage. */
    static BackupDirectory forReading(Path dir) throws IOException {
        BackupDirectory unlocked = forListing(dir);
        return Files.exists(dir.resolve(LOCK))
                ? locked(dir, FileChannel.open(dir.resolve(LOCK)), true)
                : unlocked;
    }

    /** Takes no lock, so that the snapshots can be listed during a run. */
    static BackupDirectory forListing(Path dir) throws IOException {
        if (!Files.isDirectory(dir)) {
            throw refused(
                    "%s is not a directory; pass the directory that 'walrus backup' wrote", dir);
        }
        // Fails for a directory of another user, which would otherwise seem to be empty.
        BackupFiles.namesIn(dir);
        var directory = new BackupDirectory(dir, null);
        if (directory.snapshots.isEmpty()) {
            throw refused("%s holds no complete backup; run 'walrus backup' to make one", dir);
        }
        return directory;
    }

    private static BackupDirectory locked(Path dir, FileChannel file, boolean isShared)
            throws IOException {
        BackupDirectory directory = null;
        try {
            if (file.tryLock(0, Long.MAX_VALUE, isShared) != null) {
                directory = new BackupDirectory(dir, file);
            }
        } catch (OverlappingFileLockException inThisProcess) {
            // Reported below.
        } finally {
            if (directory == null) {
                file.close();
            }
        }
        if (directory == null) {
            throw refused(
                    "another backup or restore is using %s, or it is being pruned; wait until that has finished",
                    dir);
        }
        return directory;
    }

    /** The numbers of the snapshots. A higher number was made later, whatever the clock said. */
    NavigableSet<Integer> numbers() {
        return new TreeMap<>(snapshots).navigableKeySet();
    }

    int nextNumber() {
        return snapshots.isEmpty() ? 1 : snapshots.lastKey() + 1;
    }

    /**
     * @throws CliFailure if there is no such snapshot, or its manifest is damaged
     */
    BackupManifest snapshot(int number) throws IOException {
        return parse(number, fileOf(number));
    }

    /** Returns the newest snapshot that passes the test, and skips those that are damaged. */
    Optional<BackupManifest> newest(Predicate<BackupManifest> test) throws IOException {
        for (int number : numbers().descendingSet()) {
            Optional<BackupManifest> found = intactSnapshot(number).filter(test);
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    /** Returns nothing if the snapshot's manifest is damaged. */
    Optional<BackupManifest> intactSnapshot(int number) throws IOException {
        Path file = fileOf(number);
        byte[] bytes = Files.readAllBytes(file);
        return BackupManifest.hasValidChecksum(bytes)
                ? Optional.of(parse(number, file, bytes))
                : Optional.empty();
    }

    Path fileOf(int number) {
        Path file = snapshots.get(number);
        if (file == null) {
            throw refused(
                    "%s has no snapshot %d; list them with 'walrus snapshot list %s'",
                    dir, number, dir);
        }
        return file;
    }

    private static BackupManifest parse(int number, Path file) throws IOException {
        return parse(number, file, Files.readAllBytes(file));
    }

    private static BackupManifest parse(int number, Path file, byte[] bytes) {
        try {
            return BackupManifest.read(number, bytes);
        } catch (IllegalArgumentException unusable) {
            throw refused("%s %s", file, String.valueOf(unusable.getMessage()));
        }
    }

    BlockStore blocks() throws IOException {
        if (blocks == null) {
            blocks = new BlockStore(dir);
        }
        return blocks;
    }

    /**
     * Compresses new blocks if the cluster allows it, or an earlier run did. The marker changes
     * first, so that an earlier release never takes a compressed block for a damaged one.
     */
    void chooseFormat(boolean mayCompress) throws IOException {
        if (mayCompress || format() == BackupManifest.FORMAT) {
            useFormat(BackupManifest.FORMAT);
            blocks().enableCompression();
        }
    }

    /** The newest snapshot shows the format too, in case the marker is damaged or missing. */
    private int format() throws IOException {
        return (Files.exists(marker) && BackupManifest.hasNewestFormat(marker))
                        || (!snapshots.isEmpty()
                                && BackupManifest.hasNewestFormat(fileOf(snapshots.lastKey())))
                ? BackupManifest.FORMAT
                : BackupManifest.UNCOMPRESSED_FORMAT;
    }

    /** Makes the blocks durable, and then adds the snapshot in one step. */
    void add(BackupManifest manifest) throws IOException {
        blocks().flush();
        int format = format();
        useFormat(format);
        Path file = BackupFiles.numbered(snapshotsDir, manifest.number(), SNAPSHOT_SUFFIX);
        BackupFiles.write(file, out -> manifest.write(out, format));
        snapshots.put(manifest.number(), file);
    }

    /**
     * The snapshots are durably gone on return, so their blocks may then be deleted. Other blocks
     * may then move into packs, where an earlier release would not find them.
     */
    void delete(List<Integer> numbers) throws IOException {
        useFormat(format());
        for (int number : numbers) {
            Files.delete(fileOf(number));
            snapshots.remove(number);
        }
        // An earlier command may have crashed before its sync.
        BackupFiles.sync(snapshotsDir);
    }

    private void useFormat(int format) throws IOException {
        BackupFiles.createDirectory(snapshotsDir);
        byte[] found = Files.exists(marker) ? Files.readAllBytes(marker) : new byte[0];
        if (Arrays.equals(found, BackupManifest.marker(format))) {
            return;
        }
        if (snapshots.containsValue(marker)) {
            Path copy = BackupFiles.numbered(snapshotsDir, snapshots.lastKey(), SNAPSHOT_SUFFIX);
            BackupFiles.write(copy, out -> out.write(found));
            snapshots.put(snapshots.lastKey(), copy);
        }
        BackupFiles.restrict(dir);
        BackupFiles.restrict(dir.resolve(LOCK));
        for (Path file : BackupFiles.allNumbered(dir, BlockStore.DATA_SUFFIX).values()) {
            BackupFiles.restrict(file);
        }
        BackupFiles.write(marker, out -> out.write(BackupManifest.marker(format)));
    }

    private static CliFailure refused(String format, Object... arguments) {
        return new CliFailure(ExitCode.REFUSED, format.formatted(arguments));
    }

    @Override
    public String toString() {
        return dir.toString();
    }

    @Override
    public void close() throws IOException {
        try (lock) {
            if (blocks != null) {
                blocks.close();
            }
        }
    }
}
