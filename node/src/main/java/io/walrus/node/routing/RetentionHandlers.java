package io.walrus.node.routing;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand.SetRetention;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.retention.RetentionMonitor;
import io.walrus.node.retention.RetentionPlan;
import io.walrus.node.segment.Refusals;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import java.util.Optional;
import java.util.function.Consumer;

/** Sets how much of a topic is kept, and tells what a rule would remove. */
final class RetentionHandlers {

    private final RequestForwarder forwarder;
    private final MetadataService metadata;
    private final RetentionMonitor monitor;

    RetentionHandlers(
            RequestForwarder forwarder, MetadataService metadata, RetentionMonitor monitor) {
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
        metadata.propose(set)
                .thenAccept(
                        outcome -> {
                            if (outcome.isApplied()
                                    && set.rule().filter(RetentionRule::isLimited).isPresent()) {
                                // Not at the upgrade itself, because earlier releases cannot join
                                // afterwards.
                                FeatureLevel.use(metadata, FeatureLevel.SIZES);
                            }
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
