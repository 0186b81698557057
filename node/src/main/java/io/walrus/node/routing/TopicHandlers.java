package io.walrus.node.routing;

import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Rollover;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;

/** Rolls over, configures and deletes topics. */
final class TopicHandlers {

    private final RequestForwarder forwarder;
    private final SegmentStore store;
    private final Rollover rollover;
    private final TopicChanges changes;

    TopicHandlers(
            RequestForwarder forwarder,
            SegmentStore store,
            Rollover rollover,
            TopicChanges changes) {
        this.forwarder = forwarder;
        this.store = store;
        this.rollover = rollover;
        this.changes = changes;
    }

    /** Replies when the next segment is open on its leader. An empty segment is kept. */
    void roll(TopicMetadata topic, Command.Roll roll, RoutedRequest request) {
        forwarder.toLeader(request, topic, () -> rollHere(topic, request));
    }

    private void rollHere(TopicMetadata topic, RoutedRequest request) {
        StoredSegment segment = StoredSegment.of(topic, topic.lastSegment().number());
        if (store.readableCount(segment) > 0) {
            forwarder.answer(request, rollover.start(segment), done -> Reply.ok());
        } else if (store.isTopicEnd(segment, topic.epoch())) {
            request.answer().accept(Reply.ok());
        } else {
            forwarder.answer(
                    request,
                    new Reply.Err(
                            ErrorCode.NO_LEADER,
                            "this node does not hold the lease of " + segment + "; try again"));
        }
    }

    /** Takes effect when the owner of the shared cursor sees the change. */
    void setReads(TopicMetadata topic, Command.Reads reads, RoutedRequest request) {
        changes.setReads(topic, reads, reply -> forwarder.answer(request, reply));
    }

    /**
     * Runs on the leader: once its metadata shows that the topic is gone, it acknowledges no
     * further append.
     */
    void delete(TopicMetadata topic, Command.Delete delete, RoutedRequest request) {
        forwarder.toLeader(
                request,
                topic,
                () -> changes.delete(topic, reply -> forwarder.answer(request, reply)));
    }
}
