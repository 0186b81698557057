package io.walrus.node.adapter.verb;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.PartitionCommand;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.metadata.TrimPoint;
import io.walrus.node.operation.topic.EndedGuarantee;
import io.walrus.node.operation.topic.TopicChanges;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.plane.Excess;
import io.walrus.node.plane.ReplyCodecs;
import io.walrus.node.routing.Answer;
import io.walrus.node.routing.RequestForwarder;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.retention.RetentionMonitor;
import io.walrus.node.segment.retention.RetentionPlan;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Retention;

/** Sets how much of a topic is kept, trims it, and reports what a rule would remove. */
final class RetentionHandlers {

    private final RequestForwarder forwarder;
    private final MetadataService metadata;
    private final TopicChanges changes;
    private final RetentionMonitor monitor;
    private final OffsetHandlers offsets;

    RetentionHandlers(
            RequestForwarder forwarder,
            MetadataService metadata,
            TopicChanges changes,
            RetentionMonitor monitor,
            OffsetHandlers offsets) {
        this.offsets = offsets;
        this.forwarder = forwarder;
        this.metadata = metadata;
        this.changes = changes;
        this.monitor = monitor;
    }

    void keep(TopicMetadata topic, Command.Keep keep, RoutedRequest request) {
        forwarder.complete(
                request,
                ReplyCodecs.DONE,
                Future.fromCompletionStage(
                        changes.setRetention(topic, keep.rule().map(RetentionHandlers::rule))));
    }

    static RetentionRule rule(Retention asked) {
        return new RetentionRule(asked.ageMillis(), asked.bytes(), asked.entries(), asked.unread());
    }

    /** Runs on the leader, which knows where the partition ends and frees the space afterwards. */
    void trim(TopicMetadata topic, RecordCommand.Trim trim, RoutedRequest request) {
        forwarder.toLeader(request, topic, () -> trimHere(topic, trim.topicOffset(), request));
    }

    private void trimHere(TopicMetadata topic, long topicOffset, RoutedRequest request) {
        Future<Void> trimmed =
                locate(topic, topicOffset, request)
                        .compose(
                                place -> trimAt(topic, new TrimPoint(topicOffset, place)),
                                RetentionHandlers::unlessTrimmed);
        forwarder.complete(request, ReplyCodecs.DONE, trimmed);
    }

    private Future<CursorPosition> locate(
            TopicMetadata topic, long topicOffset, RoutedRequest request) {
        var locate = new RecordCommand.Locate(topic.name(), topicOffset);
        Promise<CursorPosition> place = Promise.promise();
        offsets.locate(topic, locate, request.with(locate, Answer.to(place, ReplyCodecs.PLACE)));
        return place.future();
    }

    private static Future<Void> unlessTrimmed(Throwable failure) {
        return Refusals.from(failure).code() == ErrorCode.GONE
                ? Future.succeededFuture()
                : Future.failedFuture(failure);
    }

    private Future<Void> trimAt(TopicMetadata topic, TrimPoint start) {
        EndedGuarantee.logRemoval(EndedGuarantee.ofTrim(metadata.view(), topic, start.offset()));
        return Future.fromCompletionStage(
                        Refusals.appliedNewFeature(
                                Upgrades.propose(
                                        metadata,
                                        new PartitionCommand.Trim(topic.name(), topic.id(), start)),
                                "it is safe to repeat the request"))
                .map(
                        trimmed -> {
                            monitor.freeTrimmed(StoredTopic.of(topic));
                            return null;
                        });
    }

    /** Asks the leader, which knows the shared cursor and the open segment. */
    void excess(TopicMetadata topic, Command.Excess excess, RoutedRequest request) {
        ClusterMetadata view = metadata.view();
        RetentionRule byDefault =
                TopicSettings.isCompactionEnabled(topic.settings())
                        ? RetentionRule.EVERYTHING
                        : view.retention();
        RetentionRule rule = excess.rule().map(RetentionHandlers::rule).orElse(byDefault);
        forwarder.toLeader(
                request,
                topic,
                () ->
                        forwarder.complete(
                                request,
                                ReplyCodecs.EXCESS,
                                Future.fromCompletionStage(monitor.preview(topic, rule))
                                        .map(plan -> excessOf(plan, !view.limitsApplyTo(topic)))));
    }

    private static Excess excessOf(RetentionPlan plan, boolean hasOwnRule) {
        return new Excess(
                plan.segments(),
                plan.entries(),
                plan.bytes(),
                plan.keptEntries(),
                plan.keptBytes(),
                plan.before(),
                hasOwnRule);
    }
}
