package io.walrus.node.operation.group;

import io.walrus.client.DeadLetter;
import io.walrus.internal.wire.ErrorToken;
import io.walrus.node.operation.group.GroupChange.Kind;
import io.walrus.node.operation.group.PlaceReader.Found;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.read.ColdReadException;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Stages;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

/**
 * Moves entries that were delivered often enough to the topic of dead letters, and then out of the
 * group. A coordinator that dies in between leaves them to the next one, which writes them again.
 *
 * <p>One batch is in memory at a time. The lock guards the queue and the futures of the batches.
 */
final class DeadLetterWriter {

    /** Entries that find the queue full are tried again later. */
    static final int WAITING_MAX = 20_000;

    /**
     * An entry that waits for its letter. It is left alone if its claim ends meanwhile.
     *
     * @param reason what the last worker said; may be empty
     */
    private record Exhausted(long place, long claim, String reason) {
        boolean isClaimedIn(GroupState state) {
            return state.isClaimed(place, claim);
        }
    }

    private final GroupOfTopic group;
    private final StoredState store;
    private final PendingReader reader;
    private final MissedEntries missed;
    private final DeadLetters letters;
    private final ConcurrencyLimit batches;
    private final LongSupplier clockMillis;
    private final FailureLog failures;
    private final Deque<Exhausted> waiting = new ArrayDeque<>();
    private final SerialTask writing = new SerialTask(this::writeNext);
    private CompletableFuture<Void> batchDone = CompletableFuture.completedFuture(null);
    private CompletableFuture<Void> followingBatchDone = new CompletableFuture<>();

    /**
     * @param batches limits the batches of all groups of the node
     */
    DeadLetterWriter(
            GroupOfTopic group,
            StoredState store,
            PendingReader reader,
            MissedEntries missed,
            DeadLetters letters,
            ConcurrencyLimit batches,
            LongSupplier clockMillis) {
        this.group = group;
        this.store = store;
        this.reader = reader;
        this.missed = missed;
        this.letters = letters;
        this.batches = batches;
        this.clockMillis = clockMillis;
        this.failures = new FailureLog(() -> "writing the dead letters of " + group);
    }

    /** Keeps the letters as well replicated as the entries. */
    void checkReplicas() {
        letters.checkReplicas(topicOfLetters());
    }

    /** Moves entries whose last hold has expired, unless others are waiting already. */
    void buryExpired() {
        synchronized (this) {
            if (!waiting.isEmpty()) {
                return;
            }
        }
        long now = clockMillis.getAsLong();
        long claim = store.with(GroupState::newClaim);
        bury(
                store.with(state -> state.claimExhausted(now, EntrySource.ENTRIES_MAX, claim)),
                claim,
                Map.of());
    }

    /**
     * Moves entries.
     *
     * @param claim what the caller has claimed them with; ends here
     * @param reasons what the last worker said about some of them
     */
    void bury(List<Long> places, long claim, Map<Long, String> reasons) {
        if (places.isEmpty()) {
            return;
        }
        var excess = new ArrayList<Exhausted>();
        synchronized (this) {
            for (long place : places) {
                var entry = new Exhausted(place, claim, reasons.getOrDefault(place, ""));
                (waiting.size() < WAITING_MAX ? waiting : excess).add(entry);
            }
        }
        retryLater(excess);
        writing.request();
    }

    /** Completes when the batch in progress has ended, and is complete if there is none. */
    synchronized CompletableFuture<Void> batchDone() {
        return batchDone;
    }

    /** Like {@link #batchDone}, but also waits for a batch that has yet to start. */
    synchronized CompletableFuture<Void> nextBatchDone() {
        return batchDone.isDone() && !waiting.isEmpty() ? followingBatchDone : batchDone;
    }

    private CompletionStage<?> writeNext() {
        var batch = new ArrayList<Exhausted>();
        CompletableFuture<Void> done;
        synchronized (this) {
            if (waiting.isEmpty()) {
                return CompletableFuture.completedStage(null);
            }
            while (batch.size() < EntrySource.ENTRIES_MAX && !waiting.isEmpty()) {
                batch.add(waiting.remove());
            }
            done = followingBatchDone;
            batchDone = done;
            followingBatchDone = new CompletableFuture<>();
        }
        writing.request();
        return batches.run(() -> write(batch))
                .whenComplete(
                        (written, failure) -> {
                            if (failure == null) {
                                failures.succeeded();
                                buryExpired();
                            } else {
                                report(failure);
                                retryLater(batch);
                            }
                            done.complete(null);
                        });
    }

    /** Once the term has ended, the next coordinator writes the letters. */
    private void report(Throwable failure) {
        Stages.onSuccess(
                store.confirmed(), current -> failures.failed(Refusals.of(failure).message()));
    }

    private CompletionStage<Void> write(List<Exhausted> batch) {
        var claimed = new LinkedHashMap<Long, Exhausted>();
        store.run(
                state ->
                        batch.stream()
                                .filter(entry -> entry.isClaimedIn(state))
                                .forEach(entry -> claimed.put(entry.place(), entry)));
        return ColdReadException.retrying(
                        () -> reader.read(List.copyOf(claimed.keySet()), EntrySource.BYTES_MAX))
                .thenCompose(found -> store.confirmed().thenApply(current -> found))
                .thenCompose(
                        found ->
                                letters.append(
                                                topicOfLetters(),
                                                store.with(
                                                        state -> lettersOf(state, found, claimed)))
                                        .thenRun(() -> settle(found, claimed)));
    }

    private String topicOfLetters() {
        return store.with(state -> state.settings().deadLetters());
    }

    private List<TopicRecord> lettersOf(GroupState state, Found found, Map<Long, Exhausted> batch) {
        var written = new ArrayList<TopicRecord>();
        for (PlacedEntry entry : found.entries()) {
            Exhausted exhausted = batch.get(entry.place());
            if (exhausted.isClaimedIn(state)) {
                written.add(letter(state, entry, exhausted.reason()));
            }
        }
        return written;
    }

    private TopicRecord letter(GroupState state, PlacedEntry entry, String reason) {
        String otherwise =
                state.pending().isHeld(entry.place())
                        ? "its worker's time was up"
                        : "its worker gave it back";
        return new DeadLetter(
                        group.topic().name(),
                        group.topic().id(),
                        group.name(),
                        group.id(),
                        PackedPlace.segment(entry.place()),
                        PackedPlace.offset(entry.place()),
                        state.pending().deliveries(entry.place()),
                        reason.isEmpty() ? otherwise : reason,
                        entry.payload())
                .write(entry.record(), entry.topicOffset());
    }

    /** False if the entry was gone when its letter was written. */
    static boolean hasPayload(DeadLetter letter) {
        return letter.payload().length() > 0 || !ErrorToken.isReleasedGoneReason(letter.why());
    }

    /** Removes the finished entries from the batch, and queues those that did not fit again. */
    private void settle(Found found, Map<Long, Exhausted> batch) {
        long now = clockMillis.getAsLong();
        List<Long> moved = found.entries().stream().map(PlacedEntry::place).toList();
        store.run(
                state -> {
                    store.change(
                            Kind.BURY,
                            state.isByKey() ? now : 0,
                            removeClaimed(state, moved, batch).stream()
                                    .mapToLong(place -> place)
                                    .toArray());
                    missed.skip(state, removeClaimed(state, found.gone(), batch));
                });
        retryLater(found.unreadable().stream().map(batch::remove).toList());
        var rest = new ArrayDeque<>(batch.values());
        synchronized (this) {
            rest.descendingIterator().forEachRemaining(waiting::addFirst);
        }
    }

    /** Omits an entry whose claim has ended: a redrive may have found its letter already. */
    private static List<Long> removeClaimed(
            GroupState state, List<Long> places, Map<Long, Exhausted> batch) {
        return places.stream()
                .map(batch::remove)
                .filter(entry -> entry.isClaimedIn(state))
                .map(Exhausted::place)
                .toList();
    }

    private void retryLater(List<Exhausted> entries) {
        long soon = clockMillis.getAsLong() + TakeQueue.RETRY_MILLIS;
        store.run(
                state ->
                        entries.forEach(
                                entry -> state.release(entry.place(), entry.claim(), soon)));
    }
}
