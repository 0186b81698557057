package io.walrus.internal.store;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Repeats the requests of one command while its bucket has an outage. Thread-safe. */
public final class OutageRetries {
    private static final long PAUSE_MILLIS_MIN = 200;
    private static final long PAUSE_MILLIS_MAX = 4_000;

    interface Request<T> {
        T send() throws IOException;
    }

    private final Consumer<String> warnings;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    /** Keeps a failed command from waiting again at each step of its cleanup. */
    private volatile boolean hasGivenUp;

    public OutageRetries(Consumer<String> warnings) {
        this.warnings = warnings;
    }

    /** Repeats nothing. A node has clients waiting, and retries its background work itself. */
    public static OutageRetries none() {
        var retries = new OutageRetries(warning -> {});
        retries.stop();
        return retries;
    }

    /** Makes the current attempt of each request its last, as is needed after Ctrl-C. */
    public void stop() {
        stopped.countDown();
    }

    /** Repeats a request until it has a definite answer, or has been failing for this long. */
    <T> T send(Duration outageMax, Request<T> request) throws IOException {
        long endNanos = 0;
        for (int retries = 0; ; retries++) {
            try {
                T result = request.send();
                hasGivenUp = false;
                if (retries > 0) {
                    hasWarned.set(false);
                }
                return result;
            } catch (StoreException answer) {
                throw answer;
            } catch (IOException outage) {
                if (retries == 0) {
                    endNanos = System.nanoTime() + outageMax.toNanos();
                } else if (System.nanoTime() - endNanos > 0) {
                    hasGivenUp = true;
                }
                if (hasGivenUp || !pause(retries)) {
                    throw outage;
                }
                if (!hasWarned.getAndSet(true)) {
                    warnings.accept(
                            "Warning: retrying for up to %d seconds after this error: %s"
                                    .formatted(outageMax.toSeconds(), outage.getMessage()));
                }
            }
        }
    }

    /** Returns false if the command is being stopped. */
    private boolean pause(int retries) {
        long millis = Math.min(PAUSE_MILLIS_MAX, PAUSE_MILLIS_MIN << Math.min(retries, 10));
        try {
            return !stopped.await(
                    ThreadLocalRandom.current().nextLong(millis / 2, millis),
                    TimeUnit.MILLISECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
