package io.walrus.wal.thread;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Runs the engine's background tasks of one kind. Any thread may call it. */
public interface EnginePool extends Executor {

    /**
     * Waits for a future that a task of this pool completes, like {@link CompletableFuture#join}. A
     * pool without threads runs that task now.
     */
    default <T> T await(CompletableFuture<T> result) {
        return result.join();
    }

    /** Finishes the queued tasks and stops the threads, if there are any. */
    default void close() {}
}
