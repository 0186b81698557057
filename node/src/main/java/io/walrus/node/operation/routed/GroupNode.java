package io.walrus.node.operation.routed;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.group.EntrySource;
import io.walrus.node.operation.group.Groups;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.routing.AppendListener;
import io.walrus.node.segment.Rollover;
import io.walrus.node.segment.read.EntryCollector;
import io.walrus.node.segment.read.EntryForm;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.node.segment.read.SegmentReader;
import io.walrus.node.segment.read.TopicReads;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.protocol.ReadableEntries;
import io.walrus.report.GroupReport;
import java.util.concurrent.CompletionStage;

/** What groups use of their node, by the ways of all other requests. */
public final class GroupNode implements Groups.Node {

    private final DataPlane plane;
    private final MetadataService metadata;
    private final Rollover rollover;

    private final SegmentReader reads;
    private final SegmentStore store;

    public GroupNode(
            DataPlane plane,
            MetadataService metadata,
            Rollover rollover,
            SegmentReader reads,
            SegmentStore store) {

        this.plane = plane;
        this.metadata = metadata;
        this.rollover = rollover;

        this.reads = reads;
        this.store = store;
    }

    @Override
    public void append(String topic, AppendRequest request, AppendListener listener) {
        plane.append(topic, request, listener);
    }

    @Override
    public CompletionStage<Void> sync() {
        return store.syncAcknowledged();
    }

    @Override
    public CompletionStage<Void> register(String topic, String user) {
        return plane.register(topic, user);
    }

    @Override
    public CompletionStage<GroupReport> report(StoredTopic partition, String group) {
        return plane.group(partition, group);
    }

    @Override
    public CompletionStage<Boolean> awaitEntry(
            StoredTopic partition, CursorPosition place, int millisMax) {
        return plane.awaitEntry(partition, place, millisMax);
    }

    @Override
    public CompletionStage<Void> awaitClockCheck() {
        return store.clock().awaitCheck();
    }

    @Override
    public CompletionStage<Void> rollOver(SegmentId segment) {
        return rollover.start(segment);
    }

    @Override
    public boolean leads(StoredSegment own) {
        return own.knownIn(metadata.view())
                .filter(segment -> store.writers().isTopicEnd(own, segment.epoch()))
                .isPresent();
    }

    @Override
    public CompletionStage<ReadBatch> payloads(
            StoredSegment segment, long offset, int entriesMax, int bytesMax) {
        var from = new CursorPosition(segment.number(), offset);
        var sink = EntryCollector.consecutive(EntryForm.PAYLOAD, entriesMax, bytesMax);
        return reads.read(segment, offset, false, sink)
                .thenApply(result -> sink.finish(from, result));
    }

    @Override
    public EntrySource records(StoredTopic topic) {
        return EntrySource.of(new TopicReads(reads), metadata, topic, EntryForm.RECORD);
    }

    @Override
    public CompletionStage<Long> lag(
            TopicMetadata topic, ReadableEntries entries, long topicOffset) {
        return plane.lag(topic, entries, topicOffset);
    }

    @Override
    public CompletionStage<Long> endOf(SegmentId segment) {
        return reads.endOf(segment);
    }

    @Override
    public CompletionStage<Long> timeOf(SegmentId segment, long offset) {
        return reads.timeOf(segment, offset);
    }
}
