package io.walrus.node.adapter.verb;

import io.vertx.core.Future;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.topic.TopicChanges;
import io.walrus.node.plane.ReplyCodecs;
import io.walrus.node.routing.RequestForwarder;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Rollover;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/** Rolls over, configures and deletes topics. */
final class TopicHandlers {

    private final RequestForwarder forwarder;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final Rollover rollover;
    private final TopicChanges changes;
    private final LongSupplier clockNanos;

    TopicHandlers(
            RequestForwarder forwarder,
            MetadataService metadata,
            SegmentStore store,
            Rollover rollover,
            TopicChanges changes,
            LongSupplier clockNanos) {
        this.metadata = metadata;
        this.clockNanos = clockNanos;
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
        if (store.reads().readableCount(segment) > 0) {
            forwarder.answer(request, rollover.start(segment), done -> Reply.ok());
        } else if (store.writers().isTopicEnd(segment, topic.epoch())) {
            request.answer().accept(Reply.ok());
        } else {
            forwarder.refuse(
                    request,
                    Reason.NOT_LEADER.refusal(
                            "this node does not hold the lease of " + segment + "; try again"));
        }
    }

    /** Takes effect when the owner of the shared cursor sees the change. */
    void setReads(TopicMetadata topic, Command.Reads reads, RoutedRequest request) {
        forwarder.complete(
                request,
                ReplyCodecs.DONE,
                Future.fromCompletionStage(changes.setReads(topic, ReadRule.of(reads.rule()))));
    }

    void configure(TopicMetadata topic, ConfigCommand config, RoutedRequest request) {
        forwarder.complete(
                request,
                ReplyCodecs.DONE,
                Future.fromCompletionStage(changes.configure(topic, config.settings())));
    }

    void setReplicas(TopicMetadata topic, Command.Replicas set, RoutedRequest request) {
        forwarder.complete(
                request,
                ReplyCodecs.DONE,
                Future.fromCompletionStage(changes.setReplicas(topic, set.replicas())));
    }

    /**
     * Runs on the leader: once its metadata shows that the topic is gone, it acknowledges no
     * further append.
     */
    void delete(TopicMetadata topic, Command.Delete delete, RoutedRequest request) {
        forwarder.toLeader(request, topic, () -> deleteHere(topic, request));
    }

    private void deleteHere(TopicMetadata topic, RoutedRequest request) {
        List<TopicMetadata> partitions = metadata.view().partitionsOf(topic.name());
        Future.fromCompletionStage(changes.delete(topic))
                .onComplete(
                        deleted -> {
                            if (partitions.size() > 1) {
                                updateLeaders(partitions, request);
                            } else {
                                request.answer().accept(Reply.ok());
                            }
                        },
                        failure -> forwarder.refuse(request, failure));
    }

    /**
     * Replies once the leaders of the other partitions have seen the deletion or are found to be
     * down, so that they too acknowledge no further append. CURSORS makes a node catch up with the
     * metadata.
     */
    private void updateLeaders(List<TopicMetadata> partitions, RoutedRequest request) {
        var byLeader = new TreeMap<Integer, TopicMetadata>();
        partitions.forEach(
                partition -> byLeader.put(partition.lastSegment().leaderNode(), partition));
        var pending = new AtomicInteger(byLeader.size());
        Runnable updated =
                () -> {
                    if (pending.decrementAndGet() == 0) {
                        request.answer().accept(Reply.ok());
                    }
                };
        for (TopicMetadata partition : byLeader.values()) {
            RoutedRequest probe =
                    RoutedRequest.once(
                            new Command.Cursors(partition.name()),
                            clockNanos.getAsLong(),
                            reply -> updated.run());
            forwarder.toLeader(probe, partition, updated);
        }
    }
}
