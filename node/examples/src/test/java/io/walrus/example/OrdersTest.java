package io.walrus.example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.vertx.core.Future;
import io.vertx.ext.web.handler.HttpException;
import io.walrus.client.Codec;
import io.walrus.client.TypedTopic;
import io.walrus.client.WalrusClient;
import io.walrus.node.junit.WalrusExtension;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

@Timeout(120)
@ExtendWith(WalrusExtension.class)
class OrdersTest {

    private static final int ORDERS = 10;

    @Test
    void orderIsShippedOnlyOnce(WalrusClient client) {
        var events = client.topic("orders", Codec.string(), Codec.json(OrderEvent.class));
        events.create().await();
        var orders = new Orders(events);

        orders.place("17", "tea", 2).await();
        orders.ship("17").await();

        var refusal = assertThrows(HttpException.class, () -> orders.ship("17").await());
        assertEquals(409, refusal.getStatusCode());
    }

    @Test
    void racingInstancesNeverBothShipAndCancelAnOrder(WalrusClient client) {
        TypedTopic<String, OrderEvent> events =
                client.topic("events", Codec.string(), Codec.json(OrderEvent.class));
        events.create().await();

        // Each command gets a new instance, which knows only what it reads from the topic.
        for (int number = 0; number < ORDERS; number++) {
            String order = "order-" + number;
            new Orders(events).place(order, "tea", 1).await();

            Future<Integer> shipped = statusOf(new Orders(events).ship(order));
            Future<Integer> cancelled = statusOf(new Orders(events).cancel(order));

            assertEquals(
                    List.of(200, 409),
                    Stream.of(shipped.await(), cancelled.await()).sorted().toList());
        }
        assertEquals(2 * ORDERS, client.offsets(events.name()).await().end());
    }

    @Test
    void concurrentOrdersKeepTheirOwnHistories(WalrusClient client) {
        TypedTopic<String, OrderEvent> events =
                client.topic("partitioned", Codec.string(), Codec.json(OrderEvent.class));
        client.setPartitions(events.name(), 3).await();
        var orders = new Orders(events);
        List<String> ids = IntStream.range(0, ORDERS).mapToObj(i -> "order-" + i).toList();

        Future.all(ids.stream().map(id -> orders.place(id, "tea", 1)).toList()).await();
        Future.all(ids.stream().map(orders::ship).toList()).await();

        for (String id : ids) {
            assertEquals(2, events.readKey(id).await().entries().size());
        }
    }

    private static Future<Integer> statusOf(Future<OrderEvent> command) {
        return command.map(200)
                .recover(
                        failure ->
                                failure instanceof HttpException refusal
                                        ? Future.succeededFuture(refusal.getStatusCode())
                                        : Future.failedFuture(failure));
    }
}
