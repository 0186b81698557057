package io.walrus.node.storage;

import io.walrus.node.task.OutOfMemory;
import io.walrus.wal.WalException;
import java.io.File;
import java.nio.file.Path;
import java.util.concurrent.CompletionException;

/**
 * Turns the engine's exceptions into outcomes, which answer "may I retry?" and "may it have
 * happened?".
 */
final class StorageFailures {

    /** The log refuses appends with about this much left, because it keeps a reserve. */
    private static final long FULL_BELOW_BYTES = 8 << 20;

    private StorageFailures() {}

    /** Whether appends are refused for lack of space, or are about to be. May block. */
    static boolean isDiskFull(Path dir) {
        File file = dir.toFile();
        return file.getTotalSpace() > 0 && file.getUsableSpace() < FULL_BELOW_BYTES;
    }

    /** Whether stored bytes have changed; null is no failure. */
    static boolean isDamage(Throwable failure) {
        return failure != null
                && causeOf(failure) instanceof WalException refused
                && refused.kind() == WalException.Kind.DAMAGED;
    }

    private static Throwable causeOf(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null
                ? failure.getCause()
                : failure;
    }

    static AppendOutcome outcomeOf(Throwable failure) {
        OutOfMemory.check(failure);
        Throwable cause = causeOf(failure);
        if (cause instanceof WalException refused && !refused.mayHaveHappened()) {
            boolean passes =
                    refused.kind() == WalException.Kind.FULL
                            || refused.kind() == WalException.Kind.BUSY;
            return new AppendOutcome.Refused(refused.getMessage(), passes);
        }
        return new AppendOutcome.Unknown(String.valueOf(cause.getMessage()));
    }
}
