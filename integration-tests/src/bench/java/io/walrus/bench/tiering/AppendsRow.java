package io.walrus.bench.tiering;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.bench.BenchCluster;
import io.walrus.bench.Comparison;
import io.walrus.bench.Comparison.Figure;
import io.walrus.bench.Comparison.Side;
import io.walrus.bench.SteadyAppends;
import io.walrus.bench.machine.Machine;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Compares the latency of durable appends to a tiered topic on three nodes, with and without an
 * upload or a consumer of history.
 *
 * <p>The consumer and the store compete with the nodes for the processors. A consumer of local
 * history shows how much of its effect is due to the store.
 */
record AppendsRow(
        TieringBench options, BenchCluster cluster, DelayedStore store, Comparison results) {
    private static final int TURNS = 3;
    private static final String TOPIC = "foreground";
    private static final String UPLOADS = "uploads";
    private static final String COLD_READS = "offloaded reads";
    private static final String LOCAL_READS = "local reads";

    void run() throws Exception {
        results.nameSides("without", "during");
        new EventTopic(cluster, TOPIC, options.limit).tier();
        // Each node has uploaded one of these by the end of the warm-up.
        var warmUp =
                new EventTopic(cluster, "warm-up", options.limit).tier().fill(3, options.mib / 16);
        // Large objects take so few requests that the S3 client would be compiled during the
        // rounds.
        var smallObjects =
                new EventTopic(cluster, "small-objects", options.limit)
                        .tier()
                        .fill(10 * options.segments, 1);
        List<EventTopic> topics =
                IntStream.rangeClosed(0, options.rounds)
                        .mapToObj(
                                round ->
                                        new EventTopic(cluster, "events-" + round, options.limit)
                                                .fill(1, options.mib / 8))
                        .toList();
        for (EventTopic topic : topics) {
            topic.awaitPacked();
        }
        warmUp.awaitOffloaded();
        smallObjects.awaitOffloaded();
        EventTopic local = topics.get(0);
        try (var consumer = new ConsumerProcess(cluster, options);
                var appends = new SteadyAppends(cluster.vertx(), this::append)) {
            warmUpAppends();
            consumer.readFor(smallObjects, options.window.multipliedBy(10));
            consumer.readFor(warmUp, options.window.multipliedBy(5));
            consumer.readFor(local, options.window.multipliedBy(2));
            Machine.sync();
            for (int round = 1; round <= options.rounds; round++) {
                results.beginRound(round);
                EventTopic history = topics.get(round);
                record(UPLOADS, Side.SUBJECT, List.of(upload(appends, history)));
                // The nodes now delete the replicas, which is neither idleness nor the cost of
                // reads.
                Thread.sleep(options.window.toMillis());
                Machine.sync();
                takeTurns(appends, consumer, history, local);
            }
        }
    }

    /** At the measured rate, the JVMs would still be compiling after a minute. */
    private void warmUpAppends() {
        long startNanos = System.nanoTime();
        while (!BenchCluster.hasPassed(options.window.multipliedBy(10), startNanos)) {
            append(Buffer.buffer(new byte[100])).await();
        }
    }

    /** The idle p99 drifts within seconds, so each figure pools several windows. */
    private void takeTurns(
            SteadyAppends appends, ConsumerProcess consumer, EventTopic history, EventTopic local)
            throws Exception {
        List<double[]> idle = new ArrayList<>();
        List<double[]> coldReads = new ArrayList<>();
        List<double[]> localReads = new ArrayList<>();
        for (int turn = 0; turn < TURNS; turn++) {
            idle.add(idle(appends));
            coldReads.add(read(COLD_READS, appends, consumer, history));
            localReads.add(read(LOCAL_READS, appends, consumer, local));
        }
        record(COLD_READS, Side.SUBJECT, coldReads);
        record(LOCAL_READS, Side.SUBJECT, localReads);
        Stream.of(UPLOADS, COLD_READS, LOCAL_READS)
                .forEach(work -> record(work, Side.REFERENCE, idle));
    }

    private double[] idle(SteadyAppends appends) throws InterruptedException {
        long startNanos = System.nanoTime();
        Thread.sleep(options.window.toMillis() / 2);
        return appends.millisSince(startNanos);
    }

    /**
     * The window opens at the last poll without a request, so that idle time does not dilute it.
     */
    private double[] upload(SteadyAppends appends, EventTopic topic) throws Exception {
        long requests = store.requests();
        var startNanos = new AtomicLong(System.nanoTime());
        topic.tier();
        cluster.await(
                "the upload",
                options.limit,
                () -> {
                    long nowNanos = System.nanoTime();
                    if (store.requests() == requests) {
                        startNanos.set(nowNanos);
                    }
                    return topic.remoteMib() > 0;
                });
        double[] millis = appends.millisSince(startNanos.get());
        topic.awaitOffloaded();
        return millis;
    }

    private double[] read(
            String work, SteadyAppends appends, ConsumerProcess consumer, EventTopic topic)
            throws Exception {
        long requests = store.requests();
        long startNanos = System.nanoTime();
        double speed = consumer.readFor(topic, options.window.dividedBy(2));
        double[] millis = appends.millisSince(startNanos);
        store.awaitQuiet(cluster);
        results.add(new Figure(work + ": MiB/s"), Side.SUBJECT, speed);
        results.add(
                new Figure(work + ": requests"),
                Side.SUBJECT,
                (double) (store.requests() - requests));
        return millis;
    }

    private void record(String work, Side side, List<double[]> windows) {
        results.add(
                new Figure(work + ": p99, ms", work.equals(LOCAL_READS) ? Figure.ANY : 1.5),
                side,
                SteadyAppends.p99(windows));
        results.add(
                new Figure(work + ": appends"),
                side,
                windows.stream().mapToInt(millis -> millis.length).sum());
    }

    private Future<?> append(Buffer entry) {
        return cluster.send(client -> client.append(TOPIC, entry));
    }
}
