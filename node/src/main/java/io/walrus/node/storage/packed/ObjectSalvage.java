package io.walrus.node.storage.packed;

import io.walrus.metadata.FoldCommand;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.storage.engine.StorageFailures;
import io.walrus.node.task.TimeSlice;
import io.walrus.wal.WalException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Finds what is left of a damaged object whose segment was merged before its upload. Such an object
 * holds many original segments, and has an empty summary, so each of its blocks stands alone.
 *
 * <p>One thread at a time. The methods block, and may read the whole object.
 */
public final class ObjectSalvage {

    /** The {@link #damagedEnd} of an object of which nothing can be read. */
    public static final long UNREADABLE = Long.MAX_VALUE;

    private static final int READ_BYTES = 1 << 20;
    private static final int ENTRY_SECTIONS = 3;
    private static final int EMPTY_SUMMARY_BYTES =
            StoredBlock.HEAD_BYTES + 2 * StoredBlock.SECTION_HEAD_BYTES;

    /** The {@link #damagedEnd} of a segment, and its intact and damaged slices. */
    public record Findings(long damagedEnd, List<FoldCommand.Output> slices) {
        public static final Findings NOTHING = new Findings(UNREADABLE, List.of());
    }

    @FunctionalInterface
    private interface Read<T> {
        T run() throws IOException;
    }

    private final ObjectTail.Source source;
    private final RemoteCopy copy;
    private final long count;

    /** The segment has the object's offsets {@code [startOffset, endOffset)}. */
    private final long startOffset;

    private final long endOffset;
    private final TimeSlice slice;
    private final long tailPosition;
    private byte[] window = {};
    private long windowPosition;

    /**
     * @param count the segment's range of offsets
     */
    public ObjectSalvage(ObjectTail.Source source, RemoteCopy copy, long count, TimeSlice slice) {
        this.source = source;
        this.copy = copy.object();
        this.count = copy.objectCount(count);
        this.startOffset = copy.sliceStart();
        this.endOffset = startOffset + count;
        this.slice = slice;
        this.tailPosition = this.copy.bytes() - copy.tailBytes();
    }

    /** Returns whether a single object is the only copy of several original segments. */
    public static boolean appliesTo(SegmentMetadata row) {
        return row.isOffloaded()
                && !row.remote().orElseThrow().isManifest()
                && (row.lastNumber() > row.number() || row.remote().orElseThrow().isSlice());
    }

    /** Returns empty if the object is not known to be merged, or if its blocks cannot be found. */
    public Optional<ObjectLayout> layout() throws IOException {
        // An index directly after the place of an empty summary proves that there was one.
        Optional<ObjectLayout> stored = unlessDamaged(this::storedLayout);
        return stored.isPresent() ? stored : unlessDamaged(this::rebuiltLayout);
    }

    /** Returns the segment's offset after its last damaged block, or 0 if there is none. */
    public long damagedEnd() throws IOException {
        ObjectLayout layout = layout().orElse(null);
        if (layout == null) {
            return UNREADABLE;
        }
        long end = 0;
        for (int number : layout.blocksBetween(startOffset, endOffset)) {
            if (intactBlock(layout, number).isEmpty()) {
                end = layout.endOf(number) - startOffset;
            }
        }
        return end;
    }

    /** Reads the segment's blocks once. An unreadable object has no slices. */
    public Findings examine(SegmentMetadata row) throws IOException {
        ObjectLayout layout = layout().orElse(null);
        if (layout == null) {
            return Findings.NOTHING;
        }
        long end = 0;
        var division = new ObjectDivision(row, layout);
        for (int number : layout.blocksBetween(startOffset, endOffset)) {
            Optional<StoredBlock> stored = intactBlock(layout, number);
            end = stored.isEmpty() ? layout.endOf(number) - startOffset : end;
            Optional<PackedBlock> entries =
                    stored.isEmpty()
                            ? Optional.empty()
                            : unlessDamaged(() -> PackedBlock.decode(stored.get()));
            entries.ifPresentOrElse(
                    intact -> division.addIntact(number, intact),
                    () -> division.addDamaged(number));
        }
        return new Findings(end, division.finish());
    }

    private Optional<StoredBlock> intactBlock(ObjectLayout layout, int number) throws IOException {
        long from = layout.positionOf(number);
        long end = layout.positionOf(number + 1);
        return unlessDamaged(() -> layout.checked(number, new StoredBlock(read(from, end))));
    }

    private ObjectLayout storedLayout() throws IOException {
        var index = new StoredBlock(read(tailPosition + EMPTY_SUMMARY_BYTES, copy.bytes()));
        return ObjectLayout.ofMerged(index, count);
    }

    /** Only the index shows where a damaged block ends, so this needs all the other blocks. */
    private ObjectLayout rebuiltLayout() throws IOException {
        new StoredBlock(read(tailPosition, tailPosition + EMPTY_SUMMARY_BYTES))
                .require(StoredBlock.SUMMARY);
        // Readers refuse an object that is too short.
        read(copy.bytes() - 1, copy.bytes());
        StoredBlock header = blockAt(0, 1);
        var index = new PackedIndex();
        index.place(header.bytes().length);
        for (long at = header.bytes().length; at != tailPosition; ) {
            StoredBlock block = blockAt(at, ENTRY_SECTIONS);
            index.add(PackedBlock.decode(block));
            index.place(block.bytes().length);
            at += block.bytes().length;
        }
        index.place(EMPTY_SUMMARY_BYTES);
        return ObjectLayout.ofMerged(
                index.encode(header.codec(), header.countInHeader(), 0), count);
    }

    private StoredBlock blockAt(long position, int sections) throws IOException {
        long end = position + StoredBlock.HEAD_BYTES;
        for (int i = 0; i < sections; i++) {
            ByteBuffer head = ByteBuffer.wrap(read(end, end + StoredBlock.SECTION_HEAD_BYTES));
            end += head.capacity() + Integer.toUnsignedLong(head.getInt(Integer.BYTES));
        }
        return new StoredBlock(read(position, end));
    }

    private byte[] read(long from, long end) throws IOException {
        if (from >= end || end > copy.bytes() || end - from > StoredBlock.SECTION_BYTES_MAX) {
            throw outside(copy.bytes(), from, end);
        }
        slice.yieldIfOver();
        if (from < windowPosition || end > windowPosition + window.length) {
            long length = Math.min(copy.bytes() - from, Math.max(READ_BYTES, end - from));
            window = source.read(from, (int) length);
            windowPosition = from;
            if (from + window.length < end) {
                throw outside(from + window.length, from, end);
            }
        }
        return Arrays.copyOfRange(
                window, (int) (from - windowPosition), (int) (end - windowPosition));
    }

    private static WalException outside(long bytes, long from, long end) {
        return StoredBlock.damaged(
                "expected it within %d bytes, found it at [%d, %d)".formatted(bytes, from, end));
    }

    private static <T> Optional<T> unlessDamaged(Read<T> read) throws IOException {
        try {
            return Optional.of(read.run());
        } catch (WalException refused) {
            if (StorageFailures.isDamage(refused)) {
                return Optional.empty();
            }
            throw refused;
        }
    }
}
