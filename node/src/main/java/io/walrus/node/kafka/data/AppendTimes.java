package io.walrus.node.kafka.data;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.append.AppendResult;
import io.walrus.node.kafka.api.KafkaServices;
import io.walrus.node.read.FirstAppendTime;
import io.walrus.node.storage.StoredTopic;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Finds the time at which a batch was appended, by reading its first record. Unlike the reply to an
 * append, that also works for a repeated batch and for a leader of any release.
 *
 * <p>The read reserves no memory for replies, so stalled consumers cannot delay a producer.
 */
final class AppendTimes {

    private static final long PATIENCE_MILLIS = 2_000;
    private static final long RETRY_MILLIS = 20;

    private final CompletableFuture<Long> time = new CompletableFuture<>();
    private final KafkaServices services;
    private final StoredTopic topic;
    private final CursorPosition place;
    private final long startNanos;
    private final FirstAppendTime first = new FirstAppendTime();

    private AppendTimes(KafkaServices services, StoredTopic topic, CursorPosition place) {
        this.services = services;
        this.topic = topic;
        this.place = place;
        this.startNanos = services.scheduler().nanoTime();
    }

    /**
     * Completes with this node's time if the record cannot be read. An error would make the
     * producer store the batch again.
     */
    static CompletionStage<Long> of(
            KafkaServices services, StoredTopic topic, AppendResult.Stored stored) {
        var place = new CursorPosition(stored.segment().number(), stored.firstOffset());
        var search = new AppendTimes(services, topic, place);
        search.read();
        return search.time;
    }

    private void read() {
        Optional<TopicMetadata> known = topic.knownIn(services.metadata().view());
        if (known.isEmpty() || place.compareTo(known.get().beginning()) < 0) {
            time.complete(services.scheduler().currentTimeMillis());
            return;
        }

        var unused =
                CompletableFuture.completedStage(known.get())
                        .thenCompose(
                                partition -> services.plane().reads().read(partition, place, first))
                        .whenComplete((done, failure) -> completeOrRetry());
    }

    private void completeOrRetry() {
        long waitedNanos = services.scheduler().nanoTime() - startNanos;
        if (first.millis().isPresent()) {
            time.complete(first.millis().getAsLong());
        } else if (TimeUnit.NANOSECONDS.toMillis(waitedNanos) < PATIENCE_MILLIS) {
            services.scheduler().schedule(RETRY_MILLIS, this::read);
        } else {
            time.complete(services.scheduler().currentTimeMillis());
        }
    }
}
