package io.walrus.cli.input;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/** Reports invalid arguments as usage errors, in the same way everywhere. */
public final class Limits {

    private Limits() {}

    /** Builds a value that validates its arguments. The prefix starts the usage error. */
    public static <T> T checked(CommandLine command, String prefix, Supplier<T> value) {
        try {
            return value.get();
        } catch (IllegalArgumentException invalid) {
            throw new CommandLine.ParameterException(command, prefix + invalid.getMessage());
        }
    }

    /** Like {@link #check}, for an optional argument. */
    public static void checkIfGiven(
            CommandLine command, String name, @Nullable Number value, long min, long max) {
        if (value != null) {
            check(command, name, value.longValue(), min, max);
        }
    }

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
