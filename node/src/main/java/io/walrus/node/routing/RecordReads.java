package io.walrus.node.routing;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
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
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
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
    private final LeaderWatches leaders;
    private final Map<String, Queue<Runnable>> watchersByTopic = new ConcurrentHashMap<>();

    RecordReads(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            SegmentReader reads,
            SharedCursors cursors,
            LeaderWatches leaders) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.reads = reads;
        this.cursors = cursors;
        this.leaders = leaders;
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

    /**
     * Calls a watcher, on any thread, whenever this node acknowledges entries of a topic or the
     * topic's metadata changes.
     *
     * @return ends the calls
     */
    public Runnable watch(String topic, Runnable watcher) {
        watchersByTopic.compute(
                topic,
                (name, watchers) -> {
                    Queue<Runnable> all =
                            watchers == null ? new ConcurrentLinkedQueue<>() : watchers;
                    all.add(watcher);
                    return all;
                });
        return () ->
                watchersByTopic.computeIfPresent(
                        topic,
                        (name, watchers) -> {
                            watchers.remove(watcher);
                            return watchers.isEmpty() ? null : watchers;
                        });
    }

    /**
     * Also calls the topic's watchers once its leader, if that is another node, has an entry at a
     * topic offset. That holds for one call of the watchers.
     *
     * @return false if such an entry may not be reported
     */
    public boolean watchLeader(TopicMetadata topic, long topicOffset) {
        SegmentMetadata last = topic.lastSegment();
        long base = last.baseOffset().orElse(Long.MAX_VALUE);
        return last.leaderNode() == self.nodeId()
                || (base <= topicOffset
                        && leaders.watch(
                                last.leaderNode(),
                                topic.name(),
                                last.number(),
                                topicOffset - base,
                                LeaderWatches.WATCHES_MAX / 2));
    }

    void wake(String topic) {
        Queue<Runnable> watchers = watchersByTopic.get(topic);
        if (watchers != null) {
            watchers.forEach(Runnable::run);
        }
    }

    void wake(ViewChange change) {
        if (change.topics().isPresent()) {
            change.topics().get().forEach(this::wake);
        } else {
            watchersByTopic.keySet().forEach(this::wake);
        }
    }
}
