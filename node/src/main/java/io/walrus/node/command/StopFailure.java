package io.walrus.node.command;

import io.walrus.node.task.Failures;
import java.util.concurrent.TimeoutException;

/** Why a stop was not clean, in a sentence. What was acknowledged is safe in any case. */
final class StopFailure {

    private StopFailure() {}

    static String explain(Exception failure, long secondsMax) {
        if (failure instanceof TimeoutException) {
            return "shutdown did not finish within %d s, exiting anyway; acknowledged entries are safe, but the next start may take longer"
                    .formatted(secondsMax);
        }
        Throwable cause = Failures.causeOf(failure);
        return "shutdown failed: "
                + (cause.getMessage() == null ? cause.toString() : cause.getMessage());
    }
}
