package io.walrus.cli;

import io.vertx.core.Future;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.protocol.TopicRecord;
import java.io.IOException;
import java.util.concurrent.Semaphore;

/**
 * Sends lines as entries, many in flight, in order; stops at the first failure and tells what
 * became of the rest.
 *
 * <p>The reading thread blocks when {@value #IN_FLIGHT_MAX} lines or {@value #IN_FLIGHT_KIB_MAX}
 * KiB wait for their reply; replies come in on the client's event loop.
 */
final class LinePutter {

    static final int IN_FLIGHT_MAX = 4_096;
    static final int IN_FLIGHT_KIB_MAX = 16 << 10;

    private static final int KIB = 1_024;

    private final WalrusClient client;
    private final String topic;
    private final PutProgress progress;
    private final int batchMax;
    private final RateLimiter pace;
    private final Semaphore lines = new Semaphore(IN_FLIGHT_MAX);
    private final Semaphore kibs = new Semaphore(IN_FLIGHT_KIB_MAX);

    // Guarded by this, for the length of a few assignments.
    private long sent;
    private long acked;
    private long unknown;
    private long skipped;
    private long failedLine;
    private WalrusClientException failure;

    LinePutter(
            WalrusClient client,
            String topic,
            PutProgress progress,
            int batchMax,
            RateLimiter pace) {
        this.client = client;
        this.topic = topic;
        this.progress = progress;
        this.batchMax = batchMax;
        this.pace = pace;
    }

    /**
     * Sends every line and waits for the last reply; throws {@link CliFailure} if one was not
     * acknowledged.
     */
    void putAll(LineSource source, RecordOptions options) throws IOException {
        String invalid = null;
        try {
            LineBatch batch = new LineBatch();
            for (byte[] line = source.next(); line != null && !hasFailed(); line = source.next()) {
                if (options.skips(line)) {
                    skip();
                    if (batch.size() > 0 && !source.hasMoreNow()) {
                        put(batch);
                        batch = new LineBatch();
                    }
                    continue;
                }
                TopicRecord record;
                try {
                    record = options.record(line);
                } catch (IllegalArgumentException wrong) {
                    invalid = wrong.getMessage();
                    break;
                }
                if (!batch.hasRoomFor(record, batchMax)) {
                    put(batch);
                    batch = new LineBatch();
                }
                batch.add(record, line.length, source.lineNumber());
                // Lines that have been read already share a request; none waits for a further one.
                if (batch.size() == batchMax || !source.hasMoreNow()) {
                    put(batch);
                    batch = new LineBatch();
                }
            }
            if (batch.size() > 0 && !hasFailed()) {
                put(batch);
            }
        } finally {
            lines.acquireUninterruptibly(IN_FLIGHT_MAX);
        }
        synchronized (this) {
            if (failure != null) {
                throw CliFailure.of(account() + "; line " + failedLine + ": ", failure);
            }
        }
        if (invalid != null) {
            throw new CliFailure(
                    ExitCode.REFUSED, account() + "; line " + source.lineNumber() + ": " + invalid);
        }
    }

    /** How many lines became entries. */
    synchronized String account() {
        String text = acked + " of " + sent + " lines acknowledged";
        if (skipped > 0) {
            text +=
                    ", "
                            + skipped
                            + (skipped == 1 ? " blank line skipped" : " blank lines skipped");
        }
        return unknown == 0 ? text : text + ", " + unknown + " may or may not have been stored";
    }

    private synchronized void skip() {
        skipped++;
    }

    private void put(LineBatch batch) {
        int count = batch.size();
        int weight = Math.min(IN_FLIGHT_KIB_MAX, count + batch.bytes() / KIB);
        pace.await(count);
        lines.acquireUninterruptibly(count);
        kibs.acquireUninterruptibly(weight);
        synchronized (this) {
            sent += count;
        }
        send(batch)
                .onComplete(
                        done -> {
                            settle(batch, done.cause());
                            progress.step(batch.textBytes());
                            kibs.release(weight);
                            lines.release(count);
                        });
    }

    private Future<?> send(LineBatch batch) {
        TopicRecord first = batch.lines().get(0);
        return batch.size() == 1 && first.isPlain()
                ? client.put(topic, first.payload())
                : client.appendRecords(topic, batch.lines());
    }

    private synchronized void settle(LineBatch batch, Throwable cause) {
        if (cause == null) {
            acked += batch.size();
            return;
        }
        WalrusClientException failed = (WalrusClientException) cause;
        unknown += failed.mayHaveHappened() ? batch.size() : 0;
        if (failure == null || batch.firstLine() < failedLine) {
            failure = failed;
            failedLine = batch.firstLine();
        }
    }

    private synchronized boolean hasFailed() {
        return failure != null;
    }
}
