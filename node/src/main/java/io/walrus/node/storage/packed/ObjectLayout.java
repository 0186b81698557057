package io.walrus.node.storage.packed;

import io.walrus.node.storage.producer.CrossingTransactions;
import io.walrus.node.storage.producer.SegmentSummary;
import io.walrus.node.task.TimeSlice;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * The summary and the index of a segment whose blocks are concatenated in one object. Blocks of
 * entries are numbered from 0. Immutable. Unexpected bytes are reported as damage.
 */
public final class ObjectLayout {

    private static final int FORMAT = 2;

    /** A downloaded range of the object. */
    public interface Bytes {
        int length();

        byte[] copy(int from, int end);
    }

    private final PackedFooter footer;
    private final StoredBlock storedIndex;
    private final PackedIndex index;
    private final Optional<SegmentSummary> summary;

    private ObjectLayout(StoredBlock storedIndex, Optional<SegmentSummary> summary, long count) {
        this.footer = PackedFooter.endOf(storedIndex.bytes());
        this.storedIndex = storedIndex;
        this.summary = summary;
        if (footer.count() != count || storedIndex.format() != FORMAT) {
            throw StoredBlock.damaged(
                    "expected %d offsets in format %d, found %d in format %d"
                            .formatted(count, FORMAT, footer.count(), storedIndex.format()));
        }
        this.index = PackedIndex.decode(storedIndex);
    }

    /** Reads the last bytes of an object, which include its tail. */
    public static ObjectLayout of(Bytes end, long objectBytes, int tailBytes, long count) {
        int tailAt = end.length() - tailBytes;
        PackedFooter footer = PackedFooter.endOf(end.copy(tailAt, end.length()));
        long indexAt = footer.indexPosition() - (objectBytes - end.length());
        return new ObjectLayout(
                cut(end, indexAt, end.length()), cut(end, tailAt, indexAt).readSummary(), count);
    }

    static ObjectLayout ofMerged(StoredBlock index, long count) {
        return new ObjectLayout(index, Optional.empty(), count);
    }

    /** Empty if the segment was merged before its upload. */
    public Optional<SegmentSummary> summary() {
        return summary;
    }

    Optional<CrossingTransactions> crossingTransactions() {
        return storedIndex.readCrossingTransactions();
    }

    public int blockCount() {
        return index.rows().size();
    }

    /** The block in which a read from an offset starts, or the block count at the end. */
    public int blockOf(long offset) {
        return offset < footer.count() ? index.blockOf(offset) : blockCount();
    }

    /** The numbers of the blocks that may have entries in {@code [start, end)}. */
    int[] blocksBetween(long start, long end) {
        return IntStream.range(blockOf(start), index.rowsBefore(end)).toArray();
    }

    PackedIndex.Row rowOf(int block) {
        return index.rows().get(block);
    }

    long startOf(int block) {
        return rowOf(block).firstOffset();
    }

    /** The offset at which the next block starts, or else the segment's count. */
    public long endOf(int block) {
        return index.endOf(block, footer.count());
    }

    public long positionOf(int block) {
        return index.positionOf(block + 1);
    }

    /**
     * Checks the blocks {@code [first, end)}, given the bytes from a position on, and returns a
     * function that copies one of them.
     */
    public IntFunction<StoredBlock> split(
            Bytes bytes, long position, int first, int end, TimeSlice slice) {
        IntFunction<StoredBlock> blocks = blocksIn(bytes, position);
        for (int number = first; number < end; number++) {
            slice.yieldIfOver();
            checked(number, blocks.apply(number));
        }
        return blocks;
    }

    /** Like {@link #split}, but a block is checked only when it is copied. */
    public IntFunction<StoredBlock> splitDamaged(Bytes bytes, long position) {
        IntFunction<StoredBlock> blocks = blocksIn(bytes, position);
        return number -> checked(number, blocks.apply(number));
    }

    private IntFunction<StoredBlock> blocksIn(Bytes bytes, long position) {
        return number ->
                cut(bytes, positionOf(number) - position, positionOf(number + 1) - position);
    }

    StoredBlock checked(int number, StoredBlock block) {
        PackedSegment.requireFirst(index.rows().get(number), new BatchBlock(block).firstOffset());
        return block;
    }

    /** Returns a reader of the entries, which shares the caches of the node's own segments. */
    public PackedSegment reader(PackedSegments local, IntFunction<StoredBlock> blocks) {
        var source =
                new BlockSource() {
                    @Override
                    public long blockCount() {
                        return footer.blockCount();
                    }

                    @Override
                    public StoredBlock index() {
                        return storedIndex;
                    }

                    @Override
                    public StoredBlock read(long number, long position, int length) {
                        return blocks.apply((int) number - 1);
                    }
                };
        return new PackedSegment(
                source,
                FORMAT,
                footer.count(),
                local.cache(),
                local.descriptions().cache(),
                () -> {});
    }

    public long memoryBytes() {
        return storedIndex.bytes().length
                + index.memoryBytes()
                + summary.map(all -> all.producers().length() + all.transactions().memoryBytes())
                        .orElse(0L);
    }

    private static StoredBlock cut(Bytes bytes, long from, long end) {
        if (from < 0 || from >= end || end > bytes.length()) {
            throw StoredBlock.damaged(
                    "expected it within %d bytes, found it at [%d, %d)"
                            .formatted(bytes.length(), from, end));
        }
        return new StoredBlock(bytes.copy((int) from, (int) end));
    }
}
