package io.walrus.client.bus;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.walrus.protocol.GroupCommand.GiveBack;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the messages of one durable consumer to an address of the Vert.x event bus, in order.
 *
 * <p>A message that no consumer could accept stays at the head of the queue, so waiting does not
 * count towards its delivery limit. Published messages are delivered one at a time, which keeps
 * them from overflowing the buffer of a slow consumer. The durable consumer's concurrency limits
 * the length of the queue.
 */
final class DeliveryQueue {

    private static final int NO_CONSUMER_RETRY_MILLIS = 100;

    /** Longer, because Vert.x logs a warning for each message that it discards. */
    private static final int DISCARDED_RETRY_MILLIS = 1_000;

    private record Delivery(long sequence, DurableMessage<Object> message, Promise<Void> done) {}

    private final Vertx vertx;
    private final Context context;
    private final String address;
    private final long timeoutMillis;

    // Read and written on the context only.
    private final Queue<Delivery> waiting =
            new PriorityQueue<>(Comparator.comparingLong(Delivery::sequence));
    private long nextSequence;
    private @Nullable Publication publishing;
    private boolean isBackingOff;
    private boolean isClosed;

    DeliveryQueue(Vertx vertx, String address, long timeoutMillis) {
        this.vertx = vertx;
        this.context = vertx.getOrCreateContext();
        this.address = address;
        this.timeoutMillis = timeoutMillis;
    }

    /** Any thread may call this. The future succeeds if the message can be acknowledged. */
    Future<Void> deliver(DurableMessage<Object> message) {
        Promise<Void> done = Promise.promise();
        context.runOnContext(
                turn -> {
                    waiting.add(new Delivery(nextSequence++, message, done));
                    drain();
                });
        return done.future();
    }

    /** Gives back the messages that are waiting for a consumer. Any thread may call this. */
    void close() {
        context.runOnContext(
                turn -> {
                    isClosed = true;
                    if (publishing != null) {
                        publishing.interrupt();
                    }
                    drain();
                });
    }

    private void drain() {
        while (isClosed && !waiting.isEmpty()) {
            waiting.remove().done().fail(GiveBack.UNHANDLED);
        }
        while (publishing == null && !isBackingOff && !waiting.isEmpty()) {
            Delivery delivery = waiting.remove();
            Future<?> attempt = attempt(delivery.message());
            if (attempt.isComplete()) {
                settle(delivery, attempt);
            } else {
                attempt.onComplete(
                        result ->
                                context.runOnContext(
                                        turn -> {
                                            settle(delivery, result);
                                            drain();
                                        }));
            }
        }
    }

    private Future<?> attempt(DurableMessage<Object> message) {
        var options =
                new DeliveryOptions()
                        .setHeaders(MultiMap.caseInsensitiveMultiMap().addAll(message.headers()))
                        .setSendTimeout(timeoutMillis);
        try {
            try {
                return dispatch(message, options);
            } catch (IllegalArgumentException noDefaultCodec) {
                return dispatch(message, options.setCodecName(message.codecName()));
            }
        } catch (Throwable refused) {
            return Future.failedFuture(refused);
        }
    }

    private Future<?> dispatch(DurableMessage<Object> message, DeliveryOptions options) {
        if (message.isSend()) {
            return vertx.eventBus().request(address, message.body(), options);
        }
        publishing = new Publication(vertx, address, options);
        return publishing.publish(message.body());
    }

    private void settle(Delivery delivery, AsyncResult<?> result) {
        publishing = null;
        Throwable failure = result.cause();
        if (result.succeeded()) {
            delivery.done().complete();
        } else if (hasNoConsumer(failure) || failure instanceof Publication.Interrupted) {
            retry(delivery, NO_CONSUMER_RETRY_MILLIS);
        } else if (wasDiscarded(failure)) {
            retry(delivery, DISCARDED_RETRY_MILLIS);
        } else {
            delivery.done().fail(failure);
        }
    }

    private void retry(Delivery delivery, int delayMillis) {
        waiting.add(delivery);
        if (!isBackingOff && !isClosed) {
            isBackingOff = true;
            vertx.setTimer(
                    delayMillis,
                    timer -> {
                        isBackingOff = false;
                        drain();
                    });
        }
    }

    /**
     * Checks the address as well, because a consumer may reply with the failure of a request that
     * it made itself. That is an ordinary failure of the consumer.
     */
    private boolean hasNoConsumer(Throwable failure) {
        return isAboutThisAddress(failure, ReplyFailure.NO_HANDLERS, "No handlers");
    }

    /** Vert.x answers a request with this failure if the consumer is full or was unregistered. */
    private boolean wasDiscarded(Throwable failure) {
        return isAboutThisAddress(failure, ReplyFailure.TIMEOUT, "Discarded");
    }

    private boolean isAboutThisAddress(Throwable failure, ReplyFailure type, String prefix) {
        String text = String.valueOf(failure.getMessage());
        return failure instanceof ReplyException reply
                && reply.failureType() == type
                && text.startsWith(prefix)
                && text.endsWith(" " + address);
    }
}
