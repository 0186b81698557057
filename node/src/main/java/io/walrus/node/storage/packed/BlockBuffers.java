package io.walrus.node.storage.packed;

import io.walrus.internal.ScratchArrays;

/** The arrays that one scan reuses for its blocks, which keeps it within the processor's cache. */
class BlockBuffers {

    /** Room for the next block to be a little larger. */
    private static final int SLACK_BYTES_MAX = 2 << 10;

    private static final byte[] NONE = {};

    private byte[] spare = NONE;
    private byte[] scratch = NONE;

    /** Decodes into these arrays, for a block that is not cached and is dropped at once. */
    static BlockBuffers in(ScratchArrays arrays) {
        return new BlockBuffers() {
            @Override
            byte[] takeForEntries(int bytes) {
                return arrays.first(bytes);
            }

            @Override
            byte[] scratch(int bytes) {
                return arrays.second(bytes);
            }
        };
    }

    /** The cache charges a block for its entries, so their array must not be much larger. */
    byte[] takeForEntries(int bytes) {
        byte[] taken = spare;
        spare = NONE;
        int slack = taken.length - bytes;
        return slack >= 0 && slack <= bytes / 16 ? taken : allocate(bytes);
    }

    /** Takes the array of a block that nothing reads any more. */
    void giveBack(byte[] entries) {
        spare = entries;
    }

    /** An array that the caller may use until the next call. */
    byte[] scratch(int bytes) {
        if (scratch.length < bytes) {
            scratch = allocate(bytes);
        }
        return scratch;
    }

    private static byte[] allocate(int bytes) {
        return new byte[bytes + Math.min(bytes / 32, SLACK_BYTES_MAX)];
    }
}
