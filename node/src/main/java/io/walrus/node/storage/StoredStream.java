package io.walrus.node.storage;

import io.walrus.node.storage.copy.CursorLog;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredBatch;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.PackedBlock;
import io.walrus.node.storage.packed.StoredBlock;
import io.walrus.wal.Entry;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What a stream of a node's log holds, for tools that read the log without a node.
 *
 * @param topic the topic it belongs to
 * @param segment which of its segments; empty for the log of its shared cursor
 * @param isPacked whether it holds blocks, whose entries {@link #entriesIn} returns
 */
public record StoredStream(StoredTopic topic, Optional<StoredSegment> segment, boolean isPacked) {

    /** Empty unless a node keeps entries or a cursor in a stream of this name. */
    public static Optional<StoredStream> named(String stream) {
        try {
            if (SegmentStreams.describedIn(stream).isPresent()) {
                return Optional.empty();
            }
            return SegmentStreams.topicOf(stream)
                    .map(
                            topic ->
                                    new StoredStream(
                                            topic,
                                            SegmentStreams.segmentOf(stream),
                                            SegmentStreams.packedIn(stream).isPresent()));
        } catch (NumberFormatException notOfANode) {
            return Optional.empty();
        }
    }

    /** The entries in one block of a packed stream; none in its header and its index. */
    public static List<Entry> entriesIn(ByteBuffer block) {
        StoredBlock stored = StoredBlock.copyOf(block);
        var entries = new ArrayList<Entry>();
        if (stored.kind() == StoredBlock.ENTRIES) {
            PackedBlock.decode(stored)
                    .visit(
                            0,
                            (offset, millis, entry) ->
                                    entries.add(new Entry(offset, millis, entry.slice())));
        }
        return entries;
    }

    /** Expands the batches among the entries of one write. Malformed ones are left as they are. */
    public static List<Entry> expanded(List<Entry> write) {
        Entry first = write.get(0);
        try {
            var entries = new ArrayList<Entry>(write.size());
            for (ByteBuffer stored :
                    StoredBatch.expandAll(
                            first.offset(), write.stream().map(Entry::payload).toList())) {
                entries.add(
                        new Entry(
                                first.offset() + entries.size(),
                                first.timestampMillis(),
                                stored.slice()));
            }
            return entries;
        } catch (IllegalArgumentException malformed) {
            return write;
        }
    }

    /**
     * The payload that a user appended, or a marker or a cursor's position as text. Other bytes are
     * returned unchanged.
     */
    public ByteBuffer payloadIn(ByteBuffer stored) {
        ByteBuffer bytes = stored.slice();
        if (segment.isPresent() && EntryHeader.isOn(bytes) && EntryHeader.isMarker(bytes)) {
            return StandardCharsets.US_ASCII.encode(
                    (EntryHeader.commits(bytes) ? "commit" : "abort")
                            + " marker of transaction "
                            + EntryHeader.transactionOf(0, bytes));
        }
        if (segment.isPresent()) {
            return EntryHeader.isOn(bytes) && !EntryHeader.isBatch(bytes)
                    ? bytes.position(
                                    EntryHeader.payloadStart(
                                            bytes, EntryHeader.bodyStart(0, bytes)))
                            .slice()
                    : stored;
        }
        return CursorLog.isPlace(bytes)
                ? StandardCharsets.US_ASCII.encode(CursorLog.placeIn(bytes).toString())
                : stored;
    }
}
