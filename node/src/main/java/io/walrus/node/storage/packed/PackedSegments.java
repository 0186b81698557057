package io.walrus.node.storage.packed;

import static io.walrus.node.storage.format.SegmentStreams.packedStreamOf;
import static io.walrus.node.storage.format.SegmentStreams.streamOf;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.engine.DamageRecord;
import io.walrus.node.storage.engine.HeldStreams;
import io.walrus.node.storage.engine.OriginalStreams;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.engine.StorageFailures;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.SegmentSummary;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.TimeSlice;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The segments that this node stores in the packed form: compressed, indexed, and possibly with
 * holes. Readers get their entries from {@code SegmentReads}, whatever the form.
 *
 * <p>The seal of its stream makes a packed segment valid. A restart deletes an unsealed stream, and
 * the original of a sealed one. Any thread may call; only {@link #writer} blocks.
 */
public final class PackedSegments {

    /** Smaller blocks would cost more than a tenth of disk space. */
    private static final int SMALL_BLOCK_BYTES = 20 << 10;

    /** A cursor of this name on the original records that it does not compress. */
    private static final String INCOMPRESSIBLE = "incompressible";

    private final Wal wal;
    private final Executor workers;
    private final DamageRecord damage;
    private final Consumer<StoredSegment> whenDamaged;
    private final BlockCodec codec;
    private final int blockBytes;
    private volatile Predicate<StoredTopic> hasSmallBlocks = topic -> false;
    private final BlockCache cache;
    private final Descriptions descriptions;
    private final OriginalStreams originals;
    private final Scheduler scheduler;
    private final Map<StoredSegment, PackedSegment> sealed = new ConcurrentHashMap<>();
    private final Map<StoredSegment, PackedWriter> writers = new ConcurrentHashMap<>();
    private final Map<StoredSegment, PackedCopy> copies = new ConcurrentHashMap<>();
    private volatile MemoryBudget writing = new MemoryBudget(0);

    /** The segments with an entry that a {@code PackJob} has no memory for. */
    private final Set<StoredSegment> leftAlone = ConcurrentHashMap.newKeySet();

    private volatile IntSupplier featureLevel = () -> 0;

    /** Blocks while it reads the header of each packed stream, and cleans up after a crash. */
    public PackedSegments(
            Wal wal,
            Executor workers,
            Scheduler scheduler,
            DamageRecord damage,
            Consumer<StoredSegment> whenDamaged,
            PackOptions options) {
        this.wal = wal;
        this.originals = new OriginalStreams(wal);
        this.workers = workers;
        this.damage = damage;
        this.whenDamaged = whenDamaged;
        this.codec = options.codec();
        this.blockBytes = options.blockBytes();
        this.cache = new BlockCache(scheduler);
        this.scheduler = scheduler;
        this.descriptions =
                new Descriptions(wal, this, new DescriptionCache(scheduler), workers, blockBytes);
        var leftovers = new ArrayList<String>();
        Set<String> streams = wal.topics();
        // The segments of a topic share one instance of it, and the log's names of their streams.
        var topics = new HashMap<StoredTopic, StoredTopic>();
        for (String stream : streams) {
            SegmentStreams.packedIn(stream)
                    .ifPresent(segment -> recover(sharing(topics, segment), stream, leftovers));
        }
        for (String stream : streams) {
            if (SegmentStreams.describedIn(stream).filter(descriptions::isLeftover).isPresent()) {
                leftovers.add(stream);
            }
        }
        try {
            HeldStreams.delete(wal, leftovers);
        } catch (WalException refused) {
            // No reader sees them, and the next attempt to pack or copy their segment deletes them.
            if (!refused.mayRetry()) {
                throw refused;
            }
        }
        descriptions.growing().load();
    }

    private static StoredSegment sharing(
            Map<StoredTopic, StoredTopic> topics, StoredSegment segment) {
        StoredTopic topic = topics.computeIfAbsent(segment.topic(), first -> first);
        return new StoredSegment(topic, segment.number(), segment.generation());
    }

    private void recover(StoredSegment segment, String stream, List<String> leftovers) {
        if (!wal.isSealed(stream)) {
            leftovers.add(stream);
            return;
        }
        StoredBlock header = headerOf(segment);
        boolean isDamaged =
                header == null
                        || wal.recovery().damages().stream()
                                .anyMatch(found -> found.topic().equals(stream));
        if (hasOriginal(segment)) {
            // A late request may have left a stream that only has the name of the original.
            boolean isOriginalBetter = isDamaged && wal.isSealed(streamOf(segment));
            leftovers.add(isOriginalBetter ? stream : streamOf(segment));
            if (isOriginalBetter) {
                return;
            }
            damage.replaced(segment);
        }
        if (isDamaged) {
            damage.add(segment, 0);
        }
        open(segment, stream, header == null ? rebuiltHeader(segment) : header);
    }

    /** The last intact block has the format, and shows how far the segment can be read. */
    private StoredBlock rebuiltHeader(StoredSegment segment) {
        BlockSource.InLog source = sourceOf(segment);
        for (long number = source.blockCount() - 1; number > 0; number--) {
            try {
                StoredBlock block = source.read(number);
                if (block.kind() == StoredBlock.INDEX && block.format() > 1) {
                    return StoredBlock.header(
                            block.codec(), PackedFooter.endOf(block.bytes()).count());
                }
                if (block.kind() == StoredBlock.ENTRIES) {
                    PackedBlock entries = PackedBlock.decode(block);
                    return StoredBlock.header(
                            block.codec(), entries.offset(entries.count() - 1) + 1);
                }
            } catch (WalException refused) {
                if (!StorageFailures.isDamage(refused)) {
                    throw refused;
                }
            }
        }
        return StoredBlock.header(codec, 0);
    }

    /** Returns null if the header is damaged. */
    private @Nullable StoredBlock headerOf(StoredSegment segment) {
        try {
            StoredBlock header = sourceOf(segment).read(0);
            header.countInHeader();
            if (header.codec() == BlockCodec.ZSTD && !hasZstd()) {
                throw BlockCodec.zstdMissing(segment);
            }
            return header;
        } catch (WalException refused) {
            if (StorageFailures.isDamage(refused)) {
                return null;
            }
            throw refused;
        }
    }

    BlockSource.InLog sourceOf(StoredSegment segment) {
        return new BlockSource.InLog(wal, packedStreamOf(segment));
    }

    private void open(StoredSegment segment, String stream, StoredBlock header) {
        sealed.put(segment, readerOf(segment, stream, header));
    }

    private PackedSegment readerOf(StoredSegment segment, String stream, StoredBlock header) {
        return new PackedSegment(
                new BlockSource.InLog(wal, stream),
                header.format(),
                header.countInHeader(),
                cache,
                descriptions.cache(),
                () -> foundDamage(segment));
    }

    /** Makes a copy that was moved aside readable, if it is in the packed form. It may block. */
    public void openAside(StoredSegment copy) {
        String stream = packedStreamOf(copy);
        if (wal.exists(stream)) {
            StoredBlock header = headerOf(copy);
            open(copy, stream, header == null ? rebuiltHeader(copy) : header);
        }
    }

    /** The name of the stream that has the segment's entries now. */
    public String currentStreamOf(StoredSegment segment) {
        return isPacked(segment) ? packedStreamOf(segment) : streamOf(segment);
    }

    /** Nothing repairs a copy that was moved aside. */
    private void foundDamage(StoredSegment segment) {
        if (segment.aside() == 0) {
            damage.add(segment, 0);
            whenDamaged.accept(segment);
        }
    }

    /** Sets the limits of the caches, and the budget of the blocks that writers have buffered. */
    public void chargeTo(NodeMemory memory) {
        cache.chargeTo(memory.budget(NodeMemory.Use.READ_AHEAD));
        descriptions.cache().limitTo(memory.plan().descriptionBytes());
        writing = memory.budget(NodeMemory.Use.BACKGROUND);
    }

    public Descriptions descriptions() {
        return descriptions;
    }

    BlockCache cache() {
        return cache;
    }

    /** Sets who knows the cluster's feature level, which decides the format of new segments. */
    public void featureLevel(IntSupplier source) {
        featureLevel = source;
    }

    /** Sets which partitions are read by key, and thus decompress a whole block for each record. */
    public void smallBlocksIf(Predicate<StoredTopic> isReadByKey) {
        hasSmallBlocks = isReadByKey;
    }

    /** Whether this node writes zstd blocks, and accepts them in format 1. */
    public boolean hasZstd() {
        return codec == BlockCodec.ZSTD;
    }

    /** Whether the segment is here in the packed form, complete and sealed. */
    public boolean isPacked(StoredSegment segment) {
        return sealed.containsKey(segment);
    }

    /** The disk space that the segment uses here, in either form; 0 if it is not here. */
    public long storedBytes(StoredSegment segment) {
        long original = segment.generation() > 0 ? 0 : usedBytes(streamOf(segment));
        return isPacked(segment) || segment.generation() > 0
                ? usedBytes(packedStreamOf(segment))
                : original;
    }

    private long usedBytes(String stream) {
        return HeldStreams.measure(wal, stream, wal::usedBytes);
    }

    /**
     * Starts to write a segment, and discards an unfinished earlier attempt. It may block.
     *
     * @param count the segment's range of offsets
     * @throws SegmentStateException if the segment is already packed here
     */
    public PackedWriter writer(StoredSegment segment, long count) {
        return writer(segment, count, true);
    }

    /**
     * Like the method above.
     *
     * @param compresses false leaves the blocks uncompressed, unless their input was compressed.
     *     Format 1 ignores it
     */
    public PackedWriter writer(StoredSegment segment, long count, boolean compresses) {
        BlockCodec written =
                featureLevel.getAsInt() >= FeatureLevel.SAFEGUARDS ? codec.inFormat2(true) : codec;
        var writer =
                new PackedWriter(
                        new PackedWriter.LogSink(this, segment),
                        segment,
                        count,
                        written,
                        compresses,
                        blockBytesOf(segment),
                        new TimeSlice(scheduler),
                        writing.newReservation());
        PackedWriter earlier = writers.put(segment, writer);
        try {
            if (earlier != null) {
                earlier.close();
            }
            if (isPacked(segment)) {
                throw new SegmentStateException(segment + " is already complete on this node");
            }
            deleteUnfinished(segment);
            return writer;
        } catch (RuntimeException refused) {
            writer.close();
            throw refused;
        }
    }

    /** The size of the blocks in which this node would pack a segment now. */
    public int blockBytesOf(StoredSegment segment) {
        return hasSmallBlocks.test(segment.topic())
                ? Math.min(blockBytes, SMALL_BLOCK_BYTES)
                : blockBytes;
    }

    /**
     * Prepares to replace the original by another replica's blocks. Call this before you hash the
     * original, so that the copy notices if that is replaced. The caller must close it.
     */
    public PackedCopy copy(StoredSegment segment) {
        var copy = new PackedCopy(this, segment);
        if (copies.putIfAbsent(segment, copy) != null) {
            throw new SegmentStateException(segment + " is already being copied");
        }
        return copy;
    }

    /**
     * Starts to turn a stable segment into an object. It may block.
     *
     * @param summary empty for a merged or compacted segment
     */
    public ObjectEncoder encoder(
            TopicMetadata topic, int number, Optional<SegmentSummary> summary) {
        return new ObjectEncoder(wal, this, topic, number, summary);
    }

    /** Returns a writer of format 2 that stores nothing on this node. */
    PackedWriter writerTo(
            PackedWriter.Sink sink, StoredSegment segment, long count, boolean compresses) {
        return new PackedWriter(
                sink,
                segment,
                count,
                codec.inFormat2(true),
                compresses,
                blockBytes,
                new TimeSlice(scheduler),
                writing.newReservation());
    }

    /** The number of blocks here, including the header and the index; 0 if there are none. */
    public long blockCount(StoredSegment segment) {
        return HeldStreams.measure(wal, packedStreamOf(segment), wal::endOffset);
    }

    /**
     * Reads blocks for a copy: none at the end, and otherwise at least one. The result ends before
     * a damaged block, and a read that starts at one fails and records the damage.
     *
     * @param acceptsZstd whether the receiver {@link #hasZstd}; if not, blocks of format 1 are
     *     recoded
     */
    public CompletionStage<List<Buffer>> blocks(
            StoredSegment segment, long fromBlock, int bytesMax, boolean acceptsZstd) {
        return CompletableFuture.supplyAsync(
                () -> readBlocks(segment, fromBlock, bytesMax, acceptsZstd), workers);
    }

    private List<Buffer> readBlocks(
            StoredSegment segment, long fromBlock, int bytesMax, boolean acceptsZstd) {
        if (!isPacked(segment)) {
            throw new SegmentStateException(segment + " is not complete on this node");
        }
        var blocks = new ArrayList<Buffer>();
        long end = wal.endOffset(packedStreamOf(segment));
        var bytes = new AtomicLong();
        BlockSource.Visitor collector =
                (number, block) -> {
                    if (number == end - 1) {
                        block.require(StoredBlock.INDEX);
                    }
                    byte[] sent = (acceptsZstd ? block : block.in(BlockCodec.DEFLATE)).bytes();
                    return (bytes.addAndGet(sent.length) <= bytesMax || blocks.isEmpty())
                            && blocks.add(Buffer.buffer(sent));
                };
        try {
            sourceOf(segment).visit(fromBlock, end, collector);
        } catch (WalException refused) {
            if (StorageFailures.isDamage(refused)) {
                foundDamage(segment);
            }
            if (blocks.isEmpty()) {
                throw refused;
            }
        }
        return blocks;
    }

    /**
     * Checks and stores the blocks that another node has read with {@link #blocks}. Only one copy
     * of a segment may run at a time.
     *
     * @param fromBlock must be the {@link #blockCount}
     * @return the new block count
     */
    public CompletionStage<Long> appendBlocks(
            StoredSegment segment, long fromBlock, List<Buffer> blocks) {
        return CompletableFuture.supplyAsync(
                () -> storeBlocks(segment, fromBlock, blocks), workers);
    }

    long storeBlocks(StoredSegment segment, long fromBlock, List<Buffer> blocks) {
        // All blocks of a stream have one codec, so a start checks only the header.
        List<ByteBuffer> checked =
                blocks.stream()
                        .map(block -> checked(block).in(codec).bytes())
                        .map(ByteBuffer::wrap)
                        .toList();
        if (blockCount(segment) != fromBlock) {
            throw new SegmentStateException(
                    "expected block %d of %s, got block %d"
                            .formatted(blockCount(segment), segment, fromBlock));
        }
        appendTogether(segment, checked);
        return blockCount(segment);
    }

    void appendTogether(StoredSegment segment, List<ByteBuffer> blocks) {
        if (!blocks.isEmpty()) {
            HeldStreams.appendTogether(wal, packedStreamOf(segment), blocks);
        }
    }

    /** Only format 1 has to be decompressed to compare its checksums. */
    private static StoredBlock checked(Buffer bytes) {
        var block = new StoredBlock(bytes.getBytes());
        switch (block.kind()) {
            case StoredBlock.HEADER -> block.countInHeader();
            case StoredBlock.INDEX -> PackedIndex.decode(block);
            case StoredBlock.SUMMARY -> block.readSummary();
            default -> {
                if (block.format() == 1) {
                    PackedBlock.decode(block);
                }
            }
        }
        return block;
    }

    /**
     * Verifies a copy and seals it, after which it is durable and can be read. A copy that is
     * incomplete or damaged is deleted, so that the next attempt starts again. Idempotent.
     */
    public CompletionStage<Void> finishCopy(StoredSegment segment) {
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        if (!isPacked(segment)) {
                            seal(segment, null);
                        }
                    } catch (WalException refused) {
                        if (StorageFailures.isDamage(refused)) {
                            deleteUnfinished(segment);
                        }
                        throw refused;
                    }
                },
                workers);
    }

    /** Verifies and seals the stream, switches the readers to it, and deletes the original. */
    void seal(StoredSegment segment, @Nullable PackedProof proof) {
        String stream = packedStreamOf(segment);
        StoredBlock header = verify(sourceOf(segment));
        wal.seal(stream);
        PackedSegment reader = readerOf(segment, stream, header);
        reader.setProof(proof);
        sealed.put(segment, reader);
        if (!wal.exists(stream)) {
            sealed.remove(segment);
            throw new SegmentStateException(segment + " was deleted while it was being sealed");
        }
        if (segment.generation() > 0) {
            damage.replaced(segment);
        }
        deleteOriginal(segment);
        if (header.format() > 1) {
            descriptions.cache().markStored(segment);
            descriptions.delete(segment);
        }
    }

    /**
     * Checks that the blocks belong together, without decompressing entries. Returns the header.
     */
    private static StoredBlock verify(BlockSource.InLog source) {
        StoredBlock header = source.read(0);
        long count = header.countInHeader();
        StoredBlock index = source.index();
        List<PackedIndex.Row> rows = PackedIndex.decode(index).rows();
        int blockCount = rows.size() + PackedIndex.otherBlocks(header.format());
        if (blockCount != source.blockCount()) {
            throw StoredBlock.damaged(
                    "the index lists %d blocks, found %d"
                            .formatted(blockCount, source.blockCount()));
        }
        var checksum = new CRC32C();
        var position = new AtomicLong();
        source.visit(
                0,
                blockCount - 1L,
                (number, block) -> {
                    checksum.update(block.bytes());
                    position.addAndGet(block.bytes().length);
                    if (number > 0 && number <= rows.size()) {
                        PackedSegment.requireFirst(
                                rows.get((int) number - 1), PackedBlock.firstOffsetIn(block));
                    }
                    return true;
                });
        var footer = new PackedFooter(position.get(), count, blockCount, (int) checksum.getValue());
        if (header.format() > 1 && !footer.equals(PackedFooter.endOf(index.bytes()))) {
            throw StoredBlock.damaged("the index was written for other blocks");
        }
        return header;
    }

    /** Null unless the segment {@link #isPacked}. */
    public @Nullable PackedSegment find(StoredSegment segment) {
        return sealed.get(segment);
    }

    /** Whether the segment has a stream in the form in which it was written. */
    public boolean hasOriginal(StoredSegment segment) {
        return segment.generation() == 0 && wal.exists(streamOf(segment));
    }

    public void leaveAlone(StoredSegment segment) {
        leftAlone.add(segment);
    }

    /** Like {@link #leaveAlone}, but it lasts beyond a restart. It may block. */
    public void markIncompressible(StoredSegment segment) {
        wal.commit(streamOf(segment), INCOMPRESSIBLE, 0);
    }

    public boolean isLeftAlone(StoredSegment segment) {
        return leftAlone.contains(segment)
                || HeldStreams.hasCursor(wal, streamOf(segment), INCOMPRESSIBLE);
    }

    public OriginalStreams originals() {
        return originals;
    }

    public void deleteOriginal(StoredSegment segment) {
        originals.remove(
                List.of(segment),
                () -> {
                    if (hasOriginal(segment)) {
                        HeldStreams.delete(wal, List.of(streamOf(segment)));
                        cache.discardEntries(segment);
                    }
                });
        descriptions.growing().forget(segment);
    }

    /** Deletes the blocks of a copy that was not finished, and leaves the original alone. */
    public CompletionStage<Void> abortCopy(StoredSegment segment) {
        return wal.exists(packedStreamOf(segment))
                ? CompletableFuture.runAsync(() -> deleteUnfinished(segment), workers)
                : CompletableFuture.completedStage(null);
    }

    void deleteUnfinished(StoredSegment segment) {
        if (!isPacked(segment)) {
            HeldStreams.delete(wal, List.of(packedStreamOf(segment)));
        }
    }

    /** Deletes both forms. The original goes first, so that no new writer can finish from it. */
    public void delete(StoredSegment segment) {
        deleteOriginal(segment);
        // The original may have been deleted in a batch, or renamed.
        cache.discardEntries(segment);
        PackedWriter writer = writers.get(segment);
        if (writer != null) {
            writer.close();
        }
        PackedCopy copy = copies.get(segment);
        if (copy != null) {
            copy.close();
        }
        HeldStreams.delete(wal, List.of(packedStreamOf(segment)));
        sealed.remove(segment);
        leftAlone.remove(segment);
        descriptions.delete(segment);
        descriptions.cache().forgetItemsOf(segment);
    }

    void closed(StoredSegment segment, PackedWriter writer) {
        writers.remove(segment, writer);
    }

    void closed(StoredSegment segment, PackedCopy copy) {
        copies.remove(segment, copy);
    }

    boolean isCurrent(StoredSegment segment, PackedCopy copy) {
        return copy.equals(copies.get(segment));
    }

    /** Saves the {@link GrowingIndexes} for the next start, if every node knows them; blocks. */
    public void saveIndexes(Function<StoredSegment, OptionalLong> savings) {
        if (featureLevel.getAsInt() >= FeatureLevel.INTEGRITY) {
            descriptions.growing().save(savings);
        }
    }

    public void close() {
        cache.clear();
        descriptions.cache().close();
    }
}
