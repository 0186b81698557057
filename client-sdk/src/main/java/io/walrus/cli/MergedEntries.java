package io.walrus.cli;

import io.walrus.client.Place;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a range of each of several partitions, and merges the entries by the time of their append.
 * The entries of one partition always stay in order. It holds one batch for each partition.
 */
final class MergedEntries {

    private static final int BYTES_MAX = 8 << 20;
    private static final int BATCH_BYTES_MIN = 1 << 10;
    private static final int BATCH_BYTES_MAX = 256 << 10;

    /** The entries of a partition in {@code [start, end)}. */
    record Range(String name, long topicId, Place start, Place end) {}

    private record Head(EntryLine entry, Source source) {
        Instant time() {
            return Objects.requireNonNullElse(entry.time(), Instant.EPOCH);
        }

        int partition() {
            return Objects.requireNonNullElse(entry.partition(), 0);
        }
    }

    private final PriorityQueue<Head> heads =
            new PriorityQueue<>(Comparator.comparing(Head::time).thenComparingInt(Head::partition));

    /** Sources without an entry in the queue. They are read only when another entry is needed. */
    private final List<Source> due = new ArrayList<>();

    private final Consumer<String> notes;

    /**
     * @param notes receives a message for each partition whose entries were removed before they
     *     were read
     */
    MergedEntries(ServerConnection connection, List<Range> ranges, Consumer<String> notes) {
        this.notes = notes;
        int batchBytes =
                Math.max(BATCH_BYTES_MIN, Math.min(BATCH_BYTES_MAX, BYTES_MAX / ranges.size()));
        for (Range range : ranges) {
            var calls = new RetryingCalls(connection).forTopic(range.topicId());
            due.add(
                    new Source(
                            range,
                            new TimedEntries(calls, range.name(), range.start(), batchBytes)));
        }
    }

    /** The next entry; empty when every range has been read. */
    Optional<EntryLine> next() {
        for (Source source : due) {
            EntryLine entry = source.next();
            if (entry != null) {
                heads.add(new Head(entry, source));
            }
        }
        due.clear();
        Optional<Head> oldest = Optional.ofNullable(heads.poll());
        oldest.ifPresent(head -> due.add(head.source()));
        return oldest.map(Head::entry);
    }

    private final class Source {
        private final Range range;
        private final TimedEntries entries;
        private Iterator<EntryLine> batch = Collections.emptyIterator();
        private boolean isMissReported;

        Source(Range range, TimedEntries entries) {
            this.range = range;
            this.entries = entries;
            // A reader that starts at the beginning misses nothing.
            this.isMissReported = range.start().equals(Place.FIRST);
        }

        @Nullable EntryLine next() {
            if (!batch.hasNext() && entries.next().compareTo(range.end()) < 0) {
                batch = entries.read().iterator();
                if (entries.hasMissed() && !isMissReported) {
                    isMissReported = true;
                    notes.accept(
                            "some entries of "
                                    + range.name()
                                    + " were removed; resuming after them");
                }
            }
            EntryLine entry = batch.hasNext() ? batch.next() : null;
            return entry != null && Objects.requireNonNull(entry.place()).compareTo(range.end()) < 0
                    ? entry
                    : null;
        }
    }
}
