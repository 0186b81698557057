package io.walrus.node.plane;

import io.vertx.core.Future;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.group.GroupStatus;
import io.walrus.node.read.TopicOffsets;
import io.walrus.node.storage.StoredTopic;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * Finds the first entry that each group still needs, so that retention can keep the rest. Both
 * methods fail unless all coordinators answer.
 */
public record ReaderPositions(DataPlane plane, MetadataService metadata) {

    /** Returns the shared cursor, whichever node keeps it. */
    public CompletionStage<CursorPosition> ofSharedCursor(StoredTopic partition) {
        return plane.sharedCursor(partition).toCompletionStage();
    }

    /** Returns the first unfinished entry of each work-queue group. */
    public CompletionStage<List<CursorPosition>> ofGroups(TopicMetadata partition) {
        StoredTopic stored = StoredTopic.of(partition);
        return plane.groups(stored)
                .compose(
                        names ->
                                Future.all(
                                        names.stream()
                                                .map(name -> positionOf(stored, name))
                                                .toList()))
                .map(all -> all.<CursorPosition>list())
                .toCompletionStage();
    }

    private Future<CursorPosition> positionOf(StoredTopic partition, String group) {
        return plane.group(partition, group)
                .map(GroupStatus::report)
                .map(report -> new CursorPosition(report.segment(), report.offset()));
    }

    /** Returns the committed place of each Kafka group. */
    public CompletionStage<List<CursorPosition>> ofKafkaGroups(TopicMetadata partition) {
        Future<Map<String, Long>> commits =
                metadata.view().topic(OffsetsTopic.NAME).isEmpty()
                        ? Future.succeededFuture(Map.of())
                        : plane.commits(StoredTopic.of(partition));
        return commits.map(
                        offsets ->
                                offsets.values().stream()
                                        .map(offset -> placeOf(offset, partition))
                                        .toList())
                .toCompletionStage();
    }

    private CursorPosition placeOf(long offset, TopicMetadata partition) {
        return TopicOffsets.placeOf(partition, Math.max(offset, partition.startOffset()))
                .orElseThrow(() -> TopicOffsets.unknown(metadata.view(), partition));
    }
}
