package io.walrus.it.simulation;

import io.walrus.testing.Effort;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * Chooses the seeds of a randomised simulation from these system properties.
 *
 * <ul>
 *   <li>{@code walrus.seeds} sets their number, and {@code walrus.seedFactor} multiplies each
 *       test's default number instead.
 *   <li>{@code walrus.firstSeed} sets the first one.
 *   <li>{@code walrus.seed} repeats one run, and prints its trace.
 * </ul>
 */
public final class Seeds {

    static final long FIRST = Long.getLong("walrus.firstSeed", 0);

    private static final Optional<Long> ONLY = Optional.ofNullable(Long.getLong("walrus.seed"));
    private static final long FACTOR = Long.getLong("walrus.seedFactor", Effort.of(1, 1_000));

    private Seeds() {}

    public static LongStream of(int defaultCount) {
        long count = Long.getLong("walrus.seeds", defaultCount * FACTOR);
        return ONLY.map(LongStream::of).orElseGet(() -> LongStream.range(FIRST, FIRST + count));
    }

    static Optional<Consumer<String>> trace() {
        return ONLY.map(seed -> System.out::println);
    }
}
