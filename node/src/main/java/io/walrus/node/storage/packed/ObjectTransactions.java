package io.walrus.node.storage.packed;

import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.TransactionCheckpoint.Open;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.producer.SegmentTransactions.Prefix;
import io.walrus.wal.EntryVisitor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reads what a segment's object shows about its transactions, without a node. One thread at a time.
 * The methods block, and report unexpected bytes as damage.
 */
public final class ObjectTransactions {
    private static final int READ_BYTES = 1 << 20;

    private record Entry(long transaction, boolean isMarker) {}

    private static final class Range implements ObjectLayout.Bytes {
        final long position;
        private final byte[] bytes;

        Range(long position, byte[] bytes) {
            this.position = position;
            this.bytes = bytes;
        }

        static Range read(ObjectTail.Source source, long position, long end) throws IOException {
            if (position < 0 || end <= position || end - position > StoredBlock.SECTION_BYTES_MAX) {
                throw StoredBlock.damaged("invalid range [%d, %d)".formatted(position, end));
            }
            byte[] bytes = source.read(position, (int) (end - position));
            if (position + bytes.length < end) {
                throw StoredBlock.damaged(
                        "expected %d bytes, found %d".formatted(end, position + bytes.length));
            }
            return new Range(position, bytes);
        }

        @Override
        public int length() {
            return bytes.length;
        }

        @Override
        public byte[] copy(int from, int end) {
            return Arrays.copyOfRange(bytes, from, end);
        }
    }

    private final ObjectTail.Source source;
    private final ObjectLayout layout;
    private final Prefix summary;
    private Range window;

    private ObjectTransactions(
            ObjectTail.Source source, ObjectLayout layout, Prefix summary, Range tail) {
        this.source = source;
        this.layout = layout;
        this.summary = summary;
        this.window = tail;
    }

    /** Returns empty if the segment was merged before its upload, which removed its markers. */
    public static Optional<ObjectTransactions> open(
            RemoteCopy copy, long count, ObjectTail.Source source) throws IOException {
        if (copy.isSlice()) {
            return Optional.empty();
        }
        Range tail = Range.read(source, copy.bytes() - copy.tailBytes(), copy.bytes());
        ObjectLayout layout = ObjectLayout.of(tail, copy.bytes(), copy.tailBytes(), count);
        return layout.summary()
                .map(all -> all.transactions().prefix(1, 0))
                .map(summary -> new ObjectTransactions(source, layout, summary, tail));
    }

    /** Returns the transactions that have records here, but no marker. */
    public Set<Long> unfinished() {
        return summary.unfinished().stream().map(Open::transaction).collect(Collectors.toSet());
    }

    /** Returns which of these transactions have a marker here. That is usually near the start. */
    public Set<Long> endedAmong(Set<Long> transactions) throws IOException {
        var sought = new HashSet<>(transactions);
        sought.removeAll(unfinished());
        var ended = new HashSet<Long>();
        for (int block : layout.blocksBetween(0, summary.count())) {
            if (ended.size() == sought.size()) {
                break;
            }
            entriesOf(block).stream()
                    .filter(Entry::isMarker)
                    .map(Entry::transaction)
                    .filter(sought::contains)
                    .forEach(ended::add);
        }
        return ended;
    }

    /** Counts the records of some {@link #unfinished} transactions. */
    public long recordsOf(Set<Long> transactions) throws IOException {
        long first =
                summary.unfinished().stream()
                        .filter(open -> transactions.contains(open.transaction()))
                        .mapToLong(open -> open.first().offset())
                        .reduce(summary.count(), Math::min);
        long records = 0;
        for (int block : layout.blocksBetween(first, summary.count())) {
            records +=
                    entriesOf(block).stream()
                            .filter(
                                    entry ->
                                            !entry.isMarker()
                                                    && transactions.contains(entry.transaction()))
                            .count();
        }
        return records;
    }

    private List<Entry> entriesOf(int block) throws IOException {
        var entries = new ArrayList<Entry>();
        EntryVisitor collector =
                (offset, millis, stored) -> {
                    if (EntryHeader.isTransactional(stored)) {
                        entries.add(
                                new Entry(
                                        EntryHeader.transactionOf(offset, stored),
                                        EntryHeader.isMarker(stored)));
                    }
                    return true;
                };
        PackedBlock.decode(read(block)).visit(0, collector);
        return entries;
    }

    private StoredBlock read(int block) throws IOException {
        long from = layout.positionOf(block);
        long end = layout.positionOf(block + 1);
        if (from < window.position || end > window.position + window.length()) {
            long ahead = Math.min(from + READ_BYTES, layout.positionOf(layout.blockCount()));
            window = Range.read(source, from, Math.max(end, ahead));
        }
        return layout.splitDamaged(window, window.position).apply(block);
    }
}
