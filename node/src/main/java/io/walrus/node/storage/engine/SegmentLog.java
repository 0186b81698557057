package io.walrus.node.storage.engine;

import io.walrus.node.storage.format.StoredSegment;
import io.walrus.wal.Entry;
import io.walrus.wal.EntryVisitor;
import io.walrus.wal.Wal;
import java.util.List;

/**
 * The stored entries of this node's segments, in either form. Readers and copies get entries only
 * from here, and assume that any offset may be a hole. Any thread may call; both methods may block.
 */
public interface SegmentLog {

    /**
     * As {@link Wal#visit}.
     *
     * @return the offset at which to resume, which is after any holes that were crossed
     */
    long visit(StoredSegment segment, long offset, EntryVisitor visitor);

    /** As {@link Wal#readBatchesAt}. */
    List<Entry> batches(StoredSegment segment, long offset, int bytesMax);
}
