package io.walrus.cli.load;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/** The results of a benchmark run: entry counts, and the latencies of the answered requests. */
public final class LoadReport {

    private final long entries;
    private final long bytes;
    private final long failures;
    private final long nanos;
    private final Histogram latencies;
    private final Throwable lastFailure;

    private LoadReport(List<SessionVerticle> sessions) {
        entries = sessions.stream().mapToLong(SessionVerticle::entries).sum();
        bytes = sessions.stream().mapToLong(SessionVerticle::bytes).sum();
        failures = sessions.stream().mapToLong(SessionVerticle::failures).sum();
        long start = sessions.get(0).startNanos();
        nanos =
                sessions.stream()
                        .mapToLong(session -> session.lastAnswerNanos() - start)
                        .max()
                        .orElse(0);
        latencies = new Histogram(sessions.get(0).latencies());
        latencies.reset();
        sessions.forEach(session -> latencies.add(session.latencies()));
        lastFailure =
                sessions.stream()
                        .map(SessionVerticle::lastFailure)
                        .filter(Objects::nonNull)
                        .findFirst()
                        .orElse(null);
    }

    static LoadReport of(List<SessionVerticle> sessions) {
        return new LoadReport(sessions);
    }

    /** Returns the number of entries that were appended or consumed. */
    public long entries() {
        return entries;
    }

    /** Returns the total payload size of those entries, in bytes. */
    public long bytes() {
        return bytes;
    }

    /** Returns the number of failed requests. */
    public long failures() {
        return failures;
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
        return latencies.getValueAtPercentile(percentile)
                / (double) TimeUnit.MILLISECONDS.toNanos(1);
    }

    /** Returns a histogram of the latencies of all answered requests, shortest first. */
    public List<LatencyBucket> latencies() {
        return LatencyBucket.of(latencies);
    }

    /** Returns the cause of one of the failures, if any request failed. */
    public Optional<Throwable> lastFailure() {
        return Optional.ofNullable(lastFailure);
    }
}
