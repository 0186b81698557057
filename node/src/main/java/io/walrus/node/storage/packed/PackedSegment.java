package io.walrus.node.storage.packed;

import io.walrus.metadata.SegmentSize;
import io.walrus.node.storage.engine.BatchVisitor;
import io.walrus.node.storage.engine.BatchVisitor.Choice;
import io.walrus.node.storage.engine.StorageFailures;
import io.walrus.node.storage.packed.DescriptionCache.Reload;
import io.walrus.node.storage.packed.PackedIndex.Row;
import io.walrus.node.storage.producer.SegmentSummary;
import io.walrus.wal.Entry;
import io.walrus.wal.EntryVisitor;
import io.walrus.wal.WalException;
import io.walrus.wal.file.MemoryOnlyReads;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Reads one sealed segment in the packed form; see {@link StoredBlock}. Thread-safe. Its methods
 * block, and belong on a storage worker, unless they say otherwise.
 */
public final class PackedSegment {

    /** As in a read of the log engine. */
    private static final int BATCH_ENTRIES_MAX = 2_000;

    /** About as much as a Kafka consumer fetches from a partition. */
    private static final int AHEAD_BLOCKS = 16;

    private final BlockSource source;
    private final int format;
    private final long count;
    private final BlockCache cache;
    private final DescriptionCache indexes;
    private final Runnable whenIndexDamaged;
    private final AtomicBoolean isReadingAhead = new AtomicBoolean();

    private final AtomicLong damagedEnd = new AtomicLong();

    /** Kept outside the cache, because rebuilding it reads the whole segment. */
    private volatile @Nullable PackedIndex rebuiltIndex;

    /** Null unless this run of the node has written or verified the blocks for other replicas. */
    private volatile @Nullable PackedProof proof;

    PackedSegment(
            BlockSource source,
            int format,
            long count,
            BlockCache cache,
            DescriptionCache indexes,
            Runnable whenIndexDamaged) {
        this.source = source;
        this.format = format;
        this.count = count;
        this.cache = cache;
        this.indexes = indexes;
        this.whenIndexDamaged = whenIndexDamaged;
    }

    /** The range of offsets; it may be too short if the header is damaged. Does not block. */
    public long count() {
        return count;
    }

    /** The offset after the last block that a read has found damaged, or 0. Does not block. */
    public long damagedEnd() {
        return damagedEnd.get();
    }

    /** What lets another replica take these blocks in place of its entries. Does not block. */
    public Optional<PackedProof> proof() {
        return Optional.ofNullable(proof);
    }

    void setProof(@Nullable PackedProof known) {
        proof = known;
    }

    public SegmentSize size() {
        return index().size(count);
    }

    boolean storesSummary() {
        return format > 1;
    }

    /** The producers and transactions, if they are stored with the segment and are intact. */
    public Optional<SegmentSummary> summary() {
        if (!storesSummary()) {
            return Optional.empty();
        }
        PackedIndex index = index();
        try {
            return index.read(source, index.rows().size() + 1).readSummary();
        } catch (WalException refused) {
            if (!StorageFailures.isDamage(refused)) {
                throw refused;
            }
            whenIndexDamaged.run();
            return Optional.empty();
        }
    }

    /**
     * As {@code SegmentLog.visit}. A {@link BatchVisitor} is offered each block of format 2 before
     * it is decompressed. Only the block in which the visitor stops is cached.
     */
    public long visit(long offset, EntryVisitor visitor) {
        return visit(offset, count, visitor);
    }

    /** Likewise, but reads no block that starts at or after {@code end}. */
    public long visit(long offset, long end, EntryVisitor visitor) {
        return offset >= end ? offset : new Visit(offset, visitor).run(end);
    }

    private final class Visit {
        private static final long CONTINUES = -1;

        private final PackedIndex index = index();
        private final long from;
        private final EntryVisitor visitor;
        private final BlockBuffers buffers = new BlockBuffers();
        private boolean hasVisited;

        Visit(long from, EntryVisitor visitor) {
            this.from = from;
            this.visitor = visitor;
        }

        long run(long end) {
            int blocks = blocksBefore(index, end);
            for (int number = index.blockOf(from); number < blocks; number++) {
                long resume = visitBlock(number);
                if (resume != CONTINUES) {
                    return resume;
                }
            }
            return end;
        }

        private long visitBlock(int number) {
            if (format == 1 || !(visitor instanceof BatchVisitor taker)) {
                return expand(number, null);
            }
            BatchBlock batch;
            try {
                batch = batch(index, number);
            } catch (WalException unreadable) {
                return stopBefore(number, unreadable);
            }
            Choice choice = batch.offer(from, taker);
            hasVisited |= choice == Choice.TAKE;
            return switch (choice) {
                case TAKE -> taker.wantsMore() ? CONTINUES : batch.batchEnd();
                case STOP -> batch.batchOffset();
                case EXPAND -> taker.isLookup() ? lookUp(number, batch) : expand(number, batch);
            };
        }

        /** Falls back on the whole block if the visitor skips the entry, or to report damage. */
        private long lookUp(int number, BatchBlock batch) {
            boolean isDone =
                    cache.find(PackedSegment.this, number) == null && batch.stopsAt(from, visitor);
            return isDone ? from + 1 : expand(number, batch);
        }

        private long expand(int number, @Nullable BatchBlock batch) {
            PackedSegment segment = PackedSegment.this;
            boolean isShared = isReadingAhead.get() || cache.find(segment, number) != null;
            PackedBlock block;
            try {
                block =
                        isShared
                                ? block(index, number, batch, buffers)
                                : readBlock(index, number, batch, buffers);
            } catch (WalException unreadable) {
                return stopBefore(number, unreadable);
            }
            int first = block.indexOf(from);
            int stop = block.visit(first, visitor);
            if (stop < block.count()) {
                cache.put(segment, number, block);
                return block.offset(stop) + 1;
            }
            hasVisited |= first < block.count();
            if (isShared) {
                cache.discard(segment, number);
            } else {
                block.recycle(buffers);
            }
            return CONTINUES;
        }

        private long stopBefore(int number, WalException unreadable) {
            if (!hasVisited) {
                throw unreadable;
            }
            return index.rows().get(number).firstOffset();
        }
    }

    /**
     * Visits all entries of a block that the caller has read, if it is the one that continues at an
     * offset. Returns the offset at which to continue afterwards.
     */
    long visitStored(long number, ByteBuffer stored, long offset, EntryVisitor visitor) {
        PackedIndex index = index();
        int row = (int) number - 1;
        if (row < 0
                || row >= index.rows().size()
                || offset != (row == 0 ? 0 : index.endOf(row - 1, count))) {
            return offset;
        }
        PackedBlock block = PackedBlock.decode(StoredBlock.copyOf(stored));
        requireFirst(index.rows().get(row), block.offset(0));
        block.visit(0, visitor);
        return index.endOf(row, count);
    }

    /** As {@code SegmentLog.batches}. The segment's count is final, so a batch may be divided. */
    List<Entry> entries(long offset, int bytesMax) {
        var entries = new ArrayList<Entry>();
        var bytes = new long[1];
        visit(
                offset,
                (at, millis, stored) -> {
                    bytes[0] += stored.remaining();
                    if (entries.isEmpty() || bytes[0] <= bytesMax) {
                        ByteBuffer copy =
                                ByteBuffer.allocate(stored.remaining()).put(stored.slice());
                        entries.add(new Entry(at, millis, copy.flip().asReadOnlyBuffer()));
                    }
                    return bytes[0] < bytesMax && entries.size() < BATCH_ENTRIES_MAX;
                });
        return entries;
    }

    /** Whether the entries at two offsets are in the same block. */
    public boolean sharesBlock(long offset, long other) {
        PackedIndex index = index();
        return index.blockOf(offset) == index.blockOf(other);
    }

    /** Whether a read of this many entries needs only one cached block. Does not block. */
    public boolean isDecoded(long offset, long entries) {
        PackedIndex index = cachedIndex();
        if (index == null) {
            return false;
        }
        int number = index.blockOf(offset);
        return cache.find(this, number) instanceof PackedBlock block
                && (block.count() - block.indexOf(offset) >= entries
                        || number == index.rows().size() - 1);
    }

    /**
     * Has a worker decompress the blocks after a read of {@code [from, next)}, while the reader is
     * busy with its entries. A read within one block may be a lookup, and gets none. Does not
     * block.
     */
    public void readAhead(long from, long next, Executor workers) {
        PackedIndex index = cachedIndex();
        if (index == null) {
            return;
        }
        int current = index.blockOf(next);
        int blocks = Math.min(AHEAD_BLOCKS, current - index.blockOf(from));
        if (blocks > 0
                && cache.find(this, current) instanceof PackedBlock sample
                && cache.hasRoomFor(blocks * sample.memoryBytes())
                && isReadingAhead.compareAndSet(false, true)) {
            int end = Math.min(index.rows().size(), current + 1 + blocks);
            workers.execute(() -> decode(index, current + 1, end));
        }
    }

    private void decode(PackedIndex index, int from, int end) {
        try {
            var buffers = new BlockBuffers();
            for (int number = from; number < end; number++) {
                block(index, number, null, buffers);
            }
        } catch (WalException unreadable) {
            // The read that asks for these entries reports it.
        } finally {
            isReadingAhead.set(false);
        }
    }

    /** As {@code SegmentReads.offsetAtTime}. Append times fall only after a clock was ahead. */
    public long offsetAtTime(long epochMillis) {
        return offsetAtTime(epochMillis, count);
    }

    /** Likewise, but ignores the blocks that start at or after {@code end}. */
    public long offsetAtTime(long epochMillis, long end) {
        PackedIndex index = index();
        List<Row> rows = index.rows();
        int number = blocksBefore(index, end) - 1;
        while (number >= 0 && rows.get(number).appendedMillisMin() >= epochMillis) {
            number--;
        }
        if (number < 0) {
            return rows.isEmpty() ? count : 0;
        }
        PackedBlock block = block(index, number);
        int first = block.count();
        while (block.appendedMillis(first - 1) >= epochMillis) {
            first--;
        }
        if (first < block.count()) {
            return block.offset(first);
        }
        return index.endOf(number, count);
    }

    public TimestampIndex timestamps() {
        return timestamps(count);
    }

    /** Searches only the entries before an offset. */
    @SuppressWarnings("UnnecessaryMethodReference") // It hides that the search is a BatchVisitor.
    public TimestampIndex timestamps(long end) {
        // Each block is a row of the index, so the search has no batches to skip.
        return new TimestampIndex(
                index(), end, (offset, search) -> visit(offset, end, search::visit), end < count);
    }

    private int blocksBefore(PackedIndex index, long end) {
        return end < count ? index.rowsBefore(end) : index.rows().size();
    }

    private PackedBlock block(PackedIndex index, int number) {
        return block(index, number, null, new BlockBuffers());
    }

    private PackedBlock block(
            PackedIndex index, int number, @Nullable BatchBlock alreadyRead, BlockBuffers buffers) {
        return (PackedBlock)
                cache.get(this, number, () -> readBlock(index, number, alreadyRead, buffers));
    }

    private BatchBlock batch(PackedIndex index, int number) {
        BatchBlock cached =
                cache.find(this, number) instanceof PackedBlock block ? block.origin() : null;
        try {
            BatchBlock batch =
                    cached != null ? cached : new BatchBlock(index.read(source, number + 1));
            requireFirst(index.rows().get(number), batch.firstOffset());
            return batch;
        } catch (WalException refused) {
            throw StorageFailures.isDamage(refused) ? inOffsets(refused, index, number) : refused;
        }
    }

    private PackedBlock readBlock(
            PackedIndex index, int number, @Nullable BatchBlock alreadyRead, BlockBuffers buffers) {
        try {
            PackedBlock block =
                    alreadyRead != null
                            ? alreadyRead.decode(buffers)
                            : PackedBlock.decode(index.read(source, number + 1), buffers);
            requireFirst(index.rows().get(number), block.offset(0));
            return block;
        } catch (WalException refused) {
            throw StorageFailures.isDamage(refused) ? inOffsets(refused, index, number) : refused;
        }
    }

    /** The log engine numbers blocks, but a reader needs an offset to skip the damage. */
    private WalException inOffsets(WalException damage, PackedIndex index, int number) {
        damagedEnd.accumulateAndGet(index.endOf(number, count), Math::max);
        return new WalException(
                WalException.Kind.DAMAGED,
                "the compressed entries from offset %d to %d are damaged"
                        .formatted(
                                index.rows().get(number).firstOffset(),
                                index.endOf(number, count) - 1),
                damage.file(),
                damage.position(),
                damage);
    }

    static void requireFirst(Row row, long firstOffset) {
        if (firstOffset != row.firstOffset()) {
            throw StoredBlock.damaged(
                    "expected it to start at offset %d, found %d"
                            .formatted(row.firstOffset(), firstOffset));
        }
    }

    private PackedIndex index() {
        PackedIndex known = cachedIndex();
        if (known != null) {
            return known;
        }
        MemoryOnlyReads.requireMayWait();
        return loadIndex();
    }

    private @Nullable PackedIndex cachedIndex() {
        return indexes.find(this, PackedIndex.class, count);
    }

    /** The lock lets concurrent readers share one load. */
    private synchronized PackedIndex loadIndex() {
        PackedIndex known = cachedIndex();
        return known != null ? known : indexes.keep(this, count, readIndex(), Reload.CHEAP);
    }

    /** A damaged index is rebuilt from the blocks, because this may be the only replica. */
    private PackedIndex readIndex() {
        PackedIndex known = rebuiltIndex;
        if (known != null) {
            return known;
        }
        long entryBlocks = source.blockCount() - PackedIndex.otherBlocks(format);
        try {
            return PackedIndex.decode(source.index());
        } catch (WalException refused) {
            if (!StorageFailures.isDamage(refused) || entryBlocks < 1) {
                throw refused;
            }
            whenIndexDamaged.run();
            PackedIndex rebuilt = rebuildIndex(entryBlocks);
            rebuiltIndex = rebuilt;
            return rebuilt;
        }
    }

    /** A file that has lost its end takes blocks with it, and the others must stay readable. */
    private PackedIndex rebuildIndex(long blockCount) {
        var index = new PackedIndex();
        long nextOffset = 0;
        for (int number = 0; number < blockCount; number++) {
            try {
                PackedBlock block = PackedBlock.decode(index.read(source, number + 1));
                index.add(block);
                nextOffset = block.offset(block.count() - 1) + 1;
            } catch (WalException refused) {
                if (!StorageFailures.isDamage(refused)) {
                    throw refused;
                }
                index.addUnreadable(nextOffset);
            }
        }
        return index;
    }
}
