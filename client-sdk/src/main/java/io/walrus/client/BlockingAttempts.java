package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Brings the attempts of one change of a key to the thread that waits for it. */
final class BlockingAttempts {
    /** Holds at most one attempt, and the signal that the change has ended. */
    private final BlockingQueue<Runnable> queue = new ArrayBlockingQueue<>(2);

    private final Promise<Void> callerLeft = Promise.promise();

    private BlockingAttempts() {}

    /**
     * Starts a change, runs its attempts on this thread, and returns its future once that is
     * complete.
     */
    static <T extends @Nullable Object> Future<T> run(
            Function<BlockingAttempts, Future<T>> change) {
        BlockingClient.requireMayWait();
        var attempts = new BlockingAttempts();
        Future<T> outcome = BlockingClient.callFromEventLoop(() -> change.apply(attempts));
        attempts.runUntil(outcome);
        return outcome;
    }

    /** If the attempt throws, the waiting thread gets that exception at once. */
    <R> Future<R> add(Supplier<R> attempt) {
        Promise<R> computed = Promise.promise();
        queue.add(() -> computed.complete(attempt.get()));
        // Otherwise, the key's later changes would wait for this one forever.
        callerLeft.future().onSuccess(left -> computed.tryFail("the caller stopped waiting"));
        return computed.future();
    }

    /**
     * Likewise, but an exception fails only the returned future, so that another attempt may
     * follow.
     */
    <R> Future<R> addCatching(Supplier<R> attempt) {
        return add(() -> Future.succeededFuture(attempt).map(Supplier::get))
                .compose(outcome -> outcome);
    }

    private void runUntil(Future<?> end) {
        end.onComplete(result -> queue.add(() -> {}));
        try {
            while (!end.isComplete()) {
                queue.take().run();
            }
        } catch (InterruptedException interrupted) {
            throw BlockingClient.interruption(interrupted);
        } finally {
            callerLeft.complete();
        }
    }
}
