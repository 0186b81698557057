package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.client.common.Contexts;
import io.walrus.internal.ClientLog;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A Reactive Streams publisher that opens a {@link PullStream} for each subscriber. Thread-safe.
 *
 * @param <E> the stream's entries
 * @param <V> the decoded entries
 * @param <T> what the subscriber receives
 */
final class StreamPublisher<E, V, T> implements Flow.Publisher<T> {

    /** A stream whose entries can remain unfinished after its handler has returned. */
    interface Feed<E> {

        PullStream<E> stream();

        /** Keeps an entry unfinished until it is settled. The stream's handler calls this. */
        Settlement defer(E entry);

        /**
         * Commits the cursor of a stream that has completed, as {@link ReaderCursor#commitAtEnd}
         * does. Any thread may call this, and both arguments run on the stream's context.
         */
        default void commitAtEnd(BooleanSupplier withUnconfirmed, Runnable then) {
            then.run();
        }

        /** Completes when this stream, which has stopped, can no longer disturb a successor. */
        default Future<?> retire() {
            return Future.succeededFuture();
        }
    }

    /** Finishes one entry. Any thread may call it, at most once. */
    interface Settlement {

        /** Confirms the entry if the failure is null, and otherwise rejects it. */
        Future<Void> settle(@Nullable Throwable failure);
    }

    private static final int WARNINGS_MAX = 100;

    /** Topics with their cursors. A program that polls creates a publisher for each poll. */
    private static final Set<List<String>> WARNED = ConcurrentHashMap.newKeySet();

    private final Supplier<Feed<E>> feeds;
    private final Function<E, V> decode;
    private final BiFunction<V, Supplier<Settlement>, T> wrap;
    private final boolean isConfirmedByDemand;
    private final AtomicReference<@Nullable StreamSubscription> latest = new AtomicReference<>();

    private StreamPublisher(
            Supplier<Feed<E>> feeds,
            Function<E, V> decode,
            BiFunction<V, Supplier<Settlement>, T> wrap,
            boolean isConfirmedByDemand) {
        this.feeds = feeds;
        this.decode = decode;
        this.wrap = wrap;
        this.isConfirmedByDemand = isConfirmedByDemand;
    }

    /** Publishes a reader's entries, which the subscriber's demand confirms. */
    static <V> Flow.Publisher<V> ofEntries(
            WalrusClient client,
            String topic,
            TopicReaderOptions options,
            Function<Entry, V> decode) {
        boolean commits = !options.getCursor().isEmpty() && options.getCommitMillis() > 0;
        if (commits) {
            warnOnce(String.valueOf(topic), options.getCursor());
        }
        return new StreamPublisher<Entry, V, V>(
                readers(client, topic, options), decode, (entry, defer) -> entry, commits);
    }

    /** It warns in advance, because an unsafe subscriber can signal exactly as a safe one does. */
    private static void warnOnce(String topic, String cursor) {
        if (WARNED.size() < WARNINGS_MAX && WARNED.add(List.of(topic, cursor))) {
            ClientLog.LOGGER.log(
                    Level.WARNING,
                    "The publisher of topic {0} moves the cursor {1} by the demand of its"
                            + " subscriber, which does not always show what was processed."
                            + " Operators such as flatMap and buffer can skip entries after a"
                            + " failure, and next() repeats its entry. Use deliveryPublisher, and"
                            + " confirm each entry.",
                    topic,
                    cursor);
        }
    }

    /** Publishes entries that the subscriber confirms explicitly. */
    static <E, V> Flow.Publisher<Delivery<V>> ofDeliveries(
            Supplier<Feed<E>> feeds, Function<E, V> decode) {
        return new StreamPublisher<E, V, Delivery<V>>(
                feeds, decode, (entry, defer) -> new PendingDelivery<>(entry, defer.get()), false);
    }

    static Supplier<Feed<Entry>> readers(
            WalrusClient client, String topic, TopicReaderOptions options) {
        var own = new TopicReaderOptions(options);
        if (own.missedHandler().isEmpty()) {
            own.missedHandler(missed -> warnOfMissed(topic, missed));
        }
        return () -> client.reader(topic, own).feed();
    }

    private static void warnOfMissed(String topic, long missed) {
        ClientLog.LOGGER.log(
                Level.WARNING,
                "The publisher of topic {0} has missed {1} entries, which were removed before it read them. To handle that, set TopicReaderOptions.missedHandler.",
                topic,
                missed);
    }

    @Override
    public void subscribe(Flow.Subscriber<? super T> subscriber) {
        Objects.requireNonNull(subscriber, "subscriber");
        Feed<E> feed;
        try {
            feed = feeds.get();
        } catch (RuntimeException invalid) {
            // Rule 1.9 of the specification does not allow this method to throw.
            subscriber.onSubscribe(new Refused());
            subscriber.onError(invalid);
            return;
        }
        var subscription = new StreamSubscription(feed);
        subscription.start(subscriber, latest.getAndSet(subscription));
    }

    private final class StreamSubscription implements Flow.Subscription {

        private final Feed<E> feed;
        private final PullStream<E> stream;
        private final DemandConfirmations confirmations = new DemandConfirmations();

        /** Null once the subscription has ended, so that the subscriber can be collected. */
        private volatile Flow.@Nullable Subscriber<? super T> subscriber;

        /** The stream has completed, and its cursor follows the subscriber's demand. */
        private volatile boolean commitsAtEnd;

        StreamSubscription(Feed<E> feed) {
            this.feed = feed;
            this.stream = feed.stream();
        }

        void start(Flow.Subscriber<? super T> given, @Nullable StreamSubscription previous) {
            subscriber = given;
            stream.pause();
            given.onSubscribe(this);
            stream.exceptionHandler(this::end);
            stream.endHandler(ended -> complete());
            if (previous != null && previous.stream.isStopped()) {
                // A retry operator subscribes again while the last commit is still in flight.
                previous.feed.retire().onComplete(retired -> stream.handler(this::emit));
            } else {
                stream.handler(this::emit);
            }
        }

        @Override
        public void request(long amount) {
            if (amount < 1) {
                stream.abort(
                        new IllegalArgumentException(
                                "the demand must be at least 1, got %d (Reactive Streams rule 3.9)"
                                        .formatted(amount)));
                return;
            }
            // This also counts after the end, when an operator is still draining its queue.
            confirmations.onRequest(amount);
            reviseLastCommit();
            stream.fetch(amount);
        }

        @Override
        public void cancel() {
            confirmations.onCancel();
            subscriber = null;
            stream.handler(null);
            reviseLastCommit();
        }

        /** The commit comes first, because a program may exit as soon as it sees the completion. */
        private void complete() {
            if (isConfirmedByDemand && subscriber != null) {
                commitsAtEnd = true;
                feed.commitAtEnd(confirmations::isConfirmedByCompletion, () -> end(null));
            } else {
                end(null);
            }
        }

        /** A signal after the completion shows that the subscriber was still working. */
        private void reviseLastCommit() {
            if (commitsAtEnd) {
                feed.commitAtEnd(confirmations::isConfirmedByCompletion, () -> {});
            }
        }

        private void emit(E entry) {
            // The entry is deferred even after a cancel, or the stream would count it as handled.
            T item = wrap.apply(decode.apply(entry), () -> feed.defer(entry));
            if (!isConfirmedByDemand) {
                signal(item);
                return;
            }
            confirmations.beforeNext(feed.defer(entry));
            try {
                signal(item);
            } catch (Throwable thrown) {
                confirmations.onFailure();
                throw thrown;
            }
            confirmations.afterNext(stream.hasBuffered());
        }

        private void signal(T item) {
            Flow.Subscriber<? super T> current = subscriber;
            if (current != null) {
                current.onNext(item);
            }
        }

        private void end(@Nullable Throwable failure) {
            Flow.Subscriber<? super T> current = subscriber;
            subscriber = null;
            if (current != null && failure != null) {
                current.onError(failure);
            } else if (current != null) {
                current.onComplete();
            }
        }
    }

    private static final class Refused implements Flow.Subscription {
        @Override
        public void request(long amount) {}

        @Override
        public void cancel() {}
    }

    private static final class PendingDelivery<V> implements Delivery<V> {

        private final V entry;
        private final AtomicReference<@Nullable Settlement> unsettled;
        private final Promise<Void> settled = Promise.promise();

        PendingDelivery(V entry, Settlement settlement) {
            this.entry = entry;
            this.unsettled = new AtomicReference<>(settlement);
        }

        @Override
        public V entry() {
            return entry;
        }

        @Override
        public Future<Void> confirm() {
            return settle(null);
        }

        @Override
        public Future<Void> reject(Throwable failure) {
            return settle(Objects.requireNonNull(failure, "failure"));
        }

        private Future<Void> settle(@Nullable Throwable failure) {
            Settlement settlement = unsettled.getAndSet(null);
            if (settlement != null) {
                settlement.settle(failure).onComplete(settled);
            }
            return Contexts.onCaller(settled.future());
        }

        @Override
        public String toString() {
            return "delivery of " + entry;
        }
    }
}
