package io.walrus.client;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Reads all partitions of a topic in turn, one batch from each, and adds the partitions that the
 * topic gains meanwhile.
 *
 * <p>A request that waits for entries occupies a connection, so only a few partitions wait at a
 * time. The others are polled at their end, at growing intervals. Each partition retries its own
 * failures, so that it does not hold up the rest. This class is confined to the reader's context.
 */
final class MergedReads {

    /** The limit on batches that are being read or waiting for the stream, apart from waits. */
    private static final int BATCHES_MAX = 8;

    private static final int WAITS_MAX = LongPollConnections.IDLE_MAX;

    private static final class Turn {
        final PartitionReader reader;
        int emptyPolls;
        int retries;
        List<Entry> batch = List.of();

        Turn(PartitionReader reader) {
            this.reader = reader;
        }
    }

    private final Context context;
    private final PullStream<Entry> stream;
    private final RetryPolicy policy;
    private final boolean isEndingAtEnd;
    private final List<PartitionReader> partitions;
    private final IntFunction<PartitionReader> openAdded;

    private final Queue<Turn> due = new ArrayDeque<>();
    private final Queue<Turn> ready = new ArrayDeque<>();
    private @Nullable Promise<List<Entry>> pulling;
    private int reads;
    private int waits;
    private int finished;
    private long growthTimer = -1;

    /**
     * @param partitions the readers by partition, to which added partitions are appended
     * @param openAdded creates the reader of a partition that was added later
     */
    MergedReads(
            Context context,
            PullStream<Entry> stream,
            TopicReaderOptions options,
            List<PartitionReader> partitions,
            IntFunction<PartitionReader> openAdded) {
        this.context = context;
        this.stream = stream;
        this.policy = RetryPolicy.of(options);
        this.isEndingAtEnd = options.isEndingAtEnd();
        this.partitions = partitions;
        this.openAdded = openAdded;
        partitions.forEach(reader -> due.add(new Turn(reader)));
    }

    /** Returns the next batch of any partition. */
    Future<List<Entry>> pull() {
        if (finished == partitions.size()) {
            return endUnlessGrown();
        }
        if (growthTimer == -1) {
            watchGrowth();
        }
        Promise<List<Entry>> next = Promise.promise();
        pulling = next;
        advance();
        return next.future();
    }

    void close() {
        context.owner().cancelTimer(growthTimer);
    }

    private void advance() {
        Promise<List<Entry>> waiting = pulling;
        Turn served = waiting == null ? null : ready.poll();
        List<Entry> batch = served == null ? List.of() : served.batch;
        if (served != null) {
            served.batch = List.of();
            due.add(served);
        }
        while (!due.isEmpty() && reads + ready.size() < BATCHES_MAX && !stream.isStopped()) {
            read(due.remove(), false);
        }
        if (waiting != null && (served != null || finished == partitions.size())) {
            pulling = null;
            waiting.complete(batch);
        }
    }

    private void read(Turn turn, boolean isWait) {
        count(isWait, 1);
        turn.reader
                .read(isWait ? TopicReader.WAIT_MILLIS : 0)
                // Queued, because a transport may reply before this method returns.
                .onComplete(answer -> Contexts.post(context, () -> onRead(turn, isWait, answer)));
    }

    private void count(boolean isWait, int change) {
        waits += isWait ? change : 0;
        reads += isWait ? 0 : change;
    }

    private void onRead(Turn turn, boolean wasWait, AsyncResult<List<Entry>> answer) {
        count(wasWait, -1);
        if (stream.isStopped()) {
            return;
        }
        if (answer.failed()) {
            retryOrFail(turn, answer.cause());
        } else if (turn.reader.isAtEnd()) {
            turn.retries = 0;
            onEnd(turn);
        } else {
            turn.retries = 0;
            turn.emptyPolls = 0;
            turn.batch = answer.result();
            (turn.batch.isEmpty() ? due : ready).add(turn);
        }
        advance();
    }

    private void onEnd(Turn turn) {
        if (isEndingAtEnd) {
            finished++;
        } else if (waits < WAITS_MAX && turn.reader.canWait()) {
            read(turn, true);
        } else {
            // One millisecond for each partition keeps an idle reader below 1,000 polls a second.
            long millis = policy.pollMillis(turn.emptyPolls);
            turn.emptyPolls = Math.min(turn.emptyPolls + 1, Integer.SIZE);
            readLater(
                    turn,
                    turn.emptyPolls < Integer.SIZE ? millis : Math.max(millis, partitions.size()));
        }
    }

    private void retryOrFail(Turn turn, Throwable failure) {
        if (!policy.allowsRetry(failure, turn.retries)) {
            stream.abort(failure);
            return;
        }
        long millis = policy.pauseMillis(failure, turn.retries++);
        PullLoop.LOGGER.log(
                Level.DEBUG,
                () -> "A partition will be read again in %d ms: %s".formatted(millis, failure));
        readLater(turn, millis);
    }

    private void readLater(Turn turn, long millis) {
        Contexts.after(
                context,
                millis,
                () -> {
                    due.add(turn);
                    advance();
                });
    }

    /** A failure is left to the next check. If it persists, the reads report it. */
    private void watchGrowth() {
        if (!stream.isStopped()) {
            growthTimer =
                    Contexts.after(
                            context,
                            PartitionCounts.REFRESH_MILLIS,
                            () ->
                                    grow().onComplete(
                                                    checked -> {
                                                        watchGrowth();
                                                        advance();
                                                    }));
        }
    }

    private Future<List<Entry>> endUnlessGrown() {
        return grow().map(
                        checked -> {
                            if (finished == partitions.size()) {
                                stream.exhaust();
                            }
                            return List.of();
                        });
    }

    private Future<?> grow() {
        return partitions
                .get(0)
                .partitions()
                .map(
                        count -> {
                            while (partitions.size() < count) {
                                PartitionReader added = openAdded.apply(partitions.size());
                                partitions.add(added);
                                due.add(new Turn(added));
                            }
                            return count;
                        });
    }
}
