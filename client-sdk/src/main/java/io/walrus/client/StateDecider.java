package io.walrus.client;

import io.vertx.core.Future;
import io.walrus.protocol.TopicRecord;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the state of one {@link Decision}, and runs the application's functions, one at a time, on
 * the thread that it has chosen.
 */
final class StateDecider<S extends @Nullable Object> {

    /** Runs a step, and fails the future if it throws. */
    interface Runner {
        Future<List<TopicRecord>> run(Supplier<List<TopicRecord>> step);
    }

    private final BiFunction<S, List<Entry>, S> fold;
    private final Function<S, List<TopicRecord>> decider;
    private final Runner runner;
    private S state;
    private long nextOffset;
    private List<TopicRecord> decided = List.of();

    StateDecider(
            S state,
            BiFunction<S, List<Entry>, S> fold,
            Function<S, List<TopicRecord>> decider,
            Runner runner) {
        this.state = state;
        this.fold = fold;
        this.decider = decider;
        this.runner = runner;
    }

    static <T> List<T> checked(@Nullable List<T> decided) {
        return Objects.requireNonNull(
                decided, "the decider returned null; return an empty list to append nothing");
    }

    /** Applies the records up to an offset to the state. */
    Future<?> evolve(List<Entry> entries, long offset) {
        return runner.run(
                () -> {
                    state = fold.apply(state, entries);
                    nextOffset = offset;
                    return List.of();
                });
    }

    Future<List<TopicRecord>> decide() {
        return runner.run(
                () -> {
                    decided = checked(decider.apply(state));
                    return decided;
                });
    }

    KeyDecision<S> result() {
        return new KeyDecision<>(state, nextOffset, decided);
    }
}
