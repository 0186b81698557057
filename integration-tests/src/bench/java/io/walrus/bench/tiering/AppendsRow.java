package io.walrus.bench.tiering;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.bench.BenchCluster;
import io.walrus.bench.Comparison;
import io.walrus.bench.Comparison.Figure;
import io.walrus.bench.Comparison.Side;
import io.walrus.bench.SteadyAppends;
import io.walrus.bench.machine.IdlePriority;
import io.walrus.bench.machine.Machine;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Compares the latency of durable appends to a tiered topic on three nodes, with and without an
 * upload or a consumer of history.
 *
 * <p>The consumer and the store get all processor time that the nodes leave. A consumer of local
 * history shows how much of its effect is due to the store.
 */
record AppendsRow(
        TieringBench options, BenchCluster cluster, DelayedStore store, Comparison results) {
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
        EventTopic local = topics.get(0);
        try (var consumer = new ConsumerProcess(cluster, options);
                var appends = new SteadyAppends(cluster.vertx(), this::append)) {
            warmUpAppends();
            consumer.readFor(warmUp, options.window.multipliedBy(5));
            consumer.readFor(local, options.window.multipliedBy(2));
            IdlePriority.setForCompilers();
            IdlePriority.set(consumer.pid(), thread -> true);
            IdlePriority.set(store.serverPid(), thread -> true);
            Machine.sync();
            for (int round = 1; round <= options.rounds; round++) {
                results.beginRound(round);
                EventTopic history = topics.get(round);
                for (Side side : Side.inRound(round)) {
                    if (side == Side.REFERENCE) {
                        idle(appends, local);
                    } else {
                        upload(appends, history);
                        read(COLD_READS, appends, consumer, history);
                        read(LOCAL_READS, appends, consumer, local);
                    }
                }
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

    /** This window has the same polls as that of an upload. */
    private void idle(SteadyAppends appends, EventTopic local) throws Exception {
        long startNanos = System.nanoTime();
        cluster.await(
                "the window",
                options.limit.plus(options.window),
                () -> local.remoteMib() == 0 && BenchCluster.hasPassed(options.window, startNanos));
        double[] millis = appends.millisSince(startNanos);
        Stream.of(UPLOADS, COLD_READS, LOCAL_READS)
                .forEach(work -> record(work, Side.REFERENCE, millis));
    }

    /**
     * The window opens at the last poll without a request, so that idle time does not dilute it.
     */
    private void upload(SteadyAppends appends, EventTopic topic) throws Exception {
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
        record(UPLOADS, Side.SUBJECT, appends.millisSince(startNanos.get()));
        topic.awaitOffloaded();
        Machine.sync();
    }

    private void read(
            String work, SteadyAppends appends, ConsumerProcess consumer, EventTopic topic)
            throws Exception {
        long requests = store.requests();
        long startNanos = System.nanoTime();
        double speed = consumer.readFor(topic, options.window);
        record(work, Side.SUBJECT, appends.millisSince(startNanos));
        store.awaitQuiet(cluster);
        results.add(new Figure(work + ": MiB/s"), Side.SUBJECT, speed);
        results.add(
                new Figure(work + ": requests"),
                Side.SUBJECT,
                (double) (store.requests() - requests));
    }

    private void record(String work, Side side, double[] millis) {
        results.add(
                new Figure(work + ": p99, ms", work.equals(LOCAL_READS) ? Figure.ANY : 1.5),
                side,
                SteadyAppends.p99(List.of(millis)));
        results.add(new Figure(work + ": appends in the window"), side, millis.length);
    }

    private Future<?> append(Buffer entry) {
        return cluster.send(client -> client.append(TOPIC, entry));
    }
}
