package io.walrus.cli.backup;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.output.AtomicFile;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ExitCode;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The blocks of all snapshots in a directory, found by their content.
 *
 * <p>Blocks share a few large packs, so the number of syncs does not depend on the number of
 * topics. A pack gets its name once it is durable, and never changes afterwards. A block may have
 * several copies, of which any intact one is used. Any thread may read and add blocks; the monitor
 * guards all fields.
 */
final class BlockStore implements AutoCloseable {

    static final String DATA_SUFFIX = ".data";
    private static final String PACK_SUFFIX = ".pack";

    /** Pruning rewrites a file if less than this percentage of it is in use. */
    private static final int USED_PERCENT_MIN = 80;

    private record Location(Path file, long position, int bytes) {
        static final Comparator<Location> ORDER =
                Comparator.comparing(Location::file).thenComparingLong(Location::position);
    }

    private final Path dir;
    private final Path packs;
    private final Path unfinished;

    /** The copies of each block in the packs, newest first. */
    private final Map<String, List<Location>> index = new HashMap<>();

    /** The sizes of the packs and the data files of format 1, when the store was opened. */
    private final SortedMap<Path, Long> sizes = new TreeMap<>();

    private final Set<Path> unindexed = new TreeSet<>();

    /** The copies that failed a read, and why. */
    private final Map<Location, String> damaged = new HashMap<>();

    private final List<Path> written = new ArrayList<>();
    private @Nullable PackFile current;
    private int lastPack;
    private long addedBytes;
    private boolean compresses;

    BlockStore(Path dir) throws IOException {
        this.dir = dir;
        this.packs = dir.resolve("packs");
        this.unfinished = packs.resolve("unfinished.tmp");
        for (Path file : BackupFiles.allNumbered(dir, DATA_SUFFIX).values()) {
            sizes.put(file, Files.size(file));
        }
        for (var pack : BackupFiles.allNumbered(packs, PACK_SUFFIX).entrySet()) {
            Path file = pack.getValue();
            lastPack = pack.getKey();
            sizes.put(file, Files.size(file));
            PackFile.Listing listing = PackFile.list(file);
            if (!listing.hasIndex()) {
                unindexed.add(file);
            }
            for (PackFile.Entry entry : listing.entries()) {
                remember(entry.key(), new Location(file, entry.position(), entry.bytes()));
            }
        }
    }

    private void remember(String key, Location location) {
        index.computeIfAbsent(key, none -> new ArrayList<>(1)).add(0, location);
    }

    /** Compresses the blocks that are added from now on. */
    synchronized void enableCompression() {
        compresses = true;
    }

    private synchronized boolean compresses() {
        return compresses;
    }

    synchronized List<Path> packsWithDamagedIndex() {
        return List.copyOf(unindexed);
    }

    /** Whether the block has a copy that is not known to be damaged. It reads nothing. */
    boolean has(BackupBlock block) {
        return !copiesOf(block).isEmpty();
    }

    private synchronized List<Location> copiesOf(BackupBlock block) {
        var copies = new ArrayList<>(index.getOrDefault(block.key(), List.of()));
        inDataFile(block)
                .filter(at -> at.position() + at.bytes() <= sizes.getOrDefault(at.file(), 0L))
                .ifPresent(copies::add);
        copies.removeIf(damaged::containsKey);
        return copies;
    }

    private Optional<Location> inDataFile(BackupBlock block) {
        return block.file() == 0
                ? Optional.empty()
                : Optional.of(
                        new Location(
                                BackupFiles.numbered(dir, block.file(), DATA_SUFFIX),
                                block.position(),
                                block.bytes()));
    }

    /** Returns the bytes of the block, or nothing if it has no intact copy. */
    Optional<byte[]> find(BackupBlock block) throws IOException {
        for (Location copy : copiesOf(block)) {
            Optional<byte[]> content = read(block, copy);
            if (content.isPresent()) {
                return content;
            }
        }
        return Optional.empty();
    }

    /** Returns the entries of a block, or fails the command. */
    List<Buffer> read(BackupBlock block) throws IOException {
        return block.decode(
                find(block).orElseThrow(() -> new CliFailure(ExitCode.REFUSED, problemOf(block))));
    }

    private Optional<byte[]> read(BackupBlock block, Location copy) throws IOException {
        var stored = new byte[copy.bytes()];
        String problem = "has a wrong checksum in";
        try (RandomAccessFile file = open(copy.file())) {
            try {
                file.seek(copy.position());
                file.readFully(stored);
                Optional<byte[]> content =
                        PackFile.expand(stored, block.bytes()).filter(block::matches);
                if (content.isPresent()) {
                    return content;
                }
            } catch (IOException unreadable) {
                problem = "has a read error in";
            }
        }
        synchronized (this) {
            damaged.put(
                    copy,
                    "%s %s the %d bytes at position %d"
                            .formatted(copy.file(), problem, copy.bytes(), copy.position()));
        }
        return Optional.empty();
    }

    private synchronized RandomAccessFile open(Path file) throws IOException {
        boolean isCurrent = current != null && file.equals(lastPack());
        return new RandomAccessFile((isCurrent ? unfinished : file).toFile(), "r");
    }

    /** Explains why {@link #find} found nothing. */
    synchronized String problemOf(BackupBlock block) {
        Optional<Location> old = inDataFile(block);
        Optional<String> damage =
                index.getOrDefault(block.key(), List.of()).stream()
                        .findFirst()
                        .or(() -> old)
                        .map(damaged::get);
        if (damage.isPresent()) {
            return damage.get();
        }
        return old.map(Location::file)
                .map(
                        file ->
                                sizes.containsKey(file)
                                        ? file + " is truncated to " + sizes.get(file) + " bytes"
                                        : file + " is missing")
                .orElse("a file in " + packs + " is missing or truncated");
    }

    /** Sorts blocks so that reading them goes through each file once. */
    List<BackupBlock> inFileOrder(Collection<BackupBlock> blocks) {
        var nowhere = new Location(dir, 0, 0);
        return blocks.stream()
                .map(
                        block ->
                                Map.entry(
                                        copiesOf(block).stream().findFirst().orElse(nowhere),
                                        block))
                .sorted(Map.Entry.comparingByKey(Location.ORDER))
                .map(Map.Entry::getValue)
                .toList();
    }

    /** Stores a block unless it has an intact copy. It is not durable before {@link #flush}. */
    void add(BackupBlock block, byte[] content) throws IOException {
        if (find(block).isEmpty()) {
            append(block, compresses() ? PackFile.compress(content) : content);
        }
    }

    private synchronized void append(BackupBlock block, byte[] stored) throws IOException {
        if (current != null && current.isFull()) {
            flush();
        }
        if (current == null) {
            BackupFiles.createDirectory(packs);
            current = new PackFile(unfinished);
            lastPack++;
        }
        String key = block.key();
        remember(key, new Location(lastPack(), current.append(key, stored), stored.length));
        addedBytes += block.bytes();
    }

    private Path lastPack() {
        return BackupFiles.numbered(packs, lastPack, PACK_SUFFIX);
    }

    /** The size of the added blocks before compression. */
    synchronized long addedBytes() {
        return addedBytes;
    }

    /** Makes all blocks durable, including those of a run that crashed just after a rename. */
    synchronized void flush() throws IOException {
        if (current != null) {
            current.finish();
            current.close();
            AtomicFile.rename(unfinished, lastPack());
            current = null;
            written.add(lastPack());
        }
        if (Files.isDirectory(packs)) {
            BackupFiles.sync(packs);
        }
    }

    /** Deletes what was added since the store was opened. The store must not be used afterwards. */
    synchronized void discard() throws IOException {
        close();
        for (Path pack : written) {
            Files.delete(pack);
        }
    }

    /**
     * Deletes the files that hold none of the blocks, and rewrites those that hold few or have a
     * damaged index. A file is deleted only when its blocks are durable elsewhere. The store must
     * not be used afterwards.
     *
     * @return the approximate number of bytes that this frees
     */
    synchronized long keepOnly(Set<BackupBlock> blocks, boolean isDryRun) throws IOException {
        if (!isDryRun) {
            // The copy that is kept may be in a pack whose name is not durable yet.
            flush();
        }
        if (!blocks.stream().allMatch(this::has)) {
            // These packs may hold the only copy of the blocks that were not found.
            sizes.keySet().removeAll(unindexed);
        }
        Map<Path, SortedMap<Location, List<BackupBlock>>> used = locate(blocks);
        var sparse = new TreeMap<Path, Long>();
        long freed = 0;
        for (var file : sizes.entrySet()) {
            SortedMap<Location, List<BackupBlock>> copies = used.get(file.getKey());
            if (copies == null) {
                freed += file.getValue();
                if (!isDryRun) {
                    // First of all, because the disk may be full.
                    Files.delete(file.getKey());
                }
                continue;
            }
            long needed = PackFile.EMPTY_BYTES;
            for (Location copy : copies.keySet()) {
                needed += PackFile.OVERHEAD_BYTES + copy.bytes();
            }
            if (100 * needed < USED_PERCENT_MIN * file.getValue()
                    || unindexed.contains(file.getKey())) {
                sparse.put(file.getKey(), Math.max(0, file.getValue() - needed));
            }
        }
        for (var file : sparse.entrySet()) {
            if (isDryRun
                    || rewrite(file.getKey(), Objects.requireNonNull(used.get(file.getKey())))) {
                freed += file.getValue();
            }
        }
        if (!isDryRun) {
            Files.deleteIfExists(unfinished);
        }
        return freed;
    }

    /** Chooses one intact copy of each block that has several, or all of them if none is intact. */
    private Map<Path, SortedMap<Location, List<BackupBlock>>> locate(Set<BackupBlock> blocks)
            throws IOException {
        var used = new HashMap<Path, SortedMap<Location, List<BackupBlock>>>();
        for (BackupBlock block : blocks) {
            List<Location> copies = copiesOf(block);
            if (copies.size() > 1 && find(block).isPresent()) {
                copies = copiesOf(block).subList(0, 1);
            }
            for (Location copy : copies) {
                used.computeIfAbsent(copy.file(), file -> new TreeMap<>(Location.ORDER))
                        .computeIfAbsent(copy, none -> new ArrayList<>(1))
                        .add(block);
            }
        }
        return used;
    }

    /** Leaves a file with a damaged block as it is, and returns false. */
    private boolean rewrite(Path file, SortedMap<Location, List<BackupBlock>> copies)
            throws IOException {
        var moved = new HashSet<String>();
        for (var copy : copies.entrySet()) {
            for (BackupBlock block : copy.getValue()) {
                Optional<byte[]> content = read(block, copy.getKey());
                if (content.isEmpty()) {
                    flush();
                    return false;
                }
                if (moved.add(block.key())) {
                    boolean wasCompressed = copy.getKey().bytes() < block.bytes();
                    append(block, wasCompressed ? PackFile.compress(content.get()) : content.get());
                }
            }
        }
        flush();
        Files.delete(file);
        return true;
    }

    /** Deletes the pack that is being written, if any. */
    @Override
    public synchronized void close() throws IOException {
        if (current != null) {
            current.close();
            current = null;
            Files.deleteIfExists(unfinished);
        }
    }
}
