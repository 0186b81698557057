package io.walrus.wal.uring;

import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Semaphore;

/**
 * Memory outside of the heap, for bytes that come from the heap or go there: the kernel needs an
 * address that stays. Any thread.
 */
final class TransferBuffers {

    static final int BYTES = 256 << 10;

    private static final int BUFFERS_MAX = 32;

    /** Limits the buffers in use, so that all of them can be kept for reuse. */
    private final Semaphore available = new Semaphore(BUFFERS_MAX);

    private final Queue<ByteBuffer> idle = new ArrayBlockingQueue<>(BUFFERS_MAX);

    /** Returns an empty buffer, which must be given back. Waits if all are in use. */
    ByteBuffer take() {
        available.acquireUninterruptibly();
        ByteBuffer kept = idle.poll();
        try {
            return kept == null ? ByteBuffer.allocateDirect(BYTES) : kept.clear();
        } catch (OutOfMemoryError exhausted) {
            available.release();
            throw exhausted;
        }
    }

    void giveBack(ByteBuffer unused) {
        idle.add(unused);
        available.release();
    }
}
