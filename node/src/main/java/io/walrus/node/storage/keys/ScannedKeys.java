package io.walrus.node.storage.keys;

import java.util.Arrays;

/** The keys that one committed read has seen, from a topic offset on. Not thread-safe. */
public final class ScannedKeys {
    final long base;

    /** The number of the segment if it was open, and otherwise 0. */
    final int openSegment;

    long bytes;
    private long[] postings = new long[16];
    private int count;

    public ScannedKeys(long base, int openSegment) {
        this.base = base;
        this.openSegment = openSegment;
    }

    public void addKey(long keyHash, long topicOffset) {
        if (count == postings.length) {
            postings = Arrays.copyOf(postings, 4 * count);
        }
        postings[count++] = Postings.of(keyHash, topicOffset - base);
    }

    /** Counts an entry, with or without a key. */
    public void addBytes(int entryBytes) {
        bytes += entryBytes;
    }

    /**
     * Returns the postings of the topic offsets {@code [from, to)}, with the first as their base.
     */
    Postings between(long from, long to) {
        long[] kept =
                Arrays.stream(postings, 0, count)
                        .filter(one -> base + Postings.distanceOf(one) >= from)
                        .filter(one -> base + Postings.distanceOf(one) < to)
                        .map(one -> one - (from - base))
                        .toArray();
        Arrays.sort(kept);
        return new Postings(kept);
    }
}
