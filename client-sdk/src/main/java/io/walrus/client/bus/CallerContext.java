package io.walrus.client.bus;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Keeps futures and deferred calls on the caller's context, as the clients of Vert.x do. */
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

    /**
     * Makes a deferred call on this thread as if from the context of its original caller, so that
     * it continues that caller's trace. If the caller had no context, the call continues no trace.
     */
    static <T> T callFrom(@Nullable Context caller, Supplier<T> call) {
        ContextInternal current = ContextInternal.current();
        ContextInternal context =
                caller == null && current != null ? current.unwrap() : (ContextInternal) caller;
        if (context == null || context.equals(current) || context.tracer() == null) {
            return call.get();
        }
        ContextInternal previous = context.beginDispatch();
        try {
            return call.get();
        } finally {
            context.endDispatch(previous);
        }
    }
}
