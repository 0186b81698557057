package io.walrus.node.operation.group;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.group.GroupChange.Kind;
import io.walrus.node.storage.format.StoredTopic;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Moves a group past entries that no node has any more, because retention removed their segment,
 * the topic was trimmed or an operator gave the segment up, and counts them as missed.
 *
 * <p>A worker that holds such an entry can still finish it, and later entries of its key must wait
 * for that. So a held entry is skipped only when its hold ends. A redriven entry stays as long as
 * its dead letter can supply the payload. The lock of the state guards the fields.
 */
final class MissedEntries {

    /** Limits the work of one call. The next call continues. */
    private static final int SKIPPED_MAX = 100_000;

    private final StoredState store;
    private final StoredTopic topic;
    private final Supplier<ClusterMetadata> view;
    private final LongSupplier clockMillis;

    /** The packed place of the topic's first entry at the last complete scan. */
    private long scannedBefore = PackedPlace.of(1, 0);

    /** The lost segment that was last scanned for, or 0. */
    private int scannedLost;

    MissedEntries(
            StoredState store,
            StoredTopic topic,
            Supplier<ClusterMetadata> view,
            LongSupplier clockMillis) {
        this.store = store;
        this.topic = topic;
        this.view = view;
        this.clockMillis = clockMillis;
    }

    /** Skips pending entries that the metadata shows to be gone. Cheap if there are none. */
    void skipPending() {
        topic.knownIn(view.get()).ifPresent(known -> store.run(state -> skipPending(state, known)));
    }

    private void skipPending(GroupState state, TopicMetadata known) {
        long now = clockMillis.getAsLong();
        long first = PackedPlace.of(known.beginning());
        int lost = scannedLost;
        var expired = new ArrayList<Long>();
        while (expired.size() < SKIPPED_MAX && state.pending().firstDueMillis() <= now) {
            long place = state.pending().first();
            int segment = PackedPlace.segment(place);
            if ((place >= first && !isGivenUp(known, segment)) || isRedriven(state, place)) {
                break;
            }
            lost = place >= first ? segment : lost;
            state.claim(place, state.newClaim());
            expired.add(place);
        }
        skip(state, expired);
        if (first > scannedBefore || lost != scannedLost) {
            scan(state, first, lost, now);
        }
    }

    /** Also finds the entries that are not due: delayed ones, and those blocked behind a key. */
    private void scan(GroupState state, long first, int lost, long nowMillis) {
        var gone = new ArrayList<Long>();
        state.pending()
                .forEach(
                        (place, due, deliveries, isHeld) -> {
                            int segment = PackedPlace.segment(place);
                            if ((place < first || segment == lost)
                                    && gone.size() < SKIPPED_MAX
                                    && !(isHeld && due > nowMillis)
                                    && !GroupState.isClaim(due)
                                    && !isRedriven(state, place)) {
                                gone.add(place);
                            }
                        });
        skip(state, gone);
        if (gone.size() < SKIPPED_MAX) {
            scannedBefore = first;
            scannedLost = lost;
        }
    }

    /**
     * Skips those of the returned entries that were removed or trimmed, within {@link
     * StoredState#with}.
     */
    void skipReturned(GroupState state, long[] places) {
        skip(
                state,
                Arrays.stream(places)
                        .filter(place -> place < scannedBefore && !isRedriven(state, place))
                        .distinct()
                        .boxed()
                        .toList());
    }

    private static boolean isRedriven(GroupState state, long place) {
        return state.letters().letterOf(place).isPresent();
    }

    private static boolean isGivenUp(TopicMetadata known, int number) {
        return known.partFrom(number).filter(part -> part.segment().isGivenUp()).isPresent();
    }

    /** An entry that compaction has replaced with a later one of its key is not missed. */
    private long countMissed(long[] places) {
        TopicMetadata known = topic.knownIn(view.get()).orElse(null);
        if (known == null || !known.wasCompacted()) {
            return places.length;
        }
        long first = PackedPlace.of(known.beginning());
        return Arrays.stream(places)
                .filter(place -> place < first || isGivenUp(known, PackedPlace.segment(place)))
                .count();
    }

    /**
     * Skips pending entries, within {@link StoredState#with}. They are stored as acknowledged and
     * counted separately, because earlier releases cannot read any other kind of change.
     */
    void skip(GroupState state, List<Long> places) {
        for (int from = 0; from < places.size(); from += GroupRecords.PENDING_MAX) {
            long[] some =
                    places
                            .subList(from, Math.min(places.size(), from + GroupRecords.PENDING_MAX))
                            .stream()
                            .mapToLong(place -> place)
                            .sorted()
                            .toArray();
            store.change(Kind.ACKNOWLEDGE, clockMillis.getAsLong(), some);
            store.change(Kind.SKIP, countMissed(some), state.next());
        }
    }

    /** Skips new entries that were removed or trimmed, even if they were read ahead before. */
    void skipRemoved() {
        long next = store.with(GroupState::next);
        long first =
                topic.knownIn(view.get())
                        .map(known -> PackedPlace.of(known.beginning()))
                        .orElse(next);
        if (next < first) {
            skipNew(next, first);
        }
    }

    /** Does nothing if the group has moved, or if a TAKE has to count missed entries there. */
    void skipHoles(CursorPosition from, CursorPosition to) {
        if (topic.knownIn(view.get())
                .filter(known -> known.missedBetween(from, to) == 0)
                .isPresent()) {
            store.run(
                    state -> {
                        if (state.next() == PackedPlace.of(from)) {
                            store.change(Kind.SKIP, 0, PackedPlace.of(to));
                        }
                    });
        }
    }

    /** Moves the group's next new entry to the topic's beginning, or to a later segment. */
    void skipNew(long from, long to) {
        long missed =
                topic.knownIn(view.get())
                        .map(
                                known ->
                                        known.missedBetween(
                                                PackedPlace.position(from),
                                                PackedPlace.position(to)))
                        .orElse(0L);
        store.with(state -> store.change(Kind.SKIP, missed, to));
    }
}
