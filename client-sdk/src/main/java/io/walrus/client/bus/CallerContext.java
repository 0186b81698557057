package io.walrus.client.bus;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;

/** Makes a future complete on the caller's context, as the futures of Vert.x do. */
final class CallerContext {

    private CallerContext() {}

    /**
     * Returns a future with the same result that completes on the current context, if any. An
     * exception in one of its listeners goes to that context's exception handler.
     */
    static <T> Future<T> of(Future<T> future) {
        Context caller = Vertx.currentContext();
        return caller == null
                ? future
                : Future.fromCompletionStage(future.toCompletionStage(), caller);
    }
}
