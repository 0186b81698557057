package io.walrus.bench.child;

import io.walrus.bench.engine.AppendWindow;
import io.walrus.bench.engine.Engines;
import io.walrus.bench.engine.Ledger;
import io.walrus.bench.engine.LogEngine;
import io.walrus.bench.engine.Payloads;
import java.io.IOException;

/**
 * One thread keeps appends of one size in flight on one topic. It waits for the oldest, and then
 * sends the next. Unlike {@link PipelinedRun}, it adds no callback or queue of its own, which would
 * cost as much as a small append.
 */
final class WindowRun {
    /** Reading the clock for every append would be a large part of its cost. */
    private static final int TIMED_EVERY = 64;

    private final Task task;
    private final Payloads payloads;
    private final Ledger ledger;
    private final Meter meter = new Meter(1);
    private final Latencies latencies = new Latencies(1);

    WindowRun(Task task) {
        this.task = task;
        this.payloads = new Payloads(task.seed(), task.entryBytes(), task.entryBytes());
        this.ledger = new Ledger(1, payloads);
    }

    Findings run() throws Exception {
        var findings = new Findings();
        try (LogEngine engine = Engines.open(task.engine(), task.setup())) {
            AppendWindow window = engine.window(0, task.inFlight());
            meter.start("driver", () -> drive(window, task.inFlight()));
            meter.measure(task, task.bytesMax() / task.entryBytes()).into(findings);
        }
        latencies.into(findings);
        Proof.allThere(task, ledger, findings);
        return findings;
    }

    private void drive(AppendWindow window, int size) throws IOException {
        var sentNanos = new long[size];
        long sent = 0;
        long acknowledged = 0;
        do {
            while (sent - acknowledged < size && !meter.stopped()) {
                if (sent % TIMED_EVERY == 0) {
                    sentNanos[(int) (sent % size)] = System.nanoTime();
                }
                window.send(sent, payloads.at(0, sent));
                sent++;
            }
            if (acknowledged < sent) {
                window.await(acknowledged);
                if (acknowledged % TIMED_EVERY == 0 && meter.measuring()) {
                    latencies.record(0, System.nanoTime() - sentNanos[(int) (acknowledged % size)]);
                }
                meter.count(0, ++acknowledged);
            }
        } while (acknowledged < sent || !meter.stopped());
        ledger.acknowledged(0, acknowledged);
    }
}
