package io.walrus.node.operation.group;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets the partitions of a topic make the last deliveries of their {@link Suspects} one after the
 * other. A consumer takes from all partitions, so it would otherwise fail two of them at once.
 *
 * <p>A coordinator announces its delivery in its own report, and then reads the reports of the
 * others. Of two that do so at the same time, at least one sees the other. The higher partition
 * gives way, while the lower one asks again. Nothing is stored, because a new coordinator finds the
 * deliveries that are in flight in its state.
 *
 * <p>{@link TakeQueue} makes one attempt at a time, from any thread.
 */
final class LastDeliveryTurns {

    private static final int BATCH_PARTITIONS_MAX = 64;

    /** Short, because the partition's other requests wait meanwhile. */
    private static final int REPLY_MILLIS_MAX = 500;

    /** How often, and after what pause, a higher partition is asked whether it has given way. */
    private static final int TIE_ATTEMPTS_MAX = 4;

    private static final int TIE_PAUSE_MILLIS = 10;

    private static final int RETRY_MILLIS_MIN = 250;

    /** Keeps the questions of all waiting partitions together below 250 a second. */
    private static final int RETRY_MILLIS_PER_PARTITION = 4;

    private static final int UNANSWERED_RETRY_MILLIS = 2_000;
    private static final long NEVER = Long.MAX_VALUE;

    private enum Status {
        IDLE,
        DELIVERING,
        UNKNOWN
    }

    private record Answer(TopicMetadata partition, Status status) {}

    private final GroupOfTopic group;
    private final StoredState store;
    private final Supplier<ClusterMetadata> view;
    private final Groups.Node node;
    private final GroupClock clock;
    private final Partition own;

    /** The answer that ended the latest attempt, or null if that succeeded. */
    private volatile @Nullable Answer obstacle;

    private volatile long unansweredSinceMillis = NEVER;

    LastDeliveryTurns(
            GroupOfTopic group,
            StoredState store,
            Supplier<ClusterMetadata> view,
            Groups.Node node,
            GroupClock clock) {
        this.group = group;
        this.store = store;
        this.view = view;
        this.node = node;
        this.clock = clock;
        this.own = Partition.of(group.topic().name());
    }

    /**
     * Completes with whether the last delivery that was admitted may be made now. The partition
     * that was in the way last time is asked before anything is announced, so that partitions that
     * merely wait do not hinder each other.
     */
    CompletionStage<Boolean> attempt() {
        Answer previous = obstacle;
        CompletionStage<Boolean> isWorthTrying =
                previous == null
                        ? CompletableFuture.completedStage(true)
                        : ask(previous.partition()).thenApply(answer -> isClear(List.of(answer)));
        return isWorthTrying.thenCompose(
                isWorth -> isWorth ? announceAndAsk() : CompletableFuture.completedStage(false));
    }

    /** Returns when to try again after an attempt has failed. */
    long retryMillis() {
        int partitions = view.get().partitionsOf(own.topic()).size();
        int delayMillis = Math.max(RETRY_MILLIS_MIN, RETRY_MILLIS_PER_PARTITION * partitions);
        return clock.millis() + (isResponsive() ? delayMillis : UNANSWERED_RETRY_MILLIS);
    }

    /** Whether another attempt is likely to end quickly. */
    boolean isResponsive() {
        Answer previous = obstacle;
        return previous == null || previous.status() != Status.UNKNOWN;
    }

    private CompletionStage<Boolean> announceAndAsk() {
        store.run(state -> state.suspects().announce());
        List<TopicMetadata> others =
                view.get().partitionsOf(own.topic()).stream()
                        .filter(partition -> partition.partition() != own.index())
                        .toList();
        return askInBatches(others, true);
    }

    private CompletionStage<Boolean> askInBatches(
            List<TopicMetadata> others, boolean haveAllAnswered) {
        if (others.isEmpty()) {
            unansweredSinceMillis = haveAllAnswered ? NEVER : unansweredSinceMillis;
            return CompletableFuture.completedStage(true);
        }
        int count = Math.min(BATCH_PARTITIONS_MAX, others.size());
        return askUntilSettled(others.subList(0, count), 1)
                .thenCompose(
                        answers ->
                                isClear(answers)
                                        ? askInBatches(
                                                others.subList(count, others.size()),
                                                haveAllAnswered && !hasUnknown(answers))
                                        : CompletableFuture.completedStage(false));
    }

    private CompletionStage<List<Answer>> askUntilSettled(List<TopicMetadata> others, int attempt) {
        return Stages.each(others, this::ask).thenCompose(answers -> settleTies(answers, attempt));
    }

    private CompletionStage<List<Answer>> settleTies(List<Answer> answers, int attempt) {
        List<TopicMetadata> rivals =
                answers.stream()
                        .filter(answer -> answer.status() == Status.DELIVERING)
                        .map(Answer::partition)
                        .toList();
        if (rivals.isEmpty()
                || rivals.get(0).partition() < own.index()
                || hasUnknown(answers)
                || attempt == TIE_ATTEMPTS_MAX) {
            return CompletableFuture.completedStage(answers);
        }
        return clock.delay(TIE_PAUSE_MILLIS)
                .thenCompose(now -> askUntilSettled(rivals, attempt + 1));
    }

    private CompletionStage<Answer> ask(TopicMetadata other) {
        return clock.within(REPLY_MILLIS_MAX, node.report(StoredTopic.of(other), group.name()))
                .thenApply(report -> report.lastDeliveries() > 0 ? Status.DELIVERING : Status.IDLE)
                .exceptionally(LastDeliveryTurns::statusAfter)
                .thenApply(status -> new Answer(other, status));
    }

    private static Status statusAfter(Throwable failure) {
        ErrorCode code = Refusals.of(failure).code();
        return code == ErrorCode.NO_GROUP || code == ErrorCode.NO_TOPIC
                ? Status.IDLE
                : Status.UNKNOWN;
    }

    /** A partition that does not answer may be delivering, but only for as long as any other. */
    private boolean isClear(List<Answer> answers) {
        long now = clock.millis();
        if (hasUnknown(answers)) {
            unansweredSinceMillis = Math.min(unansweredSinceMillis, now);
        }
        boolean isOverdue = unansweredSinceMillis <= now - Suspects.BLOCKING_MILLIS_MAX;
        Answer found =
                answers.stream()
                        .filter(answer -> answer.status() != Status.IDLE)
                        .filter(answer -> answer.status() == Status.DELIVERING || !isOverdue)
                        .findFirst()
                        .orElse(null);
        obstacle = found;
        return found == null;
    }

    private static boolean hasUnknown(List<Answer> answers) {
        return answers.stream().anyMatch(answer -> answer.status() == Status.UNKNOWN);
    }
}
