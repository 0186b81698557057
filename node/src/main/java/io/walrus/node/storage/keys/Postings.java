package io.walrus.node.storage.keys;

import io.walrus.node.storage.packed.DescriptionCache;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Postings in ascending order, in the form in which they are stored. A posting has 32 bits of a
 * key's hash in its upper half, and the record's distance from a base offset in its lower half.
 * Immutable.
 *
 * <pre>
 * | i32 count | i64 posting ... |     big-endian
 * </pre>
 */
final class Postings implements DescriptionCache.Item {
    /** The longest range of offsets that one base can serve. */
    static final long SPAN_MAX = Integer.MAX_VALUE;

    private final ByteBuffer bytes;
    private final int count;

    /** Keeps using the remaining bytes of the buffer. */
    Postings(ByteBuffer encoded) {
        this.bytes = encoded.slice();
        this.count = bytes.getInt(0);
    }

    static long of(long keyHash, long distance) {
        return (long) Long.hashCode(keyHash) << 32 | distance;
    }

    static int distanceOf(long posting) {
        return (int) posting;
    }

    /** Like the constructor, for a buffer that is about to be reused. */
    static Postings copyOf(ByteBuffer encoded) {
        var own = new byte[encoded.remaining()];
        encoded.get(encoded.position(), own);
        return new Postings(ByteBuffer.wrap(own));
    }

    ByteBuffer encoded() {
        return bytes.duplicate();
    }

    int size() {
        return count;
    }

    long get(int index) {
        return bytes.getLong(Integer.BYTES + Long.BYTES * index);
    }

    /** Returns how many postings are smaller than this one. */
    int countBelow(long posting) {
        int low = 0;
        int high = count;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (get(middle) < posting) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Adds the postings of a base that is this much later. */
    Postings mergedWith(Postings later, long distance) {
        var merged = new Builder(count + later.count);
        int taken = 0;
        for (int at = 0; at < later.count; at++) {
            long next = later.get(at) + distance;
            while (taken < count && get(taken) < next) {
                merged.add(get(taken++));
            }
            merged.add(next);
        }
        while (taken < count) {
            merged.add(get(taken++));
        }
        return merged.build();
    }

    @Override
    public long memoryBytes() {
        return bytes.limit();
    }

    /** Collects postings. Not thread-safe. */
    static final class Builder {
        private long[] postings;
        private int count;

        Builder() {
            this(0);
        }

        private Builder(int capacity) {
            this.postings = new long[capacity];
        }

        void add(long posting) {
            if (count == postings.length) {
                postings = Arrays.copyOf(postings, 16 + 2 * count);
            }
            postings[count++] = posting;
        }

        int size() {
            return count;
        }

        int encodedBytes() {
            return Integer.BYTES + Long.BYTES * count;
        }

        /** Like {@link #build}, for postings that were not added in order. */
        Postings sorted() {
            Arrays.sort(postings, 0, count);
            return build();
        }

        /** Returns the postings so far, and starts again with none. */
        Postings build() {
            ByteBuffer encoded = ByteBuffer.allocate(encodedBytes()).putInt(count);
            encoded.asLongBuffer().put(postings, 0, count);
            count = 0;
            return new Postings(encoded.rewind());
        }
    }
}
