package io.walrus.node.storage.engine;

import io.walrus.node.task.Failures;
import io.walrus.node.task.OutOfMemory;
import io.walrus.wal.WalException;

/**
 * Turns the engine's exceptions into outcomes, which answer "may I retry?" and "may it have
 * happened?".
 */
public final class StorageFailures {

    private StorageFailures() {}

    /** Whether stored bytes have changed; null is no failure. */
    public static boolean isDamage(Throwable failure) {
        return failure != null && is(WalException.Kind.DAMAGED, failure);
    }

    static boolean is(WalException.Kind kind, Throwable failure) {
        return Failures.causeOf(failure) instanceof WalException refused && refused.kind() == kind;
    }

    public static AppendOutcome outcomeOf(Throwable failure) {
        OutOfMemory.check(failure);
        Throwable cause = Failures.causeOf(failure);
        if (cause instanceof WalException refused && !refused.mayHaveHappened()) {
            boolean passes =
                    refused.kind() == WalException.Kind.FULL
                            || refused.kind() == WalException.Kind.BUSY;
            return new AppendOutcome.Refused(refused.getMessage(), passes);
        }
        return new AppendOutcome.Unknown(String.valueOf(cause.getMessage()));
    }
}
