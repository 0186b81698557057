package io.walrus.node.storage.read;

import io.walrus.metadata.RemoteCopy;
import io.walrus.node.storage.engine.StorageFailures;
import io.walrus.node.storage.packed.DescriptionCache;
import io.walrus.node.storage.packed.ObjectLayout;
import io.walrus.node.storage.packed.ObjectSalvage;
import io.walrus.node.storage.packed.PackedSegment;
import io.walrus.node.storage.packed.PackedSegments;
import io.walrus.node.storage.packed.StoredBlock;
import io.walrus.node.storage.producer.SegmentSummary;
import io.walrus.node.storage.remote.Manifest.Piece;
import io.walrus.wal.WalException;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntFunction;

/**
 * An opened object with entries, which is divided into ranges of whole blocks. Thread-safe. Its
 * reader throws a {@link Downloads.Miss} at a range that has not arrived, and a {@link
 * DamagedBlockException} at a damaged block of a merged segment.
 */
final class RemoteObject implements DescriptionCache.Item {

    /** The checked contents of a range. */
    record Blocks(ObjectLayout layout, IntFunction<StoredBlock> blocks) {}

    private static final int RANGE_OVERHEAD_BYTES = 128;

    private final Downloads downloads;
    private final ObjectLayout layout;
    private final PackedSegment reader;

    /** By the number of the block after each. */
    private final NavigableMap<Integer, ObjectRange<Blocks>> ranges = new TreeMap<>();

    /** Throws a {@link Downloads.Miss} unless the {@link #opening} range has arrived. */
    RemoteObject(Piece piece, Downloads downloads, PackedSegments local) {
        ObjectRange<Blocks> opening = opening(piece, downloads);
        this.downloads = downloads;
        this.layout = downloads.get(opening).layout();
        this.reader = layout.reader(local, this::block);
        if (isSmall(piece, downloads)) {
            ranges.put(layout.blockCount(), opening);
        } else {
            divide(piece.copy().key(), rangeCount(piece, downloads));
            downloads.pass(opening);
        }
    }

    /** Whether one request reads the whole object. */
    static boolean isSmall(Piece piece, Downloads downloads) {
        return rangeCount(piece, downloads) <= 1;
    }

    /** The tail counts as a range, so that the requests per byte do not depend on the size. */
    private static long rangeCount(Piece piece, Downloads downloads) {
        return piece.copy().bytes() / downloads.rangeBytes() - 1;
    }

    /** The first range that any read needs. */
    static ObjectRange<Blocks> opening(Piece piece, Downloads downloads) {
        boolean isWhole = isSmall(piece, downloads);
        RemoteCopy copy = piece.copy();
        int length = isWhole ? (int) copy.bytes() : copy.tailBytes();
        return new ObjectRange<>(
                new ObjectRange.Id(copy.key(), copy.bytes() - length, length),
                Blocks.class,
                (bytes, slice) -> {
                    var layout =
                            ObjectLayout.of(
                                    bytes, copy.bytes(), copy.tailBytes(), piece.size().entries());
                    return new Blocks(
                            layout,
                            layout.split(bytes, 0, 0, isWhole ? layout.blockCount() : 0, slice));
                },
                (bytes, store, slice) ->
                        new ObjectSalvage(
                                        (at, wanted) -> store.read(copy.key(), at, wanted),
                                        copy,
                                        piece.size().entries(),
                                        slice)
                                .layout()
                                .flatMap(layout -> salvaged(layout, bytes, 0)));
    }

    private void divide(String key, long count) {
        long bytesMin = layout.positionOf(layout.blockCount()) / count;
        int first = 0;
        for (int end = 1; end <= layout.blockCount(); end++) {
            if (end == layout.blockCount()
                    || layout.positionOf(end) - layout.positionOf(first) >= bytesMin) {
                ranges.put(end, rangeOf(key, first, end));
                first = end;
            }
        }
    }

    private ObjectRange<Blocks> rangeOf(String key, int first, int end) {
        long position = layout.positionOf(first);
        return new ObjectRange<>(
                new ObjectRange.Id(key, position, (int) (layout.positionOf(end) - position)),
                Blocks.class,
                (bytes, slice) ->
                        new Blocks(layout, layout.split(bytes, position, first, end, slice)),
                (bytes, store, slice) -> salvaged(layout, bytes, position));
    }

    private static Optional<Blocks> salvaged(ObjectLayout layout, RangeBytes bytes, long position) {
        return layout.summary().isEmpty()
                ? Optional.of(new Blocks(layout, layout.splitDamaged(bytes, position)))
                : Optional.empty();
    }

    PackedSegment reader() {
        return reader;
    }

    Optional<SegmentSummary> summary() {
        return layout.summary();
    }

    /** The ranges that a read from an offset needs, in order. */
    Iterable<ObjectRange<Blocks>> rangesFrom(long offset) {
        return ranges.tailMap(layout.blockOf(offset), false).values();
    }

    /** Gives up the ranges that a read of {@code [from, next)} has finished. */
    void pass(long from, long next) {
        ranges.subMap(layout.blockOf(from), false, layout.blockOf(next), true)
                .values()
                .forEach(downloads::pass);
    }

    @Override
    public long memoryBytes() {
        return layout.memoryBytes() + (long) RANGE_OVERHEAD_BYTES * ranges.size();
    }

    private StoredBlock block(int number) {
        ObjectRange<Blocks> range = ranges.higherEntry(number).getValue();
        try {
            return downloads.get(range).blocks().apply(number);
        } catch (WalException refused) {
            if (!StorageFailures.isDamage(refused)) {
                throw refused;
            }
            downloads.requireRecent(range);
            throw new DamagedBlockException(layout.endOf(number));
        }
    }
}
