package io.walrus.node.retention;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.MetadataCommand.RemoveSegments;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.Rollover;
import io.walrus.node.storage.SegmentSize;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.task.SerialTask;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

/**
 * Applies the rules of the topics that this node leads, one topic after the other. Time stays here:
 * the cluster agrees to the conclusion only. Any thread; nothing blocks.
 */
public final class RetentionMonitor {

    private static final System.Logger LOG = System.getLogger(RetentionMonitor.class.getName());

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final TopicSizes sizes;
    private final Readers readers;
    private final Rollover rollover;
    private final LongSupplier clockMillis;
    private final SerialTask rounds = new SerialTask(this::applyNext);

    /** The topics that the current pass has not reached yet; used by one round at a time. */
    private Iterator<TopicMetadata> due = Collections.emptyIterator();

    /**
     * @param clockMillis milliseconds since 1970
     */
    public RetentionMonitor(
            LeaseHolder self,
            MetadataService metadata,
            TopicSizes sizes,
            Readers readers,
            Rollover rollover,
            LongSupplier clockMillis) {
        this.self = self;
        this.metadata = metadata;
        this.sizes = sizes;
        this.readers = readers;
        this.rollover = rollover;
        this.clockMillis = clockMillis;
    }

    /** What that rule would do to a topic that this node leads. */
    public CompletionStage<RetentionPlan> plan(TopicMetadata topic, RetentionRule rule) {
        CompletionStage<Map<String, CursorPosition>> positions =
                rule.unread()
                        ? readers.positions(topic)
                        : CompletableFuture.completedStage(Map.of());
        return sizes.of(topic)
                .thenCombine(positions, (known, all) -> plan(topic, rule, known, all));
    }

    private RetentionPlan plan(
            TopicMetadata topic,
            RetentionRule rule,
            Map<Integer, SegmentSize> known,
            Map<String, CursorPosition> positions) {
        return RetentionPlan.of(topic, rule, known, positions.values(), clockMillis.getAsLong());
    }

    /** Periodically; joins a pass over the topics that is in progress. */
    public void monitor() {
        rounds.request();
    }

    /** The state of a group is kept by its coordinator. */
    private boolean isDue(TopicMetadata topic) {
        return !GroupTopic.isOne(topic.name())
                && !metadata.view().retentionOf(topic).equals(RetentionRule.EVERYTHING)
                && topic.openSegment().filter(self::opened).isPresent();
    }

    private CompletionStage<Void> applyNext() {
        if (!due.hasNext()) {
            due = metadata.view().topics().values().stream().filter(this::isDue).iterator();
        }
        if (!due.hasNext()) {
            return CompletableFuture.completedStage(null);
        }
        TopicMetadata topic = due.next();
        if (due.hasNext()) {
            rounds.request();
        }
        return apply(topic);
    }

    private CompletionStage<Void> apply(TopicMetadata topic) {
        RetentionRule rule = metadata.view().retentionOf(topic);
        return CompletableFuture.completedStage(rule)
                .thenCompose(now -> plan(topic, now))
                .thenCompose(plan -> apply(topic, rule, plan))
                .exceptionally(failure -> tell(topic, Refusals.of(failure).message()));
    }

    private CompletionStage<Void> apply(
            TopicMetadata topic, RetentionRule rule, RetentionPlan plan) {
        if (plan.closesOpen()) {
            SegmentMetadata open = topic.lastSegment();
            rollover.start(StoredSegment.of(topic, open.number()));
        }
        return plan.removesAny()
                ? metadata.propose(
                                new RemoveSegments(topic.name(), topic.id(), plan.before(), rule))
                        .thenAccept(outcome -> tell(topic, plan, outcome))
                : CompletableFuture.completedStage(null);
    }

    private void tell(TopicMetadata topic, RetentionPlan plan, Outcome outcome) {
        if (outcome.isApplied()) {
            metadata.view().topic(topic.name()).ifPresent(this::tellMissed);
            LOG.log(
                    System.Logger.Level.INFO,
                    "removed {0} segments of {1} with {2} entries, which begins at segment {3} now",
                    plan.segments(),
                    topic.name(),
                    plan.entries(),
                    plan.before());
        } else {
            tell(topic, outcome.toString());
        }
    }

    private void tellMissed(TopicMetadata topic) {
        readers.positions(topic)
                .thenAccept(all -> all.forEach((name, place) -> tellMissed(topic, name, place)));
    }

    private static void tellMissed(TopicMetadata topic, String cursor, CursorPosition place) {
        long missed = topic.missedFrom(place);
        if (missed > 0) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "cursor {0} of {1} stands at {2}, and {3} entries from there on were removed unread",
                    cursor,
                    topic.name(),
                    place,
                    missed);
        }
    }

    private static Void tell(TopicMetadata topic, String why) {
        LOG.log(
                System.Logger.Level.WARNING,
                "nothing is removed from {0} yet, it is tried again: {1}",
                topic.name(),
                why);
        return null;
    }
}
