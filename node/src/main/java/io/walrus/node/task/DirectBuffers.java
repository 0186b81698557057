package io.walrus.node.task;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Reuses direct buffers for large fetches and downloads. A socket sends them without a copy. A new
 * heap buffer for each use would make the heap grow to its limit, and cause long collections.
 *
 * <p>The number of direct buffers is limited, and the heap is used beyond that. Any thread may
 * call.
 */
public final class DirectBuffers {

    /** What consumers fetch of one partition by default. */
    public static final int POOLED_BYTES = 1 << 20;

    private static final int POOLED_BYTES_MIN = 64 << 10;
    private static final int BUFFERS_MAX = 64;

    private final Deque<ByteBuffer> free = new ArrayDeque<>();
    private long unallocated;

    public DirectBuffers(long directBytesMax) {
        unallocated = Math.min(BUFFERS_MAX, directBytesMax / POOLED_BYTES);
    }

    /** Returns an empty buffer with at least the given capacity. */
    public ByteBuffer take(int bytes) {
        if (bytes >= POOLED_BYTES_MIN && bytes <= POOLED_BYTES) {
            synchronized (this) {
                if (!free.isEmpty()) {
                    return free.pop().clear();
                }
                if (unallocated > 0) {
                    unallocated--;
                    return ByteBuffer.allocateDirect(POOLED_BYTES);
                }
            }
        }
        return ByteBuffer.allocate(bytes);
    }

    /** Takes back a buffer that nothing reads or writes any more. */
    public synchronized void giveBack(ByteBuffer buffer) {
        if (buffer.isDirect()) {
            free.push(buffer);
        }
    }
}
