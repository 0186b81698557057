package io.walrus.node.task;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Runs asynchronous work one round at a time, and runs it again if it was requested during a round.
 * Any number of such requests lead to one more round.
 *
 * <p>Thread-safe. A round sees what the previous one wrote, so state that only the rounds use needs
 * no lock. Rounds that complete immediately run in a loop, not recursively.
 */
public final class SerialTask {

    private static final System.Logger LOG = System.getLogger(SerialTask.class.getName());

    private final Supplier<? extends CompletionStage<?>> round;

    /** Requests that no finished round has served; 0 while idle. */
    private final AtomicInteger requests = new AtomicInteger();

    /**
     * @param round starts one round, and reports its own failures. It may call {@link #request} to
     *     get another round
     */
    public SerialTask(Supplier<? extends CompletionStage<?>> round) {
        this.round = round;
    }

    /** Starts a round on this thread, or has one run after the current round. */
    public void request() {
        if (requests.getAndIncrement() == 0) {
            run();
        }
    }

    /** Whether no round is running or requested. */
    public boolean isIdle() {
        return requests.get() == 0;
    }

    private void run() {
        while (true) {
            int served = requests.get();
            CompletableFuture<?> running = start();
            if (!running.isDone()) {
                var _ =
                        running.whenComplete(
                                (result, failure) -> {
                                    if (requests.addAndGet(-served) > 0) {
                                        run();
                                    }
                                });
                return;
            }
            if (requests.addAndGet(-served) == 0) {
                return;
            }
        }
    }

    /** A round that throws must not block all later ones. */
    private CompletableFuture<?> start() {
        try {
            return round.get().toCompletableFuture();
        } catch (RuntimeException | Error thrown) {
            OutOfMemory.check(thrown);
            LOG.log(System.Logger.Level.ERROR, "a background task failed", thrown);
            return CompletableFuture.completedFuture(null);
        }
    }
}
