package io.walrus.node.plane;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.Reply;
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

    /** Wraps the entries of a reply to READX, without copying them. */
    public static RecordPage in(Reply.Batch reply) {
        return new RecordPage(
                PlacedRead.recordsIn(reply).stream()
                        .map(
                                entry ->
                                        new Entry(
                                                PlacedRead.offsetOf(entry),
                                                PlacedRead.recordOf(entry)))
                        .toList(),
                new CursorPosition(reply.nextSegment(), reply.nextOffset()),
                PlacedRead.missedIn(reply));
    }
}
