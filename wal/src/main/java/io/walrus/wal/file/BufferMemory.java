package io.walrus.wal.file;

import io.walrus.wal.format.LittleEndian;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of all write buffers together, and keeps released buffers for reuse, because
 * only a garbage collection could free them. Sizes are powers of two, and the buffers of one size
 * never outnumber those that were needed at one time. Thread-safe; the monitor guards the released
 * buffers.
 */
public final class BufferMemory {
    private static final long DEFAULT_BYTES_MAX = 64 << 20;
    private static final int PART_OF_HEAP = 16;

    private final long totalBytes;
    private final int buffersPerFileMax;
    private final AtomicLong leftBytes;
    private final Map<Integer, Deque<Released>> releasedBySize = new HashMap<>();

    private record Released(ByteBuffer bytes, BooleanSupplier isUnused) {}

    public BufferMemory(long bytes) {
        this(bytes, JournaledBuffers.BUFFERS_MAX);
    }

    /**
     * @param buffersPerFileMax how many buffers of one file may wait for the journal
     */
    public BufferMemory(long bytes, int buffersPerFileMax) {
        this.buffersPerFileMax = buffersPerFileMax;
        totalBytes = bytes;
        leftBytes = new AtomicLong(bytes);
    }

    /** Returns a buffer with undefined contents, or null if the limit is reached. */
    @Nullable ByteBuffer acquire(int bytes) {
        if (!reserve(bytes)) {
            return null;
        }
        ByteBuffer reused = reuse(bytes);
        return reused == null ? LittleEndian.allocateDirect(bytes) : reused;
    }

    private synchronized @Nullable ByteBuffer reuse(int bytes) {
        for (Iterator<Released> each = released(bytes).iterator(); each.hasNext(); ) {
            Released next = each.next();
            if (next.isUnused().getAsBoolean()) {
                each.remove();
                return next.bytes();
            }
        }
        return null;
    }

    private Deque<Released> released(int bytes) {
        return releasedBySize.computeIfAbsent(bytes, size -> new ArrayDeque<>());
    }

    private boolean reserve(int bytes) {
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

    /**
     * Takes a buffer back.
     *
     * @param isUnused returns true once the journal no longer reads frames from the buffer
     */
    synchronized void release(ByteBuffer buffer, BooleanSupplier isUnused) {
        // The condition refers to a stream, which should not stay in memory after its deletion.
        released(buffer.capacity())
                .add(new Released(buffer, isUnused.getAsBoolean() ? () -> true : isUnused));
        leftBytes.addAndGet(buffer.capacity());
    }

    public long leftBytes() {
        return leftBytes.get();
    }

    int buffersPerFileMax() {
        return buffersPerFileMax;
    }

    /** Enough for a thousand busy topics, and a small part of the heap. */
    public static long defaultBytesMax() {
        return Math.min(DEFAULT_BYTES_MAX, Runtime.getRuntime().maxMemory() / PART_OF_HEAP);
    }
}
