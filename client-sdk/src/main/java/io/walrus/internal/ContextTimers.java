package io.walrus.internal;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;

/**
 * Timers on a given context. Unlike those of {@link Vertx#setTimer}, they outlive their verticle,
 * so that cleanup can use them.
 */
public final class ContextTimers {

    private ContextTimers() {}

    /** Runs a task on a context after a delay, and returns the timer's id. */
    public static long after(Context context, long millis, Runnable task) {
        return ((ContextInternal) context).setTimer(Math.max(1, millis), id -> task.run());
    }

    /** Returns a future that succeeds on the context after a delay. */
    public static Future<Void> delay(Context context, long millis) {
        Promise<Void> elapsed = Promise.promise();
        after(context, millis, elapsed::complete);
        return elapsed.future();
    }

    /** Succeeds with true when a future completes, or with false once the time is up. */
    public static Future<Boolean> within(Context context, long millis, Future<?> awaited) {
        if (awaited.isComplete()) {
            return Future.succeededFuture(true);
        }
        Promise<Boolean> first = Promise.promise();
        long timer = after(context, millis, () -> first.tryComplete(false));
        awaited.onComplete(
                done -> {
                    context.owner().cancelTimer(timer);
                    first.tryComplete(true);
                });
        return first.future();
    }
}
