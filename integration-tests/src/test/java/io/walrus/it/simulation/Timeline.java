package io.walrus.it.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The simulated time, the events that are due, and the only source of randomness of a run. */
final class Timeline {

    private static final long MILLI = 1_000_000;

    private record Event(long dueNanos, long number, Runnable work) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            int byTime = Long.compare(dueNanos, other.dueNanos);
            return byTime != 0 ? byTime : Long.compare(number, other.number);
        }
    }

    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private final SplittableRandom random;
    private final Optional<Consumer<String>> trace;
    private final List<String> failures = new ArrayList<>();
    private final long startMillis;
    private long nowNanos;
    private long scheduled;
    private long moments;

    Timeline(long seed, Optional<Consumer<String>> trace) {
        this(seed, trace, NodeProcess.START_MILLIS);
    }

    Timeline(long seed, Optional<Consumer<String>> trace, long startMillis) {
        this.startMillis = startMillis;
        this.random = new SplittableRandom(seed);
        this.trace = trace;
    }

    long nanos() {
        return nowNanos;
    }

    long millis() {
        return nowNanos / MILLI;
    }

    /** Returns a number above all earlier ones, which orders what happens at the same time. */
    long moment() {
        return ++moments;
    }

    /** The time that a correct wall clock shows. */
    long wallMillis() {
        return startMillis + millis();
    }

    /** Differs between two runs as soon as their events do. */
    long fingerprint() {
        return 31 * scheduled + nowNanos + random.nextLong();
    }

    /** How many events have been scheduled, which shows whether a node polls. */
    long eventCount() {
        return scheduled;
    }

    void at(long dueNanos, Runnable work) {
        events.add(new Event(Math.max(dueNanos, nowNanos), scheduled++, work));
    }

    void afterMillis(long millis, Runnable work) {
        at(nowNanos + millis * MILLI, work);
    }

    void runFor(long millis) {
        long end = nowNanos + millis * MILLI;
        while (!events.isEmpty() && events.element().dueNanos() <= end) {
            Event next = events.remove();
            nowNanos = Math.max(nowNanos, next.dueNanos());
            next.work().run();
        }
        nowNanos = end;
    }

    /**
     * Moves all clocks forward as if every machine had been suspended. The events that were due
     * meanwhile run late, in their order, and leases expire.
     */
    void skipTo(long millis) {
        nowNanos = Math.max(nowNanos, millis * MILLI);
    }

    /** Runs until the condition holds; returns false if the time is up first. */
    boolean runUntil(BooleanSupplier condition, long millisMax) {
        long end = millis() + millisMax;
        while (!condition.getAsBoolean()) {
            if (millis() >= end) {
                return false;
            }
            runFor(5);
        }
        return true;
    }

    SplittableRandom random() {
        return random;
    }

    boolean chance(double probability) {
        return random.nextDouble() < probability;
    }

    /** Both bounds are included. */
    int between(int low, int high) {
        return random.nextInt(low, high + 1);
    }

    <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** A duration around that one, and now and then twenty times as long. */
    long jitter(long nanos) {
        return random.nextLong(1, chance(0.02) ? 40 * nanos : 2 * nanos);
    }

    void note(String what) {
        note(() -> what);
    }

    void note(Supplier<String> what) {
        trace.ifPresent(out -> out.accept("%8.3f %s".formatted(nowNanos / 1e9, what.get())));
    }

    /** Records a broken promise; the run continues. */
    void fail(String what) {
        note("FAILED: " + what);
        failures.add("at %.3f s: %s".formatted(nowNanos / 1e9, what));
    }

    List<String> failures() {
        return List.copyOf(failures);
    }
}
