package io.walrus.node.group;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.DeadLetter;
import io.walrus.node.group.GroupChange.Kind;
import io.walrus.node.segment.Refusals;
import io.walrus.node.task.FailureLog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Moves entries that were delivered often enough to the topic of dead letters, and then out of the
 * group. A coordinator that dies in between leaves them to the next one, which writes them again.
 */
final class DeadLetterWriter {

    private static final int BYTES_MAX = 4 << 20;
    private static final String GONE = "no node has the entry any more; ";

    private final GroupOfTopic group;
    private final StoredState store;
    private final PendingReader places;
    private final DeadLetters letters;
    private final LongSupplier clockMillis;
    private final FailureLog failures;

    DeadLetterWriter(
            GroupOfTopic group,
            StoredState store,
            PendingReader places,
            DeadLetters letters,
            LongSupplier clockMillis) {
        this.group = group;
        this.store = store;
        this.places = places;
        this.letters = letters;
        this.clockMillis = clockMillis;
        this.failures = new FailureLog(() -> "writing the dead letters of " + group);
    }

    /** An entry's deliveries, and why it is given up. */
    private record Cause(int deliveries, String why) {}

    /**
     * Moves entries.
     *
     * @param claim what the caller has claimed them with; ends here
     * @param reasons what the last worker said about some of them
     */
    void bury(List<Long> given, long claim, Map<Long, String> reasons) {
        if (given.isEmpty()) {
            return;
        }
        var causes = new HashMap<Long, Cause>();
        long own = store.with(state -> takeOver(state, given, claim, reasons, causes));
        places.read(causes.keySet().stream().mapToLong(place -> place).toArray(), BYTES_MAX)
                .thenCompose(found -> store.confirmed().thenApply(current -> found))
                .thenCompose(
                        found ->
                                letters.append(topicOfLetters(), lettersOf(found, causes))
                                        .thenAccept(stored -> remove(found, own)))
                .whenComplete(
                        (done, failure) -> {
                            if (failure == null) {
                                failures.succeeded();
                            } else {
                                failures.failed(Refusals.of(failure).message());
                            }
                            release(given, own);
                        });
    }

    private static long takeOver(
            GroupState state,
            List<Long> given,
            long claim,
            Map<Long, String> reasons,
            Map<Long, Cause> causes) {
        long own = state.newClaim();
        for (long place : given) {
            if (state.isClaimed(place, claim)) {
                state.claim(place, own);
                causes.put(place, causeOf(state, place, reasons.getOrDefault(place, "")));
            }
        }
        return own;
    }

    private String topicOfLetters() {
        return store.with(state -> state.settings().deadLetters());
    }

    private static Cause causeOf(GroupState state, long place, String reason) {
        String otherwise =
                state.pending().isHeld(place)
                        ? "its worker's time was up"
                        : "its worker gave it back";
        return new Cause(state.pending().deliveries(place), reason.isEmpty() ? otherwise : reason);
    }

    private List<Buffer> lettersOf(List<PlacedEntry> found, Map<Long, Cause> causes) {
        return found.stream().map(entry -> letter(entry, causes.get(entry.place()))).toList();
    }

    private Buffer letter(PlacedEntry entry, Cause cause) {
        boolean isGone = entry.payload() == null;
        return new DeadLetter(
                        group.topic().name(),
                        group.topic().id(),
                        group.name(),
                        group.id(),
                        PackedPlace.segment(entry.place()),
                        PackedPlace.offset(entry.place()),
                        cause.deliveries(),
                        isGone ? GONE + cause.why() : cause.why(),
                        isGone ? Buffer.buffer() : entry.payload())
                .write();
    }

    /** False if the entry was gone when its letter was written. */
    static boolean hasPayload(DeadLetter letter) {
        return letter.payload().length() > 0 || !letter.why().startsWith(GONE);
    }

    /** Leaves an entry whose claim has ended: a redrive may have found its letter already. */
    private void remove(List<PlacedEntry> moved, long own) {
        long now = clockMillis.getAsLong();
        store.with(
                state ->
                        store.change(
                                Kind.BURY,
                                state.isByKey() ? now : 0,
                                moved.stream()
                                        .mapToLong(PlacedEntry::place)
                                        .filter(place -> state.isClaimed(place, own))
                                        .toArray()));
    }

    /** What could not be read or written is tried again soon. */
    private void release(List<Long> given, long own) {
        long soon = clockMillis.getAsLong() + TakeQueue.RETRY_MILLIS;
        store.with(
                state -> {
                    given.forEach(place -> state.release(place, own, soon));
                    return null;
                });
    }
}
