package io.walrus.node.storage.keys;

import io.walrus.node.storage.packed.DescriptionCache;
import java.util.Arrays;

/**
 * Postings in ascending order. A posting has 32 bits of a key's hash in its upper half, and the
 * record's distance from a base offset in its lower half. Immutable.
 */
final class Postings implements DescriptionCache.Item {
    /** The longest range of offsets that one base can serve. */
    static final long SPAN_MAX = Integer.MAX_VALUE;

    private final long[] sorted;

    Postings(long[] sorted) {
        this.sorted = sorted;
    }

    static long of(long keyHash, long distance) {
        return (long) Long.hashCode(keyHash) << 32 | distance;
    }

    static int distanceOf(long posting) {
        return (int) posting;
    }

    int size() {
        return sorted.length;
    }

    long get(int index) {
        return sorted[index];
    }

    /** Returns how many postings are smaller than this one. */
    int countBelow(long posting) {
        int at = Arrays.binarySearch(sorted, posting);
        return at < 0 ? -at - 1 : at;
    }

    /** Adds the postings of a base that is this much later. */
    Postings mergedWith(Postings later, long distance) {
        var merged = new long[size() + later.size()];
        int copied = 0;
        for (int at = 0; at < later.size(); at++) {
            long posting = later.get(at) + distance;
            int below = countBelow(posting);
            System.arraycopy(sorted, copied, merged, copied + at, below - copied);
            merged[below + at] = posting;
            copied = below;
        }
        System.arraycopy(sorted, copied, merged, copied + later.size(), size() - copied);
        return new Postings(merged);
    }

    @Override
    public long memoryBytes() {
        return (long) Long.BYTES * sorted.length;
    }
}
