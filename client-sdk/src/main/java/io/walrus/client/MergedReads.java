package io.walrus.client;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.common.Contexts;
import io.walrus.client.common.NodeConnection;
import io.walrus.internal.ClientLog;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Reads all partitions of a topic in turn, one batch from each, and adds the partitions that the
 * topic gains meanwhile.
 *
 * <p>A request that waits for entries occupies a connection. Up to four partitions therefore wait
 * on their own, and those of a larger topic in a {@link SharedWait}. A partition is polled only if
 * it can do neither. Each partition retries its own failures, so that it does not hold up the rest.
 * This class is confined to the reader's context.
 */
final class MergedReads {

    /** The limit on batches that are being read or waiting for the stream, apart from waits. */
    private static final int BATCHES_MAX = 8;

    private static final int WAITS_MAX = NodeConnection.IDLE_MAX;

    /** A partition that has missed a WAITANY cannot join the others until it ends. */
    private static final int SHARED_WAIT_MILLIS = 5_000;

    /** How long partitions wait on their own or are polled after a WAITANY has failed. */
    private static final long RECHECK_MILLIS = 5_000;

    private static final class Turn {
        final PartitionReader reader;
        final SharedWait shared;
        int emptyPolls;
        int retries;
        List<Entry> batch = List.of();

        Turn(PartitionReader reader, SharedWait shared) {
            this.shared = shared;
            this.reader = reader;
        }
    }

    private final Context context;
    private final PullStream<Entry> stream;
    private final RetryPolicy policy;
    private final ClientMetrics metrics;
    private final boolean isEndingAtEnd;
    private final List<PartitionReader> partitions;
    private final IntFunction<PartitionReader> openAdded;

    private final Queue<Turn> due = new ArrayDeque<>();
    private final Queue<Turn> ready = new ArrayDeque<>();

    /** By partition. */
    private final List<Turn> turns = new ArrayList<>();

    /** False for a while after a WAITANY has failed, or was not supported. */
    private boolean sharesWaits = true;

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
            ClientMetrics metrics,
            List<PartitionReader> partitions,
            IntFunction<PartitionReader> openAdded) {
        this.context = context;
        this.stream = stream;
        this.metrics = metrics;
        this.policy = RetryPolicy.of(options);
        this.isEndingAtEnd = options.isEndingAtEnd();
        this.partitions = partitions;
        this.openAdded = openAdded;
        partitions.forEach(this::addTurn);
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
        turns.forEach(turn -> turn.shared.close());
        context.owner().cancelTimer(growthTimer);
    }

    private void addTurn(PartitionReader reader) {
        SharedWait shared =
                turns.size() % RecordCommand.WaitAny.PLACES_MAX == 0
                        ? new SharedWait(context, new SharedWaitOwner())
                        : turns.get(turns.size() - 1).shared;
        var turn = new Turn(reader, shared);
        shared.expect(reader);
        turns.add(turn);
        due.add(turn);
    }

    private void advance() {
        Promise<List<Entry>> waiting = pulling;
        Turn served = waiting == null ? null : ready.poll();
        List<Entry> batch = served == null ? List.of() : served.batch;
        if (served != null) {
            served.batch = List.of();
            if (served.shared.isDue()) {
                served.shared.join(served.reader);
            } else {
                due.add(served);
            }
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
        if (isWait) {
            turn.shared.excuse(turn.reader);
        } else {
            turn.shared.onRead(turn.reader);
        }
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
            turn.shared.excuse(turn.reader);
            retryOrFail(turn, answer.cause());
            advance();
            return;
        }
        turn.retries = 0;
        turn.shared.expect(turn.reader);
        if (turn.reader.isAtEnd()) {
            onEnd(turn);
        } else {
            turn.emptyPolls = 0;
            turn.batch = answer.result();
            (turn.batch.isEmpty() ? due : ready).add(turn);
        }
        advance();
    }

    private void onEnd(Turn turn) {
        if (isEndingAtEnd) {
            finished++;
        } else if (partitions.size() > WAITS_MAX && sharesWaits && turn.shared.isOpen()) {
            turn.shared.join(turn.reader);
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

    private final class SharedWaitOwner implements SharedWait.Owner {
        @Override
        public Future<Reply> send(List<Buffer> places) {
            return partitions.get(0).waitForAny(SHARED_WAIT_MILLIS, places);
        }

        @Override
        public void read(List<PartitionReader> readers, boolean hasFailed) {
            if (stream.isStopped()) {
                close();
                return;
            }
            if (hasFailed && sharesWaits) {
                sharesWaits = false;
                ContextTimers.after(context, RECHECK_MILLIS, () -> sharesWaits = true);
            }
            readers.forEach(reader -> due.add(turns.get(reader.index())));
            advance();
        }
    }

    private void retryOrFail(Turn turn, Throwable failure) {
        if (!policy.allowsRetry(failure, turn.retries)) {
            stream.abort(failure);
            return;
        }
        metrics.retried(ClientMetrics.Retry.READ);
        long millis = policy.pauseMillis(failure, turn.retries++);
        ClientLog.LOGGER.log(
                Level.DEBUG,
                () -> "A partition will be read again in %d ms: %s".formatted(millis, failure));
        readLater(turn, millis);
    }

    private void readLater(Turn turn, long millis) {
        ContextTimers.after(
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
                    ContextTimers.after(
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
                                addTurn(added);
                            }
                            return count;
                        });
    }
}
