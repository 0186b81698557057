package io.walrus.node.operation.group;

import io.walrus.client.DeadLetter;
import io.walrus.node.operation.group.GroupChange.Kind;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.read.ReadResult;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

/**
 * Has a group deliver its dead letters again. The letters stay where they are; the state remembers
 * up to which one they were sent back.
 */
final class Redrive {

    /** Limits the pending entries with a letter, whose place takes about 90 bytes. */
    static final int REDRIVEN_MAX = 1_000_000;

    /**
     * What a redrive needs to know about a dead letter.
     *
     * @param place the packed place of the original entry
     * @param groupId 0 in the letters of earlier releases
     */
    private record Letter(long place, long groupId, TopicRecord original) {}

    private final GroupOfTopic group;
    private final StoredState store;
    private final DeadLetters letters;
    private final ConcurrencyLimit reads;
    private final LongSupplier clockMillis;

    Redrive(
            GroupOfTopic group,
            StoredState store,
            DeadLetters letters,
            ConcurrencyLimit reads,
            LongSupplier clockMillis) {
        this.group = group;
        this.store = store;
        this.letters = letters;
        this.reads = reads;
        this.clockMillis = clockMillis;
    }

    /** Sends back the next ones; completes with how many, 0 if there are no more. */
    CompletionStage<Integer> run() {
        return letters.find(store.with(state -> state.settings().deadLetters()))
                .map(this::run)
                .orElseGet(() -> none(acknowledgedCount()));
    }

    private CompletionStage<Integer> run(StoredTopic topic) {
        long from = store.with(state -> state.letters().next(topic));
        int acknowledged = acknowledgedCount();
        return reads.run(
                        () ->
                                letters.of(topic)
                                        .read(
                                                PackedPlace.position(from),
                                                EntrySource.ENTRIES_MAX,
                                                EntrySource.BYTES_MAX))
                .thenCompose(
                        found -> {
                            if (found.entries().isEmpty() && found.stop() != ReadResult.Stop.LOST) {
                                return none(acknowledged);
                            }
                            Map<Long, Letter> own = ownOf(found);
                            long next = PackedPlace.of(found.next());
                            return store.with(state -> revive(state, topic, own, next))
                                    .thenCompose(this::orNext);
                        });
    }

    private int acknowledgedCount() {
        return store.with(state -> state.buriedEntries().acknowledgedCount());
    }

    /** All letters are passed, unless an entry was acknowledged during the last read. */
    private CompletionStage<Integer> none(int acknowledgedBefore) {
        store.run(
                state -> {
                    if (state.buriedEntries().acknowledgedCount() == acknowledgedBefore) {
                        state.buriedEntries().forgetAcknowledged();
                    }
                });
        return store.confirmed().thenApply(current -> 0);
    }

    private CompletionStage<Integer> orNext(int count) {
        return count == 0 ? run() : CompletableFuture.completedStage(count);
    }

    private CompletionStage<Integer> revive(
            GroupState state, StoredTopic topic, Map<Long, Letter> own, long next) {
        if (state.letters().size() >= REDRIVEN_MAX) {
            throw new RefusedException(
                    ErrorCode.AT_LIMIT,
                    "%d redriven entries are still unfinished; let the workers finish some, then try again"
                            .formatted(state.letters().size()));
        }
        // Another redrive may have passed these letters since they were read.
        long from = state.letters().next(topic);
        var places = new LinkedHashMap<Long, Long>();
        own.forEach(
                (at, letter) -> {
                    if (at >= from
                            && isUnfinished(state, letter.place())
                            && (letter.groupId() != 0 || mayBeDead(state, at))) {
                        places.putIfAbsent(letter.place(), at);
                    }
                });
        store.change(revival(places.values().stream().map(own::get).toList(), state.isByKey()));
        return store.add(new RedrivenLetters.Batch(topic, Math.max(from, next), places))
                .thenApply(stored -> places.size());
    }

    /**
     * A pending entry has a letter if its coordinator has not stored the move yet, or never did.
     */
    private static boolean isUnfinished(GroupState state, long place) {
        return state.pending().contains(place) || state.mayBeDead(place);
    }

    /** An old letter has no group id, so it may be that of a deleted group. */
    private static boolean mayBeDead(GroupState state, long at) {
        return at >= state.redriven() && state.buried() > state.revived();
    }

    private GroupChange revival(List<Letter> own, boolean isByKey) {
        return new GroupChange(
                Kind.REVIVE,
                clockMillis.getAsLong(),
                own.stream().mapToLong(Letter::place).toArray(),
                isByKey
                        ? own.stream().mapToInt(letter -> EntryKey.of(letter.original())).toArray()
                        : new int[0]);
    }

    /** The letters of this group that have their payload, by their places. */
    private Map<Long, Letter> ownOf(ReadBatch found) {
        var own = new LinkedHashMap<Long, Letter>();
        for (int i = 0; i < found.entries().size(); i++) {
            long at = PackedPlace.of(found.place(i));
            TopicRecord record = StoredRecord.decode(found.entries().get(i)).record();
            var letter = letterIn(record, group).orElse(null);
            if (letter != null) {
                var original = DeadLetter.originalOf(record).orElseThrow();
                own.put(at, new Letter(placeOf(letter), letter.groupId(), original));
            }
        }
        return own;
    }

    /** Returns the letter in a record, if it belongs to the group and has its payload. */
    static Optional<DeadLetter> letterIn(TopicRecord record, GroupOfTopic group) {
        return DeadLetter.read(record.payload())
                .filter(letter -> letter.topicId() == group.topic().id())
                .filter(letter -> letter.group().equals(group.name()))
                .filter(letter -> letter.groupId() == group.id() || letter.groupId() == 0)
                .filter(DeadLetterWriter::hasPayload);
    }

    static long placeOf(DeadLetter letter) {
        return PackedPlace.of(letter.segment(), letter.offset());
    }
}
