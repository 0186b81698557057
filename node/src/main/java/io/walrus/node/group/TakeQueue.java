package io.walrus.node.group;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.group.GroupChange.Kind;
import io.walrus.node.segment.Refusals;
import io.walrus.node.task.SerialTask;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Serves the TAKE requests of a group one after the other: entries that are due again, and then new
 * ones.
 *
 * <p>Entries are read first, then the state says who has them, and the worker gets them once that
 * is stored. The next request does not wait for the storing. The lock guards the queue.
 */
final class TakeQueue {

    /** After so long an entry is tried again whose node did not answer. */
    static final long RETRY_MILLIS = 1_000;

    /**
     * A request that waits for its turn.
     *
     * @param isConnected whether its client still waits for the reply
     * @param answer completes with the entries behind their receipts
     */
    private record Waiting(
            GroupCommand.Take take,
            BooleanSupplier isConnected,
            CompletableFuture<List<Buffer>> answer) {}

    /** Entries that nobody else may take meanwhile. */
    private record Claim(long[] places, long number) {}

    /** Entries that could be read: some that come again, and the next new ones. */
    private record Found(List<PlacedEntry> due, List<PlacedEntry> fresh) {}

    private final StoredState store;
    private final PendingReader places;
    private final Supplier<Optional<TopicMetadata>> topic;
    private final ReadAhead ahead;
    private final DeadLetterWriter letters;
    private final LongSupplier clockMillis;
    private final Deque<Waiting> queue = new ArrayDeque<>();
    private final SerialTask serving = new SerialTask(this::serveNext);

    TakeQueue(
            StoredState store,
            PendingReader places,
            Supplier<Optional<TopicMetadata>> topic,
            ReadAhead ahead,
            DeadLetterWriter letters,
            LongSupplier clockMillis) {
        this.store = store;
        this.places = places;
        this.topic = topic;
        this.ahead = ahead;
        this.letters = letters;
        this.clockMillis = clockMillis;
    }

    /** Completes with the entries, none if there are none now. */
    CompletionStage<List<Buffer>> take(GroupCommand.Take take, BooleanSupplier isConnected) {
        var waiting = new Waiting(take, isConnected, new CompletableFuture<>());
        synchronized (this) {
            queue.add(waiting);
        }
        serving.request();
        return waiting.answer();
    }

    private CompletionStage<?> serveNext() {
        Waiting next;
        synchronized (this) {
            next = queue.poll();
        }
        if (next == null) {
            return CompletableFuture.completedFuture(null);
        }
        // More may be waiting, and this one may return to the queue.
        serving.request();
        return serve(next);
    }

    private CompletionStage<?> serve(Waiting waiting) {
        if (!waiting.isConnected().getAsBoolean()) {
            waiting.answer().complete(List.of());
            return CompletableFuture.completedFuture(null);
        }
        try {
            Claim claim = claim(waiting.take());
            return returned(claim, waiting.take())
                    .thenCompose(due -> withNew(due, waiting.take()))
                    .thenAccept(found -> deliver(claim, found, waiting))
                    .exceptionally(
                            failure -> {
                                release(claim, place -> true);
                                waiting.answer().completeExceptionally(failure);
                                return null;
                            });
        } catch (RuntimeException refused) {
            waiting.answer().completeExceptionally(refused);
            return CompletableFuture.completedFuture(null);
        }
    }

    /** Claims what is due; what was delivered often enough goes to the dead letters instead. */
    private Claim claim(GroupCommand.Take take) {
        long now = clockMillis.getAsLong();
        var exhausted = new ArrayList<Long>();
        Claim claim =
                store.with(
                        state -> {
                            long number = state.newClaim();
                            long[] due = state.claimDue(now, take.maxEntries(), number);
                            Arrays.stream(due).filter(state::isExhausted).forEach(exhausted::add);
                            return new Claim(
                                    Arrays.stream(due)
                                            .filter(place -> !state.isExhausted(place))
                                            .toArray(),
                                    number);
                        });
        letters.bury(exhausted, claim.number(), Map.of());
        return claim;
    }

    /** Entries that come again, as far as they can be read. */
    private CompletionStage<List<PlacedEntry>> returned(Claim claim, GroupCommand.Take take) {
        return claim.places().length == 0
                ? CompletableFuture.completedFuture(List.of())
                : places.read(claim.places(), take.maxBytes())
                        .thenApply(found -> withoutGone(found, claim));
    }

    private List<PlacedEntry> withoutGone(List<PlacedEntry> found, Claim claim) {
        letters.bury(
                found.stream()
                        .filter(entry -> entry.payload() == null)
                        .map(PlacedEntry::place)
                        .toList(),
                claim.number(),
                Map.of());
        return found.stream().filter(entry -> entry.payload() != null).toList();
    }

    /**
     * Reads entries that nobody had yet, to fill up. Their failure matters only if there is no
     * other.
     */
    private CompletionStage<Found> withNew(List<PlacedEntry> due, GroupCommand.Take take) {
        int wanted = take.maxEntries() - due.size();
        int room = wanted <= 0 ? 0 : store.with(state -> state.room(wanted));
        if (room == 0) {
            return CompletableFuture.completedFuture(new Found(due, List.of()));
        }
        long next = store.with(GroupState::next);
        return ahead.read(next, room)
                .handle(
                        (fresh, failure) -> {
                            if (failure == null) {
                                if (!fresh.isEmpty() && fresh.get(0).place() != next) {
                                    skip(next, fresh.get(0).place());
                                }
                                return CompletableFuture.completedStage(new Found(due, fresh));
                            }
                            if (Refusals.of(failure).code() == ErrorCode.GONE) {
                                // No node has the segment any more.
                                skip(next, PackedPlace.of(PackedPlace.segment(next) + 1, 0));
                                return withNew(due, take);
                            }
                            return due.isEmpty()
                                    ? CompletableFuture.<Found>failedStage(failure)
                                    : CompletableFuture.completedStage(new Found(due, List.of()));
                        })
                .thenCompose(found -> found);
    }

    /** Moves the group to a later segment, and counts what retention removed in between. */
    private void skip(long from, long to) {
        long missed =
                topic.get()
                        .map(known -> missedFrom(known, from) - missedFrom(known, to))
                        .orElse(0L);
        store.with(state -> store.change(Kind.SKIP, missed, to));
    }

    private static long missedFrom(TopicMetadata topic, long place) {
        return topic.missedFrom(PackedPlace.position(place));
    }

    private void deliver(Claim claim, Found found, Waiting waiting) {
        long due = clockMillis.getAsLong() + waiting.take().holdMillis();
        var entries = new ArrayList<Buffer>();
        var handouts = new Handout[1];
        CompletionStage<Void> stored =
                store.with(
                        state -> {
                            Handout handout = handOut(state, claim, found, waiting.take());
                            handouts[0] = handout;
                            CompletionStage<Void> storing = store.change(handout.change(due));
                            for (PlacedEntry entry : handout.given()) {
                                entries.add(receipt(state, entry.place()).with(entry.payload()));
                            }
                            return storing;
                        });
        Set<Long> read = found.due().stream().map(PlacedEntry::place).collect(Collectors.toSet());
        release(claim, read::contains);
        if (handouts[0].hasOnlyBlocked() && !store.log().isBroken()) {
            // There may be others behind them.
            synchronized (this) {
                queue.addFirst(waiting);
            }
            return;
        }
        stored.whenComplete(
                (done, failure) -> {
                    if (failure == null) {
                        waiting.answer().complete(entries);
                    } else {
                        waiting.answer().completeExceptionally(failure);
                    }
                });
    }

    private static Handout handOut(
            GroupState state, Claim claim, Found found, GroupCommand.Take take) {
        var handout = new Handout(state, take);
        boolean goesOn = true;
        for (PlacedEntry entry : found.due()) {
            if (goesOn && state.isClaimed(entry.place(), claim.number())) {
                goesOn = handout.offerAgain(entry);
            }
        }
        for (int i = 0; goesOn && i < found.fresh().size(); i++) {
            goesOn = handout.offerNew(found.fresh().get(i));
        }
        return handout;
    }

    private static Receipt receipt(GroupState state, long place) {
        return new Receipt(
                PackedPlace.segment(place),
                PackedPlace.offset(place),
                state.pending().deliveries(place));
    }

    /**
     * Entries that were claimed and not delivered are due again: at once if they can be read, else
     * a little later.
     */
    private void release(Claim claim, LongPredicate isReadable) {
        if (claim.places().length == 0) {
            return;
        }
        long now = clockMillis.getAsLong();
        store.with(
                state -> {
                    for (long place : claim.places()) {
                        long due = isReadable.test(place) ? now : now + RETRY_MILLIS;
                        state.release(place, claim.number(), due);
                    }
                    return null;
                });
    }
}
