package io.walrus.bench.aging;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.Place;
import io.walrus.protocol.Partition;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Appends 100 bytes every 2 ms, in turn to each partition of a topic, and records the latencies. It
 * does not wait for replies, so a stall counts for every append that it delays.
 */
final class SteadyAppends implements AutoCloseable {
    private static final String TOPIC = "foreground";
    private static final int PARTITIONS = 3;
    private static final int INTERVAL_MILLIS = 2;
    private static final int ENTRY_BYTES = 100;

    private record Sent(long atNanos, Future<Double> latencyMillis) {}

    private final AgingCluster cluster;
    private final Queue<Sent> sent = new ConcurrentLinkedQueue<>();
    private final long timer;
    private int turn;

    SteadyAppends(AgingCluster cluster) {
        this.cluster = cluster;
        cluster.call(client -> client.setPartitions(TOPIC, PARTITIONS));
        this.timer = cluster.vertx().setPeriodic(INTERVAL_MILLIS, tick -> append());
    }

    private void append() {
        String partition = new Partition(TOPIC, turn++ % PARTITIONS).name();
        long nowNanos = System.nanoTime();
        Future<Place> reply =
                cluster.send(
                        client -> client.append(partition, Buffer.buffer(new byte[ENTRY_BYTES])));
        sent.add(new Sent(nowNanos, reply.map(place -> (System.nanoTime() - nowNanos) / 1e6)));
    }

    /**
     * Waits for the appends that were sent between then and now, and returns their sorted
     * latencies.
     */
    double[] millisSince(long startNanos) {
        return List.copyOf(sent).stream()
                .filter(append -> append.atNanos() - startNanos >= 0)
                .mapToDouble(append -> append.latencyMillis().await())
                .sorted()
                .toArray();
    }

    @Override
    public void close() {
        cluster.vertx().cancelTimer(timer);
    }
}
