package io.walrus.node.segment.read;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.wire.EncodedEntries;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.RecordKeyHash;
import io.walrus.node.storage.keys.ScannedKeys;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordFormat;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Takes the entries of some ranges until it has scanned its budget, and copies only those with one
 * record key.
 */
final class KeyFilter implements RecordSink {

    /** Limits the memory for the keys of one read. */
    private static final int READ_ENTRIES_MAX = 16_384;

    /** A reply to a read by key is no longer than that of an ordinary reader. */
    private static final int REPLY_BYTES_MAX = 256 << 10;

    private final MisplacedKeys.Check placement;
    private final ByteBuffer key;
    private final int scannedBytesMax;
    private final boolean spansSegments;
    private final EncodedEntries.Builder matches = new EncodedEntries.Builder();
    private final ByteBuffer head = ByteBuffer.allocate(EntryForm.HEAD_BYTES_MAX);
    private final List<Integer> segments = new ArrayList<>();
    private int matchedBytesLeft;
    private long scannedBytes;
    private boolean isFull;

    private SegmentMetadata segment;
    private long rangeEnd;
    private int entriesMax;
    private @Nullable ScannedKeys seen;

    KeyFilter(
            TopicMetadata topic,
            Buffer key,
            int scannedBytesMax,
            boolean spansSegments,
            MisplacedKeys.Check placement) {
        this.placement = placement;
        this.spansSegments = spansSegments;
        this.key = ByteBuffer.wrap(key.getBytes());
        this.scannedBytesMax = scannedBytesMax;
        this.matchedBytesLeft = Math.min(scannedBytesMax, REPLY_BYTES_MAX);
        this.segment = topic.firstSegment();
    }

    long keyHash() {
        return RecordKeyHash.of(key, 0, key.limit());
    }

    /**
     * Prepares for a read of the topic offsets {@code [from, end)}.
     *
     * @param keys collects all keys of a range that the index lacks
     */
    void startRange(SegmentMetadata holder, long from, long end, @Nullable ScannedKeys keys) {
        segment = holder;
        rangeEnd = end;
        entriesMax = (int) Math.min(READ_ENTRIES_MAX, end - from);
        seen = keys;
    }

    @Override
    public boolean offer(long offset, long appendedMillis, ByteBuffer stored) {
        long topicOffset = segment.baseOffset().orElse(0) + offset;
        if (isFull || topicOffset >= rangeEnd) {
            return false;
        }
        int body = EntryHeader.bodyStart(offset, stored);
        if (EntryHeader.isRecord(stored) && (stored.get(body) & RecordFormat.KEY) != 0) {
            int start = RecordFormat.keyStart(stored, body);
            int end = RecordFormat.keyEnd(stored, body);
            if (isKey(stored, start, end) && !tryMatch(topicOffset, appendedMillis, stored, body)) {
                return false;
            }
            if (seen != null) {
                seen.addKey(RecordKeyHash.of(stored, start, end), topicOffset);
                placement.check(stored, start, end, topicOffset);
            }
        }
        if (seen != null) {
            seen.addBytes(stored.remaining());
        }
        scannedBytes += stored.remaining();
        isFull = bytesWanted() == 0;
        return true;
    }

    @Override
    public int entriesMax() {
        return entriesMax;
    }

    @Override
    public boolean staysOnWorker() {
        return true;
    }

    @Override
    public boolean wantsReadAhead() {
        return seen != null;
    }

    @Override
    public int bytesWanted() {
        return (int) Math.max(0, scannedBytesMax - scannedBytes);
    }

    List<Buffer> matches() {
        return matches.build();
    }

    /** The segment number in the place of each match. */
    List<Integer> segments() {
        return segments;
    }

    /** That of the first match, or 0 if there is none. */
    int matchedSegment() {
        return segments.isEmpty() ? 0 : segments.get(0);
    }

    /** Whether a record at this place could join the matches. */
    boolean mayMatchAt(CursorPosition place) {
        return spansSegments || segments.isEmpty() || matchedSegment() == place.segment();
    }

    boolean isFull() {
        return isFull;
    }

    long scannedBytes() {
        return scannedBytes;
    }

    private boolean isKey(ByteBuffer stored, int start, int end) {
        return end - start == key.remaining() && stored.slice(start, end - start).equals(key);
    }

    private boolean tryMatch(long topicOffset, long appendedMillis, ByteBuffer stored, int body) {
        CursorPosition place = segment.placeOf(topicOffset - segment.baseOffset().orElse(0));
        int length = stored.limit() - body;
        boolean fits =
                matches.size() == 0
                        || (length <= matchedBytesLeft
                                && matches.size() < Command.BATCH_ENTRIES_MAX);
        if (!fits || !mayMatchAt(place)) {
            isFull = true;
            return false;
        }
        EntryForm.PLACED.putHead(head, place.offset(), appendedMillis, topicOffset);
        matches.copy(head.array(), head.position(), stored, body);
        segments.add(place.segment());
        matchedBytesLeft -= length;
        return true;
    }
}
