package io.walrus.node.operation.plane;

import io.walrus.metadata.CompactionCommand.InUse;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Stages;
import io.walrus.report.GroupReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Finds the first entry that each group still needs, so that retention can keep the rest. The
 * methods fail unless all coordinators answer.
 */
public record ReaderPositions(DataPlane plane, MetadataService metadata) {

    /** Returns the shared cursor, whichever node keeps it. */
    public CompletionStage<CursorPosition> ofSharedCursor(StoredTopic partition) {
        return plane.sharedCursor(partition);
    }

    /** Returns the first unfinished entry of each work-queue group. */
    public CompletionStage<List<CursorPosition>> ofGroups(TopicMetadata partition) {
        return eachGroup(partition, group -> new CursorPosition(group.segment(), group.offset()));
    }

    /** Returns the places that the shared cursor and the work-queue groups refer to. */
    public CompletionStage<List<InUse>> placesInUse(TopicMetadata partition) {
        return eachGroup(
                        partition,
                        group ->
                                new InUse(
                                        group.segment(),
                                        Objects.requireNonNullElse(
                                                group.nextSegment(), Integer.MAX_VALUE)))
                .thenCombine(
                        ofSharedCursor(StoredTopic.of(partition)),
                        (groups, shared) -> {
                            var all = new ArrayList<>(groups);
                            all.add(new InUse(shared.segment(), shared.segment()));
                            return all;
                        });
    }

    private <T> CompletionStage<List<T>> eachGroup(
            TopicMetadata partition, Function<GroupReport, T> fact) {
        StoredTopic stored = StoredTopic.of(partition);
        Function<String, CompletionStage<T>> ask =
                name -> plane.group(stored, name).thenApply(fact);
        return plane.groups(stored)
                .thenCompose(names -> Stages.allFailFast(names.stream().map(ask).toList()));
    }

    /** Returns the committed place of each Kafka group. */
    public CompletionStage<List<CursorPosition>> ofKafkaGroups(TopicMetadata partition) {
        CompletionStage<Map<String, Long>> commits =
                metadata.view().topic(OffsetsTopic.NAME).isEmpty()
                        ? CompletableFuture.completedStage(Map.of())
                        : plane.commits(StoredTopic.of(partition));
        return commits.thenApply(
                offsets ->
                        offsets.values().stream()
                                .map(offset -> placeOf(offset, partition))
                                .toList());
    }

    private CursorPosition placeOf(long offset, TopicMetadata partition) {
        return TopicOffsets.placeOf(partition, Math.max(offset, partition.startOffset()))
                .orElseThrow(() -> TopicOffsets.unknown(metadata.view(), partition));
    }
}
