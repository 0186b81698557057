package io.walrus.node.segment.retention;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.node.task.Scheduler;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Removes the oldest segments of a partition, for retention and for trims. Their producers outlive
 * them, so that a resent batch is still recognized. Any thread may call; nothing blocks.
 */
public final class SegmentRemoval {

    /** Freeing space matters more than the producers of a segment that is slow to read. */
    private static final long PATIENCE_MILLIS = 2_000;

    /** The part of the node that keeps the producer checkpoints. */
    @FunctionalInterface
    public interface Producers {
        /** Tries to add the producers of the segments before that number to the checkpoint. */
        CompletionStage<?> saveBefore(TopicMetadata topic, int before);
    }

    private final MetadataService metadata;
    private final Producers producers;
    private final Scheduler scheduler;

    public SegmentRemoval(MetadataService metadata, Producers producers, Scheduler scheduler) {
        this.metadata = metadata;
        this.producers = producers;
        this.scheduler = scheduler;
    }

    /** The removal is refused if the topic's rule is no longer {@code rule}. */
    CompletionStage<Outcome> removeBefore(TopicMetadata topic, int before, RetentionRule rule) {
        return removeBefore(topic, before, rule, Optional.empty());
    }

    /**
     * Likewise, for a rule that keeps unread entries.
     *
     * @param reader the slowest reader, which has at most holes left in those segments
     */
    CompletionStage<Outcome> removeBefore(
            TopicMetadata topic, int before, RetentionRule rule, Optional<CursorPosition> reader) {
        var removal = new MetadataCommand.RemoveSegments(topic.name(), topic.id(), before, rule);
        MetadataCommand command =
                reader.filter(place -> !topic.isBehind(place, before))
                        .map(
                                place ->
                                        Math.max(
                                                topic.startOffset(),
                                                TopicOffsets.offsetOf(topic, place).orElse(0)))
                        .<MetadataCommand>map(
                                from -> new MetadataCommand.RemoveWithHoles(removal, from))
                        .orElse(removal);
        var tried = new CompletableFuture<Boolean>();
        Runnable cancel = scheduler.scheduleTimeout(PATIENCE_MILLIS, () -> tried.complete(false));
        var _ =
                producers
                        .saveBefore(topic, before)
                        .whenComplete((saved, failure) -> tried.complete(true));
        return tried.thenCompose(
                inTime -> {
                    cancel.run();
                    return metadata.propose(command);
                });
    }
}
