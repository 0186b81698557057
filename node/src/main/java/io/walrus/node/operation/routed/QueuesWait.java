package io.walrus.node.operation.routed;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.operation.plane.WorkQueue;
import io.walrus.node.operation.plane.WorkQueues;
import io.walrus.node.operation.plane.WorkQueues.Source;
import io.walrus.node.segment.Refusals;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.node.task.Requester;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Lets one request wait in several queues. Its attempts take turns, so that each may use the
 * request's limits. Any thread may call; nothing blocks.
 */
final class QueuesWait implements WorkQueues.Wait {

    /** How long an attempt that waits for a failover or for memory delays the others. */
    private static final int PATIENCE_MILLIS = 1_000;

    private final RoutedQueues queues;
    private final Scheduler scheduler;
    private final Requester requester;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile ConcurrencyLimit turns = new ConcurrencyLimit(1);

    QueuesWait(RoutedQueues queues, Scheduler scheduler, Requester requester) {
        this.queues = queues;
        this.scheduler = scheduler;
        this.requester = requester;
    }

    @Override
    public CompletionStage<?> start(
            List<? extends Source> sources, int attemptsMax, int millisMax) {
        turns = new ConcurrencyLimit(attemptsMax);
        boolean hasSeveral = sources.size() > 1;
        CompletionStage<?> all =
                Stages.each(sources, source -> await(source, millisMax, hasSeveral));
        if (!hasSeveral) {
            return all;
        }
        var first = new CompletableFuture<Void>();
        Stages.onComplete(all, (done, failure) -> first.complete(null));
        // With one attempt at a time, any other that is in flight has already had its patience.
        Stages.onSuccess(
                ended.thenCompose(now -> attemptsMax == 1 ? ended : patiently(all)),
                over -> first.complete(null));
        return first;
    }

    private CompletionStage<Void> await(Source source, int millisMax, boolean isOneOfSeveral) {
        if (isEnded()) {
            return ended;
        }
        Supplier<CompletionStage<List<Buffer>>> attempt = () -> inTurn(source, isOneOfSeveral);
        boolean isKnownEmpty = isOneOfSeveral && millisMax > 0 && queues.isWatched(source.queue());
        return queues.await(source.queue(), millisMax, requester, attempt, isKnownEmpty, ended)
                // If the node has too many waiting takes, the queue is asked only once.
                .exceptionallyCompose(
                        failure ->
                                Refusals.from(failure).code() == ErrorCode.BUSY
                                        ? attempt.get()
                                        : CompletableFuture.failedStage(failure))
                .<Void>thenApply(entries -> null)
                .exceptionally(
                        failure -> {
                            source.onRefused(Refusals.from(failure));
                            return null;
                        });
    }

    private CompletionStage<List<Buffer>> inTurn(Source source, boolean isOneOfSeveral) {
        var result = new CompletableFuture<List<Buffer>>();
        var _ =
                turns.run(
                        () -> {
                            Stages.relay(attempt(source), result);
                            return isOneOfSeveral && !result.isDone()
                                    ? patiently(result)
                                    : result.thenAccept(entries -> {});
                        });
        return result;
    }

    private CompletionStage<List<Buffer>> attempt(Source source) {
        return isEnded()
                ? CompletableFuture.completedStage(List.of())
                : CompletableFuture.completedStage(source).thenCompose(Source::attempt);
    }

    private CompletionStage<Void> patiently(CompletionStage<?> outcome) {
        return scheduler
                .within(PATIENCE_MILLIS, outcome, TimeoutException::new)
                .handle((value, failure) -> null);
    }

    @Override
    public void end() {
        ended.complete(null);
    }

    @Override
    public boolean isEnded() {
        return ended.isDone();
    }

    @Override
    public void endIfAnyHasWork(List<WorkQueue> others, int millisMax) {
        if (!isEnded() && !others.isEmpty()) {
            Stages.onSuccess(
                    queues.awaitWork(others, millisMax, this::isEnded), woken -> endAfterTurns());
        }
    }

    /** The queues that are already waiting for their turn may have entries too. */
    private void endAfterTurns() {
        var _ =
                turns.run(
                        () -> {
                            end();
                            return ended;
                        });
    }
}
