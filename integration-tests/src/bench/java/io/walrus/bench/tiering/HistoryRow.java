package io.walrus.bench.tiering;

import io.walrus.bench.BenchCluster;
import io.walrus.bench.Comparison;
import io.walrus.bench.Comparison.Figure;
import io.walrus.bench.Comparison.Side;
import io.walrus.bench.machine.Machine;
import io.walrus.bench.wire.Peers;
import java.io.IOException;
import java.util.List;
import java.util.Random;

/**
 * Measures three nodes with some offloaded segments, and again with ten times as many. A topic that
 * stays local stands for the recent entries, which a new node must copy.
 */
record HistoryRow(
        TieringBench options, BenchCluster cluster, DelayedStore store, Comparison results) {
    private static final int NODES = 3;
    private static final int REPLACED = NODES - 1;

    private interface Measurement {
        void run(Side side) throws Exception;
    }

    /** Measures only the disk space, on nodes that are never replaced. */
    void runDisk() throws Exception {
        grow(recent(), this::measureDisk);
    }

    void run() throws Exception {
        EventTopic recent = recent();
        EventTopic history = grow(recent, this::measureReplacements);

        // Nothing has read this history, so no manifest or index is cached yet.
        try (var consumer = new EventConsumer(cluster, options)) {
            consumer.readAll(recent);
            var random = new Random(1);
            for (int seek = 0; seek < 3 * options.rounds; seek++) {
                store.awaitQuiet(cluster);
                consumer.seek(history, random.nextLong(history.count()), store, results);
            }
            results.add(
                    new Figure("one consumer of these small objects, MiB/s"),
                    Side.SUBJECT,
                    consumer.readFor(history, options.window));
        }
    }

    private EventTopic recent() {
        return new EventTopic(cluster, "recent", options.limit).fill(1, options.segments);
    }

    private EventTopic grow(EventTopic recent, Measurement measurement) throws Exception {
        results.nameSides(options.segments + " segments", 10 * options.segments + " segments");
        var history = new EventTopic(cluster, "history", options.limit).tier();
        history.fill(options.segments, 1).awaitOffloaded();
        recent.awaitPacked();
        measurement.run(Side.REFERENCE);
        history.fill(9 * options.segments, 1).awaitOffloaded();
        measurement.run(Side.SUBJECT);
        return history;
    }

    private void measureReplacements(Side side) throws Exception {
        for (int round = 1; round <= options.rounds; round++) {
            results.beginRound(round);
            results.add(new Figure("replacing a node, s", 1.2), side, replacementSeconds());
        }
        results.add(new Figure("live heap, MiB", 1.2), side, cluster.liveHeapMib());
    }

    private void measureDisk(Side side) throws Exception {
        // The nodes delete dropped replicas in the background.
        Thread.sleep(3 * options.window.toMillis());
        results.add(new Figure("local disk, MiB", 1.2), side, diskMib());
        // The journal grows up to a fixed limit, and the Raft log until each snapshot.
        results.add(new Figure("without the journal, MiB"), side, diskMib("journal"));
        results.add(
                new Figure("without the metadata too, MiB"), side, diskMib("journal", "metadata"));
    }

    private double diskMib(String... excludedNames) throws IOException {
        long bytes = 0;
        for (int node = 0; node < NODES; node++) {
            bytes = Math.max(bytes, Machine.diskBytes(cluster.dataDir(node), excludedNames));
        }
        return bytes / EventTopic.MIB;
    }

    /** Returns the time from starting a node without its files until it has all its replicas. */
    private double replacementSeconds() throws Exception {
        cluster.awaitHealthy();
        cluster.kill(REPLACED);
        Peers.end(List.of(), cluster.dataDir(REPLACED));
        long startNanos = System.nanoTime();
        cluster.restart(REPLACED);
        cluster.await(
                "the replicas",
                options.limit,
                () -> cluster.sum("walrus_segments_underreplicated") == 0);
        cluster.awaitHealthy();
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
