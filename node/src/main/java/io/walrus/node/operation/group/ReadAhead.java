package io.walrus.node.operation.group;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.WholeBatch;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.node.segment.read.TopicReads;
import io.walrus.node.storage.read.ReadResult.Stop;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.Reservation;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/**
 * Reads the next entries of the topic that no worker has taken yet. If the node has memory to
 * spare, it reads more than one worker asks for and keeps the rest. Used by one step at a time.
 */
final class ReadAhead {

    private static final long RESERVED_BYTES =
            EntrySource.BYTES_MAX + (long) EntrySource.ENTRIES_MAX * NodeMemory.OBJECT_BYTES;

    /**
     * A search for a deliverable entry reads at least this much, however little the worker asks
     * for.
     */
    private static final int SEARCH_BYTES_MIN = 64 << 10;

    /** What is left of a read is short if it is less than an eighth. */
    private static final int SHORT_REST_DIVISOR = 8;

    private record Found(ReadBatch batch, List<PlacedEntry> entries) {}

    private final StoredState store;
    private final EntrySource source;
    private final MissedEntries missed;
    private final GroupMemory memory;

    /** Whether the last read found entries with a not-before time. */
    private volatile boolean hasDelays;

    ReadAhead(StoredState store, EntrySource source, MissedEntries missed, GroupMemory memory) {
        this.store = store;
        this.source = source;
        this.missed = missed;
        this.memory = memory;
    }

    /**
     * Returns the entries from the group's next new one on: at least one, unless there is none or
     * the group has no room for it. The result may exceed the limits, but the worker can take each
     * of its batches whole. The group moves past the removed entries, lost entries and holes before
     * them.
     */
    CompletionStage<List<PlacedEntry>> read(TakeOptions wanted) {
        missed.skipRemoved();
        int sought = hasDelays ? EntrySource.ENTRIES_MAX : wanted.maxEntries();
        int room = room(sought);
        long next = store.with(GroupState::next);
        if (room == 0) {
            return CompletableFuture.completedFuture(List.of());
        }
        TakeOptions take = wanted.limitedTo(Math.min(room, wanted.maxEntries()), wanted.maxBytes());
        List<PlacedEntry> kept = first(keptFrom(next, take), room, take);
        if (!kept.isEmpty()) {
            return CompletableFuture.completedFuture(kept);
        }
        memory.release(this);
        return readTopic(next, room, take)
                .thenCompose(
                        found -> {
                            ReadBatch batch = found.batch();
                            long start = PackedPlace.of(batch.start());
                            // An idle group stores nothing merely because its topic has rolled
                            // over.
                            boolean isIdle = batch.next().equals(batch.from());
                            if (!isIdle && start != next) {
                                missed.skipNew(next, start);
                            }
                            return batch.stop() == Stop.LOST
                                    ? read(wanted)
                                    : CompletableFuture.completedFuture(
                                            first(found.entries(), room, take));
                        });
    }

    /**
     * Moves the group past the markers and aborted records before its next entry, so that a report
     * does not count them as waiting. It may run beside {@link #read}, and ignores a failed read.
     */
    CompletionStage<Void> skipHoles(TopicMetadata topic) {
        if (topic.transactions().isEmpty()) {
            return CompletableFuture.completedStage(null);
        }
        CursorPosition from = PackedPlace.position(store.with(GroupState::next));
        if (topic.partFrom(TopicReads.skipSealedEnds(topic, from).segment())
                .filter(part -> part.segment().isOffloaded())
                .isPresent()) {
            // Otherwise every report about a stopped group would cost a download.
            return CompletableFuture.completedStage(null);
        }
        return source.read(from, 1, 1)
                .thenAccept(
                        batch -> {
                            if (batch.stop() != Stop.LOST && !batch.start().equals(batch.from())) {
                                missed.skipHoles(from, batch.start());
                            }
                        })
                .exceptionally(unreadable -> null);
    }

    /** Whether the group may take on another new entry. */
    boolean hasRoom() {
        return room(1) > 0;
    }

    private int room(int wanted) {
        return store.with(
                state -> memory.mayGrow(state.pending().bytes()) ? state.room(wanted) : 0);
    }

    /**
     * The kept entries from a place on; none unless they include all that follow it. A short rest
     * is cheaper to read again than to deliver with a request of its own.
     */
    private List<PlacedEntry> keptFrom(long place, TakeOptions take) {
        List<PlacedEntry> kept = memory.kept(this);
        int index =
                Collections.binarySearch(
                        kept,
                        new PlacedEntry(place, Buffer.buffer(0), KeyQueues.NO_KEY, 1),
                        Comparator.comparingLong(PlacedEntry::place));
        int from = index >= 0 ? index : -index - 1;
        if (index == -1 || from == kept.size() || (index < 0 && kept.get(from - 1).end() > place)) {
            return List.of();
        }
        long end = kept.get(kept.size() - 1).end();
        long restMin =
                Math.min(take.maxEntries(), (end - kept.get(0).place()) / SHORT_REST_DIVISOR);
        return end - kept.get(from).place() < restMin ? List.of() : kept.subList(from, kept.size());
    }

    private CompletionStage<Found> readTopic(long next, int room, TakeOptions take) {
        boolean isByKey = store.with(GroupState::isByKey);
        CursorPosition from = PackedPlace.position(next);
        Predicate<WholeBatch> whole = isByKey || take.codecs() == 0 ? null : take::takesWhole;
        Reservation reserved = memory.readAhead().newReservation();
        if (!reserved.tryAdd(RESERVED_BYTES)) {
            reserved.close();
            int bytes =
                    isByKey || hasDelays
                            ? Math.max(take.maxBytes(), SEARCH_BYTES_MIN)
                            : take.maxBytes();
            return source.read(from, Math.min(room, EntrySource.ENTRIES_MAX), bytes, whole)
                    .thenApply(batch -> new Found(batch, placed(batch, isByKey)));
        }
        return reserved.closeAfter(
                () ->
                        source.read(from, EntrySource.ENTRIES_MAX, EntrySource.BYTES_MAX, whole)
                                .thenApply(
                                        batch -> new Found(batch, keep(placed(batch, isByKey)))));
    }

    private List<PlacedEntry> placed(ReadBatch found, boolean hasKeys) {
        var placed = new ArrayList<PlacedEntry>(found.entries().size());
        boolean isAnyDelayed = false;
        for (Buffer stored : found.entries()) {
            int key =
                    hasKeys ? EntryKey.of(StoredRecord.decode(stored).record()) : KeyQueues.NO_KEY;
            var entry = new PlacedEntry(PackedPlace.of(found.place(placed.size())), stored, key);
            isAnyDelayed |= entry.notBeforeMillis() != TopicRecord.NO_TIME;
            placed.add(entry);
        }
        hasDelays = isAnyDelayed;
        return placed;
    }

    /**
     * A single entry is not kept: it is delivered at once, and may exceed the reservation. Entries
     * without topic offsets are not kept either, because they may have them by their delivery.
     */
    private List<PlacedEntry> keep(List<PlacedEntry> entries) {
        if (entries.size() > 1 && entries.get(0).topicOffset() != StoredRecord.NO_OFFSET) {
            long bytes = 0;
            for (PlacedEntry entry : entries) {
                bytes += NodeMemory.OBJECT_BYTES + entry.stored().length();
            }
            memory.keep(this, entries, bytes);
        }
        return entries;
    }

    /** Stops before a batch that was read for another worker, and does not suit this one. */
    private static List<PlacedEntry> first(List<PlacedEntry> entries, int room, TakeOptions take) {
        int size = 0;
        int left = room;
        for (PlacedEntry entry : entries) {
            left -= entry.count();
            if (left < 0 || (entry.isBatch() && !take.admits(entry.batch()))) {
                break;
            }
            size++;
        }
        return entries.subList(0, size);
    }
}
