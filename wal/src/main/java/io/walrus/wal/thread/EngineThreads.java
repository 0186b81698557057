package io.walrus.wal.thread;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;

/** Creates the engine's threads: daemons, named after what they do. */
public final class EngineThreads {

    private static final long JOIN_MILLIS = 30_000;

    private EngineThreads() {}

    public static ThreadFactory named(String role) {
        return work -> {
            var thread = new Thread(work, "walrus-wal-" + role);
            thread.setDaemon(true);
            return thread;
        };
    }

    /**
     * Runs something on a thread of the engine and waits for it: an interrupt of the caller, before
     * or meanwhile, closes no file. What it throws is thrown here.
     */
    static <T> T call(String role, Supplier<T> work) {
        var result = new CompletableFuture<T>();
        Thread thread =
                named(role)
                        .newThread(
                                () -> {
                                    try {
                                        result.complete(work.get());
                                    } catch (RuntimeException | Error thrown) {
                                        result.completeExceptionally(thrown);
                                    }
                                });
        thread.start();
        join(thread);
        try {
            return result.join();
        } catch (CompletionException thrown) {
            if (thrown.getCause() instanceof Error error) {
                throw error;
            }
            throw (RuntimeException) thrown.getCause();
        }
    }

    /** Waits for its end; an interrupt is kept for the caller. */
    public static void join(Thread thread) {
        boolean interrupted = false;
        while (thread.isAlive() && thread != Thread.currentThread()) {
            try {
                thread.join(JOIN_MILLIS);
            } catch (InterruptedException again) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
