package io.walrus.node.operation.group;

import java.util.Arrays;

/**
 * Puts rows that have the same key in a queue, in the order in which they came: the first one may
 * be delivered, the others are blocked until it is gone.
 *
 * <p>A row takes 20 to 28 bytes. Adding, removing and looking take the same time however long the
 * queues are. Not safe for threads.
 */
final class KeyQueues {

    static final int NONE = RowTable.NONE;

    /** The key of rows that are in no queue. */
    static final int NO_KEY = 0;

    private int[] keys;

    /** The row behind; {@link #NONE} for the last one. */
    private int[] next;

    /** The row before; the last one for the first, so that both ends are found. */
    private int[] previous;

    /** Key → the first row. */
    private final RowTable first;

    private int blocked;

    KeyQueues(int rowsMax) {
        keys = new int[rowsMax];
        next = new int[rowsMax];
        previous = new int[rowsMax];
        first = new RowTable(rowsMax, row -> keys[row]);
    }

    /** Puts a row behind the others of its key. */
    void add(int row, int key) {
        keys[row] = key;
        next[row] = NONE;
        previous[row] = row;
        if (key == NO_KEY) {
            return;
        }
        int front = first.find(key);
        if (front == NONE) {
            first.add(row);
        } else {
            int last = previous[front];
            next[last] = row;
            previous[row] = last;
            previous[front] = row;
            blocked++;
        }
    }

    boolean isBlocked(int row) {
        return next[previous[row]] == row;
    }

    /** Takes a row out; the one that is first now in its place, or {@link #NONE}. */
    int remove(int row) {
        int key = keys[row];
        if (key == NO_KEY) {
            return NONE;
        }
        int behind = next[row];
        if (isBlocked(row)) {
            next[previous[row]] = behind;
            previous[behind == NONE ? first.find(key) : behind] = previous[row];
            blocked--;
            return NONE;
        }
        if (behind == NONE) {
            first.remove(key);
        } else {
            first.replace(key, behind);
            previous[behind] = previous[row];
            blocked--;
        }
        return behind;
    }

    /** A row gets another number, which no row has. */
    void move(int from, int to) {
        boolean isBlocked = isBlocked(from);
        int before = previous[from];
        int behind = next[from];
        keys[to] = keys[from];
        next[to] = behind;
        previous[to] = before == from ? to : before;
        if (keys[to] == NO_KEY) {
            return;
        }
        if (isBlocked) {
            next[before] = to;
        } else {
            first.replace(keys[to], to);
        }
        if (behind != NONE) {
            previous[behind] = to;
        } else if (isBlocked) {
            previous[first.find(keys[to])] = to;
        }
    }

    /** Makes room for so many rows, a power of two, of which the first ones are used. */
    void resize(int rowsMax, int used) {
        keys = Arrays.copyOf(keys, rowsMax);
        next = Arrays.copyOf(next, rowsMax);
        previous = Arrays.copyOf(previous, rowsMax);
        first.clear(rowsMax);
        for (int row = 0; row < used; row++) {
            if (keys[row] != NO_KEY && !isBlocked(row)) {
                first.add(row);
            }
        }
    }

    boolean contains(int key) {
        return first.find(key) != NONE;
    }

    int key(int row) {
        return keys[row];
    }

    /** The row behind in the same queue, or {@link #NONE}. */
    int next(int row) {
        return next[row];
    }

    /** How many rows are not the first of their key. */
    int blocked() {
        return blocked;
    }
}
