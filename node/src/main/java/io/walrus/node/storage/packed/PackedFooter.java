package io.walrus.node.storage.packed;

import java.nio.ByteBuffer;

/**
 * The last bytes of a segment of format 2, from which a reader of its concatenated blocks finds
 * everything else. It is the last section of the index, and has that section's checksum.
 *
 * <pre>
 * | i64 index position | i64 count | i32 block count | i32 CRC32C | "WSG2" |       big-endian
 * </pre>
 *
 * @param count the segment's range of offsets
 * @param blockCount the number of blocks of all kinds
 * @param checksum covers all bytes before the index, so it shows that the blocks belong together
 */
record PackedFooter(long indexPosition, long count, int blockCount, int checksum) {

    static final int BYTES = 28;

    private static final int MAGIC = 0x57534732;

    /** Reads the footer with which these bytes end. */
    static PackedFooter endOf(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (bytes.length < BYTES || in.getInt(bytes.length - Integer.BYTES) != MAGIC) {
            throw StoredBlock.damaged("the segment does not end with a footer");
        }
        in.position(bytes.length - BYTES);
        return new PackedFooter(in.getLong(), in.getLong(), in.getInt(), in.getInt());
    }

    ByteBuffer encode() {
        return ByteBuffer.allocate(BYTES)
                .putLong(indexPosition)
                .putLong(count)
                .putInt(blockCount)
                .putInt(checksum)
                .putInt(MAGIC)
                .flip();
    }
}
