package io.walrus.node.storage.packed;

import static io.walrus.node.storage.format.SegmentStreams.streamOf;

import io.walrus.node.storage.engine.SegmentLog;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.wal.Entry;
import io.walrus.wal.EntryVisitor;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Reads each segment in the form that it has on this node. A segment is registered as packed before
 * its original is deleted, so a read that loses the original continues in the packed form.
 */
public final class StoredLog implements SegmentLog {

    private final Wal wal;
    private final PackedSegments packed;

    public StoredLog(Wal wal, PackedSegments packed) {
        this.wal = wal;
        this.packed = packed;
    }

    /** What is known about the sealed segments without reading them. */
    public DescriptionCache cache() {
        return packed.descriptions().cache();
    }

    @Override
    public long visit(StoredSegment segment, long offset, EntryVisitor visitor) {
        return visit(segment, offset, visitor, true);
    }

    /** Drops the batches that readers have expanded, so that the next visit reads the log. */
    public void discardCachedEntries(StoredSegment segment) {
        packed.cache().discardEntries(segment);
    }

    /** Like {@link #visit}, but the entries of a batch may have only their headers. */
    public long visitHeaders(StoredSegment segment, long offset, EntryVisitor visitor) {
        return visit(segment, offset, visitor, false);
    }

    private long visit(
            StoredSegment segment, long offset, EntryVisitor visitor, boolean needsBodies) {
        var visit = new ExpandingVisit(packed.cache(), segment, offset, visitor, needsBodies);
        return inEitherForm(
                segment, () -> visit.run(wal), blocks -> blocks.visit(visit.next(), visitor));
    }

    @Override
    public List<Entry> batches(StoredSegment segment, long offset, int bytesMax) {
        return inEitherForm(
                segment,
                () -> wal.readBatchesAt(streamOf(segment), offset, bytesMax),
                blocks -> blocks.entries(offset, bytesMax));
    }

    /** Fails with {@code NO_TOPIC} if the segment is here in neither form. */
    public <T> T inEitherForm(
            StoredSegment segment, Supplier<T> original, Function<PackedSegment, T> blocks) {
        PackedSegment found = packed.find(segment);
        if (found != null) {
            return blocks.apply(found);
        }
        if (segment.generation() > 0) {
            throw new WalException(WalException.Kind.NO_TOPIC, segment + " is not on this node");
        }
        try {
            return original.get();
        } catch (WalException refused) {
            found = packed.find(segment);
            if (found == null) {
                throw refused;
            }
            return blocks.apply(found);
        }
    }
}
