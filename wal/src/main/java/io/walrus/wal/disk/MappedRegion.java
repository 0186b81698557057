package io.walrus.wal.disk;

import java.io.Closeable;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Bytes of a file in memory, made durable by the {@code force} of that file. Thread-safe.
 *
 * <p>A deleted file keeps its disk space while it is mapped, so the owner must close the region.
 * Touching an unmapped region throws an exception. Therefore a thread that can race with {@link
 * #close} must {@link #pin} the region first, and no view of it may ever reach an application.
 */
public final class MappedRegion implements Closeable {

    private final ByteBuffer bytes;
    private final Runnable unmap;

    /** The pins, plus one until the region is closed. It never rises again from 0. */
    private final AtomicInteger users = new AtomicInteger(1);

    private final AtomicBoolean closed = new AtomicBoolean();

    /** Creates a region in ordinary memory, which needs no unmapping. */
    public MappedRegion(ByteBuffer bytes) {
        this(bytes, () -> {});
    }

    MappedRegion(ByteBuffer bytes, Runnable unmap) {
        this.bytes = bytes;
        this.unmap = unmap;
    }

    /**
     * Returns the bytes, little-endian. Use absolute access, and none beyond the end of the file.
     */
    public ByteBuffer bytes() {
        return bytes;
    }

    /**
     * Whether the page cache has all of these bytes, which takes a system call. The caller must
     * hold a pin or own the region.
     */
    public boolean isInMemory(int position, int length) {
        return !(bytes instanceof MappedByteBuffer mapped)
                || mapped.slice(position, length).isLoaded();
    }

    /** Keeps the region mapped until {@link #unpin}. Returns false if it is already unmapped. */
    public boolean pin() {
        return users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    boolean isUnmapped() {
        return users.get() == 0;
    }

    public void unpin() {
        if (users.decrementAndGet() == 0) {
            unmap.run();
        }
    }

    /** Unmaps the region now, or when its last pin is removed. Idempotent. */
    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            unpin();
        }
    }
}
