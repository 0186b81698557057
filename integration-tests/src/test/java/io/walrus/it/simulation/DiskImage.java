package io.walrus.it.simulation;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.node.storage.copy.CursorLog;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredBatch;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import io.walrus.wal.Entry;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.SimulatedWal;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import io.walrus.wal.WalOptions;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads a copy of a machine's disk with the log engine alone. No node takes part, so the result
 * does not depend on what replication or recovery decides.
 */
final class DiskImage implements AutoCloseable {

    /** The term follows the place in an entry of a cursor log. */
    private static final int TERM_POSITION = 2 * Long.BYTES;

    private static final class NoTasks implements SimulatedWal.Tasks {
        @Override
        public void schedule(long delayNanos, Runnable work) {}

        @Override
        public long nanoTime() {
            return 0;
        }
    }

    private final Wal wal;

    /** Sees what a restart of the process would see, including the writes that are not synced. */
    DiskImage(Machine machine) {
        var copy = machine.disk().copy();
        WalOptions options =
                WalOptions.in(Machine.LOG)
                        .replica(true)
                        .fsync(FsyncPolicy.none())
                        .fileBytes(64 << 10)
                        .topicNameLengthMax(SegmentStreams.NAME_LENGTH_MAX);
        wal = SimulatedWal.open(options, copy, new NoTasks(), 0);
    }

    /** Returns one record for each offset up to the first unreadable one. A marker has no value. */
    List<TopicRecord> records(StoredSegment segment) {
        return StoredBatch.expandAll(0, entries(SegmentStreams.streamOf(segment))).stream()
                .map(DiskImage::recordIn)
                .toList();
    }

    private static TopicRecord recordIn(ByteBuffer stored) {
        if (EntryHeader.isMarker(stored)) {
            return TopicRecord.of(null);
        }
        int start = EntryHeader.bodyStart(0, stored);
        byte[] body = new byte[stored.limit() - start];
        stored.get(start, body);
        return EntryHeader.isRecord(stored)
                ? RecordFormat.decode(Buffer.buffer(body))
                : TopicRecord.of(Buffer.buffer(body));
    }

    /** Returns how far the leader of a segment has moved the shared cursor on this disk. */
    CursorPosition cursor(StoredSegment segment) {
        CursorPosition last = CursorPosition.START;
        for (ByteBuffer move : entries(SegmentStreams.cursorStreamOf(segment.topic()))) {
            if (move.remaining() == TERM_POSITION
                    || move.getLong(TERM_POSITION) == segment.number()) {
                last = CursorLog.placeIn(move);
            }
        }
        return last;
    }

    private List<ByteBuffer> entries(String stream) {
        List<ByteBuffer> entries = new ArrayList<>();
        if (!wal.exists(stream)) {
            return entries;
        }
        try {
            long start = wal.startOffset(stream);
            while (start + entries.size() < wal.endOffset(stream)) {
                for (Entry entry : wal.readBatchesAt(stream, start + entries.size(), 1)) {
                    entries.add(entry.payload());
                }
            }
        } catch (WalException refused) {
            if (refused.kind() != WalException.Kind.DAMAGED) {
                throw refused;
            }
        }
        return entries;
    }

    @Override
    public void close() {
        wal.close();
    }
}
