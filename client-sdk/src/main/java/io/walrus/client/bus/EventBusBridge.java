package io.walrus.client.bus;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.walrus.client.GroupWorker;
import io.walrus.protocol.GroupCommand.GiveBack;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;

/**
 * Copies messages between addresses of the Vert.x event bus and of a {@link DurableEventBus}.
 *
 * <p><b>To topics.</b> The bridge is one more consumer of the address. A sender that uses {@code
 * request} gets an empty reply when the message is durable, or the failure. What nobody waits for
 * and cannot be stored goes to the exception handler of the context that made the bridge.
 *
 * <p><b>From topics.</b> What was sent is done when a consumer replies, and comes again when it
 * fails or does not reply in time. What was published is done when the consumers have it. Where
 * there is no consumer yet, messages wait for one.
 */
public final class EventBusBridge {

    private static final int FAILED = -1;
    private static final int NO_CONSUMER_MILLIS = 100;

    private final Vertx vertx;
    private final EventBus eventBus;
    private final DurableEventBus durable;
    private final Queue<Supplier<Future<Void>>> ends = new ConcurrentLinkedQueue<>();
    private volatile boolean isClosing;

    private EventBusBridge(Vertx vertx, DurableEventBus durable) {
        this.vertx = vertx;
        this.eventBus = vertx.eventBus();
        this.durable = durable;
    }

    static Future<EventBusBridge> start(
            Vertx vertx, DurableEventBus durable, EventBusBridgeOptions options) {
        options.getFromTopics().values().stream()
                .filter(options.getToTopics()::containsKey)
                .findAny()
                .ifPresent(
                        address -> {
                            throw new IllegalArgumentException(
                                    "messages to "
                                            + address
                                            + " would go round for ever: it is copied to a topic"
                                            + " and from one; give one of them another address");
                        });
        var bridge = new EventBusBridge(vertx, durable);
        var starts = new ArrayList<Future<?>>();
        options.getToTopics().forEach((from, to) -> starts.add(bridge.copyToTopic(from, to)));
        options.getFromTopics()
                .forEach(
                        (from, to) ->
                                starts.addAll(
                                        bridge.copyFromTopic(from, to, options.getSubscriber())));
        return Future.join(starts)
                .map(bridge)
                .recover(
                        failure ->
                                bridge.close().transform(closed -> Future.failedFuture(failure)));
    }

    /** Copies nothing more; completes when consumers are done with what came from topics. */
    public Future<Void> close() {
        isClosing = true;
        return Future.join(ends.stream().map(Supplier::get).toList()).mapEmpty();
    }

    private Future<Void> copyToTopic(String from, String to) {
        MessageConsumer<Object> consumer = eventBus.consumer(from, message -> store(message, to));
        ends.add(consumer::unregister);
        return consumer.completion();
    }

    private void store(Message<Object> message, String to) {
        var options = new DeliveryOptions().setHeaders(message.headers());
        Future<Void> stored;
        try {
            stored =
                    message.isSend()
                            ? durable.send(to, message.body(), options)
                            : durable.publish(to, message.body(), options);
        } catch (IllegalArgumentException noCodec) {
            stored = Future.failedFuture(noCodec);
        }
        if (message.replyAddress() == null) {
            stored.onFailure(failure -> report(message.address(), failure));
        } else {
            stored.onComplete(
                    durably -> message.reply(null),
                    failure -> message.fail(FAILED, failure.getMessage()));
        }
    }

    private void report(String address, Throwable failure) {
        vertx.runOnContext(
                turn -> {
                    throw new IllegalStateException(
                            "a message to %s is not stored: %s"
                                    .formatted(address, failure.getMessage()),
                            failure);
                });
    }

    private List<Future<GroupWorker>> copyFromTopic(String from, String to, String subscriber) {
        var workers =
                List.of(
                        durable.consumer(from, message -> deliver(message, to)),
                        durable.consumer(from, subscriber, message -> deliver(message, to)));
        workers.forEach(started -> started.onSuccess(worker -> ends.add(worker::close)));
        return workers;
    }

    private Future<?> deliver(DurableMessage<Object> message, String to) {
        Promise<Void> delivered = Promise.promise();
        deliver(message, to, delivered);
        return delivered.future();
    }

    private void deliver(DurableMessage<Object> message, String to, Promise<Void> delivered) {
        var options = new DeliveryOptions().setHeaders(message.headers());
        Future<?> taken =
                message.isSend()
                        ? eventBus.request(to, message.body(), options)
                        : eventBus.publisher(to, options).write(message.body());
        taken.onComplete(
                done -> delivered.complete(),
                failure -> {
                    if (!hasNoConsumer(failure)) {
                        delivered.fail(failure);
                    } else if (isClosing) {
                        delivered.fail(GiveBack.UNHANDLED);
                    } else {
                        vertx.setTimer(
                                NO_CONSUMER_MILLIS, timer -> deliver(message, to, delivered));
                    }
                });
    }

    private static boolean hasNoConsumer(Throwable failure) {
        return failure instanceof ReplyException reply
                && reply.failureType() == ReplyFailure.NO_HANDLERS;
    }
}
