package io.walrus.node.task;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Logs the first failure of an operation that is retried, and its recovery, but not the failures in
 * between. Thread-safe.
 */
public final class FailureLog {

    private static final System.Logger LOG = EscapingLogger.named(FailureLog.class.getName());

    private final Supplier<String> operation;
    private final AtomicInteger failures = new AtomicInteger();

    /**
     * @param operation its name as the subject of a sentence, such as "copying segment 3 of orders"
     */
    public FailureLog(Supplier<String> operation) {
        this.operation = operation;
    }

    public void failed(String cause) {
        if (failures.getAndIncrement() == 0) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "{0} failed and will be retried: {1}",
                    operation.get(),
                    cause);
        }
    }

    /** Logged as a warning too, so that it appears wherever the failure did. */
    public void succeeded() {
        int count = failures.get() == 0 ? 0 : failures.getAndSet(0);
        if (count > 0) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "{0} recovered after {1} failed {2}",
                    operation.get(),
                    Integer.toString(count),
                    count == 1 ? "attempt" : "attempts");
        }
    }
}
