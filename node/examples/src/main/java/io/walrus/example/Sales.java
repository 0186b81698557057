package io.walrus.example;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.vertx.core.Future;
import io.walrus.client.GroupWorker;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.Transaction;
import io.walrus.client.TypedEntry;
import io.walrus.client.TypedTable;
import io.walrus.client.TypedTopic;

/**
 * Counts the shipped units of each product exactly once. One transaction stores the new total and
 * acknowledges the event, so a crash can neither lose a shipment nor count it twice.
 *
 * <p>The key of an event is its order. A first worker therefore copies each shipment to a topic
 * whose key is the product, also exactly once, and a second one counts it there.
 */
final class Sales {

    private static final String GROUP = "sales";

    private final TypedTopic<String, OrderEvent> shipments;
    private final TypedTopic<String, Long> totals;
    private final TypedTable<String, Long> table;
    private final GroupWorker copier;
    private final GroupWorker counter;

    private Sales(
            TypedTopic<String, OrderEvent> events,
            TypedTopic<String, OrderEvent> shipments,
            TypedTopic<String, Long> totals,
            TypedTable<String, Long> table) {
        this.shipments = shipments;
        this.totals = totals;
        this.table = table;
        this.copier = events.workAtomically(GROUP, new GroupWorkerOptions(), this::copy);
        this.counter = shipments.workAtomically(GROUP, new GroupWorkerOptions(), this::count);
    }

    static Future<Sales> start(
            TypedTopic<String, OrderEvent> events,
            TypedTopic<String, OrderEvent> shipments,
            TypedTopic<String, Long> totals) {
        // Order by key keeps two workers from updating one total at the same time. Without a
        // delivery limit, an event is retried until it has been counted.
        var options = new TopicGroupOptions().setOrderedByKey(true).setDeliveriesMax(0);
        return events.group(GROUP)
                .create(options)
                .compose(ok -> shipments.group(GROUP).create(options))
                .compose(ok -> totals.table())
                .map(table -> new Sales(events, shipments, totals, table));
    }

    /** Returns a total from memory. It may not yet include the latest shipments. */
    long unitsOf(String product) {
        return requireNonNullElse(table.get(product), 0L);
    }

    Future<Void> close() {
        return copier.close().eventually(counter::close).eventually(table::close);
    }

    private Future<?> copy(TypedEntry<String, OrderEvent> entry, Transaction tx) {
        OrderEvent event = requireNonNull(entry.value());
        return event.type() == OrderEvent.Type.SHIPPED
                ? shipments.append(tx, event.product(), event)
                : Future.succeededFuture();
    }

    private Future<?> count(TypedEntry<String, OrderEvent> entry, Transaction tx) {
        OrderEvent event = requireNonNull(entry.value());
        // After catching up, the table has the result of the product's previous event.
        return table.catchUp()
                .map(ok -> unitsOf(event.product()) + event.quantity())
                .compose(units -> totals.append(tx, event.product(), units));
    }
}
