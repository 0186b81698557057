package io.walrus.testing;

/**
 * How much a test tries. {@code -Pthorough} selects the larger sizes, and {@code .ci/deep} runs
 * every test that uses this class with them.
 */
public final class Effort {

    public static final boolean IS_THOROUGH = Boolean.getBoolean("walrus.thorough");

    private Effort() {}

    public static int of(int quick, int thorough) {
        return IS_THOROUGH ? thorough : quick;
    }
}
