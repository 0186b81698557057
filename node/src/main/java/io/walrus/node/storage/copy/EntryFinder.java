package io.walrus.node.storage.copy;

import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.StoredLog;
import io.walrus.node.storage.producer.ProducerTable;
import io.walrus.wal.EntryVisitor;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Finds numbered entries in sealed segments, for a producer that lost a reply before a rollover.
 * Recently sealed segments are looked up in the tables that their writers left; others are read
 * from disk, which is rare.
 *
 * <p>One segment is read at a time, on a storage worker. What was found of a producer is cached, so
 * that one read serves all its appends that were in flight. Any thread may call.
 */
public final class EntryFinder {

    private static final int KEPT_MAX = 64;
    private static final int TABLES_MAX = 16;

    /** A table that weighs more is not kept; sixteen of these are some 10 MB. */
    private static final int TABLE_SIZE_MAX = 10_000;

    private record Key(StoredSegment segment, long producer) {}

    /** Numbers in a row at offsets in a row, under the first number. */
    private record Row(long offset, long count) {}

    private final StoredLog log;
    private final ReplicaStore replicas;
    private final Executor workers;

    /** Touched by one search at a time. */
    private final Map<Key, NavigableMap<Long, Row>> kept =
            new LinkedHashMap<>(16, 0.75f, true) {
                private static final long serialVersionUID = 1L;

                @Override
                protected boolean removeEldestEntry(Map.Entry<Key, NavigableMap<Long, Row>> last) {
                    return size() > KEPT_MAX;
                }
            };

    /** Of the streams that were sealed here last; guarded by this. */
    private final Map<StoredSegment, ProducerTable> tables =
            new LinkedHashMap<>() {
                private static final long serialVersionUID = 1L;

                @Override
                protected boolean removeEldestEntry(
                        Map.Entry<StoredSegment, ProducerTable> eldest) {
                    return size() > TABLES_MAX;
                }
            };

    private CompletionStage<?> last = CompletableFuture.completedFuture(null);

    public EntryFinder(StoredLog log, ReplicaStore replicas, Executor workers) {
        this.log = log;
        this.replicas = replicas;
        this.workers = workers;
    }

    /** A stream was sealed, and this is all that its writer knew of it. */
    public synchronized void remember(StoredSegment segment, ProducerTable table) {
        if (table.size() <= TABLE_SIZE_MAX) {
            tables.put(segment, table);
        }
    }

    /**
     * The offset of the entry; empty if the stream has it not. Fails if the stream is not sealed,
     * does not begin at 0 any more, or is damaged.
     */
    public synchronized CompletionStage<OptionalLong> find(
            StoredSegment segment, ProducerSequence mark) {
        ProducerTable table = tables.get(segment);
        Optional<OptionalLong> told = table == null ? Optional.empty() : table.whereInAll(mark);
        if (told.isPresent()) {
            return CompletableFuture.completedFuture(told.get());
        }
        CompletionStage<OptionalLong> found =
                last.thenApplyAsync(before -> findNow(segment, mark), workers);
        last = found.exceptionally(failure -> OptionalLong.empty());
        return found;
    }

    private OptionalLong findNow(StoredSegment segment, ProducerSequence mark) {
        if (!replicas.isSealed(segment)) {
            throw new SegmentStateException(
                    "expected a sealed segment, but " + segment + " is open");
        }
        Map.Entry<Long, Row> row =
                kept.computeIfAbsent(new Key(segment, mark.producer()), this::rowsOf)
                        .floorEntry(mark.sequence());
        long ahead = row == null ? 0 : mark.sequence() - row.getKey();
        if (row != null && ahead < row.getValue().count()) {
            return OptionalLong.of(row.getValue().offset() + ahead);
        }
        return OptionalLong.empty();
    }

    private NavigableMap<Long, Row> rowsOf(Key key) {
        var rows = new TreeMap<Long, Row>();
        EntryVisitor visitor =
                (offset, appendedMillis, stored) -> {
                    ProducerSequence mark = EntryHeader.markOf(offset, stored);
                    if (mark.producer() == key.producer()) {
                        add(rows, mark.sequence(), offset);
                    }
                    return true;
                };
        long next = 0;
        while (true) {
            long from = next;
            next =
                    replicas.read(
                            key.segment(),
                            from,
                            () -> log.visitHeaders(key.segment(), from, visitor));
            if (next == from) {
                return rows;
            }
        }
    }

    private static void add(NavigableMap<Long, Row> rows, long sequence, long offset) {
        Map.Entry<Long, Row> before = rows.lastEntry();
        if (before != null
                && before.getKey() + before.getValue().count() == sequence
                && before.getValue().offset() + before.getValue().count() == offset) {
            rows.put(
                    before.getKey(),
                    new Row(before.getValue().offset(), sequence + 1 - before.getKey()));
        } else {
            rows.put(sequence, new Row(offset, 1));
        }
    }
}
