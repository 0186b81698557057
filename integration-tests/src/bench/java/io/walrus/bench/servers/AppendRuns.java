package io.walrus.bench.servers;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/** Runs in which producers append, each on its own connection. */
final class AppendRuns {
    static final int ENTRY_BYTES = 100;
    private static final int CONNECTIONS = 10;
    private static final int IN_FLIGHT_EACH = 100;
    private static final int LARGE_ENTRY_BYTES = 1024;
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
            throw new IOException(
                    "the server acknowledged " + expected + " entries and has " + found);
        }
    }

    static double[] pipelined(LogServer server, String log, Span span) throws IOException {
        return new double[] {
            pipeline(server, log, ENTRY_BYTES, server.sizes().inFlight(), span.start())
                    / span.seconds()
        };
    }

    /** Appends one entry at a time, while this many other processes compete for the processors. */
    static double[] onBusyHost(LogServer server, String log, Span span, int processes)
            throws IOException {
        List<Process> spinners = new ArrayList<>();
        try {
            // A busy warm-up would have too few requests for the JVM to compile their code.
            while (!span.isWarmUp() && spinners.size() < processes) {
                // The loop also ends if the harness is killed.
                spinners.add(
                        new ProcessBuilder("sh", "-c", "while kill -0 $PPID; do :; done").start());
            }
            return new double[] {
                pipeline(server, log, ENTRY_BYTES, 1, span.start()) / span.seconds()
            };
        } finally {
            spinners.forEach(Process::destroyForcibly);
            spinners.forEach(spinner -> spinner.onExit().join());
        }
    }

    /** Each connection appends to a log of its own. */
    static double[] manyConnections(LogServer server, String log, Span span)
            throws IOException, InterruptedException {
        List<String> logs = IntStream.range(0, CONNECTIONS).mapToObj(i -> log + "-" + i).toList();
        ExecutorService threads = Executors.newFixedThreadPool(CONNECTIONS);
        try (LogConnection connection = server.connect()) {
            for (String own : logs) {
                connection.create(own);
            }
            Span.Clock clock = span.start();
            List<Callable<Long>> producers = new ArrayList<>();
            logs.forEach(
                    own ->
                            producers.add(
                                    () ->
                                            pipeline(
                                                    server,
                                                    own,
                                                    LARGE_ENTRY_BYTES,
                                                    IN_FLIGHT_EACH,
                                                    clock)));
            long measured = 0;
            for (Future<Long> producer : threads.invokeAll(producers)) {
                measured += producer.get();
            }
            for (String own : logs) {
                connection.delete(own);
            }
            return new double[] {measured / span.seconds()};
        } catch (ExecutionException failed) {
            throw new IOException(failed.getCause());
        } finally {
            threads.shutdownNow();
        }
    }

    /**
     * Returns the number of entries that were acknowledged in the measured time. It sends more once
     * half of the window is answered, because every server prefers large batches.
     */
    private static long pipeline(
            LogServer server, String log, int entryBytes, int inFlight, Span.Clock clock)
            throws IOException {
        try (LogConnection connection = server.connect()) {
            Appender appender = connection.appender(log, entryBytes);
            long sent = 0;
            long answered = 0;
            long measured = 0;
            boolean isOver = false;
            while (!isOver) {
                isOver = System.nanoTime() - clock.endNanos() >= 0;
                sent = isOver ? sent : refill(appender, sent, answered + inFlight);
                long left = isOver ? 0 : inFlight / 2;
                while (sent - answered > left) {
                    int came = appender.acknowledged();
                    answered += came;
                    measured += clock.counts(System.nanoTime()) ? came : 0;
                }
            }
            check(connection, log, sent);
            return measured;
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

    /** Returns the milliseconds until the entries are acknowledged, and 0 for being ready. */
    static double[] firstMillion(LogServer server, String log) throws IOException {
        long startNanos = System.nanoTime();
        try (LogConnection connection = server.connect()) {
            connection.create(log);
        }
        fill(server, log, ENTRY_BYTES, 1_000_000);
        return new double[] {(System.nanoTime() - startNanos) / 1e6, 0};
    }

    /** Appends this many entries, in the same batches as {@link #pipeline}. */
    static void fill(LogServer server, String log, int entryBytes, long count) throws IOException {
        try (LogConnection connection = server.connect()) {
            Appender appender = connection.appender(log, entryBytes);
            long sent = 0;
            int inFlight = server.sizes().inFlight();
            for (long answered = 0; answered < count; answered += appender.acknowledged()) {
                if (sent - answered <= inFlight / 2) {
                    sent = refill(appender, sent, Math.min(count, answered + inFlight));
                }
            }
            check(connection, log, count);
        }
    }
}
