package io.walrus.node.segment.compaction;

import java.util.Arrays;
import java.util.function.IntConsumer;

/**
 * Maps the 128-bit hashes of keys to numbers, for one slice of all hashes at a time.
 *
 * <p>The first slice starts with all hashes. Whenever the map is full, it narrows the slice and
 * forgets the keys outside it. Its user then scans the records again for the next slice. Many keys
 * therefore cost further scans, but no further memory, and no segment is rewritten twice.
 *
 * <p>The map consists of tables with linear probing that grow separately, so growing needs little
 * spare memory. One thread at a time.
 */
final class KeyMap {

    /** A slot has 20 bytes, and the tables of a full map are at least three quarters full. */
    static final int BYTES_PER_KEY = 27;

    private static final int TABLE_BITS = 6;

    /** The value plus one, or 0 in a free slot, followed by the hash. */
    private static final int SLOT_INTS = 5;

    private static final double LOAD_MAX = 0.85;
    private static final long SLICES_END = 1L << 62;

    /** Each step removes the last of this many parts from the slice. */
    private static final int NARROWING_PARTS = 8;

    private final int[][] tables = new int[1 << TABLE_BITS][];
    private final int[] sizes = new int[1 << TABLE_BITS];
    private int keysMax;
    private int size;
    private long sliceStart;
    private long sliceEnd = SLICES_END;

    KeyMap(int keysMax) {
        this.keysMax = Math.max(1, keysMax);
        clear();
    }

    /** Maps a key to a value from 0 to 2^31 - 2, unless it is outside the slice. */
    void put(long high, long low, int value) {
        if (!isInSlice(high)) {
            return;
        }
        int index = tableOf(low);
        int[] table = tables[index];
        int at = find(table, high, low);
        boolean isNew = table[at] == 0;
        table[at] = value + 1;
        if (isNew) {
            table[at + 1] = (int) (high >>> 32);
            table[at + 2] = (int) high;
            table[at + 3] = (int) (low >>> 32);
            table[at + 4] = (int) low;
            added(index);
        }
    }

    /** Returns whether a key belongs to the slice, but was not put. */
    boolean lacks(long high, long low) {
        int[] table = tables[tableOf(low)];
        return isInSlice(high) && table[find(table, high, low)] == 0;
    }

    /** Lowers the limit, which may narrow the slice. */
    void limitTo(long bytesMax) {
        keysMax = (int) Math.max(1, Math.min(keysMax, bytesMax / BYTES_PER_KEY));
        narrow();
    }

    /**
     * Empties the map and moves to the next slice. Returns false if this one was the last.
     *
     * @param values gets the last value of each key, after the hashes have released their memory
     */
    boolean nextSlice(IntConsumer values) {
        Arrays.setAll(tables, this::valuesOf);
        Arrays.stream(tables).flatMapToInt(Arrays::stream).forEach(values);
        long left = SLICES_END - sliceEnd;
        // Limited first, or doubling a wide slice would overflow.
        long width = Math.min(left, sliceEnd - sliceStart);
        sliceStart = sliceEnd;
        sliceEnd += Math.min(left, 2L * size < keysMax ? 2 * width : width);
        clear();
        return sliceStart < SLICES_END;
    }

    long memoryBytes() {
        long ints = 0;
        for (int[] table : tables) {
            ints += table.length;
        }
        return ints * Integer.BYTES;
    }

    private int[] valuesOf(int index) {
        int[] table = tables[index];
        var values = new int[sizes[index]];
        int count = 0;
        for (int at = 0; at < table.length; at += SLOT_INTS) {
            if (table[at] != 0) {
                values[count++] = table[at] - 1;
            }
        }
        return values;
    }

    private void added(int index) {
        size++;
        if (++sizes[index] * (double) SLOT_INTS > tables[index].length * LOAD_MAX) {
            rebuild(index, size < keysMax / 2 ? 2 : 1.125);
        }
        narrow();
    }

    /** Keys whose hashes are too close for any slice to separate them may exceed the limit. */
    private void narrow() {
        while (size > keysMax && sliceEnd - sliceStart >= NARROWING_PARTS) {
            sliceEnd -= (sliceEnd - sliceStart) / NARROWING_PARTS;
            for (int each = 0; each < tables.length; each++) {
                rebuild(each, 1);
            }
        }
    }

    /** Drops the keys outside the slice, and leaves room for that multiple of the present ones. */
    private void rebuild(int index, double growth) {
        int[] old = tables[index];
        int[] table = newTable((int) (sizes[index] * growth));
        int kept = 0;
        for (int at = 0; at < old.length; at += SLOT_INTS) {
            long high = longAt(old, at + 1);
            if (old[at] != 0 && isInSlice(high)) {
                System.arraycopy(old, at, table, find(table, high, longAt(old, at + 3)), SLOT_INTS);
                kept++;
            }
        }
        tables[index] = table;
        size += kept - sizes[index];
        sizes[index] = kept;
    }

    private void clear() {
        Arrays.setAll(tables, index -> newTable(0));
        Arrays.fill(sizes, 0);
        size = 0;
    }

    private boolean isInSlice(long high) {
        long point = high >>> 2;
        return sliceStart <= point && point < sliceEnd;
    }

    private static int[] newTable(int keys) {
        return new int[((int) (keys / LOAD_MAX) + 4) * SLOT_INTS];
    }

    private static int tableOf(long low) {
        return (int) (low >>> (Long.SIZE - TABLE_BITS));
    }

    /** Returns the index of the key's slot, or of the free slot where it belongs. */
    private static int find(int[] table, long high, long low) {
        int at = (int) (((low & 0xffffffffL) * (table.length / SLOT_INTS)) >>> 32) * SLOT_INTS;
        while (table[at] != 0 && (longAt(table, at + 1) != high || longAt(table, at + 3) != low)) {
            at = at + SLOT_INTS == table.length ? 0 : at + SLOT_INTS;
        }
        return at;
    }

    private static long longAt(int[] table, int at) {
        return ((long) table[at] << 32) | (table[at + 1] & 0xffffffffL);
    }
}
