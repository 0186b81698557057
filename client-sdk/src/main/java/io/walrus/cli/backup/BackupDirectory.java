package io.walrus.cli.backup;

import static io.walrus.cli.backup.BackupLocation.MARKER;
import static io.walrus.cli.backup.BackupLocation.PACKS;
import static io.walrus.cli.backup.BackupLocation.SNAPSHOTS;
import static io.walrus.cli.backup.BackupLocation.refused;

import io.walrus.cli.backup.BackupLocation.Use;
import io.walrus.cli.output.CliFailure;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots of a backup in a directory or a bucket. Its lock lasts until the location is
 * closed.
 *
 * <p>A snapshot is one manifest, which is created after its blocks are durable and never changes.
 * The single manifest of format 1 counts as a snapshot too. Before the first write, it is copied to
 * the other snapshots and replaced by a marker, which makes earlier releases refuse the directory.
 */
final class BackupDirectory implements AutoCloseable {

    private final BackupLocation location;

    /** The key of each snapshot's manifest. */
    private final NavigableMap<Integer, String> snapshots = new TreeMap<>();

    /** The contents of the marker, which are empty if it is missing. */
    private byte[] marker;

    private @Nullable BlockStore blocks;

    private BackupDirectory(BackupLocation location) throws IOException {
        this.location = location;
        location.list(SNAPSHOTS).forEach((number, file) -> snapshots.put(number, file.key()));
        Optional<byte[]> found = location.find(MARKER);
        marker = found.orElse(new byte[0]);
        if (found.isPresent()) {
            readMarker(marker);
        }
    }

    /** A damaged marker hides no snapshot, and the next run replaces it. */
    private void readMarker(byte[] bytes) throws IOException {
        if (Arrays.equals(bytes, BackupManifest.marker(BackupManifest.FORMAT))
                || Arrays.equals(bytes, BackupManifest.marker(BackupManifest.UNCOMPRESSED_FORMAT))
                || (!snapshots.isEmpty() && !BackupManifest.hasValidChecksum(bytes))) {
            return;
        }
        parse(0, MARKER, bytes);
        if (snapshots.isEmpty()
                || !Arrays.equals(bytes, location.read(snapshots.lastEntry().getValue()))) {
            snapshots.put(nextNumber(), MARKER);
        }
    }

    /** Opens a location that is new, empty or used for backups. */
    static BackupDirectory forWriting(BackupLocation location) throws IOException {
        Optional<String> foreign = location.foreignFile();
        if (foreign.isPresent() && new BackupDirectory(location).snapshots.isEmpty()) {
            throw refused(
                    "%s contains %s and is not a backup; choose a new or empty directory",
                    location, foreign.get());
        }
        return forChanging(location, Use.BACKUP);
    }

    /** Opens a backup that has a snapshot, and excludes every other command that locks it. */
    static BackupDirectory forPruning(BackupLocation location) throws IOException {
        forListing(location).close();
        return forChanging(location, Use.PRUNE);
    }

    private static BackupDirectory forChanging(BackupLocation location, Use use)
            throws IOException {
        location.lock(use);
        // This comes first, because it refuses the files of a later release.
        var directory = new BackupDirectory(location);
        location.recover(SNAPSHOTS);
        location.recover(PACKS);
        return directory;
    }

    /** Works on read-only storage, and with read-only credentials. */
    static BackupDirectory forReading(BackupLocation location) throws IOException {
        forListing(location).close();
        location.lock(Use.READ);
        return forListing(location);
    }

    /** Takes no lock, so that the snapshots can be listed during a run. */
    static BackupDirectory forListing(BackupLocation location) throws IOException {
        location.checkExists();
        var directory = new BackupDirectory(location);
        if (directory.snapshots.isEmpty()) {
            throw refused("%s holds no complete backup; run 'walrus backup' to make one", location);
        }
        return directory;
    }

    /** The numbers of the snapshots. A higher number was made later, whatever the clock said. */
    NavigableSet<Integer> numbers() {
        return new TreeMap<>(snapshots).navigableKeySet();
    }

    /** Returns 0 if there is no snapshot. */
    int lastNumber() {
        return snapshots.isEmpty() ? 0 : snapshots.lastKey();
    }

    int nextNumber() {
        return location.numberAfter(SNAPSHOTS, lastNumber());
    }

    /**
     * @throws CliFailure if there is no such snapshot, or its manifest is damaged
     */
    BackupManifest snapshot(int number) throws IOException {
        return parse(number, keyOf(number), location.read(keyOf(number)));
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
        String file = keyOf(number);
        byte[] bytes = location.read(file);
        return BackupManifest.hasValidChecksum(bytes)
                ? Optional.of(parse(number, file, bytes))
                : Optional.empty();
    }

    /** Names a snapshot's manifest for a message, or fails the command if there is none. */
    String fileOf(int number) {
        return location.nameOf(keyOf(number));
    }

    private String keyOf(int number) {
        String file = snapshots.get(number);
        if (file == null) {
            throw refused(
                    "%s has no snapshot %d; list them with 'walrus snapshot list %s'",
                    location, number, location);
        }
        return file;
    }

    private BackupManifest parse(int number, String file, byte[] bytes) {
        try {
            return BackupManifest.read(number, bytes);
        } catch (IllegalArgumentException unusable) {
            throw refused("%s %s", location.nameOf(file), String.valueOf(unusable.getMessage()));
        }
    }

    BlockStore blocks() throws IOException {
        if (blocks == null) {
            blocks = new BlockStore(location);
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
        return BackupManifest.hasNewestFormat(marker)
                        || (!snapshots.isEmpty()
                                && BackupManifest.hasNewestFormat(
                                        location.read(keyOf(snapshots.lastKey()))))
                ? BackupManifest.FORMAT
                : BackupManifest.UNCOMPRESSED_FORMAT;
    }

    /**
     * Makes the blocks durable, and then adds the snapshot in one step. After a failure it may
     * exist, so its blocks must stay.
     */
    void add(BackupManifest manifest) throws IOException {
        blocks().flush();
        int format = format();
        useFormat(format);
        var bytes = new ByteArrayOutputStream();
        manifest.write(bytes, format);
        create(manifest.number(), bytes.toByteArray());
    }

    private void create(int number, byte[] manifest) throws IOException {
        location.createManifest(SNAPSHOTS.key(number), manifest);
        snapshots.put(number, SNAPSHOTS.key(number));
    }

    /**
     * The snapshots are durably gone on return, so their blocks may then be deleted. Other blocks
     * may then move into packs, where an earlier release would not find them.
     */
    void delete(List<Integer> numbers) throws IOException {
        useFormat(format());
        if (numbers.contains(lastNumber())) {
            location.retire(SNAPSHOTS, lastNumber());
        }
        for (int number : numbers) {
            location.delete(keyOf(number));
            snapshots.remove(number);
        }
    }

    private void useFormat(int format) throws IOException {
        byte[] wanted = BackupManifest.marker(format);
        if (Arrays.equals(marker, wanted)) {
            return;
        }
        if (snapshots.containsValue(MARKER)) {
            create(snapshots.lastKey(), marker);
        }
        location.restrict();
        location.replace(MARKER, wanted);
        marker = wanted;
    }

    @Override
    public String toString() {
        return location.toString();
    }

    @Override
    public void close() throws IOException {
        if (blocks != null) {
            blocks.close();
        }
    }
}
