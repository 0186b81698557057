package io.walrus.client;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.TableView.Change;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.protocol.StoredRecord;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The latest record of each key of a {@link TableView}. Any thread may read it, but only the view's
 * context changes it.
 */
final class TableRows {

    /** An estimate of the objects that hold one key. */
    private static final int ROW_BYTES = 250;

    /** A copy of an entry, which would otherwise keep its whole batch in memory. */
    private static final class Row {
        final int partition;
        final int segment;
        final long offset;
        final long appendedMillis;
        final byte[] stored;

        /** Unknown for an entry that was read during a failover, until a scan finds it. */
        long topicOffset;

        /** The latest scan during which the record was known to exist. */
        int scan;

        Row(Entry entry, int scan) {
            this.partition = entry.partition();
            this.segment = entry.segment();
            this.offset = entry.offset();
            this.appendedMillis = entry.stored().appendedMillis();
            this.stored = entry.stored().encode().getBytes();
            this.topicOffset = entry.topicOffset();
            this.scan = scan;
        }

        Entry entry() {
            var record =
                    new StoredRecord(
                            appendedMillis,
                            topicOffset,
                            StoredRecord.decode(Buffer.buffer(stored)).record());
            return Entry.of(segment, offset, partition, record);
        }

        /** Whether it was read ahead, given the reader's next topic offset in each partition. */
        boolean isAhead(IntToLongFunction followed) {
            return topicOffset >= followed.applyAsLong(partition);
        }

        /** Partitions have no common order, so the append time decides between them. */
        boolean isNewerThan(Entry other) {
            if (partition == other.partition()) {
                return other.topicOffset() >= 0 && topicOffset >= other.topicOffset();
            }
            long otherMillis = other.stored().appendedMillis();
            return appendedMillis == otherMillis
                    ? partition > other.partition()
                    : appendedMillis > otherMillis;
        }
    }

    private final String topic;
    private final TableViewOptions options;
    private final Map<Buffer, Row> rows = new ConcurrentHashMap<>();

    /** These are kept while the reader may still deliver an older value of their key. */
    private final Map<Buffer, Row> tombstones = new HashMap<>();

    private volatile @Nullable Consumer<Change> listener;
    private long bytes;
    private int scan;

    TableRows(String topic, TableViewOptions options) {
        this.topic = topic;
        this.options = options;
    }

    void listen(@Nullable Consumer<Change> newListener) {
        listener = newListener;
    }

    Set<Buffer> keys() {
        return rows.keySet();
    }

    @Nullable Entry get(Buffer key) {
        Row row = rows.get(key);
        return row == null ? null : row.entry();
    }

    boolean covers(Buffer key) {
        return options.getKeyFilter().test(key);
    }

    /**
     * Returns the topic offset after a key's latest record, or 0 unless it is in this partition.
     */
    long endOf(Buffer key, int partition) {
        Row row = rows.getOrDefault(key, tombstones.get(key));
        return row != null && row.partition == partition ? row.topicOffset + 1 : 0;
    }

    /**
     * Whether an entry without a topic offset, or a later record of its key, has been read ahead.
     * Such recent places have not been renumbered, so they can be compared.
     */
    boolean hasAhead(Entry entry, long followed) {
        Buffer key = entry.key();
        Row row = key == null ? null : rows.getOrDefault(key, tombstones.get(key));
        return row != null
                && row.partition == entry.partition()
                && row.topicOffset >= followed
                && new Place(row.segment, row.offset).compareTo(entry.place()) >= 0;
    }

    /**
     * Applies an entry, unless its key has a newer record.
     *
     * @param isInOrder whether no older record of the key can follow
     * @throws WalrusClientException if the table outgrows its limit
     */
    void apply(Entry entry, boolean isInOrder) {
        Buffer sliced = entry.key();
        if (sliced == null || !options.getKeyFilter().test(sliced)) {
            return;
        }
        Row previous = rows.get(sliced);
        Row latest = previous != null ? previous : tombstones.get(sliced);
        if (latest != null && latest.isNewerThan(entry)) {
            return;
        }
        Buffer key = Buffer.buffer(sliced.getBytes());
        var row = new Row(entry, scan);
        bytes -= size(key, tombstones.remove(key)) + size(key, previous);
        if (entry.value() != null) {
            reserve(key, row);
            rows.put(key, row);
        } else {
            if (!isInOrder) {
                reserve(key, row);
                tombstones.put(key, row);
            }
            if (rows.remove(key) == null) {
                return;
            }
        }
        report(key, previous, entry);
    }

    private void reserve(Buffer key, Row row) {
        bytes += size(key, row);
        if (bytes > options.getBytesMax()) {
            throw WalrusClientException.notSent(
                    Kind.INVALID,
                    ("the table of %s exceeds its limit of %,d bytes after %,d keys;"
                                    + " raise bytesMax, or set a key filter")
                            .formatted(topic, options.getBytesMax(), rows.size()),
                    null);
        }
    }

    /** Returns an action that forgets the tombstones that the reader has passed so far. */
    Runnable tombstoneCleanup(IntToLongFunction followed) {
        Map<Buffer, Row> applied = new HashMap<>(tombstones);
        applied.values().removeIf(row -> row.isAhead(followed));
        return () ->
                applied.forEach(
                        (key, row) -> bytes -= tombstones.remove(key, row) ? size(key, row) : 0);
    }

    /**
     * Removes the keys whose record lies before the start offset of its partition.
     *
     * @return false if that is unknown for some record, which only a scan can resolve
     */
    boolean removeBefore(Map<Integer, Long> starts) {
        removeIf(
                row ->
                        row.topicOffset >= 0
                                && row.topicOffset < starts.getOrDefault(row.partition, 0L));
        return rows.values().stream().allMatch(row -> row.topicOffset >= 0);
    }

    /** From now on, a key counts as confirmed once it is written or passed to {@link #confirm}. */
    void beginScan(IntToLongFunction followed) {
        scan++;
        // A scan does not reach these.
        rows.values().stream().filter(row -> row.isAhead(followed)).forEach(row -> row.scan = scan);
    }

    void confirm(Entry stored) {
        Buffer key = stored.key();
        Row row = key == null ? null : rows.get(key);
        if (row != null && row.partition == stored.partition() && stored.value() != null) {
            row.scan = scan;
            if (row.segment == stored.segment() && row.offset == stored.offset()) {
                row.topicOffset = Math.max(row.topicOffset, stored.topicOffset());
            }
        }
    }

    void removeUnconfirmed() {
        removeIf(row -> row.scan != scan);
    }

    void clear() {
        listener = null;
        rows.clear();
        tombstones.clear();
    }

    private void removeIf(Predicate<Row> isGone) {
        rows.forEach(
                (key, row) -> {
                    if (isGone.test(row)) {
                        bytes -= size(key, rows.remove(key));
                        report(key, row, null);
                    }
                });
    }

    private void report(Buffer key, @Nullable Row previous, @Nullable Entry entry) {
        Consumer<Change> current = listener;
        if (current != null) {
            current.accept(new Change(key, previous == null ? null : previous.entry(), entry));
        }
    }

    private static long size(Buffer key, @Nullable Row row) {
        return row == null ? 0 : (long) ROW_BYTES + key.length() + row.stored.length;
    }
}
