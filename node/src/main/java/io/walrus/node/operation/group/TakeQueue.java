package io.walrus.node.operation.group;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.operation.group.PlaceReader.Found;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * Serves the TAKE requests of a group one after the other: entries that are due again, and then new
 * ones.
 *
 * <p>Entries are read first, then the state says who has them, and the worker gets them once that
 * is stored. The next request does not wait for the storing. The lock guards the queue.
 */
final class TakeQueue {

    /** The delay before an entry whose read has failed is tried again. */
    static final long RETRY_MILLIS = 1_000;

    /** How long a request waits for a dead letter that may unblock the next entry of its key. */
    private static final int LETTER_WAIT_MILLIS = 100;

    /** How often a request that found nothing looks again, since the state has changed. */
    private static final int REPEATS_MAX = 3;

    /**
     * A request that waits for its turn.
     *
     * @param isConnected whether its client still waits for the reply
     * @param answer completes with the entries behind their receipts
     */
    private record Waiting(
            TakeOptions take,
            BooleanSupplier isConnected,
            CompletableFuture<List<Buffer>> answer,
            int repeats) {

        Waiting repeated(int count) {
            return new Waiting(take, isConnected, answer, count);
        }

        int bytesMax() {
            return Math.min(take.maxBytes(), EntrySource.BYTES_MAX);
        }
    }

    /**
     * Entries that no other request may take meanwhile, and when each of them became due.
     *
     * @param hasSuspects whether they are {@link Suspects}, which share a reply with no others
     * @param needsTurn whether it is the last delivery of a single suspect
     */
    private record Claim(
            Map<Long, Long> dueMillis, long number, boolean hasSuspects, boolean needsTurn) {}

    private final LastDeliveryTurns turns;
    private final StoredState store;
    private final PendingReader reader;
    private final MissedEntries missed;
    private final ReadAhead ahead;
    private final DeadLetterWriter letters;
    private final GroupClock clock;
    private final Deque<Waiting> queue = new ArrayDeque<>();
    private final Deque<Runnable> moves = new ArrayDeque<>();
    private final SerialTask serving = new SerialTask(this::serveNext);

    TakeQueue(
            LastDeliveryTurns turns,
            StoredState store,
            PendingReader reader,
            MissedEntries missed,
            ReadAhead ahead,
            DeadLetterWriter letters,
            GroupClock clock) {
        this.turns = turns;
        this.store = store;
        this.reader = reader;
        this.missed = missed;
        this.ahead = ahead;
        this.letters = letters;
        this.clock = clock;
    }

    /** Completes with the entries, none if there are none now. */
    CompletionStage<List<Buffer>> take(TakeOptions take, BooleanSupplier isConnected) {
        var waiting = new Waiting(take, isConnected, new CompletableFuture<>(), 0);
        synchronized (this) {
            queue.add(waiting);
        }
        serving.request();
        return waiting.answer();
    }

    /** Moves the group between two requests, since a request reads from where the group was. */
    CompletionStage<Void> move(long place) {
        var turn = new CompletableFuture<Void>();
        CompletionStage<Void> stored =
                turn.thenCompose(now -> store.with(state -> move(state, place)));
        synchronized (this) {
            moves.add(() -> turn.complete(null));
        }
        serving.request();
        return stored;
    }

    private CompletionStage<Void> move(GroupState state, long place) {
        if (state.reserved().size() > 0) {
            throw new RefusedException(
                    ErrorCode.BAD_REQUEST,
                    "the group was not moved, because open transactions have acknowledged %d of its entries; stop its workers, and try again when 'walrus transaction list' no longer shows their transactions"
                            .formatted(state.reserved().size()));
        }
        return store.change(GroupChange.Kind.MOVE, 0, place);
    }

    private void serveAgain(Waiting waiting) {
        synchronized (this) {
            queue.addFirst(waiting);
        }
        serving.request();
    }

    private CompletionStage<?> serveNext() {
        List<Runnable> due;
        Waiting next;
        synchronized (this) {
            due = List.copyOf(moves);
            moves.clear();
            next = queue.poll();
        }
        due.forEach(Runnable::run);
        if (next == null) {
            return CompletableFuture.completedFuture(null);
        }
        // More may be waiting.
        serving.request();
        return serve(next);
    }

    private CompletionStage<Void> serve(Waiting waiting) {
        if (!waiting.isConnected().getAsBoolean()) {
            waiting.answer().complete(List.of());
            return CompletableFuture.completedFuture(null);
        }
        try {
            missed.skipPending();
            Claim claim = claim(waiting.take());
            return (claim.needsTurn() ? serveInTurn(claim, waiting) : serve(claim, waiting))
                    .exceptionally(
                            failure -> {
                                store.run(state -> release(state, claim, List.of()));
                                waiting.answer().completeExceptionally(failure);
                                return null;
                            });
        } catch (RuntimeException refused) {
            waiting.answer().completeExceptionally(refused);
            return CompletableFuture.completedFuture(null);
        }
    }

    private CompletionStage<Void> serve(Claim claim, Waiting waiting) {
        return reader.read(List.copyOf(claim.dueMillis().keySet()), waiting.bytesMax())
                .thenCompose(
                        due ->
                                readNew(claim, due, waiting)
                                        .thenAccept(fresh -> deliver(claim, due, fresh, waiting)));
    }

    private CompletionStage<Void> serveInTurn(Claim claim, Waiting waiting) {
        // The consumer may have crashed meanwhile, because of the previous last delivery.
        return turns.attempt()
                .thenApply(isTurn -> isTurn && waiting.isConnected().getAsBoolean())
                .thenCompose(isTurn -> isTurn ? serve(claim, waiting) : giveWay(claim, waiting));
    }

    /** The request may still get other entries. */
    private CompletionStage<Void> giveWay(Claim claim, Waiting waiting) {
        long place = claim.dueMillis().keySet().iterator().next();
        long retryMillis = turns.retryMillis();
        store.run(
                state -> {
                    if (state.isClaimed(place, claim.number())) {
                        state.suspects().awaitTurn(place, retryMillis);
                    }
                });
        serveAgain(waiting.repeated(waiting.repeats() + 1));
        return CompletableFuture.completedFuture(null);
    }

    /** Claims due entries. Those that have used up their deliveries become dead letters instead. */
    private Claim claim(TakeOptions take) {
        long now = clock.millis();
        var exhausted = new ArrayList<Long>();
        Claim claim = store.with(state -> claim(state, now, take, exhausted));
        letters.bury(exhausted, claim.number(), Map.of());
        return claim;
    }

    private Claim claim(GroupState state, long now, TakeOptions take, List<Long> exhausted) {
        var kept = new LinkedHashMap<Long, Long>();
        long number = state.newClaim();
        Suspects suspects = state.suspects();
        boolean hasSuspects = false;
        while (kept.size() < take.enoughEntries()
                && exhausted.size() < DeadLetterWriter.WAITING_MAX
                && state.pending().firstDueMillis() <= now) {
            long place = state.pending().first();
            boolean isSuspect = suspects.isRestricted(place);
            if (state.isExhausted(place)) {
                exhausted.add(place);
                state.claim(place, number);
            } else if (!kept.isEmpty() && isSuspect != hasSuspects) {
                break;
            } else if (isSuspect && !suspects.admit(place, now, take.holdMillis())) {
                suspects.postpone(place);
            } else {
                hasSuspects = isSuspect;
                kept.put(place, state.pending().firstDueMillis());
                state.claim(place, number);
            }
        }
        boolean needsTurn = hasSuspects && suspects.needsTurn(kept.keySet().iterator().next());
        return new Claim(kept, number, hasSuspects, needsTurn);
    }

    /** Fills the reply with new entries. A failure matters only if the reply would be empty. */
    private CompletionStage<List<PlacedEntry>> readNew(Claim claim, Found due, Waiting waiting) {
        int wanted = waiting.take().maxEntries() - due.entries().size();
        long bytesLeft = waiting.bytesMax() - due.bytes();
        if (due.entries().size() >= waiting.take().enoughEntries()
                || bytesLeft <= 0
                || claim.hasSuspects()
                || due.size() < claim.dueMillis().size()) {
            return CompletableFuture.completedFuture(List.of());
        }
        return ahead.read(waiting.take().limitedTo(wanted, (int) bytesLeft))
                .exceptionallyCompose(
                        failure ->
                                due.entries().isEmpty()
                                        ? CompletableFuture.failedStage(failure)
                                        : CompletableFuture.completedStage(List.of()));
    }

    private void deliver(Claim claim, Found due, List<PlacedEntry> fresh, Waiting waiting) {
        long now = clock.millis();
        var entries = new ArrayList<Buffer>();
        var handouts = new Handout[1];
        CompletionStage<Void> stored =
                store.with(
                        state -> {
                            missed.skip(
                                    state,
                                    due.gone().stream()
                                            .filter(place -> state.isClaimed(place, claim.number()))
                                            .toList());
                            var handout = new Handout(state, waiting.take(), now);
                            offer(handout, state, claim, due, fresh);
                            handouts[0] = handout;
                            CompletionStage<Void> storing = store.change(handout.change());
                            entries.addAll(handout.reply());
                            release(state, claim, due.unreadable());
                            return storing;
                        });
        if (entries.isEmpty() && !store.log().isBroken()) {
            if (handouts[0].hasOnlyWithheld() || !due.gone().isEmpty()) {
                // Later entries may be deliverable.
                serveAgain(waiting);
                return;
            }
            if (due.unreadable().isEmpty() && isRepeated(waiting)) {
                return;
            }
        }
        stored.whenComplete((done, failure) -> Stages.complete(waiting.answer(), entries, failure));
    }

    /** Serves a request again if entries have become due meanwhile, or are about to. */
    private boolean isRepeated(Waiting waiting) {
        if (waiting.repeats() >= REPEATS_MAX) {
            return false;
        }
        if (waiting.repeats() == 0 && turns.isResponsive()) {
            // The partition that a last delivery waits for may have finished its own.
            store.run(state -> state.suspects().retryTurn());
        }
        CompletableFuture<Void> buried = letters.batchDone();
        boolean isBurying = !buried.isDone();
        if (store.with(state -> state.pending().firstDueMillis()) <= clock.millis()) {
            serveAgain(waiting.repeated(waiting.repeats() + 1));
            return true;
        }
        if (isBurying && store.with(state -> state.pending().blocked()) > 0) {
            var unused =
                    buried.runAfterEither(
                            clock.delay(LETTER_WAIT_MILLIS),
                            () -> serveAgain(waiting.repeated(REPEATS_MAX)));
            return true;
        }
        return false;
    }

    private static void offer(
            Handout handout, GroupState state, Claim claim, Found due, List<PlacedEntry> fresh) {
        boolean hasRoom = true;
        for (PlacedEntry entry : due.entries()) {
            if (hasRoom && state.isClaimed(entry.place(), claim.number())) {
                hasRoom = handout.offerAgain(entry);
            }
        }
        for (int i = 0; hasRoom && i < fresh.size(); i++) {
            hasRoom = handout.offerNew(fresh.get(i));
        }
    }

    /** Entries that were not delivered keep their turn, unless their read has failed. */
    private void release(GroupState state, Claim claim, List<Long> unreadable) {
        unreadable.forEach(
                place -> state.release(place, claim.number(), clock.millis() + RETRY_MILLIS));
        claim.dueMillis().forEach((place, due) -> state.release(place, claim.number(), due));
    }
}
