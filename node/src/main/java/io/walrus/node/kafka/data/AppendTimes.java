package io.walrus.node.kafka.data;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.append.AppendResult;
import io.walrus.node.kafka.api.KafkaServices;
import io.walrus.node.storage.RecordSink;
import io.walrus.node.storage.StoredTopic;
import java.nio.ByteBuffer;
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
final class AppendTimes implements RecordSink {

    private static final long PATIENCE_MILLIS = 2_000;
    private static final long RETRY_MILLIS = 20;

    private final CompletableFuture<Long> time = new CompletableFuture<>();
    private final KafkaServices services;
    private final StoredTopic topic;
    private final CursorPosition place;
    private final long startNanos;
    private volatile long foundMillis = -1;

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
        if (known.isEmpty() || place.segment() < known.get().firstSegment().number()) {
            time.complete(services.scheduler().currentTimeMillis());
            return;
        }
        // The read also fails if this node does not know the segment yet.
        var unused =
                CompletableFuture.completedStage(known.get())
                        .thenCompose(
                                partition ->
                                        services.plane()
                                                .recordReads()
                                                .readInto(partition, place, 1, this))
                        .whenComplete((done, failure) -> completeOrRetry());
    }

    @Override
    public boolean offer(long appendedMillis, ByteBuffer bytes, int start, boolean isRecord) {
        foundMillis = appendedMillis;
        return false;
    }

    private void completeOrRetry() {
        long waitedNanos = services.scheduler().nanoTime() - startNanos;
        if (foundMillis >= 0) {
            time.complete(foundMillis);
        } else if (TimeUnit.NANOSECONDS.toMillis(waitedNanos) < PATIENCE_MILLIS) {
            services.scheduler().schedule(RETRY_MILLIS, this::read);
        } else {
            time.complete(services.scheduler().currentTimeMillis());
        }
    }
}
