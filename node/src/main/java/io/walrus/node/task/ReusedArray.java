package io.walrus.node.task;

import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * An array that one thread reuses from one request to the next. The number of threads follows the
 * processors and not the heap, so the array is only kept while {@link MemoryPlan#threadBufferBytes}
 * has room for it. Otherwise it lasts until the garbage collector finds it unused.
 */
public final class ReusedArray {

    /** The bytes that all arrays of the node may still keep. */
    private final AtomicLong room;

    private Reference<byte[]> latest = new WeakReference<>(null);

    /** Protects the latest array from the collector. Its length is missing from the room. */
    private byte @Nullable [] kept;

    ReusedArray(AtomicLong room) {
        this.room = room;
    }

    /** Returns an array that is never kept, for contents that are small and cheap to allocate. */
    public static ReusedArray unplanned() {
        return new ReusedArray(new AtomicLong());
    }

    /** Returns the array of the last call if it still exists and is long enough, or a new one. */
    public byte[] atLeast(int bytes) {
        byte[] array = latest.get();
        return array != null && array.length >= bytes ? array : replace(new byte[bytes]);
    }

    /** Returns the array of the last call to {@link #atLeast}, or null if it has been collected. */
    public byte @Nullable [] latest() {
        return latest.get();
    }

    private byte[] replace(byte[] array) {
        long released = kept == null ? 0 : kept.length;
        long missing = array.length - released;
        long before = room.getAndUpdate(left -> left >= missing ? left - missing : left + released);
        kept = before >= missing ? array : null;
        latest = new WeakReference<>(array);
        return array;
    }
}
