package io.walrus.bench.servers;

import io.walrus.bench.Comparison;
import java.util.ArrayList;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/**
 * Runs commands and plain appends on one topic at the same time, so that both meet the same change
 * of leader. A pause is the time between two successes of one kind, on any of its threads.
 */
final class CommandPauses {
    private static final int THREADS = 4;
    private static final int SECONDS_BEFORE = 1;
    private static final int SECONDS_AFTER = 3;

    /** The longest pause of each kind. */
    record Millis(double commands, double appends) {}

    private final Aggregates aggregates;
    private final Gaps commands = new Gaps();
    private final Gaps appends = new Gaps();
    private volatile boolean isOver;

    private CommandPauses(Aggregates aggregates) {
        this.aggregates = aggregates;
    }

    static Millis around(Comparison.Step change, Aggregates aggregates) throws Exception {
        return new CommandPauses(aggregates).measure(change);
    }

    private Millis measure(Comparison.Step change) throws Exception {
        var tasks = new ArrayList<Callable<Long>>();
        for (int thread = 0; thread < THREADS; thread++) {
            tasks.add(() -> repeat(aggregates::decide, commands));
            tasks.add(
                    () ->
                            repeat(
                                    key -> aggregates.topic().append(key, Aggregates.event(0)),
                                    appends));
        }
        tasks.add(() -> cause(change));
        CommandRuns.sumInParallel(tasks);
        return new Millis(commands.longestMillis(), appends.longestMillis());
    }

    private long cause(Comparison.Step change) throws Exception {
        try {
            TimeUnit.SECONDS.sleep(SECONDS_BEFORE);
            commands.reset();
            appends.reset();
            change.run();
            TimeUnit.SECONDS.sleep(SECONDS_AFTER);
            return 0;
        } finally {
            isOver = true;
        }
    }

    /** The last operation is awaited, so a pause counts whole however long it is. */
    private long repeat(Aggregates.OnKey work, Gaps gaps) throws Exception {
        while (!isOver) {
            work.run(aggregates.randomKey());
            gaps.succeeded();
        }
        return 0;
    }

    private static final class Gaps {
        private long lastNanos = System.nanoTime();
        private long longestNanos;

        synchronized void succeeded() {
            long now = System.nanoTime();
            longestNanos = Math.max(longestNanos, now - lastNanos);
            lastNanos = now;
        }

        synchronized void reset() {
            longestNanos = 0;
        }

        synchronized double longestMillis() {
            return longestNanos / 1e6;
        }
    }
}
