package io.walrus.node.adapter.verb;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.routed.RoutedRemovals;
import io.walrus.node.operation.topic.NewTopic;
import io.walrus.node.operation.topic.TopicChanges;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Rollover;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicName;
import io.walrus.protocol.internal.RollSegment;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Creates, rolls over, configures and deletes topics. */
public final class TopicHandlers implements VerbTable.Feature {

    private final DataPlane plane;
    private final SegmentStore store;
    private final Rollover rollover;
    private final TopicChanges changes;
    private final RoutedRemovals removals;

    public TopicHandlers(
            DataPlane plane,
            SegmentStore store,
            Rollover rollover,
            TopicChanges changes,
            RoutedRemovals removals) {
        this.plane = plane;
        this.store = store;
        this.rollover = rollover;
        this.changes = changes;
        this.removals = removals;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.charged(
                Command.Register.class,
                (it, user) -> register(it.topic(), user).thenApply(done -> Reply.ok()));
        verbs.creates(
                RecordCommand.Partitions.class,
                (it, call) ->
                        call.completeWith(
                                changes.admin()
                                        .setPartitions(
                                                it.topic(), it.count(), call.chargedUser())));
        verbs.creates(
                RecordCommand.Create.class,
                (it, call) ->
                        call.as(ReplyCodecs.VERBATIM).completeWith(create(it, call.chargedUser())));
        verbs.onLeader(Command.Roll.class, ReplyCodecs.DONE, this::roll);
        verbs.onAnyNode(
                RollSegment.class,
                ReplyCodecs.DONE,
                (topic, it) -> rollover.start(StoredSegment.of(topic, it.segment())));
        verbs.onAnyNode(
                Command.Reads.class,
                ReplyCodecs.DONE,
                (topic, it) -> changes.setReads(topic, ReadRule.of(it.rule())));
        verbs.onAnyNode(
                RecordCommand.DropKeyIndex.class,
                ReplyCodecs.DONE,
                (topic, it) -> changes.dropKeyIndex(topic));
        verbs.onAnyNode(
                ConfigCommand.class,
                ReplyCodecs.DONE,
                (topic, it) -> changes.configure(topic, it.settings()));
        verbs.onAnyNode(
                Command.Replicas.class,
                ReplyCodecs.DONE,
                (topic, it) -> changes.setReplicas(topic, it.replicas()));
        verbs.unrouted(
                Command.Factor.class,
                (it, isPeer) ->
                        changes.setDefaultReplicas(it.replicas()).thenApply(done -> Reply.ok()));
        verbs.routed(
                Command.Delete.class,
                ReplyCodecs.DONE,
                (topic, it, call) -> removals.delete(topic, call));
    }

    /** A partition cannot be created by its name, but it is no error if it exists. */
    private CompletionStage<?> register(String topic, String user) {
        return TopicName.hasPartition(topic)
                ? plane.partitionCount(ClientRequests.storedName(topic))
                : plane.register(topic, user);
    }

    private CompletionStage<Reply> create(RecordCommand.Create asked, String user) {
        var topic =
                new NewTopic(
                        asked.topic(),
                        asked.partitions(),
                        asked.replicas(),
                        asked.rule().map(RetentionHandlers::rule),
                        asked.settings(),
                        List.of(),
                        user);
        return changes.admin()
                .createEdited(topic)
                .thenApply(matches -> ReplyCodecs.json(JsonObject.of("matches", matches)));
    }

    /** Replies when the next segment is open on its leader. An empty segment is kept. */
    private CompletionStage<Void> roll(TopicMetadata topic, Command.Roll roll) {
        StoredSegment segment = StoredSegment.of(topic, topic.lastSegment().number());
        if (store.reads().readableCount(segment) > 0) {
            return rollover.start(segment);
        }
        return store.writers().isTopicEnd(segment, topic.epoch())
                ? CompletableFuture.completedStage(null)
                : CompletableFuture.failedStage(
                        Reason.NOT_LEADER.refusal(
                                "this node does not hold the lease of " + segment + "; try again"));
    }
}
