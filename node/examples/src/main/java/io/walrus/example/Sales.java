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
 */
final class Sales {

    private static final String GROUP = "sales";

    private final TypedTopic<String, Long> totals;
    private final TypedTable<String, Long> table;
    private final GroupWorker worker;

    private Sales(
            TypedTopic<String, OrderEvent> events,
            TypedTopic<String, Long> totals,
            TypedTable<String, Long> table) {
        this.totals = totals;
        this.table = table;
        this.worker = events.workAtomically(GROUP, new GroupWorkerOptions(), this::count);
    }

    static Future<Sales> start(
            TypedTopic<String, OrderEvent> events, TypedTopic<String, Long> totals) {
        // Order by key keeps two workers from updating one total at the same time. Without a
        // delivery limit, an event is retried until it has been counted.
        var options = new TopicGroupOptions().setOrderedByKey(true).setDeliveriesMax(0);
        return events.group(GROUP)
                .create(options)
                .compose(ok -> totals.table())
                .map(table -> new Sales(events, totals, table));
    }

    /** Returns a total from memory. It may not yet include the latest shipments. */
    long unitsOf(String product) {
        return requireNonNullElse(table.get(product), 0L);
    }

    Future<Void> close() {
        return worker.close().eventually(table::close);
    }

    private Future<?> count(TypedEntry<String, OrderEvent> entry, Transaction tx) {
        OrderEvent event = requireNonNull(entry.value());
        if (event.type() != OrderEvent.Type.SHIPPED) {
            return Future.succeededFuture();
        }
        // After catching up, the table has the result of the product's previous event.
        return table.catchUp()
                .map(ok -> unitsOf(event.product()) + event.quantity())
                .compose(units -> totals.append(tx, event.product(), units));
    }
}
