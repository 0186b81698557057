package io.walrus.client;

/**
 * Returns the value of an option if it is in range, and otherwise throws an exception that names
 * it.
 */
final class Bounds {

    private Bounds() {}

    static long atLeast(String name, long value, long min) {
        if (value < min) {
            throw new IllegalArgumentException(
                    name + " must be at least " + min + ", got " + value);
        }
        return value;
    }

    static int atLeast(String name, int value, int min) {
        return (int) atLeast(name, (long) value, min);
    }

    static int between(String name, int value, int min, int max) {
        if (value < min || max < value) {
            throw new IllegalArgumentException(
                    name + " must be between " + min + " and " + max + ", got " + value);
        }
        return value;
    }
}
