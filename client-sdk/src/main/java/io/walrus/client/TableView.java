package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.client.common.Contexts;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.TopicRecord;
import io.walrus.report.TopicState;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The latest value of each key of a topic, held in memory and kept up to date. {@link
 * WalrusClient#table} creates it.
 *
 * <p>A tombstone, which is a record with a null value, removes its key. Entries without a record
 * key are ignored. The view covers all partitions, including those that are added later. If a key
 * has records in several, the one with the latest append time counts.
 *
 * <p>The view trails the topic slightly, so call {@link #catchUp} before you read your own write.
 * While the cluster is unreachable, the view serves the values that it has, and keeps retrying.
 *
 * <p>About every five seconds, and in {@link #catchUp}, the view also drops the keys that the topic
 * no longer has: those that retention or a trim has removed, and those whose tombstone was
 * compacted away while the view was cut off.
 *
 * <p>The view fails if its topic is deleted, if it outgrows {@link TableViewOptions#getBytesMax},
 * or on any other failure that a {@link TopicReader} does not retry. Closing the client or
 * undeploying the verticle that created the view closes it. Reading a view that has failed or is
 * closed throws an {@link IllegalStateException}, because its values would be out of date.
 *
 * <p>Handlers run on the context that created the view, and every method may be called from any
 * thread. The keys that it returns must not be modified.
 */
@SuppressWarnings("exports")
public final class TableView {

    /**
     * A change of one key.
     *
     * @param previous the key's record before the change, or null if the key is new
     * @param entry the new record or the tombstone. It is null if the key was removed because the
     *     topic no longer has any record of it.
     */
    public record Change(Buffer key, @Nullable Entry previous, @Nullable Entry entry) {

        /** Returns the new value, or null if the key was removed. */
        public @Nullable Buffer value() {
            return entry == null ? null : entry.value();
        }
    }

    private static final int CHECK_MILLIS = 5_000;

    /** A check takes one request for each partition, so a large topic is checked less often. */
    private static final int CHECK_MILLIS_PER_PARTITION = 10;

    private final Context context;
    private final String topic;
    private final TableRows rows;
    private final TableLoader loader;
    private final TableUpdates updates;

    private volatile @Nullable Handler<Throwable> exceptionHandler;
    private volatile @Nullable Throwable endCause;

    // The remaining fields are confined to the context.
    private boolean isLoaded;
    private boolean isCatchingUp;
    private long checkTimer = -1;

    /** Shared by the callers that have arrived since the running catch-up began. */
    private @Nullable Promise<Void> nextCatchUp;

    private TableView(
            Context context,
            VerbClient client,
            String topic,
            TopicState state,
            TableViewOptions options) {
        this.context = context;
        this.topic = topic;
        this.rows = new TableRows(topic, options);
        this.loader = new TableLoader(context, client, topic, state, rows);
        this.updates = new TableUpdates(context, client, this, loader);
    }

    static Future<TableView> open(
            Vertx vertx, VerbClient client, String topic, TableViewOptions options) {
        Context context = Contexts.ofCaller(vertx);
        Promise<TableView> opened = Promise.promise();
        Contexts.run(
                context,
                () ->
                        RetryPolicy.REPEATABLE
                                .retry(context.owner(), () -> client.topicState(topic))
                                .map(state -> new TableView(context, client, topic, state, options))
                                .compose(TableView::load)
                                .onComplete(opened));
        return Contexts.onCaller(opened.future());
    }

    private Future<TableView> load() {
        loader.start(this::fail);
        return catchUp().onSuccess(loaded -> isLoaded = true).onFailure(this::end).map(this);
    }

    /** Returns the latest value of a key, or null if it has none. */
    public @Nullable Buffer get(Buffer key) {
        Entry entry = entry(key);
        return entry == null ? null : entry.value();
    }

    /** Like {@link #get(Buffer)}, for the UTF-8 bytes of a string. */
    public @Nullable Buffer get(String key) {
        return get(Buffer.buffer(key));
    }

    /** Returns the latest record of a key with its headers, times and offset, or null. */
    public @Nullable Entry entry(Buffer key) {
        Entry entry = rows.get(key);
        // Checked afterwards, because the end of the view empties the table.
        checkOpen();
        return entry;
    }

    /**
     * Returns the keys and values as a read-only map, which changes with the view. Like that of a
     * {@code ConcurrentHashMap}, an iteration has no order and may or may not see later changes. A
     * lookup accepts a buffer, a byte array, or a string, which stands for its UTF-8 bytes.
     */
    public Map<Buffer, Buffer> asMap() {
        return Collections.unmodifiableMap(
                new TableMap<>(
                        this,
                        TableView::bytesOf,
                        row -> Objects.requireNonNull(row.key()),
                        row -> row.record().payload()));
    }

    /**
     * Sets the handler that is called after each later change. An exception that it throws goes to
     * the context's exception handler, and the view continues.
     *
     * <p>To process every key and then every change, set the handler first, and then iterate over
     * {@link #asMap}. On the view's context, no change can happen in between.
     */
    public TableView changeHandler(@Nullable Handler<Change> handler) {
        Consumer<Change> guarded =
                handler == null
                        ? null
                        : change -> {
                            try {
                                handler.handle(change);
                            } catch (RuntimeException thrown) {
                                Contexts.report(context, thrown);
                            }
                        };
        rows.listen(guarded);
        return this;
    }

    /**
     * Sets the handler for the failure that ends the view. Without one, the failure goes to the
     * context's exception handler.
     */
    public TableView exceptionHandler(@Nullable Handler<Throwable> handler) {
        exceptionHandler = handler;
        return this;
    }

    /** Stops applying records, for a change handler that cannot keep up. */
    public TableView pause() {
        loader.setPaused(true);
        return this;
    }

    /** Continues after {@link #pause}. */
    public TableView resume() {
        loader.setPaused(false);
        return this;
    }

    /**
     * Waits until the view reflects every append that was acknowledged before this call, and every
     * transaction that was committed before it.
     *
     * <p>It reads past open transactions and does not wait for them, so you may call it inside one.
     * If such a transaction commits later, its records change only the keys that have no later
     * record. The view never shows uncommitted records, not even the caller's own.
     *
     * @return a future that fails if the view ends, or makes no progress for a minute. In the
     *     second case, the view keeps running.
     */
    public Future<Void> catchUp() {
        Promise<Void> caughtUp = Promise.promise();
        Contexts.run(
                context,
                () -> {
                    Promise<Void> next = nextCatchUp == null ? Promise.promise() : nextCatchUp;
                    nextCatchUp = next;
                    next.future().onComplete(caughtUp);
                    runNextCatchUp();
                });
        return Contexts.onCaller(caughtUp.future());
    }

    /** Stops the view and frees its memory. */
    public Future<Void> close() {
        Promise<Void> closed = Promise.promise();
        Contexts.run(
                context,
                () -> {
                    end(WalrusClientException.notSent(Kind.CLOSED, "the view was closed", null));
                    closed.complete();
                });
        return Contexts.closingOnCaller(closed.future());
    }

    /** See {@link TypedTable#update}. */
    Future<Void> update(Buffer key, Function<@Nullable Entry, Future<TopicRecord>> function) {
        if (!rows.covers(key)) {
            throw new IllegalArgumentException(
                    "the table of %s cannot update a key that its key filter excludes"
                            .formatted(topic));
        }
        return updates.run(key, function);
    }

    private void runNextCatchUp() {
        Promise<Void> next = nextCatchUp;
        if (next == null || isCatchingUp) {
            return;
        }
        nextCatchUp = null;
        runCatchUp(next, true);
    }

    private void runCatchUp(Promise<Void> next, boolean readsAhead) {
        if (endCause != null) {
            next.fail(endCause);
            return;
        }
        isCatchingUp = true;
        context.owner().cancelTimer(checkTimer);
        loader.catchUp(readsAhead)
                .onComplete(
                        result -> {
                            isCatchingUp = false;
                            scheduleCheck();
                            // A paused reader would report neither of these.
                            if (WalrusClientException.hasCode(result.cause(), ErrorCode.NO_TOPIC)
                                    || WalrusClientException.isClosed(result.cause())) {
                                fail(result.cause());
                            }
                            next.handle(endCause == null ? result : Future.failedFuture(endCause));
                            runNextCatchUp();
                        });
    }

    /** A failed check is left to the next one. If its cause persists, the reader reports it. */
    private void scheduleCheck() {
        if (endCause == null) {
            int millis = loader.partitionCount() * CHECK_MILLIS_PER_PARTITION;
            checkTimer = ContextTimers.after(context, Math.max(CHECK_MILLIS, millis), this::check);
        }
    }

    /** It does not read ahead, so that a view without catch-ups gets its changes in order. */
    private void check() {
        if (!isCatchingUp) {
            runCatchUp(Promise.promise(), false);
        }
    }

    private void fail(Throwable cause) {
        // Until the view is loaded, its future reports the failure.
        if (!end(cause) || !isLoaded) {
            return;
        }
        Handler<Throwable> handler = exceptionHandler;
        if (handler != null) {
            Contexts.dispatch(context, () -> handler.handle(cause));
        } else if (!WalrusClientException.isClosed(cause)) {
            Contexts.report(context, cause);
        }
    }

    /** Returns false if the view had already ended. */
    private boolean end(Throwable cause) {
        if (endCause != null) {
            return false;
        }
        endCause = cause;
        context.owner().cancelTimer(checkTimer);
        loader.stop(cause);
        rows.clear();
        return true;
    }

    private void checkOpen() {
        Throwable cause = endCause;
        if (cause != null) {
            throw new IllegalStateException(
                    "the table of %s is no longer up to date: %s"
                            .formatted(topic, cause.getMessage()),
                    cause);
        }
    }

    Set<Buffer> keys() {
        checkOpen();
        return rows.keys();
    }

    private static @Nullable Buffer bytesOf(Object key) {
        if (key instanceof String text) {
            return Buffer.buffer(text);
        }
        if (key instanceof byte[] array) {
            return Buffer.buffer(array);
        }
        return key instanceof Buffer bytes ? bytes : null;
    }
}
