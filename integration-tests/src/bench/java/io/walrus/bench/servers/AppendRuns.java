package io.walrus.bench.servers;

import java.io.IOException;
import org.HdrHistogram.Histogram;

/** Runs of one producer on one connection. */
final class AppendRuns {
    static final int ENTRY_BYTES = 100;
    private static final double MICROS = 1_000;

    private AppendRuns() {}

    static double[] oneInFlight(LogServer server, String log, Span span) throws IOException {
        try (LogConnection connection = server.connect()) {
            Appender appender = connection.appender(log, ENTRY_BYTES);
            Histogram times = new Histogram(3);
            Span.Clock clock = span.start();
            long sent = 0;
            for (long now = System.nanoTime(); now - clock.endNanos() < 0; ) {
                appender.append(sent++);
                appender.flush();
                appender.acknowledged();
                long answered = System.nanoTime();
                if (clock.counts(now)) {
                    times.recordValue(answered - now);
                }
                now = answered;
            }
            check(connection, log, sent);
            return micros(times);
        }
    }

    static double[] micros(Histogram times) {
        return new double[] {
            times.getValueAtPercentile(50) / MICROS,
            times.getValueAtPercentile(99) / MICROS,
            times.getValueAtPercentile(99.9) / MICROS,
            times.getMaxValue() / MICROS
        };
    }

    /** An acknowledgement counts only if the entry is there. */
    static void check(LogConnection connection, String log, long expected) throws IOException {
        long found = connection.count(log);
        if (found != expected) {
            throw new IOException("the server acknowledged " + expected + " entries and has " + found);
        }
    }

    /** Sends again when a half of what may be in flight is answered, since each server likes to get many at a time. */
    static double[] pipelined(LogServer server, String log, Span span) throws IOException {
        try (LogConnection connection = server.connect()) {
            Appender appender = connection.appender(log, ENTRY_BYTES);
            Span.Clock clock = span.start();
            long sent = 0;
            long answered = 0;
            long measured = 0;
            boolean isOver = false;
            while (!isOver) {
                isOver = System.nanoTime() - clock.endNanos() >= 0;
                sent = isOver ? sent : refill(appender, sent, answered + server.sizes().inFlight());
                long left = isOver ? 0 : server.sizes().inFlight() / 2;
                while (sent - answered > left) {
                    int came = appender.acknowledged();
                    answered += came;
                    measured += clock.counts(System.nanoTime()) ? came : 0;
                }
            }
            check(connection, log, sent);
            return new double[] {measured / span.seconds()};
        }
    }

    /** Sends up to that number, all in one go. */
    private static long refill(Appender appender, long sent, long until) throws IOException {
        long next = sent;
        while (next < until) {
            appender.append(next++);
        }
        appender.flush();
        return next;
    }

    /** Appends that many entries. */
    static void fill(LogServer server, String log, int entryBytes, long count) throws IOException {
        try (LogConnection connection = server.connect()) {
            Appender appender = connection.appender(log, entryBytes);
            long sent = 0;
            for (long answered = 0; answered < count; answered += appender.acknowledged()) {
                sent = refill(appender, sent, Math.min(count, answered + server.sizes().inFlight()));
            }
            check(connection, log, count);
        }
    }
}
