package io.walrus.node.operation.transaction.participant;

import io.walrus.node.storage.producer.InTransaction.Enlisted;
import io.walrus.node.task.Stages;
import io.walrus.protocol.TransactionalProducer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;

/**
 * The producers whose transactions a participant may change during one segment. Each transaction
 * costs one request to its coordinator. The next segment's leader asks again, so fencing needs no
 * stored state here.
 *
 * <p>The participant calls {@link #end} before it queues a marker, and checks {@link
 * Enlisted#isOpen} in the same order in which it stores changes and markers.
 *
 * <p>Any thread may call. The lock guards the tickets, and is not held during a callback.
 */
public final class Enlistments {

    private static final class Ticket {
        final CompletableFuture<Enlisted> result = new CompletableFuture<>();

        /** The markers that have overtaken the coordinator's reply. */
        final List<Long> endedMeanwhile = new ArrayList<>();

        /** 0 until the coordinator has replied. */
        long transaction;

        volatile boolean isOpen = true;
    }

    private final BiFunction<TransactionalProducer, Boolean, CompletionStage<Long>> coordinator;
    private final Map<TransactionalProducer, Ticket> tickets = new HashMap<>();

    Enlistments(BiFunction<TransactionalProducer, Boolean, CompletionStage<Long>> coordinator) {
        this.coordinator = coordinator;
    }

    /** Returns the producer's transaction, if the coordinator has confirmed it already. */
    public synchronized Optional<Enlisted> find(TransactionalProducer producer) {
        Ticket ticket = tickets.get(producer);
        return ticket == null || ticket.transaction == 0
                ? Optional.empty()
                : Optional.of(new Enlisted(ticket.transaction, () -> ticket.isOpen));
    }

    /** Returns the producer's transaction; see {@link Participants.Coordinators#enlist}. */
    public CompletionStage<Enlisted> enlist(TransactionalProducer producer, boolean joins) {
        var ticket = new Ticket();
        synchronized (this) {
            Ticket known = tickets.putIfAbsent(producer, ticket);
            if (known != null) {
                return known.result;
            }
        }
        Stages.onComplete(
                coordinator.apply(producer, joins),
                number -> ticket.result.complete(confirm(producer, ticket, number)),
                failure -> {
                    drop(producer, ticket);
                    ticket.result.completeExceptionally(failure);
                });
        return ticket.result;
    }

    /** Closes a transaction to further changes. */
    public synchronized void end(long transaction) {
        for (Iterator<Ticket> all = tickets.values().iterator(); all.hasNext(); ) {
            Ticket ticket = all.next();
            if (ticket.transaction == 0) {
                ticket.endedMeanwhile.add(transaction);
            } else if (ticket.transaction == transaction) {
                ticket.isOpen = false;
                all.remove();
            }
        }
    }

    private synchronized Enlisted confirm(
            TransactionalProducer producer, Ticket ticket, long transaction) {
        ticket.transaction = transaction;
        if (ticket.endedMeanwhile.contains(transaction)) {
            drop(producer, ticket);
        }
        return new Enlisted(transaction, () -> ticket.isOpen);
    }

    private synchronized void drop(TransactionalProducer producer, Ticket ticket) {
        ticket.isOpen = false;
        tickets.remove(producer, ticket);
    }
}
