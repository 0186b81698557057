package io.walrus.node.storage.keys;

import io.walrus.node.storage.packed.DescriptionCache;

/**
 * A Bloom filter for the hashes in a run's postings. It takes one byte for each posting, and passes
 * about one absent hash in twenty. One thread fills it before any other reads it.
 */
final class HashFilter implements DescriptionCache.Item {
    private final long[] words;

    HashFilter(int postings) {
        this.words = new long[1 + postings / Long.BYTES];
    }

    void add(long posting) {
        long mixed = mix(posting);
        words[wordOf(mixed)] |= bitsOf(mixed);
    }

    boolean mayHaveHashOf(long posting) {
        long mixed = mix(posting);
        long bits = bitsOf(mixed);
        return (words[wordOf(mixed)] & bits) == bits;
    }

    private static long mix(long posting) {
        return (posting >>> Integer.SIZE) * 0x9e3779b97f4a7c15L;
    }

    private int wordOf(long mixed) {
        return (int) (((mixed >>> Integer.SIZE) * words.length) >>> Integer.SIZE);
    }

    /** A shift uses only the lowest six bits of its distance. */
    private static long bitsOf(long mixed) {
        return (1L << (mixed >>> 14)) | (1L << (mixed >>> 20)) | (1L << (mixed >>> 26));
    }

    @Override
    public long memoryBytes() {
        return (long) Long.BYTES * words.length;
    }
}
