package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;

/**
 * Receives the frames that a {@link FrameParser} finds, in order, on the thread that called the
 * parser. Implementations must not throw.
 */
public interface FrameHandler {

    /**
     * Called with the body of a complete frame, which is the range {@code [start, end)} of {@code
     * bytes}.
     *
     * <p>The bytes remain valid and unchanged after the call, so the handler may keep slices of
     * them. A slice keeps the whole buffer, typically one socket read, in memory.
     */
    void onFrame(Buffer bytes, int start, int end);

    /** Called when a frame has an invalid length. The parser makes no further calls. */
    void onRefused(FrameRefused refused);
}
