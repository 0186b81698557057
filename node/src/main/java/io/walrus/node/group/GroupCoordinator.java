package io.walrus.node.group;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.group.GroupChange.Kind;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Carries out the requests about one group, as long as this node leads the open segment of the
 * group's own topic. Any thread; nothing blocks.
 *
 * <p>Stages complete when the change is stored. They fail with {@code NO_LEADER} once another
 * segment is open, whose leader has a coordinator of its own, and with {@code NO_GROUP} if the
 * group was not created.
 */
final class GroupCoordinator {

    /** Looked at in one tick. */
    private static final int EXHAUSTED_MAX = 1_000;

    private final GroupOfTopic group;
    private final StoredState store;
    private final Supplier<Optional<TopicMetadata>> topic;
    private final LongSupplier clockMillis;
    private final ReadAhead ahead;
    private final DeadLetterWriter letters;
    private final TakeQueue takes;
    private final Redrive redrive;

    /**
     * @param topic the one whose entries are shared, as the view has it
     * @param clockMillis a wall clock
     */
    GroupCoordinator(
            GroupOfTopic group,
            StoredState store,
            Supplier<Optional<TopicMetadata>> topic,
            EntrySource entries,
            DeadLetters deadLetters,
            LongSupplier clockMillis) {
        this.group = group;
        this.store = store;
        this.topic = topic;
        this.clockMillis = clockMillis;
        this.ahead = new ReadAhead(entries, () -> store.with(GroupState::isByKey));
        var places = new PendingReader(store, entries, deadLetters);
        this.letters = new DeadLetterWriter(group, store, places, deadLetters, clockMillis);
        this.takes = new TakeQueue(store, places, topic, ahead, letters, clockMillis);
        this.redrive = new Redrive(group, store, deadLetters, clockMillis);
    }

    GroupOfTopic group() {
        return group;
    }

    StoredState store() {
        return store;
    }

    /** Completes with the reply to any request but that for the group's state. */
    CompletionStage<Reply> answer(GroupCommand command, BooleanSupplier isConnected) {
        if (command instanceof GroupCommand.Take take) {
            return takes.take(take, isConnected)
                    .thenApply(some -> some.isEmpty() ? Reply.empty() : new Reply.Entries(some));
        }
        if (command instanceof GroupCommand.Acknowledge ack) {
            return acknowledge(ack.receipts()).thenApply(stored -> Reply.ok());
        }
        if (command instanceof GroupCommand.GiveBack back) {
            return giveBack(back.receipts(), back.delayMillis()).thenApply(GroupCoordinator::late);
        }
        if (command instanceof GroupCommand.Extend extend) {
            return extend(extend.receipts(), extend.holdMillis()).thenApply(GroupCoordinator::late);
        }
        if (command instanceof GroupCommand.OfSettings set) {
            return set(set).thenApply(stored -> Reply.ok());
        }
        return redrive.run()
                .thenApply(
                        count -> new Reply.Json(new JsonObject().put("returned", count).encode()));
    }

    private static Reply late(List<Receipt> late) {
        return late.isEmpty()
                ? Reply.ok()
                : new Reply.Entries(late.stream().map(Receipt::write).toList());
    }

    private CompletionStage<Void> set(GroupCommand.OfSettings set) {
        GroupCommand.Set asked = set.settings();
        // A new group has not missed what retention removed before.
        long beginning = topic.get().map(known -> PackedPlace.of(known.beginning())).orElse(0L);
        return store.set(
                new GroupSettings(asked.maxDeliveries(), asked.deadLetters()),
                Math.max(beginning, PackedPlace.of(asked.segment(), asked.offset())),
                set instanceof GroupCommand.SetByKey);
    }

    /** Also for entries that timed out or became dead letters: the work is done. */
    private CompletionStage<Void> acknowledge(List<Receipt> receipts) {
        long now = clockMillis.getAsLong();
        long[] places = distinctPlaces(receipts);
        return store.with(state -> acknowledge(state, places, now));
    }

    /** Sorts, because a stream's {@code distinct} would box every place of every ACK. */
    private static long[] distinctPlaces(List<Receipt> receipts) {
        long[] places = receipts.stream().mapToLong(GroupCoordinator::placeOf).toArray();
        Arrays.sort(places);
        int count = 0;
        for (long place : places) {
            if (count == 0 || places[count - 1] != place) {
                places[count++] = place;
            }
        }
        return Arrays.copyOf(places, count);
    }

    private CompletionStage<Void> acknowledge(GroupState state, long[] places, long now) {
        long[] withLetter =
                Arrays.stream(places)
                        .filter(place -> state.mayBeDead(place) || state.mayBeDying(place, now))
                        .toArray();
        CompletionStage<Void> stored =
                store.change(
                        Kind.ACKNOWLEDGE,
                        state.isByKey() ? now : 0,
                        Arrays.stream(places).filter(state::mayBeDone).toArray());
        if (withLetter.length == 0) {
            return stored;
        }
        if (state.buriedEntries().acknowledgedCount() < BuriedEntries.PLACES_MAX) {
            // None of them is pending any more, so this record voids their letters.
            return store.change(Kind.ACKNOWLEDGE, 0, withLetter);
        }
        return stored.thenRun(
                () -> {
                    throw new RefusedException(
                            ErrorCode.AT_LIMIT,
                            ("%s remembers at most %d dead letters that were acknowledged late, so %d"
                                            + " of these entries may be redriven; the others are done. Run"
                                            + " 'walrus group redrive' to make room, and hold entries for longer")
                                    .formatted(group, BuriedEntries.PLACES_MAX, withLetter.length));
                });
    }

    /** Completes with the receipts of entries that the worker did not have any more. */
    private CompletionStage<List<Receipt>> extend(List<Receipt> receipts, int holdMillis) {
        long due = clockMillis.getAsLong() + holdMillis;
        var late = new ArrayList<Receipt>();
        return store.with(state -> store.change(Kind.EXTEND, due, held(state, receipts, late)))
                .thenApply(stored -> late);
    }

    /** Likewise. What was delivered often enough becomes a dead letter at once. */
    private CompletionStage<List<Receipt>> giveBack(List<Receipt> receipts, int delayMillis) {
        long due = clockMillis.getAsLong() + delayMillis;
        var late = new ArrayList<Receipt>();
        var exhausted = new HashMap<Long, String>();
        var claim = new long[1];
        CompletionStage<Void> stored =
                store.with(
                        state -> {
                            claim[0] = state.newClaim();
                            long[] given = held(state, notReturned(state, receipts), late);
                            store.change(Kind.EXEMPT, 1, unhandled(state, receipts));
                            CompletionStage<Void> change = store.change(Kind.GIVE_BACK, due, given);
                            for (long place : given) {
                                if (state.isExhausted(place)) {
                                    state.claim(place, claim[0]);
                                    exhausted.put(place, "");
                                }
                            }
                            return change;
                        });
        receipts.forEach(receipt -> exhausted.replace(placeOf(receipt), receipt.why()));
        letters.bury(List.copyOf(exhausted.keySet()), claim[0], exhausted);
        return stored.thenApply(done -> late);
    }

    private static long[] unhandled(GroupState state, List<Receipt> receipts) {
        return receipts.stream()
                .filter(receipt -> receipt.why().equals(GroupCommand.GiveBack.UNHANDLED))
                .filter(receipt -> state.isHeld(placeOf(receipt), receipt.deliveries()))
                .mapToLong(GroupCoordinator::placeOf)
                .distinct()
                .toArray();
    }

    /** Without what the same delivery has given back already: this is a repeat. */
    private static List<Receipt> notReturned(GroupState state, List<Receipt> receipts) {
        return receipts.stream()
                .filter(
                        receipt ->
                                state.pending().isHeld(placeOf(receipt))
                                        || state.pending().deliveries(placeOf(receipt))
                                                != receipt.deliveries())
                .toList();
    }

    /** The places that the worker still has; the others' receipts are late. */
    private static long[] held(GroupState state, List<Receipt> receipts, List<Receipt> late) {
        var held = new ArrayList<Long>();
        for (Receipt receipt : receipts) {
            if (state.isHeld(placeOf(receipt), receipt.deliveries())) {
                held.add(placeOf(receipt));
            } else {
                late.add(receipt);
            }
        }
        return held.stream().mapToLong(place -> place).toArray();
    }

    private static long placeOf(Receipt receipt) {
        return PackedPlace.of(receipt.segment(), receipt.offset());
    }

    GroupCounts counts() {
        long now = clockMillis.getAsLong();
        return store.with(state -> state.counts(now));
    }

    /** Moves entries to the dead letters that no worker would ask for; call it periodically. */
    void tick() {
        if (!store.isCreated() || store.log().isBroken()) {
            return;
        }
        long now = clockMillis.getAsLong();
        var exhausted = new ArrayList<Long>();
        long claim =
                store.with(
                        state -> {
                            long number = state.newClaim();
                            for (long place : state.claimExhausted(now, EXHAUSTED_MAX, number)) {
                                exhausted.add(place);
                            }
                            return number;
                        });
        letters.bury(exhausted, claim, Map.of());
    }

    /** Frees what a group without workers does not need; call it rarely. */
    void rest() {
        ahead.clear();
    }
}
