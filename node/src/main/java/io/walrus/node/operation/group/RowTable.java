package io.walrus.node.operation.group;

import java.util.function.IntToLongFunction;

/**
 * Finds rows by a number that is in them. Takes 8 to 16 bytes for each row, and moves nothing but
 * its own slots. Not safe for threads.
 */
final class RowTable {

    static final int NONE = -1;

    private final IntToLongFunction numberOf;

    /** Hash of a number → its row, plus 1; 0 is free. Never more than half full. */
    private int[] slots;

    /**
     * @param rowsMax a power of two
     * @param numberOf the number in a row
     */
    RowTable(int rowsMax, IntToLongFunction numberOf) {
        this.slots = new int[2 * rowsMax];
        this.numberOf = numberOf;
    }

    /** The row with that number, or {@link #NONE}. */
    int find(long number) {
        int slot = slotOf(number);
        return slot == NONE ? NONE : slots[slot] - 1;
    }

    /** Adds a row, whose number no other one here has. */
    void add(int row) {
        int slot = home(numberOf.applyAsLong(row));
        while (slots[slot] != 0) {
            slot = after(slot);
        }
        slots[slot] = row + 1;
    }

    /** Has another row stand for a number that is here, and is in both rows. */
    void replace(long number, int row) {
        slots[slotOf(number)] = row + 1;
    }

    /** Removes a number that is here, and moves later ones of its run forward. */
    void remove(long number) {
        int hole = slotOf(number);
        for (int slot = after(hole); slots[slot] != 0; slot = after(slot)) {
            int home = home(numberOf.applyAsLong(slots[slot] - 1));
            int distance = slot - home & slots.length - 1;
            if (distance >= (slot - hole & slots.length - 1)) {
                slots[hole] = slots[slot];
                hole = slot;
            }
        }
        slots[hole] = 0;
    }

    /** Empties the table, and makes it large enough for so many rows, a power of two. */
    void clear(int rowsMax) {
        slots = new int[2 * rowsMax];
    }

    private int slotOf(long number) {
        for (int slot = home(number); slots[slot] != 0; slot = after(slot)) {
            if (numberOf.applyAsLong(slots[slot] - 1) == number) {
                return slot;
            }
        }
        return NONE;
    }

    private int home(long number) {
        long mixed = number * 0x9E3779B97F4A7C15L;
        return (int) (mixed >>> 32) & slots.length - 1;
    }

    private int after(int slot) {
        return slot + 1 & slots.length - 1;
    }
}
