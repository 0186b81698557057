package io.walrus.node.storage;

import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import java.util.List;

/** Copies payloads from Vert.x buffers, which the wire uses, to those of the log. */
public final class Payloads {

    /** A payload that has this many unused bytes before its position gets its header there. */
    public static final int ROOM_BYTES = EntryHeader.BYTES_MAX;

    private Payloads() {}

    /**
     * A copy with space in front of it, so that the log can add its header without another copy.
     */
    public static ByteBuffer copyOf(Buffer payload) {
        var bytes = new byte[EntryHeader.BYTES_MAX + payload.length()];
        payload.getBytes(0, payload.length(), bytes, EntryHeader.BYTES_MAX);
        return ByteBuffer.wrap(bytes, EntryHeader.BYTES_MAX, bytes.length - EntryHeader.BYTES_MAX);
    }

    /** Whether any of these entries, which are as the log keeps them, is a record. */
    public static boolean hasRecord(List<ByteBuffer> stored) {
        for (ByteBuffer entry : stored) {
            if (EntryHeader.isRecord(entry)) {
                return true;
            }
        }
        return false;
    }
}
