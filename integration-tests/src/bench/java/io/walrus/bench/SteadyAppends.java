package io.walrus.bench;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;

/**
 * Appends 100 bytes every 2 ms, and records the latencies. It does not wait for replies, so a stall
 * counts for every append that it delays.
 */
public final class SteadyAppends implements AutoCloseable {

    private static final int INTERVAL_MILLIS = 2;
    private static final int ENTRY_BYTES = 100;

    private record Sent(long atNanos, Future<Double> latencyMillis) {}

    private final Vertx vertx;
    private final Function<Buffer, Future<?>> send;
    private final Queue<Sent> sent = new ConcurrentLinkedQueue<>();
    private final long timer;

    public SteadyAppends(Vertx vertx, Function<Buffer, Future<?>> send) {
        this.vertx = vertx;
        this.send = send;
        this.timer = vertx.setPeriodic(INTERVAL_MILLIS, tick -> append());
    }

    private void append() {

        long nowNanos = System.nanoTime();
        Future<?> reply = send.apply(Buffer.buffer(new byte[ENTRY_BYTES]));
        sent.add(new Sent(nowNanos, reply.map(place -> (System.nanoTime() - nowNanos) / 1e6)));
    }

    /**
     * Waits for the appends that were sent between then and now, and returns their sorted
     * latencies. Earlier appends are forgotten.
     */
    public double[] millisSince(long startNanos) {
        sent.removeIf(
                append -> append.atNanos() - startNanos < 0 && append.latencyMillis().succeeded());
        return List.copyOf(sent).stream()
                .filter(append -> append.atNanos() - startNanos >= 0)
                .mapToDouble(append -> append.latencyMillis().await())
                .sorted()
                .toArray();
    }

    /** Returns the 99th percentile of all latencies in these windows. */
    public static double p99(List<double[]> windows) {
        double[] millis = windows.stream().flatMapToDouble(Arrays::stream).sorted().toArray();
        return millis[millis.length * 99 / 100];
    }

    @Override
    public void close() {
        vertx.cancelTimer(timer);
    }
}
