package io.walrus.bench.aging;

import io.vertx.core.json.JsonObject;
import io.walrus.bench.BenchCluster;
import io.walrus.bench.Comparison;
import io.walrus.bench.Comparison.Figure;
import io.walrus.bench.Comparison.Side;
import io.walrus.bench.SteadyAppends;
import io.walrus.bench.machine.Machine;
import io.walrus.protocol.Command;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import io.walrus.report.ReportJson;
import io.walrus.report.ScrubReport;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Compares the latency of durable, replicated appends with and without background work.
 *
 * <p>The harness polls the progress of that work. The window opens at the last poll that shows
 * none, and closes when the work ends, so that idle time does not dilute the result. The window
 * without work has the same polls.
 */
final class BackgroundRow {
    private static final int NODES = 3;
    private static final int ENTRY_BYTES = 1024;

    /** Nodes do not merge this few segments of a partition, so each is deleted separately. */
    private static final int SEGMENTS_PER_PARTITION = 15;

    private static final int APPENDS_MIN = 100;
    private static final long LEAD_IN_MILLIS = 1_000;
    private static final Duration START_LIMIT = Duration.ofMinutes(1);

    /**
     * Background work that is ready to start.
     *
     * @param unit what {@code done} counts
     * @param done how much of the work a node has done, on average
     */
    private record Work(
            String name,
            String unit,
            Comparison.Step start,
            Callable<Double> done,
            Callable<Boolean> hasEnded) {}

    private final AgingOptions options;
    private final Comparison results;

    BackgroundRow(AgingOptions options, Comparison results) {
        this.options = options;
        this.results = results;
    }

    void run() throws Exception {
        results.nameSides("without", "during");
        try (var cluster = new BenchCluster("background", NODES, options.setup())) {
            cluster.start();
            var archive = new NumberedTopic(cluster, "archive", NODES, ENTRY_BYTES);
            archive.fill(options.scrubbedMib, results);
            warmUp(cluster);
            compare(cluster, () -> prepareScrub(cluster));
            compare(cluster, () -> prepareDeletion(cluster));
            archive.verify(results);
        }
    }

    private void warmUp(BenchCluster cluster) throws Exception {
        try (var appends = steadyAppends(cluster)) {
            long startNanos = System.nanoTime();
            Duration time = options.window;
            cluster.await(
                    "the warm-up",
                    time.plus(START_LIMIT),
                    () ->
                            cluster.sum(BenchCluster.STREAMS) > 0
                                    && BenchCluster.hasPassed(time, startNanos));
            results.note("warmed up with " + appends.millisSince(startNanos).length + " appends");
        }
    }

    /** Until the pass has started, the nodes report the previous one. */
    private static Work prepareScrub(BenchCluster cluster) {
        var hasStarted = new AtomicBoolean();
        return new Work(
                "scrub",
                "MiB",
                () -> {
                    scrubs(cluster, true);
                    hasStarted.set(true);
                },
                () -> hasStarted.get() ? scrubbedMibPerNode(cluster) : 0,
                () -> scrubs(cluster, false).stream().allMatch(node -> node.running().isEmpty()));
    }

    private static double scrubbedMibPerNode(BenchCluster cluster) throws Exception {
        long bytes =
                scrubs(cluster, false).stream()
                        .flatMap(node -> node.latest().stream())
                        .mapToLong(ScrubReport.Pass::bytes)
                        .sum();
        return bytes / (double) (NODES << 20);
    }

    /** Sends the request of {@code walrus cluster scrub} until all nodes answer it. */
    private static List<ScrubReport.Node> scrubs(BenchCluster cluster, boolean starts)
            throws Exception {
        return cluster.retry(
                () -> {
                    var reply = (Reply.Json) cluster.ask(new Command.Scrub(starts)).await();
                    var report = ReportJson.read(new JsonObject(reply.text()), ScrubReport.class);
                    if (report.nodes().stream().anyMatch(node -> node.problem().isPresent())) {
                        throw new IOException("expected all nodes to answer, got " + report);
                    }
                    return report.nodes();
                });
    }

    /** Writes segments, and returns the work of removing them through a retention rule. */
    private Work prepareDeletion(BenchCluster cluster) throws Exception {
        String name = "expiring";
        int partitions = Math.max(1, options.deletedSegments / SEGMENTS_PER_PARTITION);
        var topic = new NumberedTopic(cluster, name, partitions, ENTRY_BYTES);
        cluster.call(client -> client.setRetention(name, Retention.EVERYTHING));
        for (int i = 0; i < SEGMENTS_PER_PARTITION; i++) {
            topic.appendToAll(16);
            topic.roll();
        }
        cluster.awaitHealthy();
        cluster.awaitCompression();
        Machine.sync();
        long streams = cluster.sum(BenchCluster.STREAMS);
        Callable<Double> deleted =
                () -> (streams - cluster.sum(BenchCluster.STREAMS)) / (double) NODES;
        return new Work(
                "deletion",
                "segments",
                () ->
                        cluster.call(
                                client -> client.setRetention(name, new Retention(1, 0, 0, false))),
                deleted,
                // The foreground topic may have gained a few streams meanwhile.
                () -> deleted.call() >= 0.98 * partitions * SEGMENTS_PER_PARTITION);
    }

    private void compare(BenchCluster cluster, Callable<Work> preparation) {
        for (int round = 1; round <= options.rounds; round++) {
            results.beginRound(round);
            List<Side> sides = Side.inRound(round);
            results.attempt(
                    "round " + round,
                    () -> {
                        Work work = preparation.call();
                        for (Side side : sides) {
                            measure(cluster, work, side);
                            Machine.sync();
                        }
                    });
        }
    }

    private void measure(BenchCluster cluster, Work work, Side side) throws Exception {
        try (var appends = steadyAppends(cluster)) {
            Thread.sleep(LEAD_IN_MILLIS);
            boolean isWorking = side == Side.SUBJECT;
            double doneBefore = work.done().call();
            long startNanos = isWorking ? start(cluster, work, doneBefore) : System.nanoTime();
            cluster.await(
                    "the window",
                    options.window.plus(options.limit),
                    () -> {
                        boolean hasEnded = work.hasEnded().call();
                        return isWorking
                                ? hasEnded
                                : BenchCluster.hasPassed(options.window, startNanos);
                    });
            double[] millis = appends.millisSince(startNanos);
            double done = work.done().call() - doneBefore;
            if (millis.length < APPENDS_MIN) {
                results.fail(
                        "expected at least %d appends during the %s, got %d; give it more work"
                                .formatted(APPENDS_MIN, work.name(), millis.length));
                return;
            }
            results.add(
                    new Figure(work.name() + ": p99, ms", 1.5),
                    side,
                    millis[millis.length * 99 / 100]);
            results.add(new Figure(work.name() + ": maximum, ms"), side, millis[millis.length - 1]);
            results.add(new Figure(work.name() + ": p50, ms"), side, millis[millis.length / 2]);
            results.add(new Figure(work.name() + ": appends in the window"), side, millis.length);
            results.add(
                    new Figure(work.name() + ": " + work.unit() + " per node in the window"),
                    side,
                    done);
        }
    }

    /** Starts the work, and returns the last time at which it had made no progress. */
    private static long start(BenchCluster cluster, Work work, double doneBefore) throws Exception {
        var idleNanos = new AtomicLong(System.nanoTime());
        work.start().run();
        cluster.await(
                "the " + work.name() + " to begin",
                START_LIMIT,
                () -> {
                    long nowNanos = System.nanoTime();
                    boolean hasBegun = work.done().call() > doneBefore;
                    if (!hasBegun) {
                        idleNanos.set(nowNanos);
                    }
                    return hasBegun;
                });
        return idleNanos.get();
    }

    /** Appends in turn to each partition of a topic. */
    private static SteadyAppends steadyAppends(BenchCluster cluster) {
        String topic = "foreground";
        int partitions = 3;
        cluster.call(client -> client.setPartitions(topic, partitions));
        var turn = new AtomicInteger();
        return new SteadyAppends(
                cluster.vertx(),
                entry -> {
                    String name = new Partition(topic, turn.getAndIncrement() % partitions).name();
                    return cluster.send(client -> client.append(name, entry));
                });
    }
}
