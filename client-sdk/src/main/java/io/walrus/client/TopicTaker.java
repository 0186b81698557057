package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.streams.ReadStream;
import io.walrus.client.common.Contexts;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.stream.Collector;
import org.jspecify.annotations.Nullable;

/**
 * A stream of the entries under a topic's shared cursor. Each entry goes to exactly one taker or
 * {@code GET} in the cluster.
 *
 * <p>Delivery is at most once: the server moves the cursor before it replies, so entries that were
 * taken but not handled are lost if the process or the stream stops. The taker takes no more than
 * there is demand for. To stop without losing entries, limit the demand with {@link #pause} and
 * {@link #fetch}, and stop once it has been met.
 *
 * <p>If the handler throws, the taker takes nothing more. It still delivers the entries it has
 * already taken, because they cannot be returned, and then ends with that exception.
 *
 * <p>Transient failures are retried up to 100 times in a row. Any other failure ends the stream,
 * including a lost connection after which the cursor may have moved, unless the taker has a {@link
 * #lostReplyHandler}.
 *
 * <p>Handlers run on the context that created the stream, and every method may be called from any
 * thread. Closing the client or undeploying the verticle that created the stream ends it with a
 * failure of kind {@link WalrusClientException.Kind#CLOSED CLOSED}.
 */
@SuppressWarnings("exports")
public final class TopicTaker implements ReadStream<Buffer> {

    private static final int WAIT_MILLIS = 20_000;

    private final WalrusClient client;
    private final String topic;
    private final TopicTakerOptions options;
    private final PullStream<Buffer> stream;
    private volatile @Nullable Handler<Long> missedHandler;
    private volatile @Nullable Handler<Throwable> lostReplyHandler;

    TopicTaker(Vertx vertx, VerbClient client, String topic, TopicTakerOptions options) {
        this.client = client;
        this.topic = topic;
        this.options = options;
        this.stream =
                new PullStream<>(
                        Contexts.ofCaller(vertx),
                        null,
                        "taker of " + topic,
                        RetryPolicy.TAKER,
                        client.clientMetrics(),
                        new Gets());
    }

    /** Sets the handler for entries and starts the stream. Null stops the stream permanently. */
    @Override
    public TopicTaker handler(@Nullable Handler<Buffer> handler) {
        stream.handler(handler);
        return this;
    }

    @Override
    public TopicTaker pause() {
        stream.pause();
        return this;
    }

    @Override
    public TopicTaker resume() {
        return fetch(Long.MAX_VALUE);
    }

    @Override
    public TopicTaker fetch(long amount) {
        stream.fetch(amount);
        return this;
    }

    /**
     * Sets the handler that is called after a failure, or when the topic is drained and {@link
     * TopicTakerOptions#isEndingAtEnd} is set.
     */
    @Override
    public TopicTaker endHandler(@Nullable Handler<Void> handler) {
        stream.endHandler(handler);
        return this;
    }

    /**
     * Sets the handler for the failure that ends the stream, which may be an exception thrown by
     * the entry handler. Without one, the failure goes to the context's exception handler.
     */
    @Override
    public TopicTaker exceptionHandler(@Nullable Handler<Throwable> handler) {
        stream.exceptionHandler(handler);
        return this;
    }

    @Override
    public <R, A> Future<R> collect(Collector<Buffer, A, R> collector) {
        return stream.collect(collector);
    }

    /**
     * Sets the handler for the number of entries that retention removed before any taker got them.
     * It is called just before the first remaining entry. If several takers have such a handler,
     * only one of them is notified.
     */
    public TopicTaker missedHandler(@Nullable Handler<Long> handler) {
        missedHandler = handler;
        return this;
    }

    /**
     * Sets the handler for a request that got no definite reply, and may therefore have taken
     * entries that are never delivered. With a handler, the taker continues as after a transient
     * failure. Without one, or if it throws, the stream ends.
     */
    public TopicTaker lostReplyHandler(@Nullable Handler<Throwable> handler) {
        lostReplyHandler = handler;
        return this;
    }

    private final class Gets implements PullStream.Source<Buffer> {

        @Override
        public Future<List<Buffer>> pull(long demand) {
            int entries = (int) Math.min(demand, options.getEntriesMax());
            Future<List<Buffer>> taken =
                    missedHandler == null ? take(entries) : takeCounted(entries);
            return taken.compose(
                    some -> some.isEmpty() ? atEnd() : Future.succeededFuture(some),
                    failure -> Future.failedFuture(reportIfLost(failure)));
        }

        /** Returns a failure that allows a retry if the application has accepted the loss. */
        private Throwable reportIfLost(Throwable failure) {
            Handler<Throwable> current = lostReplyHandler;
            if (current == null
                    || stream.isStopped()
                    || !(failure instanceof WalrusClientException known)
                    || !isLostReply(known)) {
                return failure;
            }
            current.handle(known);
            return known.asRetriable();
        }

        /** A server that is broken would make each retry lose more entries. */
        private static boolean isLostReply(WalrusClientException failure) {
            return failure.mayHaveHappened()
                    && failure.kind() != WalrusClientException.Kind.MALFORMED
                    && RetryPolicy.REPEATABLE.isTransient(failure);
        }

        @Override
        public boolean redelivers() {
            return false;
        }

        private Future<List<Buffer>> take(int entries) {
            return client.getBatch(topic, entries, options.bytesMax());
        }

        /** Falls back to a plain request on a server that does not count removed entries. */
        private Future<List<Buffer>> takeCounted(int entries) {
            var command = new Command.GetCounted(topic, entries, options.bytesMax());
            return client.send(command)
                    .compose(
                            reply -> {
                                if (reply instanceof Reply.Entries some) {
                                    reportMissed(some.entries().get(0).getLong(0));
                                    return Future.succeededFuture(
                                            some.entries().subList(1, some.entries().size()));
                                }
                                Replies.acceptedOrUnsupported(command, reply);
                                return reply instanceof Reply.Err
                                        ? take(entries)
                                        : Future.succeededFuture(List.of());
                            });
        }

        /** A handler that throws must not lose the entries that came with the count. */
        private void reportMissed(long missed) {
            Handler<Long> current = missedHandler;
            if (missed > 0 && current != null && !stream.isStopped()) {
                try {
                    current.handle(missed);
                } catch (Throwable thrown) {
                    stream.failAfterBuffer(thrown);
                }
            }
        }

        private Future<List<Buffer>> atEnd() {
            if (options.isEndingAtEnd() || stream.isStopped()) {
                stream.exhaust();
                return Future.succeededFuture(List.of());
            }
            return client.waitForShared(topic, WAIT_MILLIS).map(ready -> List.of());
        }
    }
}
