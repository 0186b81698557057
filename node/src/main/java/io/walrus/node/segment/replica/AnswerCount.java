package io.walrus.node.segment.replica;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Completes a future when so many replicas have answered. Any thread. */
final class AnswerCount {

    private final AtomicInteger missing;
    private final CompletableFuture<Void> done;

    AnswerCount(int needed, CompletableFuture<Void> done) {
        this.missing = new AtomicInteger(needed);
        this.done = done;
        if (needed <= 0) {
            done.complete(null);
        }
    }

    void add() {
        if (missing.decrementAndGet() <= 0) {
            done.complete(null);
        }
    }

    void fail(Throwable why) {
        done.completeExceptionally(why);
    }

    boolean isDone() {
        return done.isDone();
    }
}
