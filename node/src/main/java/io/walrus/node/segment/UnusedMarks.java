package io.walrus.node.segment;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.OpenSegmentsCommand;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.UseSegment;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Stages;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Clears the unused marks of segments. All that wait share the next command, so the topics that
 * resume after a takeover need few Raft writes. Thread-safe; nothing blocks.
 */
final class UnusedMarks {
    private record Mark(String partition, long epoch, CompletableFuture<Outcome> outcome) {}

    private final MetadataService metadata;

    /** {@link SegmentOpener} adds at most one for each segment. */
    private final Queue<Mark> waiting = new ConcurrentLinkedQueue<>();

    private final SerialTask rounds = new SerialTask(this::proposeWaiting);

    UnusedMarks(MetadataService metadata) {
        this.metadata = metadata;
    }

    /** Completes when the proposal has ended. Only the view shows whether the mark is gone. */
    CompletionStage<?> clear(SegmentId segment, long epoch) {
        if (metadata.view().featureLevel() < FeatureLevel.RECOVERY) {
            return metadata.propose(new UseSegment(segment, epoch));
        }
        var mark = new Mark(segment.topic(), epoch, new CompletableFuture<>());
        waiting.add(mark);
        rounds.request();
        return mark.outcome();
    }

    private CompletionStage<?> proposeWaiting() {
        List<Mark> group = new ArrayList<>();
        var epochs = new TreeMap<String, Long>();
        while (group.size() < OpenSegmentsCommand.SEGMENTS_MAX && !waiting.isEmpty()) {
            Mark mark = waiting.remove();
            group.add(mark);
            epochs.merge(mark.partition(), mark.epoch(), Math::max);
        }
        if (group.isEmpty()) {
            return CompletableFuture.completedStage(null);
        }
        rounds.request();
        return CompletableFuture.completedStage(new OpenSegmentsCommand.UseSegments(epochs))
                .thenCompose(metadata::propose)
                .whenComplete(
                        (outcome, failure) -> {
                            for (Mark mark : group) {
                                Stages.complete(mark.outcome(), outcome, failure);
                            }
                        });
    }
}
