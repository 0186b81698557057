package io.walrus.it.simulation;

import io.walrus.node.storage.engine.SegmentLog;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.wal.Entry;
import io.walrus.wal.EntryVisitor;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Makes holes in the segments of a node, below its real store. Every replica hides the same
 * entries, because the payload decides.
 */
final class HiddenEntries implements SegmentLog {

    /** Readers of this topic see holes, while its replicas still copy every entry. */
    static final String FILTERED = "filtered";

    /** Copies and backups of this topic see the holes too. */
    static final String CLEANED = "cleaned";

    /** An entry of those topics is hidden if its payload ends with this character. */
    static final char MARK = '~';

    private final SegmentLog log;

    HiddenEntries(SegmentLog log) {
        this.log = log;
    }

    @Override
    public long visit(StoredSegment segment, long from, EntryVisitor visitor) {
        String topic = segment.topic().name();
        if (!topic.equals(FILTERED) && !topic.equals(CLEANED)) {
            return log.visit(segment, from, visitor);
        }
        return log.visit(
                segment,
                from,
                (offset, millis, stored) ->
                        isHidden(stored) || visitor.visit(offset, millis, stored));
    }

    @Override
    public List<Entry> batches(StoredSegment segment, long offset, int bytesMax) {
        List<Entry> all = log.batches(segment, offset, bytesMax);
        return segment.topic().name().equals(CLEANED)
                ? all.stream().filter(entry -> !isHidden(entry.payload())).toList()
                : all;
    }

    private static boolean isHidden(ByteBuffer stored) {
        return stored.get(stored.limit() - 1) == MARK;
    }
}
