package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * Reads each of some partitions up to a fixed end, and merges their entries by append time. The
 * entries of one partition stay in order. It holds one batch for each partition, and is confined to
 * the reader's context.
 */
final class RangeReads {

    private static final class Range {
        final PartitionReader reader;
        final Place end;
        final Queue<Entry> entries = new ArrayDeque<>();

        Range(PartitionReader reader, Place end) {
            this.reader = reader;
            this.end = end;
        }
    }

    private final PullStream<Entry> stream;
    private final Vertx vertx;
    private final PartitionReader named;

    /** The ranges without a buffered entry. Nothing is delivered until they have been read. */
    private final Queue<Range> due = new ArrayDeque<>();

    private final Queue<Range> ready =
            new PriorityQueue<>(
                    Comparator.<Range>comparingLong(
                                    range -> range.entries.element().stored().appendedMillis())
                            .thenComparingInt(range -> range.reader.index()));

    private boolean isTopicChecked;

    /**
     * @param named the reader that has the topic's id
     */
    RangeReads(
            PullStream<Entry> stream,
            Vertx vertx,
            PartitionReader named,
            Map<PartitionReader, Place> ends) {
        this.stream = stream;
        this.vertx = vertx;
        this.named = named;
        ends.forEach((reader, end) -> due.add(new Range(reader, end)));
    }

    /** Makes one request, and returns the entries whose turn is then certain. */
    Future<List<Entry>> pull() {
        return RetryPolicy.REPEATABLE
                .retry(vertx, this::step)
                .map(done -> merge())
                .otherwise(
                        failure -> {
                            stream.failAfterBuffer(failure);
                            return List.of();
                        });
    }

    private Future<Void> step() {
        if (stream.isStopped()) {
            return Future.succeededFuture();
        }
        if (!due.isEmpty()) {
            return read(due.element());
        }
        // Every partition has its id by now. Those ids belong to the topic if it still exists.
        return named.partitions().onSuccess(count -> isTopicChecked = true).mapEmpty();
    }

    private Future<Void> read(Range range) {
        return range.reader
                .read(0)
                .recover(
                        failure -> {
                            if (!PartitionCounts.isPartitioned(failure)) {
                                return Future.failedFuture(failure);
                            }
                            range.reader.namePartition();
                            return range.reader.read(0);
                        })
                .map(
                        entries -> {
                            entries.stream()
                                    .filter(entry -> entry.place().compareTo(range.end) < 0)
                                    .forEach(range.entries::add);
                            enqueue(due.remove());
                            return null;
                        });
    }

    private List<Entry> merge() {
        var merged = new ArrayList<Entry>();
        while (isTopicChecked && due.isEmpty() && !ready.isEmpty()) {
            Range oldest = ready.remove();
            merged.add(oldest.entries.remove());
            enqueue(oldest);
        }
        if (isTopicChecked && due.isEmpty()) {
            stream.exhaust();
        }
        return merged;
    }

    private void enqueue(Range range) {
        if (!range.entries.isEmpty()) {
            ready.add(range);
        } else if (!range.reader.hasReached(range.end)) {
            due.add(range);
        }
    }
}
