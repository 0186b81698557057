package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;

/**
 * Splits a byte stream into frames of the form {@code [u32 little-endian length][body]}.
 *
 * <p>A frame that lies within one buffer is delivered without copying. A frame that spans buffers
 * is assembled in a new buffer, which grows with the bytes that actually arrive rather than with
 * the announced length. A parser must be used by one connection and one thread.
 *
 * <p>A slice keeps the whole buffer alive, so code that stores a payload must copy it.
 */
public final class FrameParser {

    /** The default limit for the size of a body, in bytes. */
    public static final int FRAME_BYTES_MAX = 1 << 20;

    /** The highest limit that can be configured, in bytes. */
    public static final int FRAME_BYTES_MAX_CEILING = 64 << 20;

    /**
     * The number of bytes by which a reply may exceed the limit for requests. A reply needs room
     * for its own header and for the length of each entry.
     */
    public static final int REPLY_HEAD_BYTES_MAX = 64 << 10;

    /**
     * The number of bytes by which a request may exceed the server's limit if the highest bit of
     * its length is set. Copying a stored entry needs this margin: the request has a longer header
     * than the one that first stored the entry, and a dead letter is longer than its entry.
     */
    public static final int MARGIN_BYTES = 32 << 10;

    /**
     * The size of the largest record that a Kafka producer can store, whatever the frame limit is.
     * A node with a Kafka port lets imports and restores copy such a record.
     */
    public static final int RECORD_BYTES_MAX = 16 << 20;

    /** The bit in the length of a request that asks for the {@linkplain #MARGIN_BYTES margin}. */
    static final long MARGIN_FLAG = 1L << 31;

    static final int LENGTH_BYTES = 4;

    // What an announced length alone may reserve: many connections may announce and then stay
    // silent.
    private static final int FIRST_BYTES_MAX = 4 << 10;

    // What came vouches for so many times as much: a frame of a few reads is not copied as it
    // grows.
    private static final int TIMES_OF_WHAT_CAME = 4;

    /** The same for replies, of which a connection awaits few, and which are often large. */
    private static final int TIMES_FOR_REPLIES = 64;

    private final boolean hasMargin;
    private int frameBytesMax;
    private int recordBytesMax;
    private Buffer pending;
    private boolean refused;

    private FrameParser(int frameBytesMax, boolean hasMargin) {
        this.hasMargin = hasMargin;
        this.frameBytesMax = frameBytesMax;
    }

    /**
     * Creates a parser for requests.
     *
     * @param frameBytesMax the maximum size of a body, from 1 to {@link #FRAME_BYTES_MAX_CEILING}
     *     bytes
     */
    public static FrameParser ofRequests(int frameBytesMax) {
        if (frameBytesMax < 1 || frameBytesMax > FRAME_BYTES_MAX_CEILING) {
            throw new IllegalArgumentException(
                    "the frame limit must be between 1 and "
                            + FRAME_BYTES_MAX_CEILING
                            + " bytes, got "
                            + frameBytesMax);
        }
        return new FrameParser(frameBytesMax, true);
    }

    /**
     * Creates a parser for replies. It accepts the largest reply that any server can send, which is
     * {@link #FRAME_BYTES_MAX_CEILING} plus {@link #REPLY_HEAD_BYTES_MAX}.
     */
    public static FrameParser ofReplies() {
        return new FrameParser(FRAME_BYTES_MAX_CEILING + REPLY_HEAD_BYTES_MAX, false);
    }

    /**
     * Parses the next bytes of the stream, and passes each complete frame to the handler. The
     * remaining bytes are kept for the next call.
     *
     * <p>After it has refused a frame, the parser ignores all further input.
     */
    public void parse(Buffer read, FrameHandler handler) {
        int at = pending == null ? 0 : completePending(read, handler);
        int end = read.length();
        while (!refused && end - at >= LENGTH_BYTES) {
            if (!isAdmitted(read.getUnsignedIntLE(at), handler)) {
                return;
            }
            int length = bodyBytes(read, at);
            int bodyStart = at + LENGTH_BYTES;
            if (end - bodyStart < length) {
                break;
            }
            at = bodyStart + length;
            handler.onFrame(read, bodyStart, at);
        }
        if (!refused && at < end) {
            keep(read, at, end);
        }
    }

    /** Admits longer frames from now on; the limit never shrinks. */
    void raiseLimit(int newFrameBytesMax) {
        frameBytesMax = Math.max(frameBytesMax, newFrameBytesMax);
    }

    int frameBytesMax() {
        return frameBytesMax;
    }

    /** Adds the margin to this size from now on, if it is above the limit. */
    void admitRecords(int newRecordBytesMax) {
        recordBytesMax = newRecordBytesMax;
    }

    /** Returns the number of buffered bytes of an incomplete frame, or 0 between frames. */
    public int pendingBytes() {
        return pending == null ? 0 : pending.length();
    }

    /**
     * The size of the incomplete frame with its length field, as far as it is known; 0 between
     * frames.
     */
    int pendingFrameBytes() {
        return pendingBytes() < LENGTH_BYTES
                ? pendingBytes()
                : LENGTH_BYTES + bodyBytes(pending, 0);
    }

    /** Frees the space that was allocated ahead for the rest of the incomplete frame. */
    void trim() {
        if (pending != null) {
            pending = Buffer.buffer(pending.length()).appendBuffer(pending);
        }
    }

    /** Drops the incomplete frame; the parser ignores what it is given from now on. */
    void discard() {
        refused = true;
        pending = null;
    }

    private int completePending(Buffer read, FrameHandler handler) {
        int at = 0;
        if (pending.length() < LENGTH_BYTES) {
            at = Math.min(LENGTH_BYTES - pending.length(), read.length());
            pending.appendBuffer(read, 0, at);
            if (pending.length() < LENGTH_BYTES
                    || !isAdmitted(pending.getUnsignedIntLE(0), handler)) {
                return at;
            }
        }
        int whole = LENGTH_BYTES + bodyBytes(pending, 0);
        int taken = Math.min(whole - pending.length(), read.length() - at);
        pending.appendBuffer(read, at, taken);
        if (pending.length() == whole) {
            Buffer frame = pending;
            pending = null;
            handler.onFrame(frame, LENGTH_BYTES, whole);
        }
        return at + taken;
    }

    private boolean isAdmitted(long announced, FrameHandler handler) {
        long unflagged = announced & ~MARGIN_FLAG;
        // Any other number with that bit is noise, and is reported as it was sent.
        boolean usesMargin =
                hasMargin
                        && unflagged != announced
                        && 1 <= unflagged
                        && unflagged <= FRAME_BYTES_MAX_CEILING + MARGIN_BYTES;
        long length = usesMargin ? unflagged : announced;
        int limit =
                usesMargin ? Math.max(frameBytesMax, recordBytesMax) + MARGIN_BYTES : frameBytesMax;
        if (1 <= length && length <= limit) {
            return true;
        }
        discard();
        handler.onRefused(FrameRefused.of(length, limit));
        return false;
    }

    /** The length of a frame that was admitted. */
    private static int bodyBytes(Buffer bytes, int at) {
        return (int) (bytes.getUnsignedIntLE(at) & ~MARGIN_FLAG);
    }

    private void keep(Buffer read, int at, int end) {
        int held = end - at;
        long announced = held < LENGTH_BYTES ? LENGTH_BYTES : LENGTH_BYTES + bodyBytes(read, at);
        long times = hasMargin ? TIMES_OF_WHAT_CAME : TIMES_FOR_REPLIES;
        long vouchedFor = Math.max(FIRST_BYTES_MAX, times * held);
        pending = Buffer.buffer(Math.max(held, (int) Math.min(announced, vouchedFor)));
        pending.appendBuffer(read, at, held);
    }
}
