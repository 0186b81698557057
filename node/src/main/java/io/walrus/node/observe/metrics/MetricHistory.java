package io.walrus.node.observe.metrics;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** The metrics of the last five minutes, one sample a second. The lock guards the list. */
public final class MetricHistory {

    static final int SAMPLES_MAX = 300;

    /**
     * Rates and latencies of one second.
     *
     * @param millis wall-clock time
     * @param entries acknowledged a second
     * @param bytes acknowledged a second
     * @param appendP50 in microseconds, as the other three; 0: nothing came
     */
    public record Sample(
            long millis,
            long entries,
            long bytes,
            long appendP50,
            long appendP99,
            long syncP50,
            long syncP99) {}

    private final NodeMetrics metrics;
    private final Deque<Sample> samples = new ArrayDeque<>();
    private long entries;
    private long bytes;

    public MetricHistory(NodeMetrics metrics) {
        this.metrics = metrics;
    }

    /** Adds a sample; call it once a second. */
    public synchronized Sample add(long wallMillis) {
        LatencyCounts.Window append = metrics.appendTimes().window();
        LatencyCounts.Window sync = metrics.syncTimes().window();
        var sample =
                new Sample(
                        wallMillis,
                        metrics.entries() - entries,
                        metrics.bytes() - bytes,
                        append.perMille(500) / 1_000,
                        append.perMille(990) / 1_000,
                        sync.perMille(500) / 1_000,
                        sync.perMille(990) / 1_000);
        entries += sample.entries();
        bytes += sample.bytes();
        samples.addLast(sample);
        if (samples.size() > SAMPLES_MAX) {
            samples.removeFirst();
        }
        return sample;
    }

    public synchronized List<Sample> samples() {
        return List.copyOf(samples);
    }
}
