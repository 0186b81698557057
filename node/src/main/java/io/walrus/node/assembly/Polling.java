package io.walrus.node.assembly;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Waits for a condition that has no event, by checking it repeatedly. Any thread; never blocks. */
public final class Polling {

    private static final long EVERY_MILLIS = 5;

    private Polling() {}

    /**
     * Completes or fails as a check does, and fails after the given time.
     *
     * @param check completes the promise, fails it, or leaves it as it is
     */
    public static Future<Void> until(Vertx vertx, long millisMax, Consumer<Promise<Void>> check) {
        Promise<Void> promise = Promise.promise();
        checkLater(vertx, promise, check);
        return promise.future()
                .timeout(millisMax, TimeUnit.MILLISECONDS)
                .onFailure(promise::tryFail);
    }

    /**
     * One timer for each check: a periodic one that is set from another thread may fire before it
     * can be cancelled.
     */
    private static void checkLater(
            Vertx vertx, Promise<Void> promise, Consumer<Promise<Void>> check) {
        vertx.setTimer(
                EVERY_MILLIS,
                now -> {
                    if (!promise.future().isComplete()) {
                        checkLater(vertx, promise, check);
                        check.accept(promise);
                    }
                });
    }
}
