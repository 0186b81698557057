package io.walrus.node.routing;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand.SetRetention;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.PartitionCommand;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TrimPoint;
import io.walrus.node.retention.RetentionMonitor;
import io.walrus.node.retention.RetentionPlan;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.StoredTopic;
import io.walrus.node.upgrade.Upgrades;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import java.util.Optional;
import java.util.function.Consumer;

/** Sets how much of a topic is kept, trims it, and reports what a rule would remove. */
final class RetentionHandlers {

    private final RequestForwarder forwarder;
    private final MetadataService metadata;
    private final RetentionMonitor monitor;
    private final OffsetHandlers offsets;

    RetentionHandlers(
            RequestForwarder forwarder,
            MetadataService metadata,
            RetentionMonitor monitor,
            OffsetHandlers offsets) {
        this.offsets = offsets;
        this.forwarder = forwarder;
        this.metadata = metadata;
        this.monitor = monitor;
    }

    void keep(TopicMetadata topic, Command.Keep keep, RoutedRequest request) {
        set(
                metadata,
                new SetRetention(
                        topic.name(), topic.id(), keep.rule().map(RetentionHandlers::rule)),
                reply -> forwarder.answer(request, reply));
    }

    /** For all topics that have no rule of their own. */
    static void keepAll(MetadataService metadata, Command.KeepAll keep, Consumer<Reply> answer) {
        set(metadata, new SetRetention("", 0, Optional.of(rule(keep.rule()))), answer);
    }

    private static void set(MetadataService metadata, SetRetention set, Consumer<Reply> answer) {
        Upgrades.propose(metadata, set)
                .thenAccept(
                        outcome -> {
                            answer.accept(
                                    outcome.isApplied()
                                            ? Reply.ok()
                                            : Refusals.of(
                                                    outcome, "it is safe to repeat the request"));
                        });
    }

    private static RetentionRule rule(Retention asked) {
        return new RetentionRule(asked.ageMillis(), asked.bytes(), asked.entries(), asked.unread());
    }

    /** Runs on the leader, which knows where the partition ends and frees the space afterwards. */
    void trim(TopicMetadata topic, RecordCommand.Trim trim, RoutedRequest request) {
        var locate = new RecordCommand.Locate(topic.name(), trim.topicOffset());
        forwarder.toLeader(
                request,
                topic,
                () ->
                        offsets.locate(
                                topic,
                                locate,
                                request.with(
                                        locate, found -> trimAt(topic, trim, found, request))));
    }

    private void trimAt(
            TopicMetadata topic, RecordCommand.Trim trim, Reply found, RoutedRequest request) {
        if (!(found instanceof Reply.Place place)) {
            boolean isTrimmed = found instanceof Reply.Err err && err.code() == ErrorCode.GONE;
            forwarder.answer(request, isTrimmed ? Reply.ok() : found);
            return;
        }
        var start =
                new TrimPoint(
                        trim.topicOffset(), new CursorPosition(place.segment(), place.offset()));
        Upgrades.propose(metadata, new PartitionCommand.Trim(topic.name(), topic.id(), start))
                .thenAccept(
                        outcome -> {
                            if (outcome.isApplied()) {
                                monitor.freeTrimmed(StoredTopic.of(topic));
                            }
                            forwarder.answer(
                                    request,
                                    outcome.isApplied()
                                            ? Reply.ok()
                                            : Refusals.ofNewFeature(
                                                    outcome, "it is safe to repeat the request"));
                        });
    }

    /** Asks the leader, which knows the shared cursor and the open segment. */
    void excess(TopicMetadata topic, Command.Excess excess, RoutedRequest request) {
        ClusterMetadata view = metadata.view();
        RetentionRule rule = excess.rule().map(RetentionHandlers::rule).orElseGet(view::retention);
        forwarder.toLeader(
                request,
                topic,
                () ->
                        forwarder.answer(
                                request, monitor.preview(topic, rule), plan -> write(topic, plan)));
    }

    private static Reply write(TopicMetadata topic, RetentionPlan plan) {
        return new Reply.Json(
                new JsonObject()
                        .put("segments", plan.segments())
                        .put("entries", plan.entries())
                        .put("bytes", plan.bytes())
                        .put("kept_entries", plan.keptEntries())
                        .put("kept_bytes", plan.keptBytes())
                        .put("first_segment", plan.before())
                        .put("has_own_rule", topic.retention().isPresent())
                        .encode());
    }
}
