package io.walrus.node.storage.copy;

import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredBatch;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.ProducerTable;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Builds the {@link ProducerTable} of a segment from the headers of its entries, which it must see
 * in order from the first. A follower calls only the synchronized methods, from any thread.
 */
public final class ProducerScan {

    private final ProducerTable table = new ProducerTable();
    private long end;

    /** The latest entries, whose numbers are consecutive; they are not in the table yet. */
    private ProducerSequence first = ProducerSequence.NONE;

    private int count;
    private long transaction;

    /** The number of entries that it has seen. */
    long end() {
        return end;
    }

    /** Adds entries as long as they are the next ones and have a known header. */
    synchronized void addAll(long offset, List<ByteBuffer> stored) {
        if (offset != end) {
            return;
        }
        for (int i = 0; i < stored.size() && EntryHeader.isOn(stored.get(i)); i++) {
            ByteBuffer entry = stored.get(i);
            if (EntryHeader.isBatch(entry)) {
                StoredBatch batch = StoredBatch.read(offset + i, entry);
                add(batch.headerAt(end), (int) (batch.end() - end));
            } else if (!EntryHeader.isPlaceholder(entry)) {
                add(entry);
            }
        }
    }

    /** The memory of its table. */
    long memoryBytes() {
        return table.essentialBytes() + table.reclaimableBytes();
    }

    /** Hands over what it has seen of a segment that is now sealed. */
    synchronized void reportTo(SealedProducers sealed, StoredSegment segment) {
        sealed.remember(segment, end, table());
    }

    public void add(ByteBuffer stored) {
        add(stored, 1);
    }

    /** Adds consecutive entries of one append, given the first. */
    private void add(ByteBuffer stored, int entries) {
        ProducerSequence mark = EntryHeader.markOf(end, stored);
        long number =
                EntryHeader.isTransactional(stored) ? EntryHeader.transactionOf(end, stored) : 0;
        if (mark.producer() != first.producer()
                || mark.origin() != first.origin()
                || number != transaction
                || mark.sequence() != first.sequence() + count
                || count > Integer.MAX_VALUE - entries) {
            endRun();
        }
        if (!mark.isNone()) {
            first = count == 0 ? mark : first;
            transaction = number;
            count += entries;
        } else if (number != 0) {
            table.transactions().addMarker(number, EntryHeader.commits(stored), end);
        }
        end += entries;
    }

    public ProducerTable table() {
        endRun();
        return table;
    }

    private void endRun() {
        if (count > 0) {
            table.stored(table.begin(first, count), end - count);
            if (transaction != 0) {
                table.storedIn(transaction, first.producer(), end - count, count);
            }
            count = 0;
        }
    }
}
