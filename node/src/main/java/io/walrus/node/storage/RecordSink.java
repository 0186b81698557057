package io.walrus.node.storage;

import io.walrus.wal.EntryVisitor;
import java.nio.ByteBuffer;

/** Receives entries directly from the log, for a reader that converts them in one pass. */
@FunctionalInterface
public interface RecordSink {

    /**
     * Offers the next entry. Called on one thread at a time; must not block.
     *
     * @param bytes holds the entry from {@code start} to its limit, and is valid only during the
     *     call
     * @param isRecord whether the entry is an encoded record instead of a plain payload
     * @return false if the entry was not taken, which ends the read
     */
    boolean offer(long appendedMillis, ByteBuffer bytes, int start, boolean isRecord);

    /**
     * Returns a visitor that offers the entries of a segment's log before the offset {@code end}.
     */
    default EntryVisitor before(long end) {
        return (offset, appendedMillis, stored) ->
                offer(
                                appendedMillis,
                                stored,
                                stored.position() + EntryHeader.length(offset, stored),
                                EntryHeader.isRecord(stored))
                        && offset + 1 < end;
    }
}
