package io.walrus.node.routing;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.cursor.SegmentHolders;
import io.walrus.node.cursor.SegmentReader;
import io.walrus.node.cursor.SharedCursors;
import io.walrus.node.storage.RecordSink;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.StoredTopic;
import io.walrus.protocol.Command;
import io.walrus.protocol.StoredRecord;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Reads records for a protocol that converts them itself. Entries that this node holds go from the
 * log to the caller's sink without a copy in between.
 *
 * <p>Unlike a request to the {@link Router}, a read is tried once, and its caller accounts for the
 * memory. {@link Refusals#of(Throwable)} explains a failure. Any thread; nothing blocks.
 */
public final class RecordReads {

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final SegmentReader reads;
    private final SharedCursors cursors;

    RecordReads(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            SegmentReader reads,
            SharedCursors cursors) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.reads = reads;
        this.cursors = cursors;
    }

    /**
     * The topic offset after the last acknowledged entry. Fails unless this node holds the lease.
     *
     * @param topic has no sealing segment, so that its offsets are known
     */
    public CompletionStage<Long> endHere(TopicMetadata topic) {
        SegmentMetadata last = topic.lastSegment();
        long base = last.baseOffset().orElseThrow();
        return reads.endHere(StoredSegment.of(topic, last.number()), last)
                .thenApply(entries -> base + entries);
    }

    /**
     * Offers entries of one segment to a sink, from a place that has an entry. It may stop before
     * the sink is full.
     *
     * @param bytesMax how much to ask another node for, if this one cannot read the segment
     */
    public CompletionStage<Void> readInto(
            TopicMetadata topic, CursorPosition place, int bytesMax, RecordSink sink) {
        SegmentMetadata segment = topic.segment(place.segment()).orElseThrow();
        List<Integer> holders = SegmentHolders.of(metadata.view(), segment, self.nodeId());
        if (holders.isEmpty() || holders.get(0) != self.nodeId()) {
            return readCopies(topic, place, bytesMax, sink);
        }
        StoredSegment held = StoredSegment.of(topic, place.segment());
        var hasOffered = new AtomicBoolean();
        RecordSink noting =
                (appendedMillis, bytes, start, isRecord) -> {
                    hasOffered.setPlain(true);
                    return sink.offer(appendedMillis, bytes, start, isRecord);
                };
        // The next read starts at the entry that failed, and then turns to the other replicas.
        return reads.here(
                        held,
                        segment,
                        () -> store.readInto(held, place.offset(), noting),
                        done -> false)
                .exceptionallyCompose(
                        failure ->
                                hasOffered.get()
                                        ? CompletableFuture.completedStage(null)
                                        : readCopies(topic, place, bytesMax, sink));
    }

    private CompletionStage<Void> readCopies(
            TopicMetadata topic, CursorPosition place, int bytesMax, RecordSink sink) {
        return cursors.entries(StoredTopic.of(topic), true)
                .readAt(place, Command.BATCH_ENTRIES_MAX, Math.max(1, bytesMax))
                .thenAccept(
                        found -> {
                            // Retention may have moved the start of the read.
                            if (found.next()
                                    .equals(
                                            new CursorPosition(
                                                    place.segment(),
                                                    place.offset() + found.entries().size()))) {
                                offer(found.entries(), sink);
                            }
                        });
    }

    private static void offer(List<Buffer> storedRecords, RecordSink sink) {
        for (Buffer entry : storedRecords) {
            if (!sink.offer(
                    entry.getLong(0),
                    ByteBuffer.wrap(entry.getBytes()),
                    StoredRecord.PREFIX_BYTES,
                    true)) {
                return;
            }
        }
    }
}
