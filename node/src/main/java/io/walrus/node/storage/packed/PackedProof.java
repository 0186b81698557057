package io.walrus.node.storage.packed;

import io.walrus.node.storage.format.EntryHashes;
import java.nio.ByteBuffer;

/**
 * States which entries the blocks of a packed segment contain, so that another replica can take the
 * blocks without decompressing them.
 *
 * <p>The value is the sum of a hash of each entry and a hash of the index block. The writer hashes
 * the entries after it has decompressed their block and compared them. The index ends with the
 * checksum of all other blocks, so the value fits no other blocks. Unlike a segment's digest, it
 * also covers the append times. It finds accidents, not attacks, and is never stored.
 *
 * @param blockBytes the size of the blocks before compression
 */
public record PackedProof(long value, int blockBytes) {

    /** Returns one entry's share of the value. */
    public static long hashOf(long offset, long appendedMillis, ByteBuffer stored) {
        // An odd factor loses no bits, and gives each pair of an entry and a time another product.
        return EntryHashes.of(offset, stored) * (2 * appendedMillis + 1);
    }

    static PackedProof of(long entryHashes, StoredBlock index, int blockBytes) {
        return new PackedProof(
                entryHashes + EntryHashes.of(-1, ByteBuffer.wrap(index.bytes())), blockBytes);
    }
}
