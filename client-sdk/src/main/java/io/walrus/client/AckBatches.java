package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.protocol.Command;
import io.walrus.protocol.Receipt;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Acknowledgements that come while a request is in flight go out together with the next one, if
 * they are for the same incarnation of the group. Any thread; the lock guards the queue.
 */
final class AckBatches {

    private record Waiting(Incarnation ids, List<Receipt> receipts, Promise<Void> done) {}

    private final BiFunction<Incarnation, List<Receipt>, Future<Void>> request;
    private final Consumer<Future<?>> whenQueued;
    private final Deque<Waiting> queue = new ArrayDeque<>();
    private boolean isInFlight;

    /** Completes when all acknowledgements are answered; null if they are. */
    private @Nullable Promise<Void> emptied;

    /**
     * @param whenQueued is given a future that completes once no acknowledgement is unanswered
     */
    AckBatches(
            BiFunction<Incarnation, List<Receipt>, Future<Void>> request,
            Consumer<Future<?>> whenQueued) {
        this.request = request;
        this.whenQueued = whenQueued;
    }

    Future<Void> add(Incarnation ids, List<Receipt> receipts) {
        var parts = new ArrayList<Future<Void>>();
        for (int from = 0; from < receipts.size(); from += Command.BATCH_ENTRIES_MAX) {
            int to = Math.min(receipts.size(), from + Command.BATCH_ENTRIES_MAX);
            var part = new Waiting(ids, receipts.subList(from, to), Promise.promise());
            synchronized (this) {
                queue.add(part);
            }
            parts.add(part.done().future());
        }
        send();
        announceQueue();
        return parts.size() == 1 ? parts.get(0) : Future.all(parts).mapEmpty();
    }

    private synchronized void announceQueue() {
        if (emptied == null && isInFlight) {
            emptied = Promise.promise();
            whenQueued.accept(emptied.future());
        }
    }

    private void endIfEmptied() {
        Promise<Void> ended;
        synchronized (this) {
            ended = queue.isEmpty() && !isInFlight ? emptied : null;
            emptied = ended == null ? emptied : null;
        }
        if (ended != null) {
            ended.complete();
        }
    }

    private void send() {
        List<Waiting> next = next();
        if (next.isEmpty()) {
            return;
        }
        request.apply(
                        next.get(0).ids(),
                        next.stream().flatMap(one -> one.receipts().stream()).toList())
                .onComplete(
                        result -> {
                            synchronized (this) {
                                isInFlight = false;
                            }
                            send();
                            next.forEach(one -> one.done().handle(result));
                            endIfEmptied();
                        });
    }

    private synchronized List<Waiting> next() {
        var next = new ArrayList<Waiting>();
        int count = 0;
        while (!isInFlight
                && !queue.isEmpty()
                && (next.isEmpty() || next.get(0).ids().equals(queue.peek().ids()))
                && count + queue.peek().receipts().size() <= Command.BATCH_ENTRIES_MAX) {
            count += queue.peek().receipts().size();
            next.add(queue.poll());
        }
        isInFlight |= !next.isEmpty();
        return next;
    }
}
