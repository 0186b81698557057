package io.walrus.node.storage;

import io.vertx.core.buffer.Buffer;
import io.walrus.wal.EntryVisitor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Copies the payloads of one read from where they lie in the log: the first, and as many as fit.
 */
final class PayloadCollector implements EntryVisitor {

    private final int entriesMax;
    private final int bytesMax;
    private final boolean isTimed;
    private final List<Buffer> payloads = new ArrayList<>();
    private long bytes;

    /**
     * @param bytesMax of the payloads alone
     * @param isTimed whether each one gets the time of its append in front
     */
    PayloadCollector(int entriesMax, int bytesMax, boolean isTimed) {
        this.entriesMax = Math.min(entriesMax, WriteBatch.ENTRIES_MAX);
        this.bytesMax = bytesMax;
        this.isTimed = isTimed;
    }

    @Override
    public boolean visit(long offset, long timestampMillis, ByteBuffer stored) {
        int header = EntryHeader.length(offset, stored);
        int length = stored.remaining() - header;
        bytes += length;
        if (bytes > bytesMax && !payloads.isEmpty()) {
            return false;
        }
        Buffer payload =
                isTimed
                        ? Buffer.buffer(Long.BYTES + length).appendLong(timestampMillis)
                        : Buffer.buffer(length);
        payloads.add(
                payload.setBytes(
                        payload.length(), stored.slice(stored.position() + header, length)));
        return payloads.size() < entriesMax;
    }

    List<Buffer> payloads() {
        return payloads;
    }
}
