package io.walrus.node.storage.format;

import io.netty.buffer.ByteBuf;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.buffer.BufferInternal;
import java.nio.ByteBuffer;
import java.util.List;

/** Converts payloads from Vert.x buffers, which the wire uses, to those of the log. */
public final class Payloads {

    /** A payload that has this many unused bytes before its position gets its header there. */
    public static final int ROOM_BYTES = EntryHeader.BYTES_MAX;

    /** The same for a record in a transaction. */
    public static final int TRANSACTIONAL_ROOM_BYTES = ROOM_BYTES + Long.BYTES;

    private Payloads() {}

    /**
     * A copy with space in front of it, so that the log can add its header without another copy.
     */
    public static ByteBuffer copyOf(Buffer payload) {
        var bytes = new byte[EntryHeader.BYTES_MAX + payload.length()];
        payload.getBytes(0, payload.length(), bytes, EntryHeader.BYTES_MAX);
        return ByteBuffer.wrap(bytes, EntryHeader.BYTES_MAX, bytes.length - EntryHeader.BYTES_MAX);
    }

    /**
     * Returns a payload without copying it, if it is a slice of an array. The log writes its header
     * over the bytes in front of the slice.
     *
     * @param roomBytes how many bytes in front of the payload the caller no longer needs
     */
    public static ByteBuffer inPlace(Buffer payload, int roomBytes) {
        ByteBuf bytes = ((BufferInternal) payload).getByteBuf();
        if (!bytes.hasArray() || !bytes.isReadable() || bytes.arrayOffset() < roomBytes) {
            return copyOf(payload);
        }
        return ByteBuffer.wrap(bytes.array())
                .slice(bytes.arrayOffset() - roomBytes, roomBytes + payload.length())
                .position(roomBytes);
    }

    /** Returns the bytes of a buffer from an index on, without a copy if possible. Do not write. */
    public static ByteBuffer viewOf(Buffer buffer, int from) {
        ByteBuf bytes = ((BufferInternal) buffer).getByteBuf();
        return bytes.hasArray()
                ? ByteBuffer.wrap(bytes.array(), bytes.arrayOffset() + from, buffer.length() - from)
                : ByteBuffer.wrap(buffer.getBytes(from, buffer.length()));
    }

    /** Whether any of these entries, which are as the log keeps them, is a record or a batch. */
    public static boolean hasRecord(List<ByteBuffer> stored) {
        for (ByteBuffer entry : stored) {
            if (EntryHeader.isRecord(entry)
                    || EntryHeader.isPlaceholder(entry)
                    || EntryHeader.isBatch(entry)) {
                return true;
            }
        }
        return false;
    }
}
