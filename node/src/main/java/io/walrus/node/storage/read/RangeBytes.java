package io.walrus.node.storage.read;

import io.walrus.node.storage.packed.ObjectLayout;
import io.walrus.node.task.DirectBuffers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * The bytes of one download, in pooled buffers. Arrays of this size would keep starting marking
 * cycles of the garbage collector, whose pauses stop appends for tens of milliseconds.
 *
 * <p>Thread-safe. The lock keeps a buffer from being reused while it is read or written.
 */
final class RangeBytes implements ObjectLayout.Bytes {
    private static final int PAGE_BYTES = DirectBuffers.POOLED_BYTES;

    private final DirectBuffers pool;
    private final int length;
    private final Supplier<RuntimeException> afterRelease;
    private final List<ByteBuffer> pages = new ArrayList<>();
    private boolean isReleased;

    /**
     * @param afterRelease what a copy throws once the bytes are gone
     */
    RangeBytes(DirectBuffers pool, int length, Supplier<RuntimeException> afterRelease) {
        this.pool = pool;
        this.length = length;
        this.afterRelease = afterRelease;
    }

    synchronized void put(int position, byte[] bytes, int count) {
        for (int done = 0; done < count && !isReleased; ) {
            int at = position + done;
            if (at / PAGE_BYTES == pages.size()) {
                pages.add(pool.take(Math.min(PAGE_BYTES, length - at)));
            }
            int step = Math.min(count - done, PAGE_BYTES - at % PAGE_BYTES);
            pages.get(at / PAGE_BYTES).put(at % PAGE_BYTES, bytes, done, step);
            done += step;
        }
    }

    @Override
    public int length() {
        return length;
    }

    @Override
    public synchronized byte[] copy(int from, int end) {
        if (isReleased) {
            throw afterRelease.get();
        }
        var bytes = new byte[end - from];
        for (int at = from; at < end; ) {
            int step = Math.min(end - at, PAGE_BYTES - at % PAGE_BYTES);
            pages.get(at / PAGE_BYTES).get(at % PAGE_BYTES, bytes, at - from, step);
            at += step;
        }
        return bytes;
    }

    synchronized void release() {
        isReleased = true;
        pages.forEach(pool::giveBack);
        pages.clear();
    }
}
