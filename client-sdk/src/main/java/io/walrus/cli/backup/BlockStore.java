package io.walrus.cli.backup;

import static io.walrus.cli.backup.BackupLocation.DATA_FILES;
import static io.walrus.cli.backup.BackupLocation.PACKS;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.CliStreams;
import io.walrus.cli.backup.BlockReader.Extent;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.Progress;
import io.walrus.internal.store.ObjectStore.Item;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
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
 * The blocks of all snapshots of a backup, found by their content.
 *
 * <p>Blocks share a few large packs, so the number of syncs does not depend on the number of
 * topics. A pack gets its name once it is durable, and never changes afterwards. A block may have
 * several copies, of which any intact one is used. Any thread may read and add blocks; the monitor
 * guards all fields.
 */
final class BlockStore implements AutoCloseable {

    /** Pruning rewrites a file if less than this percentage of it is in use. */
    private static final int USED_PERCENT_MIN = 80;

    private final BackupLocation location;
    private final BlockReader reader;

    /** The copies of each block in the packs, newest first. */
    private final Map<String, List<Extent>> index = new HashMap<>();

    /** The sizes of the packs and the data files of format 1, when the store was opened. */
    private final SortedMap<String, Long> sizes = new TreeMap<>();

    private final Set<String> unindexed = new TreeSet<>();

    /** The copies that failed a read, and why. */
    private final Map<Extent, String> damaged = new HashMap<>();

    private final List<String> written = new ArrayList<>();
    private @Nullable PackFile current;
    private int lastPack;
    private long addedBytes;
    private boolean compresses;

    BlockStore(BackupLocation location) throws IOException {
        this.location = location;
        this.reader = new BlockReader(location);
        for (Item file : location.list(DATA_FILES).values()) {
            sizes.put(file.key(), file.bytes());
        }
        for (var pack : location.list(PACKS).entrySet()) {
            String file = pack.getValue().key();
            lastPack = pack.getKey();
            sizes.put(file, pack.getValue().bytes());
            PackFile.Listing listing = PackFile.list(location, pack.getValue());
            if (!listing.hasIndex()) {
                unindexed.add(file);
            }
            for (PackFile.Entry entry : listing.entries()) {
                remember(entry.key(), new Extent(file, entry.position(), entry.bytes()));
            }
        }
    }

    private void remember(String key, Extent copy) {
        index.computeIfAbsent(key, none -> new ArrayList<>(1)).add(0, copy);
    }

    /** Compresses the blocks that are added from now on. */
    synchronized void enableCompression() {
        compresses = true;
    }

    private synchronized boolean compresses() {
        return compresses;
    }

    synchronized List<String> packsWithDamagedIndex() {
        return unindexed.stream().map(location::nameOf).toList();
    }

    /** Whether the block has a copy that is not known to be damaged. It reads nothing. */
    boolean has(BackupBlock block) {
        return !copiesOf(block).isEmpty();
    }

    private synchronized List<Extent> copiesOf(BackupBlock block) {
        var copies = new ArrayList<>(index.getOrDefault(block.key(), List.of()));
        inDataFile(block)
                .filter(at -> at.end() <= sizes.getOrDefault(at.file(), 0L))
                .ifPresent(copies::add);
        copies.removeIf(damaged::containsKey);
        return copies;
    }

    private Optional<Extent> inDataFile(BackupBlock block) {
        return block.file() == 0
                ? Optional.empty()
                : Optional.of(
                        new Extent(DATA_FILES.key(block.file()), block.position(), block.bytes()));
    }

    /** Returns the bytes of the block, or nothing if it has no intact copy. */
    Optional<byte[]> find(BackupBlock block) throws IOException {
        for (Extent copy : copiesOf(block)) {
            Optional<byte[]> content = read(block, copy);
            if (content.isPresent()) {
                return content;
            }
        }
        return Optional.empty();
    }

    /** Returns the entries of a block, or fails the command. */
    List<Buffer> read(BackupBlock block) throws IOException {
        return block.decode(find(block).orElseThrow(() -> CliFailure.refused(problemOf(block))));
    }

    private Optional<byte[]> read(BackupBlock block, Extent copy) throws IOException {
        makeReadable(copy);
        String problem = "has a wrong checksum in";
        try {
            Optional<byte[]> content = intact(block, reader.read(copy));
            if (content.isEmpty() && location.isRemote()) {
                // The bytes may have been changed in transit.
                content = intact(block, location.read(copy.file(), copy.position(), copy.bytes()));
            }
            if (content.isPresent()) {
                return content;
            }
        } catch (IOException failure) {
            if (!location.isDamage(failure)) {
                throw failure;
            }
            problem = "has a read error in";
        }
        synchronized (this) {
            damaged.put(
                    copy,
                    "%s %s the %d bytes at position %d"
                            .formatted(
                                    location.nameOf(copy.file()),
                                    problem,
                                    copy.bytes(),
                                    copy.position()));
        }
        return Optional.empty();
    }

    private static Optional<byte[]> intact(BackupBlock block, byte[] stored) {
        return PackFile.expand(stored, block.bytes()).filter(block::matches);
    }

    /** A pack cannot be read before it is finished. */
    private synchronized void makeReadable(Extent copy) throws IOException {
        if (isUnfinished(copy)) {
            flush();
        }
    }

    private synchronized boolean isUnfinished(Extent copy) {
        return current != null && copy.file().equals(lastPack());
    }

    /** Explains why {@link #find} found nothing. */
    synchronized String problemOf(BackupBlock block) {
        Optional<Extent> old = inDataFile(block);
        Optional<String> damage =
                index.getOrDefault(block.key(), List.of()).stream()
                        .findFirst()
                        .or(() -> old)
                        .map(damaged::get);
        if (damage.isPresent()) {
            return damage.get();
        }
        if (old.isEmpty()) {
            return "a file in " + location.nameOf(PACKS.prefix()) + " is missing or truncated";
        }
        Long size = sizes.get(old.get().file());
        return location.nameOf(old.get().file())
                + (size == null ? " is missing" : " is truncated to " + size + " bytes");
    }

    /** Returns the copy that a read tries first, or an empty extent if there is none. */
    Extent extentOf(BackupBlock block) {
        return copiesOf(block).stream().findFirst().orElse(new Extent("", 0, 0));
    }

    /** See {@link BlockReader#windowBytes}. */
    long windowBytes() {
        return reader.windowBytes();
    }

    /** Announces the next reads in their order, so that they need few requests. */
    void expect(List<BackupBlock> blocks) {
        reader.expect(blocks.stream().filter(this::has).map(this::extentOf).toList());
    }

    /** Announces and returns the blocks in an order that goes through each file once. */
    List<BackupBlock> expectInFileOrder(Collection<BackupBlock> blocks) {
        List<BackupBlock> sorted =
                blocks.stream()
                        .map(block -> Map.entry(extentOf(block), block))
                        .sorted(Map.Entry.comparingByKey(Extent.ORDER))
                        .map(Map.Entry::getValue)
                        .toList();
        expect(sorted);
        return sorted;
    }

    /**
     * Stores a block unless it has an intact copy. It is not durable before {@link #flush}. Like a
     * reused block, a copy in a bucket is not read again, which would take a request for each.
     */
    void add(BackupBlock block, byte[] content) throws IOException {
        add(block, content, false);
    }

    void add(BackupBlock block, byte[] content, boolean isThorough) throws IOException {
        boolean isTrusted = location.isRemote() ? has(block) : isUnfinished(extentOf(block));
        if (!isTrusted && find(block).isEmpty()) {
            append(block, compresses() ? PackFile.compress(content, isThorough) : content);
        }
    }

    private synchronized void append(BackupBlock block, byte[] stored) throws IOException {
        if (current != null && current.isFull()) {
            flush();
        }
        if (current == null) {
            int number = location.numberAfter(PACKS, lastPack);
            current = new PackFile(location.create(PACKS.key(number)));
            lastPack = number;
        }
        String key = block.key();
        remember(key, new Extent(lastPack(), current.append(key, stored), stored.length));
        addedBytes += block.bytes();
    }

    private String lastPack() {
        return PACKS.key(lastPack);
    }

    /** The size of the added blocks before compression. */
    synchronized long addedBytes() {
        return addedBytes;
    }

    /** Makes all blocks durable. */
    synchronized void flush() throws IOException {
        if (current != null) {
            current.finish();
            written.add(lastPack());
            closePack();
        }
    }

    /**
     * Deletes what was added since the store was opened. No manifest may have been sent that refers
     * to it, and the store must not be used afterwards.
     */
    synchronized void discard() throws IOException {
        closePack();
        // An unfinished upload is found by the number of the pack before it.
        location.recover(PACKS);
        if (!written.isEmpty()) {
            location.retire(PACKS, lastPack);
        }
        for (String pack : written) {
            location.delete(pack);
        }
    }

    /**
     * Deletes the files that hold none of the blocks, and rewrites those that hold few or have a
     * damaged index. A file is deleted only when its blocks are durable elsewhere. The store must
     * not be used afterwards.
     *
     * @return the approximate number of bytes that this frees
     */
    synchronized long keepOnly(Set<BackupBlock> blocks, boolean isDryRun, CliStreams streams)
            throws IOException {
        if (!blocks.stream().allMatch(this::has)) {
            // These packs may hold the only copy of the blocks that were not found.
            sizes.keySet().removeAll(unindexed);
        }
        Map<String, SortedMap<Extent, List<BackupBlock>>> used = locate(blocks, streams);
        var unused = new ArrayList<String>();
        var sparse = new TreeMap<String, Long>();
        long freed = 0;
        for (var file : sizes.entrySet()) {
            SortedMap<Extent, List<BackupBlock>> copies = used.get(file.getKey());
            if (copies == null) {
                freed += file.getValue();
                unused.add(file.getKey());
                continue;
            }
            long needed = PackFile.EMPTY_BYTES;
            for (Extent copy : copies.keySet()) {
                needed += PackFile.OVERHEAD_BYTES + copy.bytes();
            }
            if (100 * needed < USED_PERCENT_MIN * file.getValue()
                    || unindexed.contains(file.getKey())) {
                sparse.put(file.getKey(), Math.max(0, file.getValue() - needed));
            }
        }
        if (isDryRun) {
            return freed + sparse.values().stream().mapToLong(Long::longValue).sum();
        }
        if (unused.contains(lastPack())) {
            location.retire(PACKS, lastPack);
        }
        // Unused files go first, because the disk may be full.
        try (var progress = Progress.ofFiles(streams, "delete", unused.size())) {
            for (String file : unused) {
                location.delete(file);
                progress.step(1);
            }
        }
        used.keySet().retainAll(sparse.keySet());
        long entries =
                used.values().stream()
                        .flatMap(copies -> copies.values().stream())
                        .mapToLong(BackupBlock::entriesIn)
                        .sum();
        try (var progress = Progress.ofEntries(streams, "rewrite", entries)) {
            for (var file : sparse.entrySet()) {
                if (rewrite(
                        file.getKey(), Objects.requireNonNull(used.get(file.getKey())), progress)) {
                    freed += file.getValue();
                }
            }
        }
        return freed;
    }

    /** Chooses one intact copy of each block that has several, or all of them if none is intact. */
    private Map<String, SortedMap<Extent, List<BackupBlock>>> locate(
            Set<BackupBlock> blocks, CliStreams streams) throws IOException {
        var kept = new HashMap<BackupBlock, List<Extent>>();
        blocks.forEach(block -> kept.put(block, copiesOf(block)));
        List<BackupBlock> repeated =
                blocks.stream().filter(block -> copiesOf(block).size() > 1).toList();
        try (var progress =
                Progress.ofEntries(streams, "verify", BackupBlock.entriesIn(repeated))) {
            for (BackupBlock block : expectInFileOrder(repeated)) {
                if (find(block).isPresent()) {
                    kept.put(block, List.of(extentOf(block)));
                }
                progress.step(block.entries());
            }
        }
        var used = new HashMap<String, SortedMap<Extent, List<BackupBlock>>>();
        for (BackupBlock block : blocks) {
            for (Extent copy : Objects.requireNonNull(kept.get(block))) {
                used.computeIfAbsent(copy.file(), file -> new TreeMap<>(Extent.ORDER))
                        .computeIfAbsent(copy, none -> new ArrayList<>(1))
                        .add(block);
            }
        }
        return used;
    }

    /** Leaves a file with a damaged block as it is, and returns false. */
    private boolean rewrite(
            String file, SortedMap<Extent, List<BackupBlock>> copies, Progress progress)
            throws IOException {
        reader.expect(copies.keySet());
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
                progress.step(block.entries());
            }
        }
        flush();
        location.delete(file);
        return true;
    }

    /** Deletes the pack that is being written, if any. */
    @Override
    public synchronized void close() throws IOException {
        reader.close();
        closePack();
    }

    private void closePack() throws IOException {
        PackFile open = current;
        current = null;
        if (open != null) {
            open.close();
        }
    }
}
