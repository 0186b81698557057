package io.walrus.metadata;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The transactions of a partition that did not end in the segment of their records. A replica finds
 * the outcome of all others in its own copy of a segment, so a reader never has to ask another
 * node.
 *
 * @param segment the last segment that is covered. No later one than {@code segment + 1} has
 *     transactional entries
 * @param open the transactions without an outcome, in the order of their first records
 * @param aborted those that were aborted; any other one in a covered segment is committed
 */
public record TransactionCheckpoint(int segment, List<Open> open, List<Aborted> aborted) {

    /** Stands for every transaction that a segment leaves unfinished. */
    public static final long ALL = 0;

    /** What a reader has to do with a transaction's records. */
    public enum Status {
        OPEN,
        COMMITTED,
        ABORTED
    }

    /**
     * A transaction without an outcome.
     *
     * @param producer the producer in the headers of its records
     * @param first the place of its first record
     */
    public record Open(long transaction, long producer, CursorPosition first) {}

    /** An aborted transaction, which may have records in the segments {@code [first, end)}. */
    public record Aborted(long transaction, int first, int end) {}

    public TransactionCheckpoint {
        open = List.copyOf(open);
        aborted = List.copyOf(aborted);
    }

    /** Returns the status of a transaction that has records, but no marker, in a segment. */
    public Status statusOf(long transaction, int number) {
        if (number > segment
                || find(transaction).filter(one -> one.first().segment() <= number).isPresent()) {
            return Status.OPEN;
        }
        for (Aborted one : aborted) {
            if ((one.transaction() == transaction || one.transaction() == ALL)
                    && one.first() <= number
                    && number < one.end()) {
                return Status.ABORTED;
            }
        }
        return Status.COMMITTED;
    }

    /** Returns a transaction if it is open. */
    public Optional<Open> find(long transaction) {
        return open.stream().filter(one -> one.transaction() == transaction).findFirst();
    }

    /** Returns the first segment that may have a record without an outcome. */
    public int firstUnstableSegment() {
        return open.isEmpty() ? segment + 1 : open.get(0).first().segment();
    }

    /**
     * Covers the segments up to {@code last}.
     *
     * @param unfinished the transactions without a marker in the first uncovered segment
     */
    public TransactionCheckpoint through(int last, List<Open> unfinished) {
        var all = new LinkedHashMap<Long, Open>();
        Stream.concat(open.stream(), unfinished.stream())
                .forEach(one -> all.putIfAbsent(one.transaction(), one));
        return new TransactionCheckpoint(last, List.copyOf(all.values()), aborted);
    }

    /** Records the outcome of a transaction, if it is open. */
    public TransactionCheckpoint ended(long transaction, boolean commits) {
        Open found = find(transaction).orElse(null);
        if (found == null) {
            return this;
        }
        var rest =
                new TransactionCheckpoint(
                        segment, open.stream().filter(one -> !one.equals(found)).toList(), aborted);
        return commits
                ? rest
                : rest.with(new Aborted(transaction, found.first().segment(), segment + 1));
    }

    TransactionCheckpoint with(Aborted added) {
        return new TransactionCheckpoint(
                segment, open, Stream.concat(aborted.stream(), Stream.of(added)).toList());
    }

    /** Forgets the aborted transactions whose records retention or compaction has removed. */
    TransactionCheckpoint within(TopicMetadata topic) {
        Predicate<Aborted> isStored =
                one ->
                        topic.partsBetween(one.first(), one.end()).stream()
                                .anyMatch(part -> part.segment().generation() == 0);
        return new TransactionCheckpoint(segment, open, aborted.stream().filter(isStored).toList());
    }
}
