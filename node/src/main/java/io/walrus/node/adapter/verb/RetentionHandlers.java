package io.walrus.node.adapter.verb;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.operation.routed.RoutedRemovals;
import io.walrus.node.operation.topic.TopicChanges;
import io.walrus.node.routing.Call;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.segment.retention.RetentionMonitor;
import io.walrus.node.segment.retention.RetentionPlan;
import io.walrus.node.segment.retention.TopicSizes;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import io.walrus.protocol.UsageCommand;
import io.walrus.report.Excess;
import java.util.concurrent.CompletionStage;

/** Sets how much of a topic is kept, trims it, and reports what a rule would remove. */
public final class RetentionHandlers implements VerbTable.Feature {

    private final MetadataService metadata;
    private final TopicChanges changes;
    private final RetentionMonitor monitor;
    private final RoutedRemovals removals;
    private final TopicSizes sizes;

    public RetentionHandlers(
            MetadataService metadata,
            TopicChanges changes,
            RetentionMonitor monitor,
            RoutedRemovals removals,
            TopicSizes sizes) {
        this.metadata = metadata;
        this.changes = changes;
        this.monitor = monitor;
        this.removals = removals;
        this.sizes = sizes;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.onAnyNode(
                Command.Keep.class,
                ReplyCodecs.DONE,
                (topic, it) -> changes.setRetention(topic, it.rule().map(RetentionHandlers::rule)));
        verbs.unrouted(
                Command.KeepAll.class,
                (it, isPeer) ->
                        changes.setDefaultRetention(rule(it.rule())).thenApply(done -> Reply.ok()));
        verbs.routed(
                RecordCommand.Trim.class,
                ReplyCodecs.DONE,
                (topic, it, call) -> removals.trim(topic, it.topicOffset(), call));
        verbs.onLeader(Command.Excess.class, ReplyCodecs.EXCESS, this::excess);
        verbs.routed(Command.Sizes.class, (topic, it, call) -> sizes(topic, call));
        verbs.onAnyNode(UsageCommand.class, ReplyCodecs.USAGE, (topic, it) -> sizes.usage(topic));
    }

    static RetentionRule rule(Retention asked) {
        return new RetentionRule(asked.ageMillis(), asked.bytes(), asked.entries(), asked.unread());
    }

    /** Asks the leader, which knows the shared cursor and the open segment. */
    private CompletionStage<Excess> excess(TopicMetadata topic, Command.Excess excess) {
        ClusterMetadata view = metadata.view();
        RetentionRule byDefault =
                TopicSettings.isCompactionEnabled(topic.settings())
                        ? RetentionRule.EVERYTHING
                        : view.retention();
        RetentionRule rule = excess.rule().map(RetentionHandlers::rule).orElse(byDefault);
        return monitor.preview(topic, rule)
                .thenApply(plan -> excessOf(plan, !view.limitsApplyTo(topic)));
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

    private void sizes(TopicMetadata topic, Call<Reply> call) {
        call.finishWith(sizes.answer(topic).thenApply(ReplyCodecs::json));
    }
}
