package io.walrus.node.storage.keys;

/** The keys that one committed read has seen, from a topic offset on. Not thread-safe. */
public final class ScannedKeys {
    final long base;

    /** The number of the segment if it was open, and otherwise 0. */
    final int openSegment;

    long bytes;
    private final Postings.Builder seen = new Postings.Builder();

    ScannedKeys(long base, int openSegment) {
        this.base = base;
        this.openSegment = openSegment;
    }

    public void addKey(long keyHash, long topicOffset) {
        seen.add(Postings.of(keyHash, topicOffset - base));
    }

    /** Counts an entry, with or without a key. */
    public void addBytes(int entryBytes) {
        bytes += entryBytes;
    }

    /**
     * Returns the postings of the topic offsets {@code [from, to)}, with the first as their base.
     */
    Postings between(long from, long to) {
        Postings all = seen.build();
        for (int at = 0; at < all.size(); at++) {
            long offset = base + Postings.distanceOf(all.get(at));
            if (from <= offset && offset < to) {
                seen.add(all.get(at) + base - from);
            }
        }
        return seen.sorted();
    }
}
