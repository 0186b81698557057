package io.walrus.bench.kafka;

import io.walrus.bench.kafka.KafkaRow.Workload;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Lets the systems take turns at a run that has the same size for all of them. They all get the
 * same number of runs to warm up, because the JIT compiler counts calls and not seconds.
 */
record Turns(KafkaOptions options, Workload workload, PrintStream progress) {
    interface Run {
        void on(Brokers brokers, boolean isMeasured) throws Exception;
    }

    /** Warms up for {@code --warmup} seconds per system on average, and then runs the rounds. */
    void take(List<Brokers> clusters, Run run) throws Exception {
        List<Brokers> order = new ArrayList<>(clusters);
        progress.println("warming up");
        long endNanos = System.nanoTime() + (long) (order.size() * options.warmupSeconds * 1e9);
        while (System.nanoTime() - endNanos < 0) {
            round(order, run, false);
        }
        for (int round = 0; round < options.rounds; round++) {
            round(order, run, true);
        }
    }

    private void round(List<Brokers> order, Run run, boolean isMeasured) throws Exception {
        for (Brokers brokers : order) {
            brokers.attempt(workload, () -> run.on(brokers, isMeasured), progress);
        }
        Collections.rotate(order, -1);
    }
}
