package io.walrus.client;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.Partition;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * The result of one read.
 *
 * @param missed the number of removed or lost entries that the read has passed, if the server
 *     reports it. A server that does not has no holes, so a gap there consists of missed entries
 */
record FoundEntries(EntryBatch batch, OptionalLong missed) {

    static FoundEntries of(List<Entry> entries, Place next) {
        return new FoundEntries(new EntryBatch(entries, next), OptionalLong.empty());
    }

    /** Whether a read from that place has passed holes after its last entry, and missed nothing. */
    boolean endsWithHoles(Place from) {
        List<Entry> entries = batch.entries();
        long start = from.segment() == batch.next().segment() ? from.offset() : 0;
        long reached = entries.isEmpty() ? start : entries.get(entries.size() - 1).nextOffset();
        return missed.orElse(-1) == 0 && reached < batch.next().offset();
    }

    /**
     * Decodes the reply to READX, READR or READ.
     *
     * @throws IllegalArgumentException if the reply is malformed
     */
    static FoundEntries decode(Command.OnTopic read, Reply.Batch reply) {
        boolean isPlaced = read instanceof PlacedRead;
        List<Buffer> encoded = isPlaced ? PlacedRead.recordsIn(reply) : reply.entries();
        var next = new Place(reply.nextSegment(), reply.nextOffset());
        int partition = Partition.of(read.topic()).index();
        // The older verbs return the entries directly before the next place.
        long following = isPlaced ? 0 : next.offset() - encoded.size();
        var entries = new ArrayList<Entry>(encoded.size());
        for (Buffer entry : encoded) {
            long offset = isPlaced ? PlacedRead.offsetOf(entry) : following;
            if (offset < Math.max(0, following) || offset >= next.offset()) {
                throw new IllegalArgumentException(
                        "expected ascending offsets from 0 and before %d, got %d"
                                .formatted(next.offset(), offset));
            }
            following = offset + 1;
            StoredRecord stored =
                    read instanceof Command.Read
                            ? Entry.plain(entry)
                            : Entry.decode(isPlaced ? PlacedRead.recordOf(entry) : entry);
            entries.add(Entry.of(next.segment(), offset, partition, stored));
        }
        return new FoundEntries(
                new EntryBatch(entries, next),
                isPlaced ? OptionalLong.of(PlacedRead.missedIn(reply)) : OptionalLong.empty());
    }
}
