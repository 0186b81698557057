package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.streams.ReadStream;
import io.walrus.client.common.Contexts;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand.GiveBack;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collector;
import org.jspecify.annotations.Nullable;

/**
 * A stream of entries taken from a group. It takes only as many entries as there is demand for.
 *
 * <p>The stream extends the hold on each entry until the handler returns, even while the stream is
 * paused or the handler blocks. After that, the application must call {@link
 * TopicGroup#acknowledge}, {@link TopicGroup#giveBack} or {@link TopicGroup#extend} before the hold
 * expires.
 *
 * <p>Transient failures are retried without limit. Any other failure, such as a missing group, ends
 * the stream. The stream also ends if the handler throws, and that entry is given back as failed.
 * When the stream ends, it gives back the entries that the handler has not seen.
 *
 * <p>Handlers run on the context that created the stream, and every method may be called from any
 * thread. Closing the client or undeploying the verticle that created the stream ends it with a
 * failure of kind {@link WalrusClientException.Kind#CLOSED CLOSED}.
 */
@SuppressWarnings("exports")
public final class GroupStream implements ReadStream<TakenEntry> {

    private final Context context;
    private final Context eventLoop;
    private final TopicGroup group;
    private final TakeOptions options;
    private final HeldEntries held;
    private final PullStream<TakenEntry> stream;

    /** Null unless the stream feeds a publisher. It is set before the stream starts. */
    private volatile @Nullable Confirmations confirmations;

    GroupStream(Vertx vertx, TopicGroup group, TakeOptions options) {
        this.context = Contexts.ofCaller(vertx);
        this.eventLoop = Contexts.eventLoopOf(context);
        this.group = group;
        this.options = options;
        this.held = new HeldEntries(eventLoop, group, options.getHoldMillis());
        this.stream =
                new PullStream<>(
                        context,
                        group.client(),
                        "stream of " + group,
                        RetryPolicy.GROUP,
                        group.metrics(),
                        new Takes());
    }

    /**
     * Sets the handler for entries and starts the stream. Null stops the stream permanently and
     * gives back the entries that the handler has not seen.
     */
    @Override
    public GroupStream handler(@Nullable Handler<TakenEntry> handler) {
        stream.handler(handler);
        return this;
    }

    @Override
    public GroupStream pause() {
        stream.pause();
        return this;
    }

    @Override
    public GroupStream resume() {
        return fetch(Long.MAX_VALUE);
    }

    @Override
    public GroupStream fetch(long amount) {
        stream.fetch(amount);
        return this;
    }

    /** Sets the handler that is called after the failure that ends the stream. */
    @Override
    public GroupStream endHandler(@Nullable Handler<Void> handler) {
        stream.endHandler(handler);
        return this;
    }

    /**
     * Sets the handler for the failure that ends the stream, which may be an exception thrown by
     * the entry handler. Without one, the failure goes to the context's exception handler.
     */
    @Override
    public GroupStream exceptionHandler(@Nullable Handler<Throwable> handler) {
        stream.exceptionHandler(handler);
        return this;
    }

    @Override
    public <R, A> Future<R> collect(Collector<TakenEntry, A, R> collector) {
        return stream.collect(collector);
    }

    StreamPublisher.Feed<TakenEntry> feed() {
        var feed = new Confirmations();
        confirmations = feed;
        return feed;
    }

    private Future<?> fail(TakenEntry entry, Throwable failure, int delayMillis) {
        return group.fail(entry, failure, delayMillis, WorkerShutdown.isHostClosing(context));
    }

    /** Keeps holding the entries that a subscriber has not settled. The lock guards the map. */
    private final class Confirmations implements StreamPublisher.Feed<TakenEntry> {

        /** In the order of delivery. An entry cannot be the key, because two may be equal. */
        private final Map<Object, TakenEntry> unsettled = new LinkedHashMap<>();

        /** Also counts the entries whose outcome is still being sent. */
        private final AtomicInteger inFlight = new AtomicInteger();

        @Override
        public PullStream<TakenEntry> stream() {
            return stream;
        }

        @Override
        public synchronized StreamPublisher.Settlement defer(TakenEntry entry) {
            var key = new Object();
            unsettled.put(key, entry);
            inFlight.incrementAndGet();
            return failure -> {
                release(key, entry);
                return RetryPolicy.GROUP
                        .retry(
                                eventLoop,
                                group.metrics(),
                                () -> !stream.isStopped(),
                                () -> send(entry, failure))
                        .andThen(answer -> onAnswered());
            };
        }

        private synchronized void release(Object key, TakenEntry entry) {
            unsettled.remove(key);
            held.remove(entry);
        }

        private Future<?> send(TakenEntry entry, @Nullable Throwable failure) {
            if (failure == null) {
                return group.acknowledge(entry);
            }
            int delayMillis = new GroupWorkerOptions().delayMillisAfter(entry.deliveries());
            return fail(entry, failure, delayMillis);
        }

        private void onAnswered() {
            inFlight.decrementAndGet();
            stream.wake();
        }

        /**
         * Lets the hold on one entry expire, which counts as a delivery: the oldest of those that
         * were delivered most often. If it was not the one that made the subscriber fail, the group
         * separates the two before its last delivery.
         */
        synchronized void abandonLikeliestCause() {
            unsettled.values().stream()
                    .reduce((one, later) -> later.deliveries() > one.deliveries() ? later : one)
                    .ifPresent(held::remove);
        }
    }

    private final class Takes implements PullStream.Source<TakenEntry> {

        private @Nullable Future<?> failedEntryReturned;

        /** The reply goes to the event loop, because the stream's context may be blocked. */
        @Override
        public Future<List<TakenEntry>> pull(long demand) {
            group.track(held);
            int entries = (int) Math.min(demand, options.getEntriesMax());
            TakeOptions take = new TakeOptions(options).setEntriesMax(entries);
            return Contexts.callFrom(eventLoop, () -> group.take(take).onSuccess(this::hold));
        }

        /** Limits the entries whose holds have to be extended. */
        @Override
        public long room() {
            Confirmations feed = confirmations;
            return feed == null ? Long.MAX_VALUE : Command.BATCH_ENTRIES_MAX - feed.inFlight.get();
        }

        private void hold(List<TakenEntry> entries) {
            if (!held.add(entries)) {
                group.giveBack(entries, 0, GiveBack.UNHANDLED);
            }
        }

        @Override
        public @Nullable Span startSpan(TakenEntry entry) {
            return group.startSpan(context, entry);
        }

        @Override
        public void onHandled(TakenEntry entry) {
            if (confirmations == null) {
                held.remove(entry);
            }
        }

        @Override
        public void onHandlerFailed(TakenEntry entry, Throwable failure) {
            held.remove(entry);
            failedEntryReturned = fail(entry, failure, 0);
        }

        @Override
        public Future<?> close() {
            Confirmations feed = confirmations;
            if (feed != null && failedEntryReturned == null && !stream.isDrained()) {
                feed.abandonLikeliestCause();
            }
            group.untrack(held);
            Future<?> returned = group.giveBack(held.close(), 0, GiveBack.UNHANDLED);
            return failedEntryReturned == null
                    ? returned
                    : Future.join(failedEntryReturned, returned);
        }
    }
}
