package io.walrus.wal.file;

import java.util.concurrent.atomic.AtomicLong;

/** Limits the memory of all write buffers together. Any thread; no lock. */
public final class BufferMemory {

    private final long totalBytes;
    private final AtomicLong leftBytes;

    public BufferMemory(long bytes) {
        totalBytes = bytes;
        leftBytes = new AtomicLong(bytes);
    }

    /** Reserves memory; false if not enough is left. */
    boolean acquire(int bytes) {
        long left = leftBytes.get();
        while (bytes <= left) {
            if (leftBytes.compareAndSet(left, left - bytes)) {
                return true;
            }
            left = leftBytes.get();
        }
        return false;
    }

    /** Whether at most an eighth would be in use with so many bytes more. */
    boolean hasPlentyFor(int bytes) {
        return totalBytes - leftBytes.get() + bytes <= totalBytes / 8;
    }

    void release(long bytes) {
        leftBytes.addAndGet(bytes);
    }

    public long leftBytes() {
        return leftBytes.get();
    }
}
