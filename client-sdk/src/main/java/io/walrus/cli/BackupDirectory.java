package io.walrus.cli;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.BackupManifest.Block;
import java.io.BufferedOutputStream;
import java.io.FileNotFoundException;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The files of a backup, locked for as long as this object is open.
 *
 * <p>A run only adds data files. It syncs them and then renames a new manifest into place, so a
 * crash leaves either the previous backup or the new one. All segments share a few large data
 * files, so the number of syncs does not depend on the number of topics. Any thread may read and
 * append blocks; the monitor guards the file that is being written.
 */
final class BackupDirectory implements AutoCloseable {

    private static final String MANIFEST = "manifest.jsonl";
    private static final String LOCK = "walrus-backup.lock";
    private static final Pattern DATA_FILE = Pattern.compile("([0-9]{8,9})\\.data");
    private static final long FILE_BYTES_MAX = 256 << 20;

    private final Path dir;
    private final @Nullable FileChannel lock;
    private @Nullable FileChannel current;
    private int lastFile;

    private BackupDirectory(Path dir, @Nullable FileChannel lock) {
        this.dir = dir;
        this.lock = lock;
    }

    /** Opens a directory that is new, empty or used for backups. */
    static BackupDirectory forWriting(Path dir) throws IOException {
        if (Files.exists(dir) && !Files.isDirectory(dir)) {
            throw refused("%s is not a directory", dir);
        }
        Files.createDirectories(dir);
        List<String> names =
                namesIn(dir).stream().filter(name -> !name.equals("lost+found")).toList();
        if (!names.isEmpty()
                && !names.contains(LOCK)
                && new BackupDirectory(dir, null).manifest().isEmpty()) {
            throw refused(
                    "%s contains %s and is not a backup; choose a new or empty directory",
                    dir, names.get(0));
        }
        return locked(
                dir,
                FileChannel.open(
                        dir.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                false);
    }

    /** Changes nothing, so the backup may be on read-only storage. */
    static BackupDirectory forReading(Path dir) throws IOException {
        if (!Files.isDirectory(dir)) {
            throw refused(
                    "%s is not a directory; pass the directory that 'walrus backup' wrote", dir);
        }
        return Files.exists(dir.resolve(LOCK))
                ? locked(dir, FileChannel.open(dir.resolve(LOCK)), true)
                : new BackupDirectory(dir, null);
    }

    private static BackupDirectory locked(Path dir, FileChannel file, boolean isShared)
            throws IOException {
        boolean isLocked = false;
        try {
            isLocked = file.tryLock(0, Long.MAX_VALUE, isShared) != null;
        } catch (OverlappingFileLockException inThisProcess) {
            // Reported below.
        } finally {
            if (!isLocked) {
                file.close();
            }
        }
        if (!isLocked) {
            throw refused("another backup or restore is using %s; wait until it has finished", dir);
        }
        return new BackupDirectory(dir, file);
    }

    /** Returns the latest complete backup, if there is one. */
    Optional<BackupManifest> manifest() throws IOException {
        Path file = dir.resolve(MANIFEST);
        try {
            return Files.exists(file)
                    ? Optional.of(BackupManifest.read(Files.readAllBytes(file)))
                    : Optional.empty();
        } catch (IllegalArgumentException unusable) {
            throw refused(
                    "%s %s; use another directory", file, String.valueOf(unusable.getMessage()));
        }
    }

    BackupManifest requireManifest() throws IOException {
        return manifest()
                .orElseThrow(
                        () ->
                                refused(
                                        "%s holds no complete backup, because it has no %s; run 'walrus backup' to make one",
                                        dir, MANIFEST));
    }

    /** Returns the length of each data file, by its number. */
    SortedMap<Integer, Long> fileSizes() throws IOException {
        var sizes = new TreeMap<Integer, Long>();
        for (String name : namesIn(dir)) {
            Matcher data = DATA_FILE.matcher(name);
            if (data.matches()) {
                sizes.put(Integer.valueOf(data.group(1)), Files.size(dir.resolve(name)));
            }
        }
        return sizes;
    }

    /**
     * Deletes the data files that none of the blocks is in, such as those of an interrupted run.
     */
    synchronized void keepOnly(List<Block> blocks) throws IOException {
        closeCurrent();
        Set<Integer> used = blocks.stream().map(Block::file).collect(Collectors.toSet());
        used.forEach(file -> lastFile = Math.max(lastFile, file));
        for (int file : fileSizes().keySet()) {
            if (!used.contains(file)) {
                Files.delete(pathOf(file));
            }
        }
    }

    /** Appends entries as one block, which is not durable before {@link #commit}. */
    Block append(List<Buffer> entries) throws IOException {
        ByteBuffer bytes =
                ByteBuffer.allocate(
                                entries.stream()
                                        .mapToInt(entry -> Integer.BYTES + entry.length())
                                        .sum())
                        .order(ByteOrder.LITTLE_ENDIAN);
        entries.forEach(entry -> bytes.putInt(entry.length()).put(entry.getBytes()));
        return append(bytes.flip(), entries.size(), checksumOf(bytes.array()));
    }

    private synchronized Block append(ByteBuffer bytes, int entries, long checksum)
            throws IOException {
        if (current == null || current.position() >= FILE_BYTES_MAX) {
            syncCurrent();
            current =
                    FileChannel.open(
                            pathOf(++lastFile),
                            StandardOpenOption.CREATE_NEW,
                            StandardOpenOption.WRITE);
        }
        var block = new Block(lastFile, current.position(), bytes.remaining(), entries, checksum);
        while (bytes.hasRemaining()) {
            current.write(bytes);
        }
        return block;
    }

    /**
     * Returns the entries of a block, or fails with a message that starts with the name of the
     * damaged file.
     */
    List<Buffer> read(Block block) throws IOException {
        Path path = pathOf(block.file());
        byte[] bytes;
        try (var file = new RandomAccessFile(path.toFile(), "r")) {
            if (file.length() < block.position() + block.bytes()) {
                throw refused("%s is truncated to %d bytes", path, file.length());
            }
            bytes = new byte[block.bytes()];
            file.seek(block.position());
            file.readFully(bytes);
        } catch (FileNotFoundException unreadable) {
            throw refused("%s %s", path, Files.exists(path) ? "cannot be read" : "is missing");
        }
        if (checksumOf(bytes) != block.checksum()) {
            throw refused(
                    "%s has a wrong checksum in the %d bytes at position %d",
                    path, block.bytes(), block.position());
        }
        Buffer all = Buffer.buffer(bytes);
        var entries = new ArrayList<Buffer>();
        int at = 0;
        for (int i = 0; i < block.entries(); i++) {
            int end = at + Integer.BYTES + all.getIntLE(at);
            entries.add(all.slice(at + Integer.BYTES, end));
            at = end;
        }
        return entries;
    }

    /**
     * Reads every block.
     *
     * @return the size of the largest entry
     * @throws CliFailure if any is damaged; each damaged file is reported once
     */
    int verify(BackupManifest manifest, CliStreams streams) throws IOException {
        var problems = new TreeMap<Integer, String>();
        int largest = 0;
        List<Block> blocks =
                manifest.blocks().stream()
                        .sorted(
                                Comparator.comparingInt(Block::file)
                                        .thenComparingLong(Block::position))
                        .toList();
        try (var progress = new BackupProgress(streams, "verify", Block.entriesIn(blocks))) {
            for (Block block : blocks) {
                try {
                    largest =
                            read(block).stream()
                                    .mapToInt(Buffer::length)
                                    .reduce(largest, Math::max);
                } catch (CliFailure damaged) {
                    problems.putIfAbsent(block.file(), String.valueOf(damaged.getMessage()));
                }
                progress.step(block.entries());
            }
        }
        if (!problems.isEmpty()) {
            problems.values().forEach(streams.err()::println);
            throw refused(
                    "the backup in %s is damaged and cannot be restored. If its cluster still exists, delete the files listed above and run 'walrus backup' again",
                    dir);
        }
        return largest;
    }

    /** Makes the data files durable, and then replaces the manifest in one step. */
    synchronized void commit(BackupManifest manifest) throws IOException {
        syncCurrent();
        Path temporary = dir.resolve(MANIFEST + ".tmp");
        try (var file = new FileOutputStream(temporary.toFile())) {
            var out = new BufferedOutputStream(file);
            manifest.write(out);
            out.flush();
            file.getFD().sync();
        }
        sync(dir);
        Files.move(temporary, dir.resolve(MANIFEST), StandardCopyOption.ATOMIC_MOVE);
        sync(dir);
        sync(dir.toAbsolutePath().resolve(".."));
    }

    /** Windows cannot open a directory, and a parent need not be readable. */
    private static void sync(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory)) {
            channel.force(true);
        } catch (AccessDeniedException cannotBeOpened) {
            // The file system alone decides when the names become durable.
        }
    }

    private void syncCurrent() throws IOException {
        if (current != null) {
            current.force(true);
        }
        closeCurrent();
    }

    private void closeCurrent() throws IOException {
        if (current != null) {
            current.close();
            current = null;
        }
    }

    private Path pathOf(int file) {
        return dir.resolve(String.format(Locale.ROOT, "%08d.data", file));
    }

    private static long checksumOf(byte[] bytes) {
        var checksum = new CRC32C();
        checksum.update(bytes);
        return checksum.getValue();
    }

    private static List<String> namesIn(Path dir) throws IOException {
        try (Stream<Path> files = Files.list(dir)) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
    }

    /** Java names only the file in some of its exceptions. */
    static String reason(IOException failure) {
        return failure instanceof AccessDeniedException
                ? "permission denied for " + failure.getMessage()
                : String.valueOf(failure.getMessage());
    }

    private static CliFailure refused(String format, Object... arguments) {
        return new CliFailure(ExitCode.REFUSED, format.formatted(arguments));
    }

    @Override
    public String toString() {
        return dir.toString();
    }

    @Override
    public synchronized void close() throws IOException {
        try (lock) {
            closeCurrent();
        }
    }
}
