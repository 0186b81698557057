package io.walrus.node.operation.group;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Selects what one worker gets from the entries that were read: as many as it asked for, and at
 * most one for each key. A new entry whose key is in use is blocked, and an entry whose not-before
 * time is in the future is delayed. Used under the state's lock.
 *
 * <p>The not-before time is checked in the record itself on every first delivery. The state
 * therefore needs no time for a blocked entry, and a change of clocks cannot release one early.
 */
final class Handout {

    private final GroupState state;
    private final TakeOptions take;
    private final long nowMillis;
    private final List<PlacedEntry> given = new ArrayList<>();

    /** The entries that are given, blocked or delayed. */
    private final List<PlacedEntry> seen = new ArrayList<>();

    private final Set<Integer> newKeys = new HashSet<>();

    /** The not-before times of delayed entries, by their places. */
    private final Map<Long, Long> delays = new HashMap<>();

    private int count;
    private long bytes;

    Handout(GroupState state, TakeOptions take, long nowMillis) {
        this.state = state;
        this.take = take;
        this.nowMillis = nowMillis;
    }

    /** Offers a pending entry that is due. Returns false if the worker has no room for it. */
    boolean offerAgain(PlacedEntry entry) {
        return (state.pending().deliveries(entry.place()) == 0 && delay(entry)) || give(entry);
    }

    /** Offers the next new entry or batch. Returns false if the worker has no room for it. */
    boolean offerNew(PlacedEntry entry) {
        if (entry.key() != KeyQueues.NO_KEY
                && (state.pending().hasKey(entry.key()) || !newKeys.add(entry.key()))) {
            seen.add(entry);
            return true;
        }
        return delay(entry) || give(entry);
    }

    private boolean delay(PlacedEntry entry) {
        long notBefore = entry.notBeforeMillis();
        if (notBefore == TopicRecord.NO_TIME || notBefore <= nowMillis) {
            return false;
        }
        delays.put(entry.place(), notBefore);
        seen.add(entry);
        return true;
    }

    private boolean give(PlacedEntry entry) {
        int size = take.asRecords() ? entry.stored().length() : entry.bytes();
        int total = count + entry.count();
        if (count > 0
                && (count >= take.enoughEntries()
                        || total > take.maxEntries()
                        || bytes + size > take.maxBytes())) {
            return false;
        }
        count = total;
        bytes += size;
        given.add(entry);
        seen.add(entry);
        return true;
    }

    /** Whether entries were offered, but all of them are blocked or delayed. */
    boolean hasOnlyWithheld() {
        return given.isEmpty() && !seen.isEmpty();
    }

    GroupChange change() {
        long[] places = seen.stream().mapMultiToLong(PlacedEntry::forEachPlace).toArray();
        // A group that has keys reads no batches.
        boolean hasKeys = seen.stream().anyMatch(entry -> entry.key() != KeyQueues.NO_KEY);
        return new GroupChange(
                GroupChange.Kind.TAKE,
                nowMillis + take.holdMillis(),
                places,
                hasKeys ? seen.stream().mapToInt(PlacedEntry::key).toArray() : new int[0],
                delays.isEmpty()
                        ? new long[0]
                        : Arrays.stream(places)
                                .map(place -> delays.getOrDefault(place, 0L))
                                .toArray());
    }

    /** The entries for the worker, each after its receipt. Apply the {@link #change} first. */
    List<Buffer> reply() {
        var entries = new ArrayList<Buffer>(given.size());
        for (PlacedEntry entry : given) {
            long place = entry.place();
            var receipt =
                    new Receipt(
                            PackedPlace.segment(place),
                            PackedPlace.offset(place),
                            state.pending().deliveries(place));
            entries.add(receipt.with(take.asRecords() ? entry.stored() : entry.payload()));
        }
        return entries;
    }
}
