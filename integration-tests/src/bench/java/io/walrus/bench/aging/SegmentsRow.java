package io.walrus.bench.aging;

import io.walrus.bench.BenchCluster;
import io.walrus.bench.Comparison;
import io.walrus.bench.Comparison.Figure;
import io.walrus.bench.Comparison.Side;
import io.walrus.bench.Spread;
import io.walrus.bench.machine.Machine;
import io.walrus.client.WalrusClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Compares two clusters of three nodes that have sealed different numbers of segments.
 *
 * <p>A segment holds one plain entry of 64 bytes, so each append causes a real rollover. The
 * history is written without syncs, and the rounds use the default policy. Only one cluster runs at
 * a time, and each round restarts it and gives it the same warm-up. Otherwise the old cluster would
 * have the better compiled code.
 */
final class SegmentsRow {
    private static final Figure SEALED = new Figure("segments sealed");
    private static final Figure RATE = new Figure("rollovers per second");
    private static final Figure STREAMS = new Figure("stored segments per node after merging");
    private static final Figure AGED_HEAP =
            new Figure("live heap before any restart, MiB", 1.3, 128);
    private static final Figure HEAP = new Figure("live heap after a restart, MiB", 1.3, 128);
    private static final Figure READ_HEAP =
            new Figure("live heap after reading everything, MiB", Figure.ANY, 128);
    private static final Figure START = new Figure("restart of all nodes, until healthy, ms", 1.5);
    private static final Figure HEALTH = new Figure("health, ms", 1.5);
    private static final Figure CONSOLE = new Figure("the console's first page, ms", 1.5);
    private static final Figure ROLLOVER =
            new Figure("an append that waits for a rollover, ms", 1.5);
    private static final Figure FAILOVER = new Figure("failover of all partitions, ms", 1.5);
    private static final Figure RESTART = new Figure("restart of the killed node, ms", 1.5);

    private static final int NODES = 3;
    private static final int ENTRY_BYTES = 64;
    private static final int REPEATS = 30;

    /** Longer than the interval at which a node looks for segments to merge. */
    private static final Duration QUIET = Duration.ofSeconds(15);

    private static final List<String> FIRST_PAGE =
            List.of("/", "/api/v1/cluster/overview", "/api/v1/cluster/nodes", "/api/v1/health");

    private record Aged(Side side, BenchCluster cluster, NumberedTopic topic) {}

    private final AgingOptions options;
    private final Comparison results;

    SegmentsRow(AgingOptions options, Comparison results) {
        this.options = options;
        this.results = results;
    }

    void run() throws Exception {
        results.nameSides("young", "old");
        try (var young = new BenchCluster("segments-young", NODES, options.setup());
                var old = new BenchCluster("segments-old", NODES, options.setup())) {
            List<Aged> both = List.of(age(Side.REFERENCE, young), age(Side.SUBJECT, old));
            for (int round = 1; round <= options.rounds; round++) {
                results.beginRound(round);
                for (Side side : Side.inRound(round)) {
                    Aged aged = side.of(both);
                    results.attempt("round " + round, () -> measure(aged));
                    if (round == options.rounds) {
                        results.attempt("reading everything", () -> verify(aged));
                    }
                    aged.cluster().stop();
                }
            }
        }
    }

    private Aged age(Side side, BenchCluster cluster) throws Exception {
        cluster.set("WALRUS_SEGMENT_ENTRIES_MAX", "1");
        cluster.set("WALRUS_FSYNC", "none");
        cluster.start();
        results.note("the nodes are the processes " + cluster.processes());
        var aged =
                new Aged(
                        side,
                        cluster,
                        new NumberedTopic(cluster, "history", options.partitions, ENTRY_BYTES));
        results.attempt("writing", () -> write(aged));
        results.attempt("merging", () -> settle(aged));
        cluster.stop();
        cluster.set("WALRUS_FSYNC", "each");
        Machine.sync();
        return aged;
    }

    private void write(Aged aged) throws Exception {
        NumberedTopic topic = aged.topic();
        long startNanos = System.nanoTime();
        while (topic.entries() < aged.side().of(options.segments)
                && !BenchCluster.hasPassed(options.limit, startNanos)) {
            topic.appendToAll(1);
            results.noteSometimes(
                    () ->
                            "wrote %d segments; a node stores %d streams"
                                    .formatted(topic.entries(), streamsPerNode(aged)));
        }
        results.add(RATE, aged.side(), topic.entries() * 1e9 / (System.nanoTime() - startNanos));
    }

    /** Waits until the nodes have merged the old segments, and have deleted the inputs. */
    private void settle(Aged aged) throws Exception {
        Duration quiet = Collections.min(List.of(QUIET, options.settle));
        long startNanos = System.nanoTime();
        long changeNanos = startNanos;
        long last = streamsPerNode(aged);
        while (!BenchCluster.hasPassed(options.settle, startNanos)
                || !BenchCluster.hasPassed(quiet, changeNanos)) {
            if (BenchCluster.hasPassed(options.settle.plus(options.limit), startNanos)) {
                results.fail("merging had not ended at the time limit; raise --limit");
                break;
            }
            Thread.sleep(quiet.toMillis() / 3);
            long now = streamsPerNode(aged);
            if (now != last) {
                changeNanos = System.nanoTime();
                last = now;
            }
            results.noteSometimes(() -> "waiting for merging to end, at " + now + " streams");
        }
        long sealed = aged.topic().sealedSegments();
        int wanted = aged.side().of(options.segments);
        if (sealed < wanted) {
            results.fail(
                    "expected %d sealed segments, got %d; raise --limit".formatted(wanted, sealed));
        }
        results.add(SEALED, aged.side(), (double) sealed);
        results.add(STREAMS, aged.side(), (double) last);
        results.add(AGED_HEAP, aged.side(), aged.cluster().liveHeapMib());
    }

    /**
     * Each node has a stream for each segment in the metadata, and for each that awaits deletion.
     */
    private static long streamsPerNode(Aged aged) throws Exception {
        return aged.cluster().sum(BenchCluster.STREAMS) / NODES;
    }

    private void measure(Aged aged) throws Exception {
        Side side = aged.side();
        BenchCluster cluster = aged.cluster();
        results.add(START, side, millis(cluster::start));
        aged.topic().appendToAll(1);
        cluster.awaitHealthy();
        results.add(
                HEALTH,
                side,
                warmMedian(() -> millis(() -> cluster.call(WalrusClient::healthReport))));
        results.add(CONSOLE, side, warmMedian(() -> millis(() -> loadFirstPage(cluster))));
        var turn = new AtomicInteger();
        results.add(
                ROLLOVER,
                side,
                warmMedian(
                        () ->
                                rolloverMillis(
                                        aged.topic(),
                                        turn.getAndIncrement() % options.partitions)));
        results.add(HEAP, side, cluster.liveHeapMib());

        // Losing the metadata leader is the worst case, and is the same case on both sides.
        int victim = cluster.metadataLeader();
        cluster.kill(victim);
        results.add(FAILOVER, side, millis(() -> aged.topic().appendToAll(1)));
        results.add(RESTART, side, millis(() -> cluster.restart(victim)));
        cluster.awaitHealthy();
    }

    private static void loadFirstPage(BenchCluster cluster) throws Exception {
        for (String path : FIRST_PAGE) {
            cluster.retry(() -> cluster.probe(0).get(path));
        }
    }

    /** The first append fills the segment, so the second one has to wait for the next. */
    private static double rolloverMillis(NumberedTopic topic, int partition) throws Exception {
        topic.append(partition, 1).await();
        return millis(() -> topic.append(partition, 1).await());
    }

    private void verify(Aged aged) throws Exception {
        aged.topic().verify(results);
        results.add(READ_HEAP, aged.side(), aged.cluster().liveHeapMib());
    }

    /** Discards the first half of the measurements as a warm-up. */
    private static double warmMedian(Callable<Double> measurement) throws Exception {
        List<Double> values = new ArrayList<>();
        for (int i = 0; i < 2 * REPEATS; i++) {
            values.add(measurement.call());
        }
        return Spread.of(values.subList(REPEATS, values.size())).median();
    }

    private static double millis(Comparison.Step step) throws Exception {
        long startNanos = System.nanoTime();
        step.run();
        return (System.nanoTime() - startNanos) / 1e6;
    }
}
