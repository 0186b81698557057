package io.walrus.node.operation.transaction;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.InTransaction.Marker;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.Retry;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/** Carries a decision out at all participants, however long that takes. Thread-safe. */
final class Markers {

    private static final System.Logger LOG = System.getLogger(Markers.class.getName());

    private final TransactionLinks links;
    private final DataPlane plane;
    private final MetadataService metadata;
    private final Retry retry;

    Markers(
            TransactionLinks links,
            DataPlane plane,
            MetadataService metadata,
            Scheduler scheduler) {
        this.links = links;
        this.plane = plane;
        this.metadata = metadata;
        this.retry = new Retry(scheduler, 50, 2_000);
    }

    /**
     * Fails only after {@code isOver} has become true. A deleted topic needs no marker.
     *
     * @param offsetMax limits the target of a cursor, and may fall after a loss
     */
    CompletionStage<?> send(
            Marker marker,
            List<Participant> participants,
            ToLongFunction<Participant> offsetMax,
            BooleanSupplier isOver) {
        var failures = new FailureLog(() -> "finishing transaction " + marker.transaction());
        Consumer<Throwable> log = failure -> failures.failed(Refusals.of(failure).message());
        Function<Participant, CompletionStage<Void>> sendUntilStored =
                one -> retry.run(() -> send(marker, one, offsetMax), isOver, log);
        return Stages.each(participants, sendUntilStored).thenRun(failures::succeeded);
    }

    private CompletionStage<Void> send(
            Marker marker, Participant participant, ToLongFunction<Participant> offsetMax) {
        StoredTopic topic = participant.topic();
        Participant.Cursor cursor = participant.cursor();
        if (topic.isDeletedIn(metadata.view()) || (cursor != null && !marker.commits())) {
            return CompletableFuture.completedStage(null);
        }
        return cursor == null
                ? links.mark(topic, marker)
                : move(
                        topic,
                        cursor,
                        () -> Math.min(cursor.offset(), offsetMax.applyAsLong(participant)));
    }

    /** Like COMMIT, this never moves a cursor back. */
    private CompletionStage<Void> move(
            StoredTopic topic, Participant.Cursor cursor, LongSupplier target) {
        return locate(topic, target)
                .thenCompose(place -> plane.commitCursor(topic, cursor.name(), place))
                .exceptionallyCompose(failure -> skipIfFinal(topic, cursor.name(), failure));
    }

    private static CompletionStage<Void> skipIfFinal(
            StoredTopic topic, String cursor, Throwable failure) {
        RefusedException cause = Refusals.from(failure);
        if (cause.code() == ErrorCode.BAD_REQUEST) {
            // The target was valid when it joined, so entries or the cursor were lost.
            LOG.log(
                    System.Logger.Level.WARNING,
                    "a committed transaction cannot move the cursor {0} of {1}: {2}",
                    cursor,
                    topic,
                    cause.message());
        } else if (cause.code() != ErrorCode.CURSOR_BACK) {
            return CompletableFuture.failedStage(cause);
        }
        return CompletableFuture.completedStage(null);
    }

    /** The lookup may wait for the very seal that lowers the target. */
    private CompletionStage<CursorPosition> locate(StoredTopic topic, LongSupplier target) {
        long start = topic.knownIn(metadata.view()).map(TopicMetadata::startOffset).orElse(0L);
        long offset = target.getAsLong();
        CompletionStage<CursorPosition> found = plane.locate(topic, Math.max(start, offset));
        return found.handle((place, failure) -> target.getAsLong() < offset)
                .thenCompose(hasFallen -> hasFallen ? locate(topic, target) : found);
    }
}
