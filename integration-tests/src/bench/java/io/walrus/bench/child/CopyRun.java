package io.walrus.bench.child;

import io.walrus.bench.engine.CheckedCopy;
import io.walrus.bench.engine.Engines;
import io.walrus.bench.engine.LogEngine;

/** Fills one topic as {@link ScanRun} does, and then copies its files again and again. */
final class CopyRun {
    private final Task task;
    private final Meter meter = new Meter(1);

    CopyRun(Task task) {
        this.task = task;
    }

    Findings run() throws Exception {
        var findings = new Findings();
        var filler = new Filler(task);
        try (LogEngine engine = Engines.open(task.engine(), task.setup())) {
            filler.fill(engine);
        }
        Proof.allThere(task, filler.ledger(), findings);
        var copy = new CheckedCopy(task.setup());
        meter.start("copy", () -> copy(copy, filler.ledger().total()));
        meter.measure(task, Long.MAX_VALUE).into(findings);
        return findings;
    }

    private void copy(CheckedCopy copy, long entries) {
        for (long done = 0; !meter.stopped(); done += entries) {
            long before = done;
            copy.pass(fraction -> meter.count(0, before + (long) (fraction * entries)));
        }
    }
}
