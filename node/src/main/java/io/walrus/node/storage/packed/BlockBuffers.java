package io.walrus.node.storage.packed;

/** The arrays that one scan reuses for its blocks, which keeps it within the processor's cache. */
final class BlockBuffers {

    /** Room for the next block to be a little larger. */
    private static final int SLACK_BYTES_MAX = 2 << 10;

    private static final byte[] NONE = {};

    private byte[] spare = NONE;
    private byte[] scratch = NONE;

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
