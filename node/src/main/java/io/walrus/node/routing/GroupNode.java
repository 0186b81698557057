package io.walrus.node.routing;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.append.AppendListener;
import io.walrus.node.cursor.SegmentReader;
import io.walrus.node.cursor.SharedCursors;
import io.walrus.node.cursor.TopicEntries;
import io.walrus.node.group.EntrySource;
import io.walrus.node.group.GroupReport;
import io.walrus.node.group.GroupStatus;
import io.walrus.node.group.Groups;
import io.walrus.node.plane.DataPlane;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.Rollover;
import io.walrus.node.storage.AppendRequest;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.StoredTopic;
import io.walrus.node.storage.WriteGate;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** What groups use of their node, by the ways of all other requests. */
final class GroupNode implements Groups.Node {

    private final Router router;
    private final DataPlane plane;
    private final MetadataService metadata;
    private final Rollover rollover;
    private final SharedCursors cursors;
    private final SegmentReader reads;
    private final WriteGate gate;

    GroupNode(
            Router router,
            DataPlane plane,
            MetadataService metadata,
            Rollover rollover,
            SharedCursors cursors,
            SegmentReader reads,
            WriteGate gate) {
        this.router = router;
        this.plane = plane;
        this.metadata = metadata;
        this.rollover = rollover;
        this.cursors = cursors;
        this.reads = reads;
        this.gate = gate;
    }

    @Override
    public void append(String topic, AppendRequest request, AppendListener listener) {
        plane.append(topic, request, listener);
    }

    @Override
    public Future<Void> register(String topic) {
        return plane.register(topic);
    }

    @Override
    public Future<GroupReport> report(StoredTopic partition, String group) {
        return plane.group(partition, group).map(GroupStatus::report);
    }

    @Override
    public CompletionStage<Reply> ask(Command.OnTopic request) {
        var reply = new CompletableFuture<Reply>();
        router.ask(request, false, () -> true, reply::complete);
        return reply;
    }

    @Override
    public CompletionStage<Void> rollOver(SegmentId segment) {
        return rollover.start(segment);
    }

    @Override
    public boolean leads(StoredSegment own) {
        return own.knownIn(metadata.view())
                .filter(segment -> gate.mayWrite(own.id(), segment.epoch()))
                .isPresent();
    }

    @Override
    public CompletionStage<List<Buffer>> payloads(
            StoredSegment segment, long offset, int entriesMax, int bytesMax) {
        var from = new CursorPosition(segment.number(), offset);
        return cursors.entries(segment.topic())
                .readAt(from, entriesMax, bytesMax)
                .thenApply(found -> found.from().equals(from) ? found.entries() : List.of());
    }

    @Override
    public EntrySource records(StoredTopic topic) {
        return source(topic, cursors.entries(topic, true));
    }

    /**
     * A group skips what is gone, so only a segment that an operator has given up is reported as
     * that. The group waits at a missing one.
     */
    private EntrySource source(StoredTopic topic, TopicEntries entries) {
        return (from, entriesMax, bytesMax) ->
                entries.readAt(skipSealedEnds(topic, from), entriesMax, bytesMax)
                        .exceptionallyCompose(
                                failure ->
                                        CompletableFuture.failedStage(
                                                Refusals.of(failure).code() != ErrorCode.GONE
                                                                || isGivenUp(topic, from)
                                                        ? failure
                                                        : notNow(failure)));
    }

    /** Unlike READ, a group passes a segment that was given up as empty. */
    private CursorPosition skipSealedEnds(StoredTopic topic, CursorPosition from) {
        return topic.knownIn(metadata.view())
                .map(known -> TopicEntries.skipSealedEnds(known, from))
                .orElse(from);
    }

    private boolean isGivenUp(StoredTopic topic, CursorPosition from) {
        ClusterMetadata view = metadata.view();
        return view.topic(topic.name())
                .flatMap(known -> known.segment(TopicEntries.skipSealedEnds(known, from).segment()))
                .filter(SegmentMetadata::isGivenUp)
                .isPresent();
    }

    private static RefusedException notNow(Throwable failure) {
        return new RefusedException(ErrorCode.NO_LEADER, Refusals.of(failure).message());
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
