package io.walrus.node.storage;

import io.vertx.core.buffer.Buffer;
import io.walrus.wal.Entry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Copies payloads between Vert.x buffers, which the wire uses, and those of the log. */
public final class Payloads {

    private Payloads() {}

    /**
     * A copy with space in front of it, so that the log can add its header without another copy.
     */
    public static ByteBuffer copyOf(Buffer payload) {
        var bytes = new byte[EntryHeader.BYTES_MAX + payload.length()];
        payload.getBytes(0, payload.length(), bytes, EntryHeader.BYTES_MAX);
        return ByteBuffer.wrap(bytes, EntryHeader.BYTES_MAX, bytes.length - EntryHeader.BYTES_MAX);
    }

    public static List<Buffer> of(List<Entry> entries) {
        var payloads = new ArrayList<Buffer>(entries.size());
        for (Entry entry : entries) {
            payloads.add(of(entry));
        }
        return payloads;
    }

    /** Behind the time of its append: i64, big-endian, milliseconds since 1970. */
    public static Buffer withTime(Entry entry) {
        ByteBuffer payload = entry.payload().duplicate();
        var bytes = new byte[Long.BYTES + payload.remaining()];
        ByteBuffer.wrap(bytes).putLong(entry.timestampMillis()).put(payload);
        return Buffer.buffer(bytes);
    }

    public static Buffer of(Entry entry) {
        var bytes = new byte[entry.payload().remaining()];
        entry.payload().duplicate().get(bytes);
        return Buffer.buffer(bytes);
    }
}
