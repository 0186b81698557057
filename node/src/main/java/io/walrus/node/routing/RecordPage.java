package io.walrus.node.routing;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import java.util.List;

/**
 * Records of one segment, which is that of {@code next}. There may be holes between them.
 *
 * @param next where to continue
 * @param missed the number of entries that were removed or given up between the requested place and
 *     the records
 */
public record RecordPage(List<Entry> entries, CursorPosition next, long missed) {

    /**
     * One record with its offset.
     *
     * @param offset in the segment
     * @param record an encoded {@link io.walrus.protocol.StoredRecord}
     */
    public record Entry(long offset, Buffer record) {}
}
