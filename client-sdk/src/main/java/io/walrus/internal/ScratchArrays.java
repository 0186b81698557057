package io.walrus.internal;

/**
 * Two arrays that a conversion reuses from one batch to the next, which keeps them in the
 * processor's cache. Their contents last until the next conversion. Used by one thread.
 */
public final class ScratchArrays {

    /** Allocates every array, so its results last, and any thread may use it. */
    public static final ScratchArrays NONE = new ScratchArrays(0);

    private final int keptBytesMax;
    private final byte[][] kept = {{}, {}};

    /**
     * @param keptBytesMax a larger array is not reused
     */
    public ScratchArrays(int keptBytesMax) {
        this.keptBytesMax = keptBytesMax;
    }

    /** Returns an array of at least this length. */
    public byte[] first(int bytes) {
        return get(0, bytes);
    }

    /** Likewise, another one. */
    public byte[] second(int bytes) {
        return get(1, bytes);
    }

    private byte[] get(int index, int bytes) {
        if (bytes >= keptBytesMax) {
            return new byte[bytes];
        }
        if (kept[index].length < bytes) {
            kept[index] = new byte[bytes + bytes / 32];
        }
        return kept[index];
    }
}
