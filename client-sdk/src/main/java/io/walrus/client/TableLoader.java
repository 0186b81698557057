package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.VerbClient.StableOffsets;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Partitioner;
import io.walrus.protocol.TopicName;
import io.walrus.report.TopicState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Follows a topic into {@link TableRows}, and removes the keys whose tombstone it may have missed.
 * It is confined to the view's context.
 *
 * <p>A tombstone stays in the topic for {@code delete.retention.ms} after the older values of its
 * key were removed. So a reader can have missed one only if it has passed a hole, and has not been
 * up to date for that long. The loader then scans the topic again, and removes the keys that no
 * longer have a value there. The scan needs no second table, and has no deadline of its own.
 */
final class TableLoader implements TableReadAhead.Owner {

    /** How far the table has come in one partition. */
    private static final class Progress {
        /** Every entry before this topic offset has been applied. */
        long next;

        /**
         * The place of the last entry if it had no topic offset, and so may be after {@link #next}.
         */
        @Nullable Place unnumbered;

        @Nullable TableReadAhead ahead;

        long start;

        /** The topic offset that the latest catch-up waits for. */
        long target;
    }

    /** A moment on both clocks. The monotonic one stops while the machine is suspended. */
    private record Moment(long nanos, long millis) {
        static Moment now() {
            return new Moment(System.nanoTime(), System.currentTimeMillis());
        }

        long ageMillis() {
            Moment now = now();
            return Math.max(TimeUnit.NANOSECONDS.toMillis(now.nanos - nanos), now.millis - millis);
        }
    }

    private final Context context;
    private final VerbClient client;
    private final String topic;
    private final long topicId;
    private final TableRows rows;
    private final TopicReader reader;
    private final Map<Integer, Progress> partitions = new HashMap<>();

    /** The table reflects every tombstone that was appended before this moment. */
    private Moment upToDate = Moment.now();

    /** The number of partitions that the last catch-up has read to their end. */
    private int caughtUpCount = 1;

    private long tombstoneMillis;
    private boolean hasPassedHole;
    private boolean needsScan;

    /** Counts only entries before a target, so that a busy partition cannot hide a stuck one. */
    private long awaitedEntries;

    private @Nullable TopicReader scanner;
    private @Nullable Throwable stopCause;
    private Handler<Throwable> onFailure = failure -> {};
    private volatile boolean isPaused;

    /**
     * @param state the topic's STATE, whose id binds the loader to that topic
     */
    TableLoader(
            Context context, VerbClient client, String topic, TopicState state, TableRows rows) {
        this.context = context;
        this.client = client;
        this.topic = topic;
        this.topicId = state.topicId();
        this.rows = rows;
        this.reader =
                client.reader(
                        topic,
                        new TopicReaderOptions()
                                .setTopicId(topicId)
                                .setRetriesMax(Integer.MAX_VALUE));
    }

    /** Any thread may call. */
    void setPaused(boolean paused) {
        isPaused = paused;
        if (paused) {
            reader.pause();
        } else {
            reader.resume();
        }
    }

    int partitionCount() {
        return partitions.size();
    }

    /**
     * Reading ahead passes open transactions, which may still commit a record of the key. It
     * therefore counts only up to the key's own latest record, which supersedes any earlier one.
     */
    TableUpdates.Basis basisOf(Buffer key) {
        int count = TopicName.hasPartition(topic) ? 0 : caughtUpCount;
        int index = count == 0 ? Partition.of(topic).index() : Partitioner.ofKey(key, count);
        long offset = Math.max(progressOf(index).next, rows.endOf(key, index));
        return new TableUpdates.Basis(nameOf(index), count, offset);
    }

    void start(Handler<Throwable> onFailure) {
        this.onFailure = onFailure;
        reader.exceptionHandler(onFailure).handler(this::apply);
    }

    void stop(Throwable cause) {
        stopCause = cause;
        reader.handler(null);
        if (scanner != null) {
            scanner.abort(cause);
        }
    }

    private void apply(Entry entry) {
        Progress progress = progressOf(entry.partition());
        hasPassedHole |= entry.topicOffset() != progress.next;
        progress.unnumbered = entry.topicOffset() < 0 ? entry.place() : null;
        if (progress.next < progress.target) {
            awaitedEntries++;
        }
        progress.next = Math.max(progress.next, entry.topicOffset() + 1);
        if (entry.topicOffset() >= 0 || !rows.hasAhead(entry, progress.next)) {
            rows.apply(entry, reader.partitionCount() == 1);
        }
    }

    @Override
    public boolean applyAhead(Entry entry) {
        if (isPaused || stopCause != null || entry.topicOffset() < 0) {
            return false;
        }
        Progress progress = progressOf(entry.partition());
        // The reader may have overtaken this entry, and applied a tombstone that the table does not
        // keep.
        boolean isPassed =
                entry.topicOffset() < progress.next
                        || (progress.unnumbered != null
                                && entry.place().compareTo(progress.unnumbered) <= 0);
        try {
            if (!isPassed) {
                rows.apply(entry, false);
            }
            return true;
        } catch (RuntimeException failure) {
            onFailure.handle(failure);
            throw failure;
        }
    }

    @Override
    public Future<?> checkTopic() {
        return reader.checkTopic();
    }

    /**
     * Brings the table up to the present. The previous call must have completed.
     *
     * @param readsAhead whether to include what is committed after an open transaction
     */
    Future<Void> catchUp(boolean readsAhead) {
        return readToEnd()
                .compose(ranges -> scanIfNeeded().map(ranges))
                .compose(ranges -> readsAhead ? readAhead(ranges) : Future.succeededFuture());
    }

    private Future<Void> scanIfNeeded() {
        if (!needsScan) {
            return Future.succeededFuture();
        }
        needsScan = false;
        // A record may also be missing because a newer one has replaced it.
        return scan().compose(scanned -> readToEnd())
                .onSuccess(current -> rows.removeUnconfirmed())
                .onFailure(failure -> needsScan = true)
                .mapEmpty();
    }

    private Future<Void> readAhead(Map<Integer, StableOffsets> ranges) {
        return Future.join(
                        ranges.entrySet().stream()
                                .filter(one -> one.getValue().isHeldBack())
                                .map(one -> readAhead(one.getKey()))
                                .toList())
                .mapEmpty();
    }

    private Future<Void> readAhead(int index) {
        Progress progress = progressOf(index);
        if (progress.ahead == null) {
            progress.ahead = new TableReadAhead(client, nameOf(index), this);
        }
        return progress.ahead.run(progress.next);
    }

    private Future<Map<Integer, StableOffsets>> readToEnd() {
        Moment began = Moment.now();
        Runnable forgetTombstones = rows.tombstoneCleanup(index -> progressOf(index).next);
        return retried(this::offsets)
                .compose(
                        ranges -> {
                            var reads = new ArrayList<Future<Void>>();
                            ranges.forEach((index, range) -> reads.add(reach(index, range.end())));
                            return Future.all(reads).map(ranges);
                        })
                .map(
                        ranges -> {
                            // Half of the time allows for nodes whose clocks differ.
                            needsScan |=
                                    hasPassedHole && upToDate.ageMillis() >= tombstoneMillis / 2;
                            hasPassedHole = false;
                            upToDate = began;
                            caughtUpCount = ranges.size();
                            forgetTombstones.run();
                            removeExpired(ranges);
                            return ranges;
                        });
    }

    /** Asks each partition's leader, because another node may not know of the latest append. */
    private Future<Map<Integer, StableOffsets>> offsets() {
        return client.topicState(topic)
                .compose(
                        state -> {
                            tombstoneMillis = ConfigCommand.tombstoneMillisIn(state.settings());
                            boolean isOne = TopicName.hasPartition(topic);
                            int first = Partition.of(topic).index();
                            int end = isOne ? first + 1 : Math.max(1, state.partitions());
                            var ranges = new HashMap<Integer, StableOffsets>();
                            var requests = new ArrayList<Future<?>>();
                            for (int next = first; next < end; next++) {
                                int index = next;
                                requests.add(
                                        client.stableOffsets(nameOf(index))
                                                .onSuccess(range -> ranges.put(index, range)));
                            }
                            // The offsets belong to the topic if it still exists afterwards.
                            return Future.all(requests)
                                    .compose(answered -> reader.checkTopic())
                                    .map(ranges);
                        });
    }

    /** Completes once the entries of a partition before a topic offset have been applied. */
    private Future<Void> reach(int index, long end) {
        Progress progress = progressOf(index);
        progress.target = end;
        if (progress.next >= end) {
            return Future.succeededFuture();
        }
        // Holes or removed entries may come last, and then only the reader's place shows progress.
        return retried(() -> client.locate(nameOf(index), end))
                .recover(
                        failure ->
                                WalrusClientException.hasCode(failure, ErrorCode.GONE)
                                        ? retried(() -> client.end(nameOf(index)))
                                        : Future.failedFuture(failure))
                .compose(
                        place ->
                                new Wait(
                                                () ->
                                                        progress.next >= end
                                                                || reader.hasHandled(index, place),
                                                () -> reader.hasOnlyHolesBefore(index, place))
                                        .start())
                .onSuccess(
                        reached -> {
                            hasPassedHole |= progress.next < end;
                            progress.next = Math.max(progress.next, end);
                        });
    }

    /**
     * Polls the reader's progress, which takes no request. Markers and aborted records do not wake
     * the reader, so an occasional read checks whether only those are left.
     */
    private final class Wait {
        private static final int POLLS_PER_READ = 8;

        private final Supplier<Future<Boolean>> hasOnlyHoles;
        private final Supplier<Boolean> isOver;
        private final Promise<Void> over = Promise.promise();
        private long entriesSeen = awaitedEntries;
        private long idleSinceNanos = System.nanoTime();
        private int polls;
        private Future<Boolean> lastRead = Future.succeededFuture(false);

        Wait(Supplier<Boolean> isOver, Supplier<Future<Boolean>> hasOnlyHoles) {
            this.hasOnlyHoles = hasOnlyHoles;
            this.isOver = isOver;
        }

        Future<Void> start() {
            poll();
            return over.future();
        }

        private void poll() {
            if (awaitedEntries != entriesSeen) {
                entriesSeen = awaitedEntries;
                idleSinceNanos = System.nanoTime();
            }
            if (stopCause != null) {
                over.fail(stopCause);
            } else if (isOver.get() || (lastRead.succeeded() && lastRead.result())) {
                over.complete();
            } else if (System.nanoTime() - idleSinceNanos > RetryPolicy.REPEAT_NANOS) {
                over.fail(
                        WalrusClientException.notSent(
                                Kind.TIMED_OUT,
                                "the table of %s is behind and has made no progress for a minute;"
                                                .formatted(topic)
                                        + " check 'walrus cluster health'",
                                null));
            } else {
                if (polls % POLLS_PER_READ == 2 && lastRead.isComplete()) {
                    lastRead = hasOnlyHoles.get();
                }
                ContextTimers.after(
                        context, RetryPolicy.REPEATABLE.pollMillis(polls++ / 8), this::poll);
            }
        }
    }

    /** Drops what retention or a trim has removed, whose tombstone may have gone with it. */
    private void removeExpired(Map<Integer, StableOffsets> ranges) {
        var starts = new HashMap<Integer, Long>();
        ranges.forEach(
                (index, range) -> {
                    Progress progress = progressOf(index);
                    if (range.start() > progress.start) {
                        progress.start = range.start();
                        starts.put(index, range.start());
                    }
                });
        if (!starts.isEmpty() && !rows.removeBefore(starts)) {
            needsScan = true;
        }
    }

    /** Confirms the keys that still have a value, one partition after another. */
    private Future<Void> scan() {
        rows.beginScan(index -> progressOf(index).next);
        Future<Void> scanned = Future.succeededFuture();
        for (int index : List.copyOf(partitions.keySet())) {
            Progress progress = progressOf(index);
            long end = progress.unnumbered == null ? progress.next : Long.MAX_VALUE;
            scanned = scanned.compose(previous -> retried(() -> scan(index, end)));
        }
        return scanned;
    }

    private Future<Void> scan(int index, long end) {
        Promise<Void> scanned = Promise.promise();
        TopicReader again =
                client.reader(nameOf(index), new TopicReaderOptions().setEndingAtEnd(true));
        scanner = again;
        again.exceptionHandler(scanned::tryFail)
                .endHandler(last -> scanned.tryComplete())
                .handler(
                        entry -> {
                            rows.confirm(entry);
                            if (entry.topicOffset() >= end) {
                                again.handler(null);
                                scanned.tryComplete();
                            }
                        });
        return scanned.future();
    }

    @Override
    public <T> Future<T> retried(Supplier<Future<T>> request) {
        return RetryPolicy.REPEATABLE.retry(
                context.owner(),
                () -> stopCause == null ? request.get() : Future.failedFuture(stopCause));
    }

    private Progress progressOf(int index) {
        return partitions.computeIfAbsent(index, added -> new Progress());
    }

    private String nameOf(int index) {
        return new Partition(Partition.of(topic).topic(), index).name();
    }
}
