package io.walrus.node.storage.packed;

import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.SegmentSummary;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Writes the description of a segment whose entries stay where they are. It is a packed stream of
 * format 2 without the blocks of entries, to which its index gives the length 0. The seal of the
 * stream makes it valid.
 *
 * <pre>
 * | header | summary | index |       one {@link StoredBlock} in each entry of the stream
 * </pre>
 *
 * One storage worker at a time adds entries. The lock keeps a deletion of the segment apart from
 * the write, which would create the stream again.
 */
public final class DescriptionWriter {

    private static final BlockCodec CODEC = BlockCodec.BATCH_PLAIN;

    private final Descriptions store;
    private final Wal wal;
    private final StoredSegment segment;
    private final long count;
    private final long rowBytes;
    private final PackedIndex index = new PackedIndex();

    /** The logical size at which the current row is full. */
    private long rowEnd;

    private boolean isClosed;

    DescriptionWriter(
            Descriptions store, Wal wal, StoredSegment segment, long count, long rowBytes) {
        this.store = store;
        this.wal = wal;
        this.segment = segment;
        this.count = count;
        this.rowBytes = rowBytes;
    }

    /** Adds the next entry, which includes its {@code EntryHeader}, to the index. */
    public void add(long offset, long appendedMillis, ByteBuffer stored) {
        if (index.logicalBytes() >= rowEnd) {
            index.startRow(offset);
            rowEnd = index.logicalBytes() + rowBytes;
        }
        index.add(appendedMillis, stored);
    }

    /** Replaces any earlier description, and blocks until the new one is durable. */
    public synchronized void finish(long logicalBytes, Optional<SegmentSummary> summary) {
        if (isClosed) {
            throw new SegmentStateException(segment + " was deleted while it was being indexed");
        }
        index.setLogicalBytes(logicalBytes);
        store.deleteStream(segment);
        try {
            write(
                    StoredBlock.header(CODEC, count).bytes(),
                    StoredBlock.summary(CODEC, summary).bytes());
        } catch (WalException refused) {
            store.deleteStream(segment);
            throw refused;
        }
        store.written(segment);
    }

    private void write(byte[] header, byte[] summary) {
        index.place(header.length);
        index.rows().forEach(row -> index.place(0));
        index.place(summary.length);
        var checksum = new CRC32C();
        checksum.update(header);
        checksum.update(summary);
        String stream = SegmentStreams.descriptionOf(segment);
        wal.append(stream, header);
        wal.append(stream, summary);
        wal.append(stream, index.encode(CODEC, count, (int) checksum.getValue()).bytes());
        wal.seal(stream);
    }

    /** Refuses a later {@link #finish}. Idempotent. */
    public synchronized void close() {
        isClosed = true;
        store.closed(segment, this);
    }
}
