package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.streams.Pipe;
import io.vertx.core.streams.ReadStream;
import io.vertx.core.streams.WriteStream;
import io.walrus.client.common.Contexts;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.Partition;
import io.walrus.protocol.TopicName;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collector;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A stream of a topic's entries in order, across its segments. It does not move the shared cursor.
 *
 * <p>The plain name of a topic covers all its partitions, including those that are added while the
 * reader runs. The entries of each partition arrive in order, and the partitions take turns.
 *
 * <p>The first request is sent when a handler is set, unless the reader is paused. At most one
 * batch is buffered, or 13 if the topic has several partitions. At the end of the topic the reader
 * waits for more entries.
 *
 * <p>With a named cursor, the reader starts at that cursor and commits the entries whose handler
 * has returned, so each entry is delivered at least once. If the handler throws, the stream ends at
 * that entry: the cursor is not committed past it, and the {@link #exceptionHandler} receives the
 * exception. In a {@link #pipe}, an entry is committed only after its write has succeeded. In a
 * {@link #blockingStream}, it is committed only after the next entry has been requested.
 *
 * <p>A reader belongs to the topic that has the name when the reader starts. If that topic is
 * deleted, the stream fails with {@code NO_TOPIC}, even if another topic has the name by then.
 * Transient failures are retried up to {@link TopicReaderOptions#getRetriesMax} times in a row, and
 * any other failure ends the stream.
 *
 * <p>Handlers run on the context that created the stream, and every method may be called from any
 * thread. Closing the client or undeploying the verticle that created the stream ends it with a
 * failure of kind {@link WalrusClientException.Kind#CLOSED CLOSED}.
 *
 * <p>To move a named cursor back, call the client's {@code seek}. A reader that is using the cursor
 * then ends with {@code CURSOR_MOVED} within two seconds.
 *
 * <p>To read a fixed range, pass the {@code end} of each partition to {@code setEnds}. The reader
 * then merges those partitions by append time, and ends.
 *
 * <p>A reader waits for new entries without polling. It uses one connection for each partition of a
 * topic with up to four, and otherwise one for every 128 partitions. For the lowest latency with
 * more than four partitions, open one reader per partition.
 *
 * <p>With {@code setEnds}, a reader retries transient failures for a minute.
 */
@SuppressWarnings("exports")
public final class TopicReader implements ReadStream<Entry> {

    static final int WAIT_MILLIS = 20_000;

    /** A publisher stops reading when its cursor is held back by this many entries. */
    static final int UNCONFIRMED_MAX = 65_536;

    /** How often a reader that has nothing to commit checks whether its cursor was moved. */
    private static final int LOOK_MILLIS = 2_000;

    private final Vertx vertx;
    private final VerbClient client;
    private final Context context;
    private final TopicReaderOptions options;
    private final String topic;
    private final BiFunction<String, Long, PinnedTransport> transports;
    private final RetryPolicy policy;
    private final Tracing tracing;
    private final ClientMetrics metrics;
    private final PullStream<Entry> stream;
    private final Reads reads = new Reads();
    private final boolean hasCursor;

    /** Null unless the options have ends. */
    private final @Nullable RangeReads ranges;

    private volatile @Nullable Handler<Long> missedHandler;

    /** By partition, or only the one that the name addresses. Confined to the context. */
    private final List<PartitionReader> partitions = new ArrayList<>();

    /** The write that a pipe has started for the entry being handled. Confined to the context. */
    private @Nullable Future<Void> pipedWrite;

    /** Set when the stream ends, if the application waits for that before it starts a successor. */
    private volatile boolean retriesLastCommit;

    /**
     * @param transports creates the transport for a partition's name and id
     */
    TopicReader(
            Vertx vertx,
            VerbClient client,
            BiFunction<String, Long, PinnedTransport> transports,
            String topic,
            TopicReaderOptions options) {
        this.context = Contexts.ofCaller(vertx);
        this.vertx = context.owner();
        this.client = client;
        this.transports = transports;
        this.tracing = client.tracing();
        this.metrics = client.clientMetrics();
        this.topic = topic;
        this.options = options;
        this.missedHandler = options.missedHandler().orElse(null);
        this.hasCursor = !options.getCursor().isEmpty();
        this.policy = RetryPolicy.of(options);
        this.stream =
                new PullStream<>(
                        context,
                        hasCursor ? client.identity() : null,
                        "reader of " + topic,
                        policy,
                        metrics,
                        reads);
        partitions.add(open(topic, options.getTopicId(), options));
        this.ranges = options.getEnds().isEmpty() ? null : openRanges();
    }

    private RangeReads openRanges() {
        if (hasCursor) {
            throw new IllegalArgumentException("a reader cannot have both a cursor and ends");
        }
        PartitionReader named = partitions.get(0);
        if (TopicName.hasPartition(topic)
                && !options.getEnds().keySet().equals(Set.of(named.index()))) {
            throw new IllegalArgumentException(
                    "the ends of a reader of %s must list only partition %d, got %s"
                            .formatted(
                                    topic,
                                    named.index(),
                                    new TreeSet<>(options.getEnds().keySet())));
        }
        var ends = new LinkedHashMap<PartitionReader, Place>();
        for (var end : options.getEnds().entrySet()) {
            int index = end.getKey();
            ends.put(
                    index == named.index()
                            ? named
                            : open(new Partition(topic, index).name(), 0, options),
                    end.getValue());
        }
        return new RangeReads(stream, vertx, named, ends);
    }

    private PartitionReader open(String name, long topicId, TopicReaderOptions start) {
        return new PartitionReader(
                vertx,
                transports.apply(name, topicId),
                name,
                start,
                () -> stream.isStopped() ? null : missedHandler);
    }

    /**
     * Sets the handler for entries and starts the stream. Null stops the stream permanently, after
     * a last automatic commit. That commit is not retried, because it could move the cursor of a
     * reader that has started since. To be sure that it is stored, call {@link #commit}.
     */
    @Override
    public TopicReader handler(@Nullable Handler<Entry> handler) {
        stream.handler(handler);
        return this;
    }

    @Override
    public TopicReader pause() {
        stream.pause();
        return this;
    }

    @Override
    public TopicReader resume() {
        return fetch(Long.MAX_VALUE);
    }

    @Override
    public TopicReader fetch(long amount) {
        stream.fetch(amount);
        return this;
    }

    /**
     * Sets the handler that is called after a failure, or at the end of the topic if {@link
     * TopicReaderOptions#isEndingAtEnd} is set. The last automatic commit comes first, and is
     * retried for up to a minute.
     */
    @Override
    public TopicReader endHandler(@Nullable Handler<Void> handler) {
        stream.endHandler(handler);
        return this;
    }

    /**
     * Sets the handler for the failure that ends the stream, which may be an exception thrown by
     * the entry handler. Without one, the failure goes to the context's exception handler.
     */
    @Override
    public TopicReader exceptionHandler(@Nullable Handler<Throwable> handler) {
        stream.exceptionHandler(handler);
        return this;
    }

    @Override
    public <R, A> Future<R> collect(Collector<Entry, A, R> collector) {
        return stream.collect(collector);
    }

    /**
     * Pauses the reader and returns a pipe for its entries. A named cursor is committed only up to
     * the first write that is still pending or has failed.
     */
    @Override
    public Pipe<Entry> pipe() {
        return committing(ReadStream.super.pipe());
    }

    /** Makes the commits wait for the writes of a pipe that this reader's handler feeds. */
    <T> Pipe<T> committing(Pipe<T> pipe) {
        return !hasCursor
                ? pipe
                : new ObservedPipe<>(pipe, write -> pipedWrite = write, this::commitAfterPipe);
    }

    /**
     * Returns the entries as a blocking stream. With a named cursor, an entry counts as processed
     * once the stream's consumer asks for the next one. Closing the stream stops the reader.
     */
    @Override
    public Stream<Entry> blockingStream() {
        Stream<Entry> entries =
                !hasCursor
                        ? ReadStream.super.blockingStream()
                        : BlockingDestination.streamOf(pipe());
        return entries.onClose(() -> handler(null));
    }

    /** Writes the entries to a stream, and commits as {@link #pipe} does. */
    @Override
    public Future<Void> pipeTo(WriteStream<Entry> destination) {
        return pipe().to(destination);
    }

    /**
     * Sets the handler for the number of entries that retention removed before this reader reached
     * them. The next entry is the first one that remains. A reader that starts at the beginning of
     * the topic misses nothing, and entries that compaction removed do not count.
     */
    public TopicReader missedHandler(@Nullable Handler<Long> handler) {
        missedHandler = handler;
        return this;
    }

    /**
     * Commits the named cursor after the last entry whose handler has returned normally.
     *
     * @return a future that completes when the cursor is stored. It fails if the reader has no
     *     cursor, or with {@code CURSOR_MOVED} if another client has moved the cursor. That move is
     *     kept, and a new reader starts there.
     */
    public Future<Void> commit() {
        if (!hasCursor) {
            return Future.failedFuture(
                    new IllegalStateException(
                            "the reader has no cursor; set one with TopicReaderOptions.setCursor"));
        }
        Promise<Void> committed = Promise.promise();
        Contexts.run(context, () -> eachCursor(ReaderCursor::commit).onComplete(committed));
        client.awaitAtClose("reader of " + topic, committed.future());
        return Contexts.onCaller(committed.future());
    }

    StreamPublisher.Feed<Entry> feed() {
        return new Confirmations();
    }

    /** Ends the stream with a failure, on the reader's context. */
    void abort(Throwable failure) {
        stream.abort(failure);
    }

    /** Returns the number of partitions that the reader has found. Call it on the context. */
    int partitionCount() {
        return partitions.size();
    }

    /** Whether no entry of a partition before a place is left to handle. Call it on the context. */
    boolean hasHandled(int index, Place end) {
        int at = index - partitions.get(0).index();
        return at < partitions.size() && partitions.get(at).hasHandled(end);
    }

    /** See {@link PartitionReader#hasOnlyHolesBefore}. Call it on the context. */
    Future<Boolean> hasOnlyHolesBefore(int index, Place end) {
        int at = index - partitions.get(0).index();
        return at < partitions.size()
                ? partitions.get(at).hasOnlyHolesBefore(end)
                : Future.succeededFuture(false);
    }

    /** Fails with {@code NO_TOPIC} if the reader's topic was deleted. Call it on the context. */
    Future<?> checkTopic() {
        return partitions.get(0).partitions();
    }

    /** The destination may confirm its last writes after the reader has ended. */
    private Future<Void> commitAfterPipe() {
        return options.getCommitMillis() > 0 ? asLastCommit(commit()) : Future.succeededFuture();
    }

    /** Retries a commit that no later one would repair. */
    private Future<Void> asLastCommit(Future<Void> attempt) {
        // A failure to connect has already taken all of the transport's attempts.
        return attempt.recover(
                failure ->
                        retriesLastCommit
                                        && policy.allowsRetry(failure, 0)
                                        && !WalrusClientException.isUnreachable(failure)
                                ? policy.retry(vertx, this::commit)
                                : attempt);
    }

    private Future<Void> eachCursor(Function<ReaderCursor, Future<Void>> request) {
        var requests = new ArrayList<Future<Void>>();
        for (PartitionReader partition : partitions) {
            ReaderCursor cursor = partition.cursor();
            if (cursor != null) {
                requests.add(request.apply(cursor));
            }
        }
        return requests.size() == 1 ? requests.get(0) : Future.join(requests).mapEmpty();
    }

    /** Holds the cursor back until a subscriber has confirmed its entries. */
    private final class Confirmations implements StreamPublisher.Feed<Entry> {

        /** Another reader has taken over the cursor. Confined to the context. */
        private boolean isRetired;

        private boolean hasPassedUnconfirmed;
        private Future<Void> movedForward = Future.succeededFuture();
        private Future<Void> movedBack = Future.succeededFuture();

        @Override
        public PullStream<Entry> stream() {
            return stream;
        }

        @Override
        public StreamPublisher.Settlement defer(Entry entry) {
            ReaderCursor cursor = reads.partitionOf(entry).cursor();
            Promise<Void> processed = Promise.promise();
            if (cursor != null) {
                reads.isLimited = true;
                cursor.delivered(
                        new Place(entry.segment(), entry.nextOffset()), processed.future());
            }
            return failure -> {
                if (failure != null) {
                    stream.abort(failure);
                } else if (cursor != null) {
                    processed.complete();
                    Promise<Void> done = Promise.promise();
                    Contexts.run(context, () -> onConfirmed(cursor).onComplete(done));
                    if (stream.isStopped()) {
                        client.awaitAtClose("reader of " + topic, done.future());
                    }
                    return done.future();
                }
                return Future.succeededFuture();
            };
        }

        private Future<Void> onConfirmed(ReaderCursor cursor) {
            stream.wake();
            boolean commitsLater = options.getCommitMillis() > 0 && !stream.isStopped();
            return commitsLater || isRetired ? Future.succeededFuture() : cursor.commit();
        }

        @Override
        public void commitAtEnd(BooleanSupplier withUnconfirmed, Runnable then) {
            Runnable signal = () -> Contexts.dispatch(context, then);
            Runnable commit =
                    () ->
                            commitUnlessRetired(withUnconfirmed.getAsBoolean())
                                    .onComplete(done -> Contexts.run(context, signal));
            Contexts.run(context, commit);
        }

        private Future<Void> commitUnlessRetired(boolean withUnconfirmed) {
            if (isRetired) {
                return Future.succeededFuture();
            }
            Future<Void> stored = eachCursor(cursor -> cursor.commitAtEnd(withUnconfirmed));
            if (hasPassedUnconfirmed && !withUnconfirmed) {
                // No later commit would repair this one, and the next reader would skip entries.
                movedBack =
                        stored.recover(
                                failure ->
                                        RetryPolicy.REPEATABLE.retry(
                                                vertx, TopicReader.this::commit));
            } else if (withUnconfirmed && !hasPassedUnconfirmed) {
                stored = asLastCommit(stored);
                movedForward = stored;
            }
            hasPassedUnconfirmed = withUnconfirmed;
            return stored;
        }

        @Override
        public Future<?> retire() {
            Promise<Void> idle = Promise.promise();
            Runnable stopCommitting =
                    () -> {
                        isRetired = true;
                        Future.join(movedForward, movedBack)
                                .<Void>mapEmpty()
                                .eventually(() -> eachCursor(ReaderCursor::idle))
                                .onComplete(idle);
                    };
            // Queued behind the confirmations that other threads have already made.
            stream.closed().onComplete(closed -> Contexts.post(context, stopCommitting));
            return hasCursor ? idle.future() : Future.succeededFuture();
        }
    }

    /** Reads batches and commits the cursor. Confined to the context. */
    private final class Reads implements PullStream.Source<Entry> {

        /** Null while the topic is assumed to have one partition. */
        private @Nullable MergedReads merged;

        /** The reader has reached the end of the topic, so each read waits for entries first. */
        private boolean isFollowing;

        private int emptyPolls;
        private List<Long> timers = List.of();

        /** Whether it feeds a publisher. A pipe has its own back-pressure. */
        private boolean isLimited;

        @Override
        public long room() {
            if (!isLimited) {
                return Long.MAX_VALUE;
            }
            long room = UNCONFIRMED_MAX;
            for (PartitionReader partition : partitions) {
                room -= Objects.requireNonNull(partition.cursor()).unconfirmed();
            }
            return room;
        }

        @Override
        public Future<List<Entry>> pull(long demand) {
            if (ranges != null) {
                return ranges.pull();
            }
            if (merged != null) {
                return merged.pull();
            }
            PartitionReader only = partitions.get(0);
            return read(only)
                    .map(entries -> moveOn(only, entries))
                    .recover(
                            failure -> {
                                isFollowing = false;
                                return PartitionCounts.isPartitioned(failure)
                                        ? spread(only, failure)
                                        : Future.failedFuture(failure);
                            });
        }

        private Future<List<Entry>> read(PartitionReader only) {
            if (!isFollowing || only.canWait() || emptyPolls == 0) {
                return only.read(isFollowing ? WAIT_MILLIS : 0);
            }
            return ContextTimers.delay(context, policy.pollMillis(emptyPolls - 1))
                    .compose(elapsed -> only.read(0));
        }

        private List<Entry> moveOn(PartitionReader only, List<Entry> entries) {
            startCommitting();
            if (!only.isAtEnd()) {
                emptyPolls = 0;
            } else if (options.isEndingAtEnd()) {
                stream.exhaust();
            } else {
                isFollowing = true;
                emptyPolls++;
            }
            return entries;
        }

        /** The topic has several partitions, either from the start or since the last read. */
        private Future<List<Entry>> spread(PartitionReader first, Throwable refusal) {
            boolean startsInOnePartition =
                    !hasCursor
                            && options.getStartTime().isEmpty()
                            && (options.getStartOffset().isPresent()
                                    || !options.getStart().equals(Place.FIRST));
            if (startsInOnePartition && !first.hasRead()) {
                return Future.failedFuture(refusal);
            }
            // A partition that is added after the start has only newer entries, so all are read.
            var fromFirst = new TopicReaderOptions(options).setStarts(options.getStarts());
            TopicReaderOptions start = first.isStarted() ? fromFirst : options;
            int count = WalrusClientException.partitionsIn(refusal).orElseThrow();
            first.namePartition();
            while (partitions.size() < count) {
                partitions.add(openPartition(partitions.size(), start));
            }
            merged =
                    new MergedReads(
                            context,
                            stream,
                            options,
                            metrics,
                            partitions,
                            index -> openPartition(index, fromFirst));
            startCommitting();
            return Future.succeededFuture(List.of());
        }

        private PartitionReader partitionOf(Entry entry) {
            return partitions.get(merged == null ? 0 : entry.partition());
        }

        private PartitionReader openPartition(int index, TopicReaderOptions start) {
            return open(new Partition(topic, index).name(), 0, start);
        }

        private void startCommitting() {
            if (hasCursor
                    && timers.isEmpty()
                    && options.getCommitMillis() > 0
                    && !stream.isStopped()) {
                timers =
                        List.of(
                                every(options.getCommitMillis(), ReaderCursor::commit),
                                every(LOOK_MILLIS, ReaderCursor::look));
            }
        }

        /** A transient failure is left to the next tick. Any other failure ends the stream. */
        private long every(int millis, Function<ReaderCursor, Future<Void>> request) {
            return vertx.setPeriodic(
                    millis,
                    tick ->
                            eachCursor(
                                    cursor ->
                                            request.apply(cursor)
                                                    .onFailure(
                                                            failure -> {
                                                                if (!policy.isTransient(failure)) {
                                                                    stream.abort(failure);
                                                                }
                                                            })));
        }

        @Override
        public @Nullable Span startSpan(Entry entry) {
            return tracing.receive(context, topic, null, entry);
        }

        @Override
        public void onHandled(Entry entry) {
            PartitionReader partition = partitionOf(entry);
            ReaderCursor cursor = partition.cursor();
            if (cursor != null) {
                cursor.delivered(new Place(entry.segment(), entry.nextOffset()), pipedWrite);
                pipedWrite = null;
            }
            partition.onHandled();
        }

        @Override
        public Future<?> close() {
            retriesLastCommit = !stream.isCutShort();
            if (merged != null) {
                merged.close();
            }
            if (timers.isEmpty()) {
                return Future.succeededFuture();
            }
            timers.forEach(vertx::cancelTimer);
            return asLastCommit(eachCursor(ReaderCursor::commit));
        }
    }
}
