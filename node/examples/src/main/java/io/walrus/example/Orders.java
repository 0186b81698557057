package io.walrus.example;

import io.vertx.core.Future;
import io.vertx.ext.web.handler.HttpException;
import io.walrus.client.KeyHistory;
import io.walrus.client.OffsetConflictException;
import io.walrus.client.TypedEntry;
import io.walrus.client.TypedTopic;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Event-sourced orders. A command reads the events of its order, decides, and appends its own event
 * only if that order has not changed since. An order is therefore never both shipped and cancelled,
 * even if several instances share the topic, while commands for different orders run concurrently.
 */
final class Orders {

    private static final int ATTEMPTS_MAX = 20;

    /**
     * An order as of an offset in its partition.
     *
     * @param latest its latest event, or null if it has not been placed
     */
    private record Order(String id, @Nullable OrderEvent latest, long nextOffset) {

        Order after(KeyHistory<TypedEntry<String, OrderEvent>> history) {
            OrderEvent event = latest;
            for (TypedEntry<String, OrderEvent> entry : history.entries()) {
                event = entry.value();
            }
            return new Order(id, event, history.nextOffset());
        }

        OrderEvent place(String product, int quantity) {
            if (latest != null) {
                throw new HttpException(409, "order " + id + " already exists");
            }
            return new OrderEvent(OrderEvent.Type.PLACED, id, product, quantity);
        }

        OrderEvent finish(OrderEvent.Type outcome) {
            if (latest == null) {
                throw new HttpException(404, "order " + id + " does not exist");
            }
            if (latest.type() != OrderEvent.Type.PLACED) {
                throw new HttpException(409, "order " + id + " is already " + latest.type());
            }
            return new OrderEvent(outcome, id, latest.product(), latest.quantity());
        }
    }

    private final TypedTopic<String, OrderEvent> events;

    Orders(TypedTopic<String, OrderEvent> events) {
        this.events = events;
    }

    Future<OrderEvent> place(String id, String product, int quantity) {
        return execute(id, order -> order.place(product, quantity));
    }

    Future<OrderEvent> ship(String id) {
        return execute(id, order -> order.finish(OrderEvent.Type.SHIPPED));
    }

    Future<OrderEvent> cancel(String id) {
        return execute(id, order -> order.finish(OrderEvent.Type.CANCELLED));
    }

    private Future<OrderEvent> execute(String id, Function<Order, OrderEvent> command) {
        return attempt(new Order(id, null, 0), command, 1);
    }

    /** After a conflict, this reads only the events that the previous attempt has not seen. */
    private Future<OrderEvent> attempt(
            Order known, Function<Order, OrderEvent> command, int number) {
        return events.readKey(known.id(), known.nextOffset())
                .compose(history -> decide(known.after(history), command, number));
    }

    private Future<OrderEvent> decide(
            Order order, Function<Order, OrderEvent> command, int number) {
        OrderEvent event = command.apply(order);
        return events.appendIfUnchanged(order.id(), order.nextOffset(), event)
                .map(event)
                .recover(
                        failure ->
                                failure instanceof OffsetConflictException && number < ATTEMPTS_MAX
                                        ? attempt(order, command, number + 1)
                                        : Future.failedFuture(failure));
    }
}
