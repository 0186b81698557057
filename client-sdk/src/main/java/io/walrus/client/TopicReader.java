package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.streams.ReadStream;

/**
 * The entries of one topic in order, from a place on, across its segments; moves no shared cursor.
 *
 * <p>At the end of the topic it waits at the server for more, on servers that can, and polls
 * otherwise. With a named cursor it begins there and commits behind what was handed out: every
 * entry comes at least once.
 *
 * <p>A reader belongs to the topic that has the name when the reader starts. If that topic is
 * deleted, the stream fails with {@code NO_TOPIC}, even if another topic has the name by then.
 *
 * <p>Cold: the first request goes out when a handler is set and there is demand, which there is
 * until {@link #pause()}. At most one batch is held ahead of the handler. Reads that may be retried
 * are, after a pause; another failure goes to the exception handler and ends the stream. Handlers
 * run on the context that created the reader; every method may be called from any thread.
 */
public final class TopicReader implements ReadStream<Entry> {

    private static final int POLL_MILLIS_MIN = 5;
    private static final int WAIT_MILLIS = 20_000;

    /** How often a reader that has nothing to commit asks whether its cursor was moved. */
    private static final int LOOK_MILLIS = 2_000;

    /**
     * A node may hear of a new segment later than the client does. Five seconds in all: a segment
     * that is unknown by then does not exist.
     */
    private static final int UNKNOWN_SEGMENT_RETRIES_MAX = 50;

    private static final int UNKNOWN_SEGMENT_RETRY_MILLIS = 100;

    private final Vertx vertx;
    private final TopicReaderOptions options;
    private final PinnedTransport transport;
    private final BatchSource source;

    /** Null without a named cursor. */
    private final ReaderCursor cursor;

    // Read and written on the context only.
    private final StreamBuffer<Entry> buffer;
    private Handler<Long> missedHandler;

    /** Null until it is known where to begin. */
    private Place next;

    private long commitTimer = -1;
    private long lookTimer = -1;
    private boolean reading;

    /**
     * It has come to the end of the topic; until a failure, each read waits at the server first.
     */
    private boolean isFollowing;

    private boolean exhausted;
    private boolean finished;
    private Throwable lastFailure;
    private int quietRounds;
    private int retries;
    private int unknownSegmentRetries;

    TopicReader(Vertx vertx, PinnedTransport transport, String topic, TopicReaderOptions options) {
        var client = new VerbClient(vertx, transport);
        this.vertx = vertx;
        this.transport = transport;
        this.buffer = new StreamBuffer<>(vertx.getOrCreateContext());
        this.options = options;
        this.source = new BatchSource(client, topic, options.getReadBytesMax());
        boolean isNamed = !options.getCursor().isEmpty();
        this.cursor = isNamed ? new ReaderCursor(client, topic, options.getCursor()) : null;
    }

    /** Sets who takes the entries and starts the stream; null stops it for good. */
    @Override
    public TopicReader handler(Handler<Entry> handler) {
        return onContext(
                () -> {
                    buffer.handler(handler);
                    if (handler == null) {
                        finished = true;
                        stopCommitting();
                    }
                });
    }

    @Override
    public TopicReader pause() {
        return onContext(buffer::pause);
    }

    @Override
    public TopicReader resume() {
        return fetch(Long.MAX_VALUE);
    }

    @Override
    public TopicReader fetch(long amount) {
        if (amount < 0) {
            throw new IllegalArgumentException("a demand is at least 0; came: " + amount);
        }
        return onContext(() -> buffer.fetch(amount));
    }

    /**
     * Called at the end of the topic, if the reader was asked to end there; and after a failure.
     */
    @Override
    public TopicReader endHandler(Handler<Void> handler) {
        return onContext(() -> buffer.endHandler(handler));
    }

    /**
     * Called with the failure that ends the stream; without it, it goes to the context's exception
     * handler.
     */
    @Override
    public TopicReader exceptionHandler(Handler<Throwable> handler) {
        return onContext(() -> buffer.exceptionHandler(handler));
    }

    /**
     * Called with a number of entries that were removed before this reader came to them, since the
     * topic keeps a part only; the next entry is the first one left. A reader that begins at the
     * topic's beginning misses nothing. Costs a further request at the end of each segment.
     */
    public TopicReader missedHandler(Handler<Long> handler) {
        return onContext(() -> missedHandler = handler);
    }

    /**
     * Commits the named cursor behind the last entry whose handler has returned; completes when
     * that is stored. Fails if the reader has no cursor, and as {@code CURSOR_MOVED} if somebody
     * else has moved it, forward or back: that stands, and who opens a reader anew goes on there.
     */
    public Future<Void> commit() {
        Promise<Void> committed = Promise.promise();
        onContext(
                () -> {
                    if (cursor == null) {
                        committed.fail(
                                new IllegalStateException(
                                        "the reader has no cursor; name one in its options"));
                    } else {
                        cursor.commit().onComplete(committed);
                    }
                });
        return committed.future();
    }

    private TopicReader onContext(Runnable change) {
        buffer.change(change, this::advance);
        return this;
    }

    /** Hands out what is demanded, then reads ahead or ends. */
    private void advance() {
        if (finished || !buffer.deliver(this::delivered) || finished) {
            return;
        }
        if (exhausted && buffer.isEmpty()) {
            finish();
        } else if (!reading && !exhausted && buffer.demand() > 0) {
            read();
        }
    }

    private void delivered(Entry entry) {
        if (cursor != null) {
            cursor.delivered(new Place(entry.segment(), entry.nextOffset()));
        }
    }

    private void read() {
        reading = true;
        if (next == null) {
            transport
                    .pin()
                    .compose(pinned -> cursor == null ? source.start(options) : cursor.load())
                    .onComplete(this::begin, this::onFailure);
        } else {
            Future<EntryBatch> batch =
                    isFollowing && source.canWait()
                            ? source.waitAndReadFrom(next, WAIT_MILLIS)
                            : source.readFrom(next);
            batch.compose(this::tellMissed).onComplete(this::onRead, this::onFailure);
        }
    }

    /** Where the read ended in a later segment, entries in between may have been removed. */
    private Future<EntryBatch> tellMissed(EntryBatch batch) {
        boolean isBeginning = next.equals(Place.FIRST) && cursor == null;
        if (missedHandler == null || isBeginning || batch.next().segment() == next.segment()) {
            return Future.succeededFuture(batch);
        }
        return source.missedBetween(next, batch.next())
                .map(
                        missed -> {
                            if (missed > 0 && !finished) {
                                missedHandler.handle(missed);
                            }
                            return batch;
                        });
    }

    private void begin(Place place) {
        reading = false;
        next = place;
        retries = 0;
        if (cursor != null && options.getCommitMillis() > 0 && !finished) {
            commitTimer = vertx.setPeriodic(options.getCommitMillis(), tick -> commitQuietly());
            lookTimer =
                    vertx.setPeriodic(
                            LOOK_MILLIS, tick -> cursor.look().onFailure(this::onCursorFailure));
        }
        advance();
    }

    private void commitQuietly() {
        cursor.commit().onFailure(this::onCursorFailure);
    }

    /** What may be tried again is, with the next tick; anything else ends the stream. */
    private void onCursorFailure(Throwable failure) {
        if (!WalrusClientException.mayRetry(failure) && !finished) {
            buffer.clear();
            fail(failure);
        }
    }

    private void stopCommitting() {
        if (commitTimer >= 0) {
            vertx.cancelTimer(commitTimer);
            vertx.cancelTimer(lookTimer);
            commitTimer = -1;
            commitQuietly();
        }
    }

    private void onRead(EntryBatch batch) {
        reading = false;
        retries = 0;
        unknownSegmentRetries = 0;
        if (finished) {
            return;
        }
        boolean hasMoved = !batch.next().equals(next);
        next = batch.next();
        buffer.add(batch.entries());
        if (hasMoved) {
            quietRounds = 0;
            advance();
        } else if (options.isEndingAtEnd()) {
            exhausted = true;
            advance();
        } else {
            waitForMore();
        }
    }

    /** By WAIT, and where the server has none, by looking again after a pause. */
    private void waitForMore() {
        isFollowing = true;
        if (source.canWait()) {
            advance();
        } else {
            readLater(quietRounds++);
        }
    }

    private void onFailure(Throwable failure) {
        isFollowing = false;
        reading = false;
        if (finished) {
            return;
        }
        if (WalrusClientException.mayRetry(failure) && retries < options.getRetriesMax()) {
            readLater(retries++);
        } else if (isSegmentUnknown(failure)
                && unknownSegmentRetries++ < UNKNOWN_SEGMENT_RETRIES_MAX) {
            readAfter(UNKNOWN_SEGMENT_RETRY_MILLIS);
        } else {
            fail(failure);
        }
    }

    private static boolean isSegmentUnknown(Throwable failure) {
        return failure instanceof WalrusClientException known && AppendFailures.isBehind(known);
    }

    private void fail(Throwable failure) {
        lastFailure = failure;
        exhausted = true;
        advance();
    }

    private void readLater(int round) {
        readAfter(
                Math.min(
                        options.getPollMillisMax(), (long) POLL_MILLIS_MIN << Math.min(round, 20)));
    }

    private void readAfter(long pauseMillis) {
        reading = true;
        vertx.setTimer(
                pauseMillis,
                timer -> {
                    reading = false;
                    advance();
                });
    }

    private void finish() {
        finished = true;
        stopCommitting();
        buffer.end(lastFailure);
    }
}
