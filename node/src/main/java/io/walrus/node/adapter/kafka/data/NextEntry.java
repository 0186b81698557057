package io.walrus.node.adapter.kafka.data;

import io.walrus.client.OffsetRange;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.storage.format.StoredTopic;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Waits for new entries of a partition until a deadline, whichever node leads it. Thread-safe. */
final class NextEntry {

    private final KafkaServices services;
    private final StoredTopic partition;
    private final long deadlineNanos;

    NextEntry(KafkaServices services, StoredTopic partition, long millisMax) {
        this.services = services;
        this.partition = partition;
        this.deadlineNanos =
                services.scheduler().nanoTime() + TimeUnit.MILLISECONDS.toNanos(millisMax);
    }

    /**
     * Runs an attempt. If it needs another entry, its result is held back until one has arrived
     * since the attempt began, or the time is up. It is not held back if the end is unknown.
     */
    <T> CompletionStage<T> awaitIf(Supplier<CompletionStage<T>> attempt, Predicate<T> needsEntry) {
        // The end is read first, so that an entry that arrives during the attempt ends the wait.
        return end().thenCompose(
                        end ->
                                attempt.get()
                                        .thenCompose(
                                                result ->
                                                        holdBack(
                                                                result,
                                                                end.filter(
                                                                        known ->
                                                                                needsEntry.test(
                                                                                        result)))));
    }

    private CompletionStage<Optional<CursorPosition>> end() {
        return inTime(services.dataPlane().offsets(partition))
                .thenApply(this::endOf)
                .exceptionally(failure -> Optional.empty());
    }

    private Optional<CursorPosition> endOf(OffsetRange offsets) {
        SegmentMetadata last =
                partition
                        .knownIn(services.metadata().view())
                        .map(TopicMetadata::lastSegment)
                        .orElseThrow();
        long offset = offsets.end() - last.baseOffset().orElse(Long.MAX_VALUE);
        return offset < 0
                ? Optional.empty()
                : Optional.of(new CursorPosition(last.number(), offset));
    }

    private <T> CompletionStage<T> holdBack(T result, Optional<CursorPosition> awaited) {
        if (awaited.isEmpty()) {
            return CompletableFuture.completedStage(result);
        }
        return inTime(services.dataPlane().awaitEntry(partition, awaited.get(), millisLeft()))
                .thenApply(done -> result)
                .exceptionally(failure -> result);
    }

    /** The data plane would wait longer for a leader. */
    private <T> CompletionStage<T> inTime(CompletionStage<T> reply) {
        return services.scheduler().within(millisLeft(), reply, TimeoutException::new);
    }

    private int millisLeft() {
        long nanos = Math.max(0, deadlineNanos - services.scheduler().nanoTime());
        return (int) TimeUnit.NANOSECONDS.toMillis(nanos) + 1;
    }
}
