package io.walrus.client.bus;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.walrus.client.GroupWorker;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;

/**
 * Copies messages between addresses of the Vert.x event bus and addresses of a {@link
 * DurableEventBus}.
 *
 * <p><b>To topics.</b> The bridge registers an ordinary consumer at the address. A sender that uses
 * {@code request} receives an empty reply once the message is durable, or a failure. If a message
 * without a reply address cannot be stored, the failure goes to the exception handler of the
 * context that created the bridge.
 *
 * <p><b>From topics.</b> Messages wait until the address has a consumer. A sent message is
 * acknowledged when a consumer replies. It is redelivered if the consumer fails it or does not
 * reply within the {@linkplain EventBusBridgeOptions#getSendTimeoutMillis send timeout}.
 *
 * <p>A published message is acknowledged when the handler of every consumer in this process has
 * run, even if the handler threw. The next message is published only then, so a paused or slow
 * consumer holds back the others. The bridge cannot track consumers in other processes of a
 * clustered event bus.
 *
 * <p>The bridge is closed automatically when the verticle that created it is undeployed.
 *
 * <p>An event bus address cannot be used in both directions, because messages would loop. Bridged
 * messages pass through interceptors and tracing like any others. When its verticle is undeployed,
 * the bridge waits until the messages that it has accepted are stored.
 *
 * <p>The bridge tracks a published message with the header {@code walrus-publication}, which
 * outbound interceptors see but your handler does not. On a clustered event bus, consumers in other
 * processes see it too, and the bridge does not wait for them.
 *
 * <p>If an address that is stored has other consumers, Vert.x distributes sent messages among all
 * of them. If Vert.x discards a request from a topic, the bridge retries without counting a
 * delivery. The timeout does not run while a consumer of a published message is paused.
 *
 * <h2>On the module path</h2>
 *
 * <p>The bridge reads some internal state of Vert.x. If your application runs on the module path,
 * add these JVM options:
 *
 * <pre>
 * --add-opens io.vertx.core/io.vertx.core.eventbus.impl=io.walrus.client
 * --add-opens io.vertx.core/io.vertx.core.internal.concurrent=io.walrus.client
 * </pre>
 *
 * <p>Without the first, the bridge logs a warning and acknowledges a published message after the
 * first consumer has handled it. Such a message times out if one of your inbound interceptors drops
 * it. The bridge also cannot see a codec that is named in {@code DeliveryOptions}, so register the
 * codec for its class.
 *
 * <p>Without the second, the bridge cannot recognise a paused consumer, so a pause longer than
 * {@code sendTimeoutMillis} counts as a failed delivery.
 */
public final class EventBusBridge {

    private static final System.Logger LOGGER = System.getLogger(EventBusBridge.class.getName());
    private static final int FAILURE_CODE = -1;

    private final Vertx vertx;
    private final Context context;
    private final EventBus eventBus;
    private final DurableEventBus durable;
    private final Queue<Supplier<Future<Void>>> closers = new ConcurrentLinkedQueue<>();
    private final Set<Future<Void>> writesInFlight = ConcurrentHashMap.newKeySet();

    private EventBusBridge(Vertx vertx, DurableEventBus durable) {
        this.vertx = vertx;
        this.context = vertx.getOrCreateContext();
        this.eventBus = vertx.eventBus();
        this.durable = durable;
    }

    static Future<EventBusBridge> start(
            Vertx vertx, DurableEventBus durable, EventBusBridgeOptions options) {
        check(options);
        var bridge = new EventBusBridge(vertx, durable);
        var starts = new ArrayList<Future<?>>();
        options.getToTopics().forEach((from, to) -> starts.add(bridge.copyToTopic(from, to)));
        options.getFromTopics()
                .forEach((from, to) -> starts.addAll(bridge.copyFromTopic(from, to, options)));
        return Future.join(starts)
                .map(bridge)
                .recover(
                        failure ->
                                bridge.close().transform(closed -> Future.failedFuture(failure)));
    }

    /** Rejects invalid options up front, so that a failed start leaves no consumer registered. */
    private static void check(EventBusBridgeOptions options) {
        options.getToTopics().values().forEach(AddressTopic::of);
        options.getFromTopics().keySet().forEach(AddressTopic::of);
        for (String address : options.getFromTopics().values()) {
            DurableEventBus.checkSubscriber(options.getSubscriber());
            if (options.getToTopics().containsKey(address)) {
                throw new IllegalArgumentException(
                        "the event bus address "
                                + address
                                + " is copied both to a topic and from a topic, so messages could"
                                + " loop forever; use a different address for each direction");
            }
        }
    }

    /**
     * Stops copying messages. Messages from topics that are still waiting for a consumer are given
     * back, and this does not count towards their delivery limit.
     *
     * @return a future that completes when all writes to topics and all requests to consumers have
     *     finished
     */
    public Future<Void> close() {
        Promise<Void> closed = Promise.promise();
        // Messages that were sent before this call are queued on the context. Vert.x would discard
        // them if their consumer were unregistered first.
        context.runOnContext(
                turn ->
                        Future.join(closers.stream().map(Supplier::get).toList())
                                .eventually(() -> Future.join(List.copyOf(writesInFlight)))
                                .<Void>mapEmpty()
                                .onComplete(closed));
        return CallerContext.of(closed.future());
    }

    private Future<Void> copyToTopic(String from, String to) {
        MessageConsumer<Object> consumer = eventBus.consumer(from, message -> store(message, to));
        closers.add(consumer::unregister);
        return consumer.completion();
    }

    private void store(Message<Object> message, String to) {
        Future<Void> stored = write(message, to);
        writesInFlight.add(stored);
        stored.onComplete(
                result -> {
                    writesInFlight.remove(stored);
                    if (result.succeeded()) {
                        message.reply(null);
                    } else if (message.replyAddress() != null) {
                        message.fail(FAILURE_CODE, result.cause().getMessage());
                    } else {
                        report(message.address(), result.cause());
                    }
                });
    }

    private Future<Void> write(Message<Object> message, String to) {
        try {
            var options = new DeliveryOptions().setHeaders(message.headers());
            if (!durable.hasDefaultCodec(message.body())) {
                EventBusInternals.codecName(message).ifPresent(options::setCodecName);
            }
            return message.isSend()
                    ? durable.send(to, message.body(), options)
                    : durable.publish(to, message.body(), options);
        } catch (RuntimeException refused) {
            return Future.failedFuture(refused);
        }
    }

    private void report(String address, Throwable failure) {
        context.runOnContext(
                turn -> {
                    throw new IllegalStateException(
                            "could not store a message to %s: %s"
                                    .formatted(address, failure.getMessage()),
                            failure);
                });
    }

    private List<Future<GroupWorker>> copyFromTopic(
            String from, String to, EventBusBridgeOptions options) {
        if (EventBusInternals.consumers(eventBus, to, false).isEmpty()) {
            LOGGER.log(
                    Level.WARNING,
                    "The bridge cannot list the consumers of {0}, so it acknowledges a published"
                            + " message as soon as one consumer has handled it. If the address has"
                            + " several consumers, start Java with {1}",
                    to,
                    EventBusInternals.ADD_OPENS);
        }
        var sent = new DeliveryQueue(vertx, to, options.getSendTimeoutMillis());
        var published = new DeliveryQueue(vertx, to, options.getSendTimeoutMillis());
        return List.of(
                closeWithBridge(sent, durable.consumer(from, sent::deliver)),
                closeWithBridge(
                        published,
                        durable.consumer(from, options.getSubscriber(), published::deliver)));
    }

    private Future<GroupWorker> closeWithBridge(DeliveryQueue queue, Future<GroupWorker> started) {
        // Vert.x unregisters this consumer when the verticle is undeployed, and calls its end
        // handler. The public API has no other way to observe that.
        MessageConsumer<Object> lifetime =
                eventBus.localConsumer("walrus.bridge." + UUID.randomUUID(), unused -> {})
                        .endHandler(end -> queue.close());
        closers.add(lifetime::unregister);
        return started.andThen(
                result -> {
                    if (result.succeeded()) {
                        closers.add(result.result()::close);
                    }
                });
    }
}
