package io.walrus.bench.child;

import io.walrus.bench.engine.Engines;
import io.walrus.bench.engine.LogEngine;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Reads what an earlier child left once, with a thread for each topic. */
final class PassRun {
    private final Task task;

    PassRun(Task task) {
        this.task = task;
    }

    Findings run() throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(task.topics());
        try (LogEngine engine = Engines.open(task.engine(), task.setup())) {
            long start = System.nanoTime();
            List<Future<Long>> passes = new ArrayList<>();
            for (int i = 0; i < task.topics(); i++) {
                int topic = i;
                passes.add(threads.submit(() -> engine.scan(topic, payload -> {})));
            }
            long entries = 0;
            for (Future<Long> pass : passes) {
                entries += pass.get();
            }
            double seconds = (System.nanoTime() - start) / 1e9;
            long expected = task.topics() * Filler.entriesPerTopic(task);
            if (entries != expected) {
                throw new IllegalStateException(
                        "a pass saw " + entries + " entries of " + expected);
            }
            return new Findings().put("rate", entries / seconds);
        } finally {
            threads.shutdown();
        }
    }
}
