package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.client.common.Contexts;
import io.walrus.internal.ContextTimers;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

/**
 * Runs changes that read a key and append if it is unchanged, and repeats them after a conflict.
 * Changes of one key take turns, because they would only refuse each other. The fields are confined
 * to the context.
 */
final class KeyTurns {
    private static final int PENDING_MAX = 10_000;

    private final Context context;
    private final String kind;

    /** The last change of each key that has any. */
    private final Map<Object, Future<Void>> lastChanges = new HashMap<>();

    private int pending;

    /**
     * @param kind what an error calls these changes
     */
    KeyTurns(Context context, String kind) {
        this.context = context;
        this.kind = kind;
    }

    /** Any thread may call. Each attempt starts on the context. */
    Future<Void> run(Object key, Supplier<Future<Void>> attempts) {
        var change = new Change(attempts);
        Contexts.run(context, () -> enqueue(key, change));
        return Contexts.onCaller(change.done.future());
    }

    private void enqueue(Object key, Change change) {
        if (pending == PENDING_MAX) {
            change.done.fail(
                    WalrusClientException.notSent(
                            WalrusClientException.Kind.OVERLOADED,
                            "%s %s are already pending; wait for some to complete before starting more"
                                    .formatted(PENDING_MAX, kind),
                            null));
            return;
        }
        pending++;
        Future<Void> done = change.done.future();
        Future<Void> previous = lastChanges.put(key, done);
        done.onComplete(
                result -> {
                    pending--;
                    lastChanges.remove(key, done);
                });
        if (previous == null) {
            change.attempt();
        } else {
            previous.onComplete(result -> Contexts.post(context, change::attempt));
        }
    }

    private final class Change {
        private final Supplier<Future<Void>> attempts;
        private final Promise<Void> done = Promise.promise();
        private final long calledNanos = System.nanoTime();
        private int conflicts;

        Change(Supplier<Future<Void>> attempts) {
            this.attempts = attempts;
        }

        void attempt() {
            Contexts.on(context, Future.succeededFuture(attempts).compose(Supplier::get))
                    .onComplete(done::complete, this::onFailure);
        }

        /** The pause is random, so that competing clients fall out of step. */
        private void onFailure(Throwable failure) {
            if (failure instanceof OffsetConflictException
                    && System.nanoTime() - calledNanos < RetryPolicy.REPEAT_NANOS) {
                long millisMax = RetryPolicy.REPEATABLE.pollMillis(conflicts++ / 2);
                ContextTimers.delay(context, 1 + ThreadLocalRandom.current().nextLong(millisMax))
                        .onComplete(elapsed -> attempt(), cancelled -> done.fail(failure));
            } else {
                done.fail(failure);
            }
        }
    }
}
