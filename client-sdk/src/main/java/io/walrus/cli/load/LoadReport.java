package io.walrus.cli.load;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * The results of a benchmark run, or of one of its clients.
 *
 * @param entries the number of entries that were appended or consumed
 * @param bytes the total payload size of those entries
 * @param failures the number of failed requests
 * @param histogram the latencies of the answered requests, in nanoseconds
 * @param lastFailure the cause of one of the failures, if any request failed
 */
public record LoadReport(
        long entries,
        long bytes,
        long failures,
        long startNanos,
        long nanos,
        Histogram histogram,
        Optional<Throwable> lastFailure) {

    static LoadReport sum(List<LoadReport> clients) {
        long start = clients.get(0).startNanos;
        var histogram = new Histogram(clients.get(0).histogram);
        clients.forEach(client -> histogram.add(client.histogram));
        return new LoadReport(
                clients.stream().mapToLong(LoadReport::entries).sum(),
                clients.stream().mapToLong(LoadReport::bytes).sum(),
                clients.stream().mapToLong(LoadReport::failures).sum(),
                start,
                clients.stream()
                        .mapToLong(one -> one.startNanos + one.nanos - start)
                        .max()
                        .orElse(0),
                histogram,
                clients.stream().flatMap(client -> client.lastFailure.stream()).findFirst());
    }

    /** Returns the time from the first request to the last reply, in seconds. */
    public double seconds() {
        return nanos / (double) TimeUnit.SECONDS.toNanos(1);
    }

    /** Returns the number of entries per second. */
    public double rate() {
        return nanos <= 0 ? 0 : entries / seconds();
    }

    /** Returns the latency at the given percentile, in milliseconds. */
    public double millisAt(double percentile) {
        return histogram.getValueAtPercentile(percentile)
                / (double) TimeUnit.MILLISECONDS.toNanos(1);
    }

    /** Returns a histogram of the latencies of all answered requests, shortest first. */
    public List<LatencyBucket> latencies() {
        return LatencyBucket.of(histogram);
    }
}
