package io.walrus.node.segment.read;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.PlacedBatch;
import io.walrus.internal.WholeBatch;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.storage.engine.BatchVisitor.Choice;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.Payloads;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.read.ReadResult;
import io.walrus.node.storage.read.ReadResult.Stop;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.nio.ByteBuffer;

/** Offers the entries and batches in one reply of another node to a sink, as the log would. */
final class PeerEntries {

    /** The sink has declined to relay the first batch, and has no memory for all of its entries. */
    static final class TooLargeToExpand extends RuntimeException {
        private static final long serialVersionUID = 1;

        TooLargeToExpand() {
            super(null, null, false, false);
        }
    }

    private final SegmentMetadata segment;
    private final EntryForm form;
    private final RecordSink sink;
    private final int entriesMax;
    private final int bytesWanted;
    private long next;
    private int count;
    private boolean isFull;

    PeerEntries(SegmentMetadata segment, EntryForm form, RecordSink sink) {
        this.segment = segment;
        this.form = form;
        this.sink = sink;
        this.entriesMax = sink.entriesMax();
        this.bytesWanted = sink.bytesWanted();
    }

    /** Fails only if the sink has taken nothing, because the caller then asks another replica. */
    ReadResult offerAll(Reply.Batch reply) {
        boolean isPlaced = form == EntryForm.PLACED;
        // The other verbs return the consecutive entries before the next place.
        next = reply.nextOffset() - reply.entries().size();
        try {
            for (Buffer entry : isPlaced ? PlacedRead.recordsIn(reply) : reply.entries()) {
                next = offsetOf(entry);
                if (isPlaced && PlacedBatch.isOne(entry)) {
                    offerBatch(next, PlacedBatch.read(Payloads.viewOf(entry, 0)));
                } else {
                    offerEntry(next, entry);
                }
                if (isFull) {
                    return result();
                }
            }
            next = reply.nextOffset();
        } catch (RuntimeException unreadable) {
            if (count == 0) {
                throw unreadable;
            }
        }
        return result();
    }

    private long offsetOf(Buffer entry) {
        if (segment.generation() > 0) {
            // The topic offset follows the time of the append.
            return entry.getLong(timeAt() + Long.BYTES) - segment.baseOffset().orElseThrow();
        }
        return form == EntryForm.PLACED ? PlacedRead.offsetOf(entry) : next;
    }

    private void offerBatch(long offset, PlacedBatch placed) {
        WholeBatch batch = placed.batch();
        Choice choice = sink.offerBatch(offset, placed.appendedMillis(), batch);
        if (choice == Choice.TAKE) {
            next = offset + batch.offsetCount();
            count += batch.count();
            isFull = count >= entriesMax;
        } else if (choice == Choice.STOP) {
            isFull = true;
        } else if (PlacedBatch.expandedBytes(batch) > bytesWanted) {
            throw new TooLargeToExpand();
        } else {
            batch.expand(
                    placed.appendedMillis(),
                    1,
                    (delta, millis, isRecord, payload) ->
                            offer(
                                    offset + delta,
                                    millis,
                                    EntryHeader.wrap(
                                            payload, ProducerSequence.NONE, 0, isRecord, 0)));
        }
    }

    private void offerEntry(long offset, Buffer entry) {
        long millis = form == EntryForm.PAYLOAD ? TopicRecord.NO_TIME : entry.getLong(timeAt());
        if (form == EntryForm.PAYLOAD || form == EntryForm.TIMED) {
            int start = form == EntryForm.TIMED ? Long.BYTES : 0;
            offer(offset, millis, EntryHeader.inFrontOf(entry, start, false));
            return;
        }
        int flagsAt = timeAt() + StoredRecord.PREFIX_BYTES;
        boolean isRecord = entry.getByte(flagsAt) != 0;
        offer(
                offset,
                millis,
                EntryHeader.inFrontOf(entry, isRecord ? flagsAt : flagsAt + 1, isRecord));
    }

    private void offer(long offset, long appendedMillis, ByteBuffer stored) {
        if (!isFull) {
            boolean isTaken = sink.offer(offset, appendedMillis, stored);
            next = isTaken ? offset + 1 : offset;
            count += isTaken ? 1 : 0;
            isFull = !isTaken || count == entriesMax;
        }
    }

    private int timeAt() {
        return form == EntryForm.PLACED ? Long.BYTES : 0;
    }

    private ReadResult result() {
        Stop stop =
                next < segment.count().orElse(Long.MAX_VALUE) ? Stop.LIMIT : Stop.END_OF_SEGMENT;
        return new ReadResult(new CursorPosition(segment.number(), next), stop, count);
    }
}
