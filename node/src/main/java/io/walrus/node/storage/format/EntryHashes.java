package io.walrus.node.storage.format;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The sum of the hashes of a segment's entries up to an offset.
 *
 * <p>An entry's hash covers its offset, and its stored bytes after any batch is expanded, so it is
 * the same in every form of a replica. Sums of consecutive ranges add up, so no node keeps state
 * between two pieces. The hash finds accidents, not attacks. The metadata records digests, so the
 * formula must never change.
 *
 * @param next the offset after the range
 */
public record EntryHashes(long sum, long next) {
    /** The start of any segment. */
    public static final EntryHashes NONE = new EntryHashes(0, 0);

    /** Returns the hash of one entry. */
    public static long of(long offset, ByteBuffer stored) {
        var checksum = new CRC32C();
        checksum.update(stored.duplicate());
        return mix(mix(offset) + (checksum.getValue() << 32 | stored.remaining()));
    }

    /** Adds the range that follows this one. */
    public EntryHashes plus(EntryHashes following) {
        return new EntryHashes(sum + following.sum, following.next);
    }

    /** The digest of a whole segment. It is never 0, which stands for none in the metadata. */
    public long digest() {
        return sum == 0 ? 1 : sum;
    }

    /** The finalizer of SplitMix64. */
    private static long mix(long value) {
        long bits = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
        bits = (bits ^ (bits >>> 27)) * 0x94d049bb133111ebL;
        return bits ^ (bits >>> 31);
    }
}
