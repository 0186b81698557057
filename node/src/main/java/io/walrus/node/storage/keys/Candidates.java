package io.walrus.node.storage.keys;

import java.util.Collections;
import java.util.NavigableSet;

/**
 * What the index knows about one key, from the requested topic offset on.
 *
 * @param offsets those before {@code indexedEnd} at which the key may have a record
 * @param indexedEnd the start of a range that has to be scanned, and may be empty
 * @param scannedEnd the end of that range, from which the index should be asked again
 */
public record Candidates(NavigableSet<Long> offsets, long indexedEnd, long scannedEnd) {
    /** Passing this many entries is cheaper than starting another read. */
    private static final int NEAR_OFFSETS = 32;

    /** Has no information, and must be replaced by a lookup. */
    public static final Candidates UNKNOWN = withoutIndex(0, 0);

    static Candidates withoutIndex(long from, long scannedEnd) {
        return new Candidates(Collections.emptyNavigableSet(), from, scannedEnd);
    }

    /** Returns the first offset that must be read, from this one on. */
    public long firstFrom(long offset) {
        Long first = offsets.ceiling(offset);
        return first == null ? Math.max(offset, indexedEnd) : first;
    }

    /** Returns where a read that starts at such an offset should end. */
    public long endOfReadAt(long first) {
        if (first >= indexedEnd) {
            return scannedEnd;
        }
        long last = first;
        for (long next : offsets.tailSet(first, false)) {
            if (next - last > NEAR_OFFSETS) {
                break;
            }
            last = next;
        }
        return last + 1;
    }
}
