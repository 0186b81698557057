package io.walrus.node.operation.group;

import io.walrus.internal.wire.ShareRejection;
import io.walrus.node.segment.Reason;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Receipt;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Turns the entries that a worker or a share consumer has rejected into dead letters, whatever
 * their number of deliveries.
 *
 * <p>The group's state has no record for a rejection, so the request succeeds only when the letters
 * are written and the entries are finished. Any thread may call; nothing blocks.
 */
final class Rejections {
    private static final String DEFAULT_REASON = "its worker rejected it";

    /**
     * The reply delays the later ones to the same node, so a slow rejection is refused and
     * repeated.
     */
    private static final int WAIT_MILLIS_MAX = 1_000;

    private final StoredState store;
    private final DeadLetterWriter letters;
    private final GroupClock clock;

    Rejections(StoredState store, DeadLetterWriter letters, GroupClock clock) {
        this.store = store;
        this.letters = letters;
        this.clock = clock;
    }

    static boolean isRejection(List<Receipt> receipts) {
        return receipts.stream().allMatch(receipt -> receipt.why().equals(ShareRejection.REASON));
    }

    /**
     * Completes with the receipts of the entries that have been redelivered, or that a transaction
     * has reserved.
     */
    CompletionStage<List<Receipt>> reject(List<Receipt> receipts) {
        var late = new ArrayList<Receipt>();
        var rejected = new ArrayList<Long>();
        var reasons = new LinkedHashMap<Long, String>();
        long claim = store.with(GroupState::newClaim);
        store.run(
                state -> {
                    for (Receipt receipt : receipts) {
                        long place = PackedPlace.of(receipt.segment(), receipt.offset());
                        if (!state.pending().contains(place)) {
                            continue;
                        }
                        if (state.pending().deliveries(place) != receipt.deliveries()
                                || state.reserved().contains(place)) {
                            late.add(receipt);
                            continue;
                        }
                        rejected.add(place);
                        // A repeated request must not take the entry from the letter that is being
                        // written.
                        if (!isClaimed(state, place)) {
                            state.claim(place, claim);
                            reasons.put(
                                    place,
                                    receipt.why().isEmpty() ? DEFAULT_REASON : receipt.why());
                        }
                    }
                });
        letters.bury(List.copyOf(reasons.keySet()), claim, reasons);
        return Stages.repeat(() -> awaitLetters(rejected))
                .applyToEither(clock.delay(WAIT_MILLIS_MAX), ended -> rejected)
                .thenCompose(this::confirm)
                .thenApply(stored -> late);
    }

    private static boolean isClaimed(GroupState state, long place) {
        return state.pending().contains(place)
                && GroupState.isClaim(state.pending().dueMillis(place));
    }

    /** Completes with whether another batch of letters may finish some of the entries. */
    private CompletionStage<Boolean> awaitLetters(List<Long> places) {
        CompletableFuture<Void> batch = letters.nextBatchDone();
        boolean isWaiting =
                !batch.isDone()
                        && store.with(
                                state ->
                                        places.stream().anyMatch(place -> isClaimed(state, place)));
        return isWaiting ? batch.thenApply(done -> true) : CompletableFuture.completedStage(false);
    }

    private CompletionStage<Void> confirm(List<Long> places) {
        if (store.with(state -> places.stream().anyMatch(state.pending()::contains))) {
            throw Reason.CHANGED.refusal(
                    "the dead letters of the rejected entries have not been written yet; try again");
        }
        return store.confirmed();
    }
}
