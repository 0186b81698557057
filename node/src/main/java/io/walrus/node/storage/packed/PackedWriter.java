package io.walrus.node.storage.packed;

import static io.walrus.internal.BatchCodec.GROWTH_MAX;

import io.walrus.internal.BatchCodec;
import io.walrus.internal.ScratchArrays;
import io.walrus.metadata.SegmentSize;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.CrossingTransactions;
import io.walrus.node.storage.producer.SegmentSummary;
import io.walrus.node.task.Reservation;
import io.walrus.node.task.TimeSlice;
import io.walrus.wal.WalException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Writes a segment in the packed form. Nothing can be read before {@link #finish}, and a restart
 * deletes what was not finished. The same calls always give the same blocks.
 *
 * <p>The output must not take much more room than the input. Entries that would exceed {@link
 * io.walrus.internal.BatchCodec#GROWTH_MAX} are therefore compressed even if compression is off. If
 * that is not enough, those with one append time share a large block, because their producer may
 * have compressed them together.
 *
 * <p>The methods block, and belong on a storage worker. After any failure, call {@link #abort}. A
 * deletion of the segment or its topic aborts the writer too. The lock keeps such a deletion apart
 * from a write, which would create the stream again.
 */
public final class PackedWriter {

    /** Where the blocks go. It is called under the writer's lock. */
    @FunctionalInterface
    interface Sink {
        void write(StoredBlock block);

        default void seal(@Nullable PackedProof proof) {}

        default void discard() {}

        default void closed(PackedWriter writer) {}
    }

    /** The segment's packed stream on this node. */
    static final class LogSink implements Sink {
        /**
         * The sink collects this many bytes, so that they reach the log together and skip its
         * journal.
         */
        private static final int BURST_BYTES = 512 << 10;

        private final PackedSegments store;

        private final StoredSegment segment;

        private final List<ByteBuffer> collected = new ArrayList<>();
        private long collectedBytes;

        LogSink(PackedSegments store, StoredSegment segment) {
            this.store = store;

            this.segment = segment;
        }

        @Override
        public void write(StoredBlock block) {
            collected.add(ByteBuffer.wrap(block.bytes()));
            collectedBytes += block.bytes().length;
            if (collectedBytes >= BURST_BYTES || block.kind() == StoredBlock.INDEX) {
                store.appendTogether(segment, collected);
                collected.clear();
                collectedBytes = 0;
            }
        }

        @Override
        public void seal(@Nullable PackedProof proof) {
            store.seal(segment, proof);
        }

        @Override
        public void discard() {
            store.deleteUnfinished(segment);
        }

        @Override
        public void closed(PackedWriter writer) {
            store.closed(segment, writer);
        }
    }

    /** The memory of a block whose entries were all appended together. */
    private static final int BATCH_BYTES_MAX = 4 << 20;

    /** A growing buffer doubles its capacity. */
    private static final int BUFFERED_COPIES = 2;

    /** A batch then also exists divided, as sections, compressed, and decompressed again. */
    private static final int ENCODING_COPIES = BUFFERED_COPIES + 4;

    private record Encoded(PackedBlock entries, StoredBlock stored) {}

    private final Sink sink;
    private final StoredSegment segment;
    private final long count;
    private final BlockCodec codec;
    private final BlockCodec compressingCodec;
    private final int blockBytes;
    private final TimeSlice slice;
    private final Reservation memory;
    private final PackedIndex index = new PackedIndex();
    private final CRC32C checksum = new CRC32C();

    private PackedBlock block;

    /** The index in the block from which all entries have the same append time. */
    private int batchStart;

    private double inputShare;

    private Optional<SegmentSummary> summary = Optional.empty();
    private Optional<CrossingTransactions> crossing = Optional.empty();
    private ScratchArrays arrays = ScratchArrays.NONE;
    private boolean isProving;
    private long entryHashes;
    private long logicalBytes;
    private long nextOffset;
    private long storedBytes;
    private boolean isClosed;

    PackedWriter(
            Sink sink,
            StoredSegment segment,
            long count,
            BlockCodec codec,
            boolean compresses,
            int blockBytes,
            TimeSlice slice,
            Reservation memory) {
        this.memory = memory;
        this.slice = slice;
        this.sink = sink;
        this.segment = segment;
        this.count = count;
        this.codec = codec.format == 1 ? codec : codec.inFormat2(compresses);
        this.compressingCodec = codec;
        this.inputShare = compresses ? 0 : 1;
        this.blockBytes = blockBytes;
        this.block = new PackedBlock(0, blockBytes);
    }

    /**
     * Ends the block, and describes the input of the following entries. Without this call, a writer
     * that compresses assumes the smallest possible input, and any other an uncompressed one.
     *
     * @param storedShare the disk space of the input as a share of its uncompressed size, or 0 if
     *     that is unknown. With 1, all blocks have the configured size and codec
     */
    public void beginInput(double storedShare) {
        writeBlock();
        inputShare = storedShare;
    }

    /**
     * Adds an entry. Offsets must ascend, and those that are left out become holes.
     *
     * @param stored the entry with its {@code EntryHeader}; it is copied, and not changed
     */
    public void add(long offset, long appendedMillis, ByteBuffer stored) {
        if (offset < nextOffset || offset >= count) {
            throw new IllegalArgumentException(
                    "expected an offset in [%d, %d) for %s, got %d"
                            .formatted(nextOffset, count, segment, offset));
        }
        // A Kafka batch spans fewer than 2^31 offsets.
        if (block.count() > 0 && offset - block.offset(0) >= Integer.MAX_VALUE) {
            writeBlock();
        }
        if (mayGrow() && block.count() > 0 && block.appendedMillis(batchStart) == appendedMillis) {
            makeRoomInBatch(stored.remaining());
        } else {
            if (block.memoryBytes() + stored.remaining() > blockBytes) {
                writeBlock();
            }
            batchStart = block.count();
        }
        block.add(offset, appendedMillis, stored);
        nextOffset = offset + 1;
        charge(BUFFERED_COPIES);
    }

    /**
     * Counts a batch that exceeds a block, even beyond the budget. Waiting could stall a small
     * heap, and dividing the batch would give replicas different blocks.
     */
    private void charge(int copies) {
        if (mayGrow() && block.memoryBytes() > blockBytes) {
            memory.resize((long) copies * block.memoryBytes());
        }
    }

    /** Format 1 is written only while the cluster stores no compressed batches. */
    private boolean mayGrow() {
        return codec.format > 1 && inputShare * GROWTH_MAX < 1;
    }

    /** A full block ends before the current batch, instead of within it. */
    private void makeRoomInBatch(int bytes) {
        if (batchStart > 0 && block.memoryBytes() + bytes > blockBytes) {
            writeEntries(block.copyOf(0, batchStart));
            block = block.copyOf(batchStart, block.count());
            batchStart = 0;
        }
        if (block.memoryBytes() + bytes > BATCH_BYTES_MAX) {
            writeBlock();
        }
    }

    /** Keeps two more arrays of a block's size, which the caller must have charged. */
    public void reuseArrays() {
        arrays = new ScratchArrays(2 * blockBytes);
    }

    /** Gives the segment a {@link PackedProof}. Call this before the first entry. */
    public void prove() {
        isProving = true;
    }

    /** Whether the format has a place for the summary. */
    public boolean storesSummary() {
        return codec.format > 1;
    }

    /** Sets the size and the summary that the segment had as it was written. */
    public void describeOriginal(long logicalBytes, Optional<SegmentSummary> summary) {
        this.logicalBytes = logicalBytes;
        this.summary = summary;
    }

    /** Sets what remains of the markers of a merged or compacted segment. */
    public void describeRewritten(CrossingTransactions transactions) {
        crossing = Optional.of(transactions);
    }

    /**
     * Verifies the stream and seals it. The segment is then durable and can be read.
     *
     * @return its size: the range of offsets, the uncompressed bytes of the entries, and the append
     *     times of the first and the last one, which are 0 if there are no entries
     */
    public synchronized SegmentSize finish() {
        writeBlock();
        if (logicalBytes > 0) {
            index.setLogicalBytes(logicalBytes);
        }
        if (storesSummary()) {
            write(StoredBlock.summary(codec, summary));
        }
        StoredBlock last = index.encode(codec, count, (int) checksum.getValue(), crossing);
        write(last);
        sink.seal(isProving ? PackedProof.of(entryHashes, last, blockBytes) : null);
        close();
        return index.size(count);
    }

    /** Deletes what was written, unless the writer has finished. Idempotent. */
    public synchronized void abort() {
        if (!isClosed) {
            try {
                sink.discard();
            } finally {
                close();
            }
        }
    }

    /** Refuses further writes, and leaves the stream to the caller. */
    synchronized void close() {
        isClosed = true;
        memory.close();
        sink.closed(this);
    }

    /** The number of blocks of entries that are written. */
    public int blockCount() {
        return index.rows().size();
    }

    /** The bytes of those blocks. */
    public long storedBytes() {
        return storedBytes;
    }

    /** Ends the current block, if it has entries. */
    public void writeBlock() {
        if (block.count() == 0) {
            return;
        }
        charge(ENCODING_COPIES);
        writeEntries(block);
        memory.resize(0);
        batchStart = 0;
        if (block.entryBytes() > blockBytes) {
            block = new PackedBlock(0, blockBytes);
        } else {
            block.clear();
        }
    }

    private void writeEntries(PackedBlock entries) {
        for (Encoded one : encodeWithinInput(entries)) {
            slice.yieldIfOver();
            write(one.stored());
            index.add(one.entries());
            if (isProving) {
                one.entries().visit(0, this::hash);
            }
        }
    }

    private boolean hash(long offset, long appendedMillis, ByteBuffer stored) {
        entryHashes += PackedProof.hashOf(offset, appendedMillis, stored);
        return true;
    }

    private List<Encoded> encodeWithinInput(PackedBlock entries) {
        double allowedBytes =
                mayGrow()
                        ? GROWTH_MAX * inputShare * PackedIndex.logicalBytesOf(entries)
                        : Double.MAX_VALUE;
        List<PackedBlock> blocks = entries.divided(blockBytes);
        List<Encoded> encoded = encodeEach(blocks, codec);
        if (bytesOf(encoded) > allowedBytes && codec != compressingCodec) {
            encoded = encodeEach(blocks, compressingCodec);
        }
        if (bytesOf(encoded) > allowedBytes
                && entries.entryBytes() > blockBytes
                && BatchCodec.ZSTD.canCompress()) {
            // A large block slows down the reads of single entries, so it has to save much.
            List<Encoded> whole = List.of(encode(entries, compressingCodec, true));
            return GROWTH_MAX * bytesOf(whole) < bytesOf(encoded) ? whole : encoded;
        }
        return encoded;
    }

    private static int bytesOf(List<Encoded> blocks) {
        return blocks.stream().mapToInt(one -> one.stored().bytes().length).sum();
    }

    private List<Encoded> encodeEach(List<PackedBlock> blocks, BlockCodec chosen) {
        return blocks.stream().map(entries -> encode(entries, chosen, false)).toList();
    }

    private Encoded encode(PackedBlock entries, BlockCodec chosen, boolean isThorough) {
        slice.yieldIfOver();
        if (chosen.format == 1) {
            return verified(entries, entries.encode(chosen));
        }
        try {
            return verified(entries, BatchBlock.encode(entries, chosen, isThorough, false, arrays));
        } catch (IllegalArgumentException | IllegalStateException | WalException lossy) {
            // Kafka's encoding cannot reproduce every record, such as one with a padded length.
            return verified(entries, BatchBlock.encode(entries, chosen, isThorough, true, arrays));
        }
    }

    /** The original is deleted later, so a fault of the codec or the memory must show now. */
    private Encoded verified(PackedBlock entries, StoredBlock stored) {
        slice.yieldIfOver();
        // Neither array holds what the decoder must put into it, so old contents cannot pass.
        if (!PackedBlock.decode(stored, BlockBuffers.in(arrays)).hasSameEntries(entries)) {
            throw new IllegalStateException(
                    "a block of %s differs from its entries after compression".formatted(segment));
        }
        return new Encoded(entries, stored);
    }

    private StoredBlock placed(StoredBlock stored) {
        index.place(stored.bytes().length);
        checksum.update(stored.bytes());
        return stored;
    }

    private synchronized void write(StoredBlock stored) {
        if (isClosed) {
            throw new SegmentStateException(segment + " was deleted while it was being written");
        }
        if (storedBytes == 0) {
            sink.write(placed(StoredBlock.header(codec, count)));
        }
        storedBytes += stored.bytes().length;
        sink.write(placed(stored));
    }
}
