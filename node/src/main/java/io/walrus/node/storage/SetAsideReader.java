package io.walrus.node.storage;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.TransactionCheckpoint.Status;
import io.walrus.node.storage.SetAsideCopies.Copy;
import io.walrus.node.storage.engine.SegmentLog;
import io.walrus.node.storage.engine.StorageFailures;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.SegmentTransactions;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import io.walrus.wal.Entry;
import io.walrus.wal.WalException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads a copy that is set aside, without its markers and aborted records. Only the copy's own
 * markers count, because the metadata does not cover lost entries. It skips damage, since no other
 * replica could supply what follows.
 *
 * <p>It blocks, and any storage worker may call it.
 */
public final class SetAsideReader {
    private static final int PAGE_BYTES = 256 << 10;
    private static final int PAGE_ENTRIES_MAX = 1_000;

    /**
     * An entry at its offset in the copy.
     *
     * @param isUndecided whether it belongs to a transaction that has no marker in the copy
     */
    public record Found(long offset, boolean isUndecided, StoredRecord stored) {}

    /**
     * The result of one read.
     *
     * @param damaged the number of offsets that could not be read
     * @param next the offset at which to continue
     */
    public record Page(List<Found> entries, long damaged, long next) {}

    private record Chunk(List<Entry> entries, long damaged, long next) {}

    private record Scanned(Copy copy, SegmentTransactions transactions) {}

    private final SegmentLog log;

    /** An export reads one copy after the other, so one scan is kept. */
    private volatile @Nullable Scanned scanned;

    SetAsideReader(SegmentLog log) {
        this.log = log;
    }

    Page read(Copy copy, long offset) {
        Chunk chunk = chunkAt(copy, Math.max(offset, copy.from()));
        var entries = new ArrayList<Found>();
        for (Entry entry : chunk.entries()) {
            if (!EntryHeader.isMarker(entry.payload())) {
                Status status = statusOf(copy, entry);
                if (status != Status.ABORTED) {
                    entries.add(new Found(entry.offset(), status == Status.OPEN, recordIn(entry)));
                }
            }
        }
        return new Page(entries, chunk.damaged(), chunk.next());
    }

    private Chunk chunkAt(Copy copy, long from) {
        long offset = from;
        for (; offset < copy.end() && offset - from < PAGE_ENTRIES_MAX; offset++) {
            var entries = new ArrayList<Entry>();
            try {
                collect(copy.segment(), offset, entries);
            } catch (WalException refused) {
                if (!StorageFailures.isDamage(refused)) {
                    throw refused;
                }
                if (entries.isEmpty()) {
                    continue;
                }
            }
            long next =
                    entries.isEmpty() ? copy.end() : entries.get(entries.size() - 1).offset() + 1;
            return new Chunk(entries, offset - from, next);
        }
        return new Chunk(List.of(), offset - from, offset);
    }

    /** An entry that exceeds a page gets one of its own. */
    private void collect(StoredSegment segment, long from, List<Entry> entries) {
        long[] bytes = {0};
        log.visit(
                segment,
                from,
                (offset, millis, stored) -> {
                    bytes[0] += stored.remaining();
                    if (bytes[0] > PAGE_BYTES && !entries.isEmpty()) {
                        return false;
                    }
                    ByteBuffer own =
                            ByteBuffer.allocate(stored.remaining()).put(stored.duplicate());
                    entries.add(new Entry(offset, millis, own.flip()));
                    return entries.size() < PAGE_ENTRIES_MAX;
                });
    }

    /** Compaction keeps only committed records. */
    private Status statusOf(Copy copy, Entry entry) {
        if (!EntryHeader.isTransactional(entry.payload()) || copy.segment().generation() > 0) {
            return Status.COMMITTED;
        }
        Scanned last = scanned;
        if (last == null || !last.copy().equals(copy)) {
            last = new Scanned(copy, scan(copy));
            scanned = last;
        }
        return last.transactions()
                .statusOf(EntryHeader.transactionOf(entry.offset(), entry.payload()));
    }

    private SegmentTransactions scan(Copy copy) {
        var transactions = new SegmentTransactions();
        for (long offset = copy.from(); offset < copy.end(); ) {
            Chunk chunk = chunkAt(copy, offset);
            chunk.entries().forEach(entry -> add(transactions, entry.offset(), entry.payload()));
            offset = chunk.next();
        }
        return transactions;
    }

    private static void add(SegmentTransactions transactions, long offset, ByteBuffer stored) {
        if (EntryHeader.isMarker(stored)) {
            transactions.addMarker(
                    EntryHeader.transactionOf(offset, stored), EntryHeader.commits(stored), offset);
        } else if (EntryHeader.isTransactional(stored)) {
            transactions.addRecords(EntryHeader.transactionOf(offset, stored), 0, offset, 1);
        }
    }

    private static StoredRecord recordIn(Entry entry) {
        ByteBuffer stored = entry.payload();
        int start = EntryHeader.bodyStart(entry.offset(), stored);
        byte[] bytes = new byte[stored.limit() - start];
        stored.get(start, bytes);
        Buffer body = Buffer.buffer(bytes);
        return new StoredRecord(
                entry.timestampMillis(),
                StoredRecord.NO_OFFSET,
                EntryHeader.isRecord(stored) ? RecordFormat.decode(body) : TopicRecord.of(body));
    }
}
