package io.walrus.node.operation.group;

import io.walrus.metadata.GroupTopic;
import io.walrus.node.operation.group.GroupChange.Kind;
import io.walrus.node.operation.transaction.participant.Enlistments;
import io.walrus.node.operation.transaction.participant.Participants;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.InTransaction.Enlisted;
import io.walrus.node.storage.producer.InTransaction.Marker;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.TransactionalProducer;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes a group a participant of transactions during one term. The lock of the group's state orders
 * reservations and markers. Any thread may call; nothing blocks.
 */
final class GroupTransactions {

    private final GroupOfTopic group;
    private final StoredTopic own;
    private final StoredState store;
    private final Participants participants;
    private final LongSupplier clockMillis;

    /** Created on first use, since that starts a timer. This object's lock guards it. */
    private @Nullable Enlistments enlistments;

    GroupTransactions(
            GroupOfTopic group,
            StoredState store,
            Participants participants,
            LongSupplier clockMillis) {
        this.group = group;
        this.own =
                new StoredTopic(
                        new GroupTopic(group.topic().id(), group.name()).name(), group.id());
        this.store = store;
        this.participants = participants;
        this.clockMillis = clockMillis;
    }

    /** Reserves all the entries or none. */
    CompletionStage<Void> reserve(TransactionalProducer producer, List<Receipt> receipts) {
        return enlistments()
                .enlist(producer, true)
                .thenCompose(enlisted -> store.with(state -> reserve(state, enlisted, receipts)));
    }

    private CompletionStage<Void> reserve(
            GroupState state, Enlisted enlisted, List<Receipt> receipts) {
        if (!enlisted.isOpen().getAsBoolean()) {
            throw Reason.CHANGED.refusal("the transaction ended during the request; try again");
        }
        long[] added =
                receipts.stream()
                        .mapToLong(receipt -> requireHeld(state, receipt, enlisted.transaction()))
                        .filter(place -> !state.reserved().contains(place))
                        .distinct()
                        .toArray();
        if (state.reserved().size() + added.length > ReservedEntries.COUNT_MAX) {
            throw new RefusedException(
                    ErrorCode.AT_LIMIT,
                    "open transactions can acknowledge at most %d entries of %s, got %d; use smaller transactions"
                            .formatted(
                                    ReservedEntries.COUNT_MAX,
                                    group,
                                    state.reserved().size() + added.length));
        }
        return store.change(Kind.RESERVE, enlisted.transaction(), added);
    }

    /** An expired hold still counts until the entry is redelivered or may have a dead letter. */
    private long requireHeld(GroupState state, Receipt receipt, long transaction) {
        long place = PackedPlace.of(receipt.segment(), receipt.offset());
        ReservedEntries.Reserved reserved = state.reserved().find(place);
        String problem;
        if (!state.pending().contains(place)) {
            problem = "it is already done or a dead letter";
        } else if (state.pending().deliveries(place) != receipt.deliveries()) {
            problem =
                    "the receipt is for delivery %d, but the latest is %d"
                            .formatted(receipt.deliveries(), state.pending().deliveries(place));
        } else if (reserved != null) {
            if (reserved.transaction == transaction) {
                return place;
            }
            problem = "another transaction has acknowledged it";
        } else if (!state.pending().isHeld(place)) {
            problem = "it was given back";
        } else if (state.mayBeDying(place, clockMillis.getAsLong())) {
            problem = "the hold of its last delivery has expired";
        } else {
            return place;
        }
        throw new RefusedException(
                ErrorCode.NOT_HELD,
                "the worker no longer has entry %s:%s of %s: %s; abort the transaction"
                        .formatted(receipt.segment(), receipt.offset(), group, problem));
    }

    /** See {@link Participants.Kind#end}. */
    CompletionStage<Void> end(Marker marker) {
        enlistments().end(marker.transaction());
        if (store.isCreated()) {
            store.run(state -> end(state.reserved(), marker));
        }
        return store.log().confirmed();
    }

    /** If only one of the changes is stored, the repeated marker finds the remaining entries. */
    private void end(ReservedEntries reserved, Marker marker) {
        long number = marker.transaction();
        store.change(
                Kind.COMMIT,
                clockMillis.getAsLong(),
                reserved.placesOf(number, entry -> marker.commits() || entry.isAcknowledged));
        store.change(Kind.RELEASE, 0, reserved.placesOf(number, entry -> true));
    }

    Stream<Participants.Pending> pending() {
        return store.isCreated()
                ? store.with(state -> state.reserved().transactions()).stream()
                        .map(number -> new Participants.Pending(own, number))
                : Stream.empty();
    }

    private synchronized Enlistments enlistments() {
        if (enlistments == null) {
            enlistments = participants.newEnlistments(own);
        }
        return enlistments;
    }
}
