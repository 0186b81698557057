package io.walrus.node.plane;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import java.util.List;

/**
 * Consecutive records of one segment.
 *
 * @param records encoded as {@link io.walrus.protocol.StoredRecord}s
 * @param next where to continue; without records, a later place means that the segment has ended
 */
public record RecordPage(List<Buffer> records, CursorPosition next) {

    /** Returns the offset of the first record in its segment. */
    public long firstOffset() {
        return next.offset() - records.size();
    }
}
