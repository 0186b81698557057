package io.walrus.bench.servers;

import io.walrus.bench.servers.LogConnection.Reader;
import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;

/**
 * A producer that sends at a fixed rate whatever the answers do, and a consumer. An entry is timed
 * from when it was due, so that those that wait behind a slow one count as well.
 */
final class EndToEnd {
    private static final long PERIOD_NANOS = 100_000;

    /** Two seconds: whoever is that late will not catch up. */
    private static final long UNANSWERED_MAX = 20_000;

    /** Stands in the last entry instead of a time. */
    private static final long END = Long.MIN_VALUE;

    private EndToEnd() {}

    static double[] run(LogServer server, String log, Span span) throws Exception {
        try (LogConnection producer = server.connect();
                LogConnection consumer = server.connect()) {
            Reader reader = consumer.reader(log);
            Histogram times = new Histogram(3);
            Span.Clock clock = span.start();
            FutureTask<Long> reading = new FutureTask<>(() -> read(reader, clock, times));
            Thread thread = new Thread(reading, "consumer");
            thread.start();
            long sent = send(producer.appender(log, AppendRuns.ENTRY_BYTES), clock);
            long read = reading.get();
            if (read != sent) {
                throw new IOException("the consumer got " + read + " of " + sent + " entries");
            }
            AppendRuns.check(producer, log, sent);
            return AppendRuns.micros(times);
        } catch (ExecutionException failed) {
            throw new IOException(failed.getCause());
        }
    }

    /** Returns how many entries there were. */
    private static long send(Appender appender, Span.Clock clock) throws IOException {
        long sent = 0;
        long answered = 0;
        long due = System.nanoTime();
        while (due - clock.endNanos() < 0) {
            while (due - System.nanoTime() <= 0 && due - clock.endNanos() < 0) {
                appender.append(due);
                sent++;
                due += PERIOD_NANOS;
            }
            appender.flush();
            if (appender.hasAnswers()) {
                answered += appender.acknowledged();
            }
            if (sent - answered > UNANSWERED_MAX) {
                throw new IOException("the server does not keep up with 10,000 entries a second");
            }
            LockSupport.parkNanos(due - System.nanoTime());
        }
        appender.append(END);
        appender.flush();
        sent++;
        while (answered < sent) {
            answered += appender.acknowledged();
        }
        return sent;
    }

    private static long read(Reader reader, Span.Clock clock, Histogram times) throws IOException {
        long[] last = {0};
        long count = 0;
        while (last[0] != END) {
            count +=
                    reader.read(
                            due -> {
                                if (due != END && clock.counts(due)) {
                                    times.recordValue(Math.max(0, System.nanoTime() - due));
                                }
                                last[0] = due;
                            });
        }
        return count;
    }
}
