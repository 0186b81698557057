package io.walrus.node.adapter.kafka.data;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.routing.AppendResult;
import io.walrus.node.segment.read.FirstAppendTime;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.node.task.Retry;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Finds the time at which a batch was appended, by reading its first record. Unlike the reply to an
 * append, that also works for a repeated batch and for a leader of any release.
 *
 * <p>The read reserves no memory for replies, so stalled consumers cannot delay a producer.
 */
final class AppendTimes {

    private static final long PATIENCE_MILLIS = 2_000;
    private static final long RETRY_MILLIS = 20;

    private AppendTimes() {}

    /**
     * Completes with this node's time if the record cannot be read. An error would make the
     * producer store the batch again.
     */
    static CompletionStage<Long> of(
            KafkaServices services, StoredTopic topic, AppendResult.Stored stored) {
        var place = new CursorPosition(stored.segment().number(), stored.firstOffset());
        var first = new FirstAppendTime(RecordSink.Isolation.UNCOMMITTED);
        return Retry.every(services.scheduler(), RETRY_MILLIS)
                .until(() -> read(services, topic, place, first), isOver -> isOver, PATIENCE_MILLIS)
                .thenApply(
                        isOver ->
                                first.millis().orElseGet(services.scheduler()::currentTimeMillis));
    }

    /** Completes with false if it is worth trying again, for example because the view is behind. */
    private static CompletionStage<Boolean> read(
            KafkaServices services,
            StoredTopic topic,
            CursorPosition place,
            FirstAppendTime first) {
        Optional<TopicMetadata> known = topic.knownIn(services.metadata().view());
        if (known.isEmpty() || place.compareTo(known.get().beginning()) < 0) {
            return CompletableFuture.completedStage(true);
        }
        return CompletableFuture.completedStage(known.get())
                .thenCompose(partition -> services.plane().reads().read(partition, place, first))
                .handle((done, failure) -> first.millis().isPresent());
    }
}
