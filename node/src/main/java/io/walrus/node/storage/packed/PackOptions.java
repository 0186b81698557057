package io.walrus.node.storage.packed;

import io.walrus.internal.ZstdLibrary;

/**
 * How a node compresses its sealed segments.
 *
 * @param bytesPerSecond the highest rate at which it compresses while entries are being appended; 0
 *     leaves all segments as they were written
 * @param blockBytes the memory of one uncompressed block. A larger entry gets a block of its own
 * @param segmentBytesMin a smaller segment is left alone
 * @param ratioMax a segment is left alone if more than this share of its size would remain
 * @param usesZstd false makes the node behave as if it lacked the zstd library
 */
public record PackOptions(
        long bytesPerSecond,
        int blockBytes,
        long segmentBytesMin,
        double ratioMax,
        boolean usesZstd) {

    public static final PackOptions DEFAULTS = at(32 << 20);

    /** The defaults, with another rate. */
    public static PackOptions at(long bytesPerSecond) {
        return new PackOptions(bytesPerSecond, 64 << 10, 16 << 10, 0.9, true);
    }

    /** How much a job reads at a time. Each step changes threads, and seeks in the file. */
    public long stepBytes() {
        return 8L * blockBytes;
    }

    BlockCodec codec() {
        return usesZstd && ZstdLibrary.isUsable() ? BlockCodec.ZSTD : BlockCodec.DEFLATE;
    }
}
