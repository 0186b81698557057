package io.walrus.client.bus;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;

/** Makes a future complete on the caller's context, as the futures of Vert.x do. */
final class CallerContext {

    private CallerContext() {}

    /** Returns a future with the same result that completes on the current context, if any. */
    // A duplicated context is a different context, so identity is what matters.
    @SuppressWarnings("ReferenceEquality")
    static <T> Future<T> of(Future<T> future) {
        Context caller = Vertx.currentContext();
        Promise<T> promise = Promise.promise();
        future.onComplete(
                result -> {
                    if (caller == null || caller == Vertx.currentContext()) {
                        promise.handle(result);
                    } else {
                        caller.runOnContext(turn -> promise.handle(result));
                    }
                });
        return promise.future();
    }
}
