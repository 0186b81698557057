package io.walrus.cli.output;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Lets a command report what it has done so far when Ctrl-C or SIGTERM ends the process: as long as
 * this is open, the process does something first, and waits for the command to close this.
 */
public final class ShutdownHook implements AutoCloseable {

    private final CountDownLatch closed = new CountDownLatch(1);
    private final Thread hook;

    /**
     * @param action on a thread of its own
     * @param waitSeconds how long the process waits for {@link #close()} then, at most
     */
    public ShutdownHook(Runnable action, int waitSeconds) {
        hook =
                new Thread(
                        () -> {
                            action.run();
                            awaitClose(waitSeconds);
                        },
                        "walrus-signal");
        Runtime.getRuntime().addShutdownHook(hook);
    }

    private void awaitClose(int seconds) {
        try {
            closed.await(seconds, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        closed.countDown();
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException isEnding) {
            // The hook runs, and has just been let go.
        }
    }
}
