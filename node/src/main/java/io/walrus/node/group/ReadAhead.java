package io.walrus.node.group;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.cursor.SharedCursor.ReadResult;
import io.walrus.node.task.Reservation;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Reads the next entries of the topic that no worker has taken yet. If the node has memory to
 * spare, it reads more than one worker asks for and keeps the rest. Used by one step at a time.
 */
final class ReadAhead {

    /** The approximate size of the objects that hold one entry. */
    private static final int ENTRY_OVERHEAD_BYTES = 128;

    private static final long RESERVED_BYTES =
            EntrySource.BYTES_MAX + (long) EntrySource.ENTRIES_MAX * ENTRY_OVERHEAD_BYTES;

    /**
     * A search for a deliverable entry reads at least this much, however little the worker asks
     * for.
     */
    private static final int SEARCH_BYTES_MIN = 64 << 10;

    private final StoredState store;
    private final EntrySource source;
    private final GroupMemory memory;

    /** Whether the last read found entries with a not-before time. */
    private volatile boolean hasDelays;

    ReadAhead(StoredState store, EntrySource source, GroupMemory memory) {
        this.store = store;
        this.source = source;
        this.memory = memory;
    }

    /**
     * Returns the entries from the group's next new one on: at least one, unless there is none or
     * the group has no room for it. The result may exceed both limits.
     */
    CompletionStage<List<PlacedEntry>> read(int wanted, int bytesWanted) {
        int sought = hasDelays ? EntrySource.ENTRIES_MAX : wanted;
        int room =
                store.with(
                        state -> memory.mayGrow(state.pending().bytes()) ? state.room(sought) : 0);
        long next = store.with(GroupState::next);
        boolean isByKey = store.with(GroupState::isByKey);
        if (room == 0) {
            return CompletableFuture.completedFuture(List.of());
        }
        List<PlacedEntry> kept = memory.kept(this);
        long at = kept.isEmpty() ? -1 : next - kept.get(0).place();
        if (at >= 0 && at < kept.size()) {
            return CompletableFuture.completedFuture(slice(kept, (int) at, room));
        }
        memory.release(this);
        Reservation reserved = memory.readAhead().newReservation();
        if (!reserved.tryAdd(RESERVED_BYTES)) {
            reserved.close();
            int bytes =
                    isByKey || hasDelays ? Math.max(bytesWanted, SEARCH_BYTES_MIN) : bytesWanted;
            return read(next, Math.min(room, EntrySource.ENTRIES_MAX), bytes, isByKey);
        }
        return reserved.closeAfter(
                        () ->
                                read(next, EntrySource.ENTRIES_MAX, EntrySource.BYTES_MAX, isByKey)
                                        .thenApply(this::keep))
                .thenApply(entries -> slice(entries, 0, room));
    }

    private CompletionStage<List<PlacedEntry>> read(
            long next, int entriesMax, int bytesMax, boolean isByKey) {
        return source.read(PackedPlace.position(next), entriesMax, bytesMax)
                .thenApply(found -> placed(found, isByKey));
    }

    private List<PlacedEntry> placed(ReadResult found, boolean hasKeys) {
        var placed = new ArrayList<PlacedEntry>(found.entries().size());
        long first = PackedPlace.of(found.from());
        boolean isAnyDelayed = false;
        for (Buffer stored : found.entries()) {
            int key =
                    hasKeys ? EntryKey.of(StoredRecord.decode(stored).record()) : KeyQueues.NO_KEY;
            var entry = new PlacedEntry(first + placed.size(), stored, key);
            isAnyDelayed |= entry.notBeforeMillis() != TopicRecord.NO_TIME;
            placed.add(entry);
        }
        hasDelays = isAnyDelayed;
        return placed;
    }

    /** A single entry is not kept: it is delivered at once, and may exceed the reservation. */
    private List<PlacedEntry> keep(List<PlacedEntry> entries) {
        if (entries.size() > 1) {
            long bytes = 0;
            for (PlacedEntry entry : entries) {
                bytes += ENTRY_OVERHEAD_BYTES + entry.stored().length();
            }
            // A full batch may be part of a longer reply from another node, which it keeps alive.
            memory.keep(
                    this,
                    entries,
                    entries.size() == EntrySource.ENTRIES_MAX ? RESERVED_BYTES : bytes);
        }
        return entries;
    }

    private static List<PlacedEntry> slice(List<PlacedEntry> entries, int from, int countMax) {
        return entries.subList(from, Math.min(entries.size(), from + countMax));
    }
}
