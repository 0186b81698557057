package io.walrus.bench.servers;

import io.walrus.bench.servers.LogConnection.Reader;
import io.walrus.bench.servers.LogConnection.Worker;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;

/** Runs that read all of a filled log, again and again until the time is over. */
final class ReadRuns {
    static final ServerRow.Fill READ = new ServerRow.Fill(1_000_000, AppendRuns.ENTRY_BYTES);
    static final ServerRow.Fill SHARED = new ServerRow.Fill(20_000, 1_024);

    private static final int WORKERS = 10;

    private ReadRuns() {}

    /** Each time from the first entry on. */
    static double[] consuming(LogServer server, String log, Span span) throws IOException {
        return rate(
                span,
                READ.entries(),
                () -> {
                    try (LogConnection connection = server.connect()) {
                        Reader reader = connection.reader(log);
                        long[] next = {0};
                        long began = System.nanoTime();
                        while (next[0] < READ.entries()) {
                            reader.read(
                                    number -> {
                                        if (number != next[0]) {
                                            throw new IllegalStateException(
                                                    "expected entry "
                                                            + next[0]
                                                            + ", found "
                                                            + number);
                                        }
                                        next[0]++;
                                    });
                        }
                        return System.nanoTime() - began;
                    }
                });
    }

    /** Each time as another group; its workers have each entry once, or the repeats are told. */
    static double[] groups(LogServer server, String log, Span span) throws IOException {
        return rate(span, SHARED.entries(), () -> share(server, log));
    }

    /** Empties the log once and returns how many nanoseconds that took. */
    @FunctionalInterface
    private interface Emptying {
        long run() throws IOException;
    }

    private static double[] rate(Span span, long entries, Emptying emptying) throws IOException {
        Span.Clock clock = span.start();
        long nanos = 0;
        int counted = 0;
        while (counted == 0 || System.nanoTime() - clock.endNanos() < 0) {
            long took = emptying.run();
            boolean counts = System.nanoTime() - clock.beginNanos() >= 0;
            nanos += counts ? took : 0;
            counted += counts ? 1 : 0;
        }
        return new double[] {counted * entries * 1e9 / nanos};
    }

    private static long share(LogServer server, String log) throws IOException {
        String group = "g" + System.nanoTime();
        try (LogConnection connection = server.connect()) {
            connection.createGroup(log, group);
            AtomicIntegerArray taken = new AtomicIntegerArray(SHARED.entries());
            long nanos = work(server, log, group, taken);
            long repeats = 0;
            for (int i = 0; i < SHARED.entries(); i++) {
                if (taken.get(i) == 0) {
                    throw new IOException("no worker got entry " + i);
                }
                repeats += taken.get(i) - 1;
            }
            if (repeats > 0) {
                System.err.println(
                        repeats + " of " + SHARED.entries() + " entries came more than once");
            }
            long unfinished = connection.unfinished(log, group);
            if (unfinished > 0) {
                throw new IOException(
                        unfinished + " entries are not done, although all were acknowledged");
            }
            connection.deleteGroup(log, group);
            return nanos;
        }
    }

    private static long work(LogServer server, String log, String group, AtomicIntegerArray taken)
            throws IOException {
        List<LogConnection> connections = new ArrayList<>();
        ExecutorService threads = Executors.newFixedThreadPool(WORKERS);
        try {
            List<Callable<Long>> workers = new ArrayList<>();
            AtomicLong done = new AtomicLong();
            for (int i = 0; i < WORKERS; i++) {
                connections.add(server.connect());
                Worker worker =
                        connections.get(i).worker(log, group, "w" + i, server.sizes().taken());
                workers.add(() -> work(worker, taken, done));
            }
            long began = System.nanoTime();
            long ended = began;
            for (Future<Long> worker : threads.invokeAll(workers)) {
                ended = worker.get() == 0 ? ended : Math.max(ended, worker.get());
            }
            return ended - began;
        } catch (ExecutionException | InterruptedException failed) {
            throw new IOException(failed);
        } finally {
            threads.shutdownNow();
            for (LogConnection connection : connections) {
                connection.close();
            }
        }
    }

    /** Works until all is done, and returns when it had the last acknowledgement. */
    private static long work(Worker worker, AtomicIntegerArray taken, AtomicLong done)
            throws IOException {
        long last = 0;
        long[] first = {0};
        while (done.get() < SHARED.entries()) {
            int count =
                    worker.take(
                            number -> first[0] += taken.incrementAndGet((int) number) == 1 ? 1 : 0);
            if (count > 0) {
                long finished = first[0];
                first[0] = 0;
                worker.acknowledge();
                last = System.nanoTime();
                done.addAndGet(finished);
            }
        }
        return last;
    }
}
