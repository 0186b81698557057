package io.walrus.node.storage.format;

import io.walrus.internal.ScratchArrays;
import io.walrus.internal.WholeBatch;
import io.walrus.wal.WalOptions;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A batch in the log. Every offset needs an entry, so a batch of n entries is one write of n - 1
 * placeholders and the batch itself. The batch comes last, so a read that starts in its middle
 * finds it.
 *
 * <pre>
 * | placeholder | ... | placeholder | EntryHeader of the first entry, WholeBatch |
 * </pre>
 *
 * A copy that changed its source may have expanded entries in place of the first placeholders.
 *
 * @param base the offset of its first entry
 * @param first the producer's number of that entry
 * @param transaction 0 outside a transaction
 */
public record StoredBatch(long base, ProducerSequence first, long transaction, WholeBatch batch) {

    /**
     * Returns a view of the entry at an offset, for which {@link EntryHeader#isBatch} is true.
     *
     * @throws IllegalArgumentException if it is malformed
     */
    public static StoredBatch read(long offset, ByteBuffer stored) {
        WholeBatch batch = WholeBatch.read(stored, EntryHeader.bodyStart(offset, stored));
        return new StoredBatch(
                offset + 1 - batch.count(),
                EntryHeader.markOf(offset, stored),
                EntryHeader.isTransactional(stored) ? EntryHeader.transactionOf(offset, stored) : 0,
                batch);
    }

    /** Whether the log accepts the batch as one entry, and would also accept each entry in it. */
    public static boolean fits(WholeBatch batch) {
        return Math.max(batch.encodedBytes(), batch.payloadBytes())
                <= WalOptions.ENTRY_BYTES_MAX_DEFAULT;
    }

    /** Adds the entries that the log stores for a batch. */
    public static void addTo(
            List<ByteBuffer> entries,
            BatchPayloads payloads,
            ProducerSequence first,
            long transaction) {
        addPlaceholders(entries, payloads.size() - 1);
        ByteBuffer stored =
                EntryHeader.wrap(
                        payloads.encoded(), first, 0, isRecords(payloads.batch()), transaction);
        int kindAt = stored.position();
        entries.add(stored.put(kindAt, (byte) (stored.get(kindAt) | EntryHeader.BATCH)));
    }

    /** The placeholders share one buffer, which must not change or move. */
    public static void addPlaceholders(List<ByteBuffer> entries, int count) {
        ByteBuffer placeholder = ByteBuffer.wrap(new byte[] {EntryHeader.PLACEHOLDER});
        for (int i = 0; i < count; i++) {
            entries.add(placeholder);
        }
    }

    /**
     * Checks that every placeholder among consecutive entries is followed by its batch.
     *
     * @throws IllegalArgumentException if a batch is divided, or its head is malformed
     */
    public static void requireUndivided(long offset, List<ByteBuffer> entries) {
        long next = offset;
        for (int i = 0; i < entries.size(); i++) {
            ByteBuffer stored = entries.get(i);
            if (!EntryHeader.isPlaceholder(stored)) {
                requireNoPlaceholders(
                        next,
                        EntryHeader.isBatch(stored) ? read(offset + i, stored).base : offset + i);
                next = offset + i + 1;
            }
        }
        requireNoPlaceholders(next, offset + entries.size());
    }

    private static void requireNoPlaceholders(long from, long end) {
        if (from < end) {
            throw new IllegalArgumentException(
                    "expected a batch for the placeholders from offset %d to %d, found none"
                            .formatted(from, end - 1));
        }
    }

    /**
     * Replaces the batches and placeholders among consecutive entries with what they stand for.
     *
     * @throws IllegalArgumentException if a batch is divided or malformed
     */
    public static List<ByteBuffer> expandAll(long offset, List<ByteBuffer> entries) {
        requireUndivided(offset, entries);
        var expanded = new ArrayList<ByteBuffer>(entries.size());
        for (int i = 0; i < entries.size(); i++) {
            ByteBuffer stored = entries.get(i);
            if (EntryHeader.isBatch(stored)) {
                List<ByteBuffer> all = read(offset + i, stored).entries();
                int missing = i + 1 - expanded.size();
                expanded.addAll(all.subList(all.size() - missing, all.size()));
            } else if (!EntryHeader.isPlaceholder(stored)) {
                expanded.add(stored);
            }
        }
        return expanded;
    }

    /** The total length of its {@link #entries}. */
    public long expandedBytes() {
        return batch.payloadBytes() + (long) batch.count() * headerAt(base).remaining();
    }

    /** The offset after its last entry. */
    public long end() {
        return base + batch.count();
    }

    /** Decompresses the entries, and gives each the header that it would have outside a batch. */
    public List<ByteBuffer> entries() {
        return entries(ScratchArrays.NONE);
    }

    /** Likewise, but the entries may be views of these arrays. */
    public List<ByteBuffer> entries(ScratchArrays arrays) {
        var entries = new ArrayList<ByteBuffer>(batch.count());
        for (ByteBuffer payload : batch.payloads(headerAt(base).remaining(), arrays)) {
            entries.add(
                    EntryHeader.wrap(
                            payload, first, entries.size(), isRecords(batch), transaction));
        }
        return entries;
    }

    /** Returns only the header of an entry, which needs no decompression. */
    public ByteBuffer headerAt(long offset) {
        return EntryHeader.wrap(
                ByteBuffer.allocate(0),
                first,
                (int) (offset - base),
                isRecords(batch),
                transaction);
    }

    private static boolean isRecords(WholeBatch batch) {
        return batch.form() != WholeBatch.Form.ENTRIES;
    }
}
