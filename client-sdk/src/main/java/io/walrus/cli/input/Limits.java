package io.walrus.cli.input;

import picocli.CommandLine;

/** Says in one way everywhere that a number is too small or too large. */
public final class Limits {

    private Limits() {}

    /** Throws the usage error that a number outside of its limits is. */
    public static void check(CommandLine command, String name, long value, long min, long max) {
        if (value < min || max < value) {
            String range =
                    max == Long.MAX_VALUE ? "at least " + min : "between " + min + " and " + max;
            throw new CommandLine.ParameterException(
                    command, name + " must be " + range + ", got " + value);
        }
    }
}
