package io.walrus.node.storage.producer;

import io.walrus.protocol.TransactionalProducer;
import java.util.function.BooleanSupplier;

/** How an append belongs to a transaction. */
public sealed interface InTransaction {

    /**
     * Records as their producer has sent them.
     *
     * @param joins whether the partition is added to the transaction if necessary
     */
    record Sent(TransactionalProducer producer, boolean joins) implements InTransaction {}

    /** An append whose transaction the leader knows by its number, which is never reused. */
    sealed interface Numbered extends InTransaction {
        long transaction();
    }

    /**
     * A change that the coordinator has accepted as a part of a transaction.
     *
     * @param isOpen false once the marker has arrived. Nothing may be stored after the marker,
     *     because no other one will follow
     */
    record Enlisted(long transaction, BooleanSupplier isOpen) implements Numbered {}

    /** The outcome of a transaction. Only its first marker counts. */
    record Marker(long transaction, boolean commits) implements Numbered {}
}
