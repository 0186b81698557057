package io.walrus.example;

import io.vertx.core.Future;
import io.vertx.ext.web.handler.HttpException;
import io.walrus.client.TypedTopic;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Event-sourced orders. A command reads the events of its order, decides, and appends its own event
 * only if that order has not changed since. An order is therefore never both shipped and cancelled,
 * even if several instances share the topic, while commands for different orders run concurrently.
 */
final class Orders {

    /**
     * The state of an order.
     *
     * @param latest its latest event, or null if it has not been placed
     */
    private record Order(String id, @Nullable OrderEvent latest) {

        static Order of(String id, List<OrderEvent> history) {
            return new Order(id, history.isEmpty() ? null : history.get(history.size() - 1));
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
        return events.decide(id, history -> List.of(command.apply(Order.of(id, history))))
                .map(stored -> stored.get(0));
    }
}
