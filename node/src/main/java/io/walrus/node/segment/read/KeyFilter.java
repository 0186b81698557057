package io.walrus.node.segment.read;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordFormat;
import java.nio.ByteBuffer;
import java.util.List;

/** Takes entries until it has scanned its budget, and copies only those with one record key. */
final class KeyFilter implements RecordSink {

    /** A reply is no longer than that of an ordinary reader. */
    private static final int MATCHED_BYTES_MAX = 256 << 10;

    private final ByteBuffer key;
    private final int scannedBytesMax;
    private final EntryCollector matches;
    private long scannedBytes;
    private long lastMatch;

    KeyFilter(TopicMetadata topic, Buffer key, int scannedBytesMax) {
        this.key = ByteBuffer.wrap(key.getBytes());
        this.scannedBytesMax = scannedBytesMax;
        int bytesMax = Math.min(scannedBytesMax, MATCHED_BYTES_MAX);
        this.matches =
                EntryCollector.of(EntryForm.PLACED, Command.BATCH_ENTRIES_MAX, bytesMax)
                        .placedIn(topic);
    }

    @Override
    public void startSegment(SegmentMetadata segment) {
        matches.startSegment(segment);
    }

    @Override
    public boolean offer(long offset, long appendedMillis, ByteBuffer stored) {
        if (bytesWanted() == 0) {
            return false;
        }
        if (hasKey(offset, stored)) {
            if (!matches.offer(offset, appendedMillis, stored)) {
                return false;
            }
            lastMatch = offset;
        }
        scannedBytes += stored.remaining();
        return true;
    }

    @Override
    public int bytesWanted() {
        return (int) Math.max(0, scannedBytesMax - scannedBytes);
    }

    /** The records with the key, which are all in one part of the segment. */
    List<Buffer> matches() {
        return matches.entries();
    }

    /** The offset of the last match in the stored segment, or 0 if there is none. */
    long lastMatch() {
        return lastMatch;
    }

    long scannedBytes() {
        return scannedBytes;
    }

    private boolean hasKey(long offset, ByteBuffer stored) {
        int body = EntryHeader.bodyStart(offset, stored);
        if (!EntryHeader.isRecord(stored) || (stored.get(body) & RecordFormat.KEY) == 0) {
            return false;
        }
        int start = RecordFormat.keyStart(stored, body);
        int length = RecordFormat.keyEnd(stored, body) - start;
        return length == key.remaining() && stored.slice(start, length).equals(key);
    }
}
