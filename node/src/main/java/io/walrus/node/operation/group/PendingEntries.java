package io.walrus.node.operation.group;

import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * The entries of a group that were delivered and are not done: for each place when it is due again,
 * and how often it was delivered. In a group that is in order by key also those that wait for an
 * earlier one of their key; they are not due before that is gone. A delayed entry is here too, with
 * no deliveries, and is due at its not-before time.
 *
 * <p>One row for each entry in arrays of numbers, found by a hash table and kept in the order of
 * their time by a binary heap. An entry takes 36 to 72 bytes, with a key 56 to 112; the arrays
 * shrink again. Not safe for threads.
 */
final class PendingEntries {

    /** Sees each row. */
    @FunctionalInterface
    interface Visitor {
        void see(long place, long dueMillis, int deliveries, boolean isHeld);
    }

    /** Computes a new due time. */
    @FunctionalInterface
    interface DueMapping {
        long apply(long dueMillis, int deliveries);
    }

    /** When an entry is due that waits for another one. */
    static final long BLOCKED = Long.MAX_VALUE;

    private static final int ROWS_MIN = 16;
    private static final int NONE = RowTable.NONE;

    private int size;
    private long[] places = new long[ROWS_MIN];
    private long[] dues = new long[ROWS_MIN];

    /** How often it was delivered; negative while nobody has it. */
    private int[] deliveries = new int[ROWS_MIN];

    /** Rows, the one that is due first in front. */
    private int[] heap = new int[ROWS_MIN];

    /** Row → its index in the heap. */
    private int[] heapIndex = new int[ROWS_MIN];

    private final RowTable table = new RowTable(ROWS_MIN, row -> places[row]);

    /** Null if the group has no order. */
    private final KeyQueues queues;

    /**
     * @param isByKey whether entries of the same key wait for each other
     */
    PendingEntries(boolean isByKey) {
        queues = isByKey ? new KeyQueues(ROWS_MIN) : null;
    }

    boolean isByKey() {
        return queues != null;
    }

    int size() {
        return size;
    }

    /** The memory that the entries take just after the arrays have grown. */
    long bytes() {
        return size * (isByKey() ? 112L : 72L);
    }

    boolean contains(long place) {
        return rowOf(place) != NONE;
    }

    /** How often the entry was delivered; 0 if it is not here. */
    int deliveries(long place) {
        int row = rowOf(place);
        return row == NONE ? 0 : Math.abs(deliveries[row]);
    }

    /** Whether a worker has it, or had it until its time was up. */
    boolean isHeld(long place) {
        int row = rowOf(place);
        return row != NONE && deliveries[row] > 0;
    }

    /** Whether an entry of that key is here. */
    boolean hasKey(int key) {
        return queues != null && queues.contains(key);
    }

    /** The key of an entry, which must be here; 0 for none. */
    int key(long place) {
        return queues == null ? KeyQueues.NO_KEY : queues.key(rowOf(place));
    }

    /** How many entries wait for others. */
    int blocked() {
        return queues == null ? 0 : queues.blocked();
    }

    /** When the entry is due, which must be here. */
    long dueMillis(long place) {
        return dues[rowOf(place)];
    }

    /** The entry that is due first; there must be one. */
    long first() {
        return places[heap[0]];
    }

    /** When the first one is due; never, if there is none. */
    long firstDueMillis() {
        return size == 0 ? Long.MAX_VALUE : dues[heap[0]];
    }

    /** Adds an entry without a key, or changes any. */
    void put(long place, long dueMillis, int times, boolean isHeld) {
        put(place, KeyQueues.NO_KEY, dueMillis, times, isHeld);
    }

    /** Adds an entry behind the others of its key, or changes one that is here. */
    void put(long place, int key, long dueMillis, int times, boolean isHeld) {
        int row = rowOf(place);
        if (row == NONE) {
            row = add(place, key);
        }
        deliveries[row] = isHeld ? times : -times;
        setDue(row, dueMillis);
    }

    /** Changes when an entry is due, which must be here. */
    void setDue(long place, long dueMillis) {
        setDue(rowOf(place), dueMillis);
    }

    /** Changes the due time of every entry that is not blocked. */
    void mapDues(DueMapping mapping) {
        for (int row = 0; row < size; row++) {
            dues[row] =
                    dues[row] == BLOCKED
                            ? BLOCKED
                            : mapping.apply(dues[row], Math.abs(deliveries[row]));
        }
        for (int index = size / 2 - 1; index >= 0; index--) {
            siftDown(index, size);
        }
    }

    /** The latest due time of a delivered entry below a limit. Looks at every entry. */
    long lastDueMillisBefore(long limit) {
        return IntStream.range(0, size)
                .filter(row -> deliveries[row] != 0 && dues[row] < limit)
                .mapToLong(row -> dues[row])
                .max()
                .orElse(Long.MIN_VALUE);
    }

    private void setDue(int row, long dueMillis) {
        dues[row] = queues != null && queues.isBlocked(row) ? BLOCKED : dueMillis;
        siftUp(heapIndex[row]);
        siftDown(heapIndex[row], size);
    }

    /**
     * Removes an entry if it is here.
     *
     * @param nextMillis when the one is due that waited for it
     */
    boolean remove(long place, long nextMillis) {
        int row = rowOf(place);
        if (row == NONE) {
            return false;
        }
        int unblocked = queues == null ? NONE : queues.remove(row);
        if (unblocked != NONE) {
            setDue(unblocked, nextMillis);
        }
        removeFromHeap(heapIndex[row]);
        table.remove(place);
        size--;
        if (row != size) {
            moveRow(size, row);
        }
        if (places.length > ROWS_MIN && size < places.length / 4) {
            resize(places.length / 2);
        }
        return true;
    }

    /** Shows all entries, those of one key in the order in which they came. */
    void forEach(Visitor visitor) {
        for (int row = 0; row < size; row++) {
            if (queues == null) {
                show(row, visitor);
            } else if (!queues.isBlocked(row)) {
                for (int one = row; one != NONE; one = queues.next(one)) {
                    show(one, visitor);
                }
            }
        }
    }

    private void show(int row, Visitor visitor) {
        visitor.see(places[row], dues[row], Math.abs(deliveries[row]), deliveries[row] > 0);
    }

    private int add(long place, int key) {
        if (size == places.length) {
            resize(2 * places.length);
        }
        int row = size++;
        places[row] = place;
        dues[row] = BLOCKED;
        table.add(row);
        if (queues != null) {
            queues.add(row, key);
        }
        setHeap(row, row);
        return row;
    }

    /** The last row takes the place of a removed one, so that the rows have no gap. */
    private void moveRow(int from, int to) {
        table.replace(places[from], to);
        places[to] = places[from];
        dues[to] = dues[from];
        deliveries[to] = deliveries[from];
        if (queues != null) {
            queues.move(from, to);
        }
        setHeap(heapIndex[from], to);
    }

    private void resize(int rows) {
        places = Arrays.copyOf(places, rows);
        dues = Arrays.copyOf(dues, rows);
        deliveries = Arrays.copyOf(deliveries, rows);
        heap = Arrays.copyOf(heap, rows);
        heapIndex = Arrays.copyOf(heapIndex, rows);
        table.clear(rows);
        for (int row = 0; row < size; row++) {
            table.add(row);
        }
        if (queues != null) {
            queues.resize(rows, size);
        }
    }

    private int rowOf(long place) {
        return table.find(place);
    }

    private void removeFromHeap(int index) {
        int last = size - 1;
        if (index != last) {
            int moved = heap[last];
            setHeap(index, moved);
            siftUp(index);
            siftDown(heapIndex[moved], last);
        }
    }

    private void siftUp(int from) {
        int index = from;
        int row = heap[index];
        while (index > 0 && isBefore(row, heap[(index - 1) / 2])) {
            setHeap(index, heap[(index - 1) / 2]);
            index = (index - 1) / 2;
        }
        setHeap(index, row);
    }

    private void siftDown(int from, int end) {
        int index = from;
        int row = heap[index];
        while (2 * index + 1 < end) {
            int child = 2 * index + 1;
            if (child + 1 < end && isBefore(heap[child + 1], heap[child])) {
                child++;
            }
            if (!isBefore(heap[child], row)) {
                break;
            }
            setHeap(index, heap[child]);
            index = child;
        }
        setHeap(index, row);
    }

    private void setHeap(int index, int row) {
        heap[index] = row;
        heapIndex[row] = index;
    }

    /** Entries that are due at the same time come in the order of the topic. */
    private boolean isBefore(int row, int other) {
        return dues[row] != dues[other] ? dues[row] < dues[other] : places[row] < places[other];
    }
}
