package io.walrus.node.operation.group;

import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.node.storage.read.ColdReadException;
import io.walrus.node.task.SerialTask;
import io.walrus.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * One pass over entries whose places may be scattered.
 *
 * <p>The size of an entry is unknown until it is read, so only one read is in flight, and each is
 * limited to the bytes that are left. Entries that are close together share a read.
 */
final class PlaceReader {

    /**
     * The outcome of a pass. A place that is in none of the lists did not fit into the byte limit.
     *
     * @param entries in the order of the topic
     * @param gone places that no node has any more
     * @param unreadable places whose read failed
     */
    record Found(List<PlacedEntry> entries, List<Long> gone, List<Long> unreadable) {

        static final Found NOTHING = new Found(List.of(), List.of(), List.of());

        long bytes() {
            return entries.stream().mapToLong(PlacedEntry::bytes).sum();
        }

        /** The number of places in all lists. */
        int size() {
            return entries.size() + gone.size() + unreadable.size();
        }
    }

    /** Reading over fewer unwanted entries than this is cheaper than another request. */
    private static final int GAP_MAX = 32;

    /** The assumed size of an entry until a larger one is seen. */
    private static final int ENTRY_BYTES_GUESS = 2 << 10;

    private final EntrySource source;
    private final long[] places;
    private final SerialTask reading = new SerialTask(this::readNext);
    private final CompletableFuture<Found> done = new CompletableFuture<>();
    private final Found found = new Found(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    private int next;
    private long bytesLeft;
    private int largestBytes;
    private boolean hasSeenDamage;

    /** Set at a download, for which the entries that were found must not wait. */
    private boolean isCutShort;

    private PlaceReader(EntrySource source, long[] places, int bytesMax) {
        this.source = source;
        this.places = places;
        this.bytesLeft = bytesMax;
    }

    /**
     * Reads the first of the places, and as many others as fit into {@code bytesMax}. It fails only
     * if the first read needs a download, after which the caller repeats it.
     */
    static CompletionStage<Found> read(EntrySource source, List<Long> places, int bytesMax) {
        var reader = new PlaceReader(source, inReadingOrder(places), bytesMax);
        reader.reading.request();
        return reader.done;
    }

    /** Ascends from the first place and wraps around, so that low places cannot starve it. */
    private static long[] inReadingOrder(List<Long> places) {
        var sorted = new ArrayList<>(places);
        Collections.sort(sorted);
        if (!places.isEmpty()) {
            Collections.rotate(sorted, -sorted.indexOf(places.get(0)));
        }
        return sorted.stream().mapToLong(place -> place).toArray();
    }

    private CompletionStage<?> readNext() {
        if (isCutShort || next == places.length || bytesLeft < largestBytes) {
            found.entries().sort(Comparator.comparingLong(PlacedEntry::place));
            done.complete(found);
            return CompletableFuture.completedStage(null);
        }
        reading.request();
        int count = span();
        // Another node applies only the byte limit, so that must also reflect the count.
        long bytes = count == 1 ? 1 : (long) count * Math.max(ENTRY_BYTES_GUESS, largestBytes);
        return source.read(
                        PackedPlace.position(places[next]), count, (int) Math.min(bytes, bytesLeft))
                .handle(
                        (result, failure) -> {
                            if (failure == null) {
                                collect(result);
                            } else if (found.size() == 0
                                    && ColdReadException.downloadOf(failure).isPresent()) {
                                isCutShort = true;
                                done.completeExceptionally(failure);
                            } else if (!found.entries().isEmpty()
                                    && ColdReadException.downloadOf(failure).isPresent()) {
                                isCutShort = true;
                            } else {
                                fail(Refusals.of(failure).code(), count > 1);
                            }
                            return null;
                        });
    }

    /** The number of entries that the next read covers, wanted or not. */
    private int span() {
        int last = next;
        while (!hasSeenDamage
                && follows(last + 1)
                && places[last + 1] - places[last] <= GAP_MAX
                && places[last + 1] - places[next] < EntrySource.ENTRIES_MAX) {
            last++;
        }
        return (int) (places[last] - places[next] + 1);
    }

    /** Whether the place at this index comes after the previous one, in the same segment. */
    private boolean follows(int index) {
        return index < places.length
                && places[index] > places[index - 1]
                && PackedPlace.segment(places[index]) == PackedPlace.segment(places[index - 1]);
    }

    /** A place that the read has passed without finding an entry was removed, or is a hole. */
    private void collect(ReadBatch batch) {
        long end = PackedPlace.of(batch.next());
        if (end <= places[next]) {
            skipRestOfSegment();
            return;
        }
        int count = batch.entries().size();
        int index = 0;
        do {
            long place = places[next];
            while (index < count && PackedPlace.of(batch.place(index)) < place) {
                index++;
            }
            if (index == count || PackedPlace.of(batch.place(index)) > place) {
                found.gone().add(place);
            } else if (!take(new PlacedEntry(place, batch.entries().get(index)))) {
                return;
            }
            next++;
        } while (follows(next) && places[next] < end);
    }

    private boolean take(PlacedEntry entry) {
        largestBytes = Math.max(largestBytes, Math.max(1, entry.bytes()));
        if (entry.bytes() > bytesLeft && !found.entries().isEmpty()) {
            return false;
        }
        bytesLeft -= entry.bytes();
        found.entries().add(entry);
        return true;
    }

    private void fail(ErrorCode code, boolean isSpan) {
        if (code != ErrorCode.DAMAGED) {
            skipRestOfSegment();
        } else if (isSpan) {
            // One damaged entry must not hold up its neighbours, so they are read one by one.
            hasSeenDamage = true;
        } else {
            found.unreadable().add(places[next++]);
        }
    }

    private void skipRestOfSegment() {
        do {
            found.unreadable().add(places[next++]);
        } while (follows(next));
    }
}
