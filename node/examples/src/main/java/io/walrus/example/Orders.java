package io.walrus.example;

import static java.util.Objects.requireNonNull;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.ext.web.handler.HttpException;
import io.walrus.client.OffsetConflictException;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TypedTopic;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Event-sourced orders. A command replays the new events, decides, and appends its own event only
 * if the topic still ends where the replay ended. An order is therefore never both shipped and
 * cancelled, even if several instances share the topic.
 *
 * <p>Call it from one verticle only.
 */
final class Orders {

    private static final int ATTEMPTS_MAX = 20;
    private static final int WAITING_MAX = 1_000;

    private final TypedTopic<String, OrderEvent> events;
    private final Map<String, OrderEvent> latestByOrder = new HashMap<>();
    private long nextOffset;

    private Future<?> lastCommand = Future.succeededFuture();
    private int waiting;

    Orders(TypedTopic<String, OrderEvent> events) {
        this.events = events;
    }

    Future<OrderEvent> place(String order, String product, int quantity) {
        return enqueue(() -> placed(order, product, quantity));
    }

    Future<OrderEvent> ship(String order) {
        return enqueue(() -> finished(order, OrderEvent.Type.SHIPPED));
    }

    Future<OrderEvent> cancel(String order) {
        return enqueue(() -> finished(order, OrderEvent.Type.CANCELLED));
    }

    private OrderEvent placed(String order, String product, int quantity) {
        if (latestByOrder.containsKey(order)) {
            throw new HttpException(409, "order " + order + " already exists");
        }
        return new OrderEvent(OrderEvent.Type.PLACED, order, product, quantity);
    }

    private OrderEvent finished(String order, OrderEvent.Type outcome) {
        OrderEvent latest = latestByOrder.get(order);
        if (latest == null) {
            throw new HttpException(404, "order " + order + " does not exist");
        }
        if (latest.type() != OrderEvent.Type.PLACED) {
            throw new HttpException(409, "order " + order + " is already " + latest.type());
        }
        return new OrderEvent(outcome, order, latest.product(), latest.quantity());
    }

    /** Runs one command at a time, so that only other instances can cause a conflict. */
    private Future<OrderEvent> enqueue(Supplier<OrderEvent> command) {
        if (waiting == WAITING_MAX) {
            return Future.failedFuture(new HttpException(503, "the shop is busy; try again"));
        }
        waiting++;
        Future<OrderEvent> result = lastCommand.transform(done -> execute(command, 1));
        lastCommand = result;
        return result.onComplete(done -> waiting--);
    }

    private Future<OrderEvent> execute(Supplier<OrderEvent> command, int attempt) {
        return replay().compose(ok -> append(command.get()))
                .recover(failure -> retry(command, attempt, failure));
    }

    private Future<OrderEvent> retry(Supplier<OrderEvent> command, int attempt, Throwable failure) {
        return failure instanceof OffsetConflictException && attempt < ATTEMPTS_MAX
                ? execute(command, attempt + 1)
                : Future.failedFuture(failure);
    }

    private Future<Void> replay() {
        Promise<Void> replayed = Promise.promise();
        events.reader(new TopicReaderOptions().setStartOffset(nextOffset).setEndingAtEnd(true))
                .exceptionHandler(replayed::tryFail)
                .endHandler(replayed::tryComplete)
                .handler(entry -> apply(requireNonNull(entry.value())));
        return replayed.future();
    }

    /** The offsets are consecutive, because the topic has neither transactions nor compaction. */
    private void apply(OrderEvent event) {
        latestByOrder.put(event.order(), event);
        nextOffset++;
    }

    /** The product is the key, so that {@link Sales} gets its events one at a time. */
    private Future<OrderEvent> append(OrderEvent event) {
        return events.appendIfAt(nextOffset, event.product(), event).map(event);
    }
}
