package io.walrus.bench.aging;

import io.walrus.bench.BenchCluster;
import io.walrus.bench.Comparison;
import io.walrus.bench.Comparison.Figure;
import io.walrus.bench.Comparison.Side;
import java.time.Duration;

/**
 * Compares the live heaps of two single nodes with different amounts of sealed data. Each gets
 * random entries of 1 KiB in four partitions, without syncs, in segments of the default size.
 */
final class IdleRow {
    private static final Figure WRITTEN = new Figure("live heap after writing, MiB", 1.1);
    private static final Figure READ = new Figure("live heap after reading everything, MiB", 1.1);
    private static final Figure RESTARTED = new Figure("live heap after a restart, MiB", 1.1);

    private static final int PARTITIONS = 4;
    private static final int ENTRY_BYTES = 1024;

    /** The time that a node gets to release the buffers of finished requests. */
    private static final Duration IDLE = Duration.ofSeconds(5);

    private final AgingOptions options;
    private final Comparison results;

    IdleRow(AgingOptions options, Comparison results) {
        this.options = options;
        this.results = results;
    }

    void run() throws Exception {
        results.nameSides(options.dataMib.get(0) + " MiB", options.dataMib.get(1) + " MiB");
        for (Side side : Side.values()) {
            int mib = side.of(options.dataMib);
            try (var node = new BenchCluster("idle-data-" + mib, 1, options.setup())) {
                node.set("WALRUS_FSYNC", "none");
                node.start();
                var topic = new NumberedTopic(node, "archive", PARTITIONS, ENTRY_BYTES);
                topic.fill(mib, results);
                results.add(WRITTEN, side, idleHeapMib(node));
                topic.verify(results);
                results.add(READ, side, idleHeapMib(node));
                node.stop();
                node.start();
                results.add(RESTARTED, side, idleHeapMib(node));
            }
        }
    }

    private double idleHeapMib(BenchCluster node) throws Exception {
        Thread.sleep(Math.min(IDLE.toMillis(), options.settle.toMillis()));
        node.awaitCompression();
        return node.liveHeapMib();
    }
}
