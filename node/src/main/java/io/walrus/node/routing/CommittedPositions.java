package io.walrus.node.routing;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.cursor.TopicOffsets;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Finds the places that Kafka consumer groups have committed, so that retention can keep the rest.
 */
final class CommittedPositions {

    private final Router router;
    private final MetadataService metadata;

    CommittedPositions(Router router, MetadataService metadata) {
        this.router = router;
        this.metadata = metadata;
    }

    /** Returns one place for each group, and fails unless all coordinators answer. */
    CompletionStage<List<CursorPosition>> of(TopicMetadata partition) {
        if (metadata.view().topic(OffsetsTopic.NAME).isEmpty()) {
            return CompletableFuture.completedStage(List.of());
        }
        var reply = new CompletableFuture<Reply>();
        var commits = new RecordCommand.Commits(partition.name());
        router.ask(
                new PinnedCommand(partition.id(), 0, commits), false, () -> true, reply::complete);
        return reply.thenApply(answer -> placesIn(answer, partition));
    }

    private List<CursorPosition> placesIn(Reply reply, TopicMetadata partition) {
        if (!(reply instanceof Reply.Json json)) {
            throw new RefusedException((Reply.Err) reply);
        }
        var offsets = new JsonObject(json.text());
        return offsets.fieldNames().stream()
                .map(group -> placeOf(offsets.getLong(group), partition))
                .toList();
    }

    private CursorPosition placeOf(long offset, TopicMetadata partition) {
        return TopicOffsets.placeOf(partition, Math.max(offset, partition.startOffset()))
                .orElseThrow(
                        () ->
                                new RefusedException(
                                        TopicOffsets.unknown(metadata.view(), partition)));
    }
}
