package io.walrus.node.segment.retention;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.Rollover;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Scheduler;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Removes the segments whose entries all lie before their partition's start offset, whatever its
 * retention rule and its readers. Any thread may call; nothing blocks.
 *
 * <p>Disk space is freed by whole segments, within seconds after all entries of a segment are
 * trimmed. An open segment is rolled over first. The trimmed entries of a segment that also has
 * later entries stay on disk until that segment is removed.
 */
final class TrimmedSegments {

    /**
     * Lets the next leader read the producers of a segment, so that it recognizes their resends.
     */
    private static final long HANDOVER_MILLIS = 1_000;

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final TopicSizes sizes;
    private final Rollover rollover;
    private final SegmentRemoval removal;
    private final Scheduler scheduler;

    TrimmedSegments(
            LeaseHolder self,
            MetadataService metadata,
            TopicSizes sizes,
            Rollover rollover,
            SegmentRemoval removal,
            Scheduler scheduler) {
        this.self = self;
        this.metadata = metadata;
        this.sizes = sizes;
        this.rollover = rollover;
        this.removal = removal;
        this.scheduler = scheduler;
    }

    /** Returns whether the partition still stores trimmed entries. */
    static boolean hasAny(TopicMetadata topic) {
        return !topic.beginning().equals(new CursorPosition(topic.firstSegment().number(), 0));
    }

    /**
     * Returns whether a segment is completely trimmed, or may be because its count is not known.
     */
    static boolean canFree(TopicMetadata topic) {
        return hasAny(topic)
                && (firstToKeep(topic) > topic.firstSegment().number()
                        || topic.firstSegment().count().isEmpty());
    }

    /** Frees what can be freed now. After a failure, the next pass of retention retries. */
    CompletionStage<Void> free(StoredTopic stored) {
        Optional<TopicMetadata> topic =
                stored.knownIn(metadata.view()).filter(TrimmedSegments::hasAny);
        if (topic.isEmpty()) {
            return CompletableFuture.completedStage(null);
        }
        return removeSealed(topic.get()).thenCompose(removed -> closeOpen(topic.get()));
    }

    private CompletionStage<Void> removeSealed(TopicMetadata topic) {
        int before = firstToKeep(topic);
        if (before == topic.firstSegment().number()) {
            return CompletableFuture.completedStage(null);
        }
        var proposal = removal.removeBefore(topic, before, metadata.view().retentionOf(topic));
        return Refusals.applied(proposal, "the segments may have been removed");
    }

    private static int firstToKeep(TopicMetadata topic) {
        return Math.min(
                topic.lastSegment().number(), RetentionPlan.firstNeeded(topic, topic.beginning()));
    }

    /** Rolls the open segment over if it has entries and all of them are trimmed. */
    private CompletionStage<Void> closeOpen(TopicMetadata topic) {
        CursorPosition start = topic.beginning();
        SegmentMetadata last = topic.lastSegment();
        if (start.segment() != last.number()
                || start.offset() == 0
                || topic.openSegment().filter(self::opened).isEmpty()) {
            return CompletableFuture.completedStage(null);
        }
        Runnable freeLater =
                () -> scheduler.schedule(HANDOVER_MILLIS, () -> free(StoredTopic.of(topic)));
        return sizes.of(topic)
                .thenAccept(
                        known -> {
                            if (known.getOrDefault(last.number(), SegmentSize.EMPTY).entries()
                                    == start.offset()) {
                                var _ =
                                        rollover.start(StoredSegment.of(topic, last.number()))
                                                .thenRun(freeLater);
                            }
                        });
    }
}
