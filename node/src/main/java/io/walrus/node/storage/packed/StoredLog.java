package io.walrus.node.storage.packed;

import static io.walrus.node.storage.format.SegmentStreams.streamOf;

import io.walrus.node.storage.engine.SegmentLog;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.wal.Entry;
import io.walrus.wal.EntryVisitor;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.nio.ByteBuffer;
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

    @Override
    public long visit(StoredSegment segment, long offset, EntryVisitor visitor) {
        var progress = new Progress(offset, visitor);
        return inEitherForm(
                segment,
                () -> wal.visit(streamOf(segment), offset, progress),
                blocks -> blocks.visit(progress.next, visitor));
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

    /** Notes how far a visit has come. */
    private static final class Progress implements EntryVisitor {
        private final EntryVisitor visitor;
        private long next;

        Progress(long next, EntryVisitor visitor) {
            this.next = next;
            this.visitor = visitor;
        }

        @Override
        public boolean visit(long offset, long appendedMillis, ByteBuffer stored) {
            boolean continues = visitor.visit(offset, appendedMillis, stored);
            next = offset + 1;
            return continues;
        }
    }
}
