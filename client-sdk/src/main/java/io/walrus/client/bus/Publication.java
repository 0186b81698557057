package io.walrus.client.bus;

import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryContext;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Publishes one message on the Vert.x event bus, and reports when every consumer in this process
 * has handled it.
 *
 * <p>Vert.x reports success as soon as a published message is on its way. It may then buffer the
 * message for a paused consumer, or discard it. Inbound interceptors, however, run only when a
 * handler is about to be called. So this class tags the message with a header and counts the copies
 * that pass an interceptor. If the consumers cannot be listed, it waits for the first copy only.
 */
final class Publication implements Handler<DeliveryContext<Object>> {

    /** The message may not have reached every consumer, although none of them failed. */
    static final class Interrupted extends RuntimeException {
        private static final long serialVersionUID = 1;

        Interrupted(String message) {
            super(message, null, false, false);
        }
    }

    private static final String HEADER = "walrus-publication";
    private static final int CHECK_MILLIS = 100;

    private final Vertx vertx;
    private final EventBus eventBus;
    private final String address;
    private final DeliveryOptions options;
    private final String id = UUID.randomUUID().toString();
    private final List<Object> consumers;
    private final int copies;
    private final AtomicInteger started = new AtomicInteger();
    private final AtomicInteger finished = new AtomicInteger();
    private final Promise<Void> handled = Promise.promise();

    /** Time without a paused consumer. Only the timer reads and writes it. */
    private long waitedMillis;

    Publication(Vertx vertx, String address, DeliveryOptions options) {
        this.vertx = vertx;
        this.eventBus = vertx.eventBus();
        this.address = address;
        this.options = new DeliveryOptions(options);
        this.options.addHeader(HEADER, id).getHeaders().set(HEADER, id);
        this.consumers = currentConsumers().orElse(List.of());
        // On a clustered event bus, all consumers may be in other processes.
        this.copies = Math.max(consumers.size(), vertx.isClustered() ? 0 : 1);
    }

    /**
     * Publishes the body. Waits for as long as a consumer is paused, and otherwise for the send
     * timeout of the options.
     *
     * @throws IllegalArgumentException if the event bus has no codec for the body
     */
    Future<Void> publish(@Nullable Object body) {
        EventBusInternals.addFirstInboundInterceptor(eventBus, this);
        Future<Void> written;
        try {
            written = eventBus.publisher(address, options).write(body);
        } catch (RuntimeException | Error refused) {
            eventBus.removeInboundInterceptor(this);
            throw refused;
        }
        if (written.failed()) {
            handled.tryFail(written.cause());
        } else {
            written.onComplete(sent -> completeIfHandled(), handled::tryFail);
        }
        long timer = vertx.setPeriodic(CHECK_MILLIS, tick -> check());
        return handled.future()
                .andThen(
                        result -> {
                            vertx.cancelTimer(timer);
                            eventBus.removeInboundInterceptor(this);
                        });
    }

    /** Stops waiting, unless every consumer has already begun to handle the message. */
    void interrupt() {
        if (started.get() < copies) {
            handled.tryFail(new Interrupted("not every consumer of " + address + " was reached"));
        }
    }

    /** Runs on the thread of each consumer, for every message on the event bus. */
    @Override
    public void handle(DeliveryContext<Object> delivery) {
        Message<Object> message = delivery.message();
        if (!address.equals(message.address()) || !id.equals(message.headers().get(HEADER))) {
            delivery.next();
            return;
        }
        message.headers().remove(HEADER);
        started.incrementAndGet();
        try {
            delivery.next();
        } finally {
            finished.incrementAndGet();
            completeIfHandled();
        }
    }

    private void completeIfHandled() {
        if (finished.get() >= copies) {
            handled.tryComplete();
        }
    }

    private void check() {
        if (copies > 0 && started.get() >= copies) {
            // A handler is still running, for example in a worker verticle.
            return;
        }
        if (!currentConsumers().orElse(consumers).containsAll(consumers)) {
            // Vert.x discards the buffer of a consumer that is unregistered.
            interrupt();
        }
        boolean isPaused = consumers.stream().anyMatch(EventBusInternals::isPaused);
        waitedMillis = isPaused ? 0 : waitedMillis + CHECK_MILLIS;
        if (waitedMillis > options.getSendTimeout()) {
            handled.tryFail(
                    new ReplyException(
                            ReplyFailure.TIMEOUT,
                            ("a message published to %s reached %d of %d consumers within %d ms;"
                                            + " Vert.x may have discarded it")
                                    .formatted(
                                            address,
                                            started.get(),
                                            copies,
                                            options.getSendTimeout())));
        }
    }

    private Optional<List<Object>> currentConsumers() {
        return EventBusInternals.consumers(eventBus, address, vertx.isClustered());
    }
}
