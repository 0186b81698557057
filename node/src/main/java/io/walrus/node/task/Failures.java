package io.walrus.node.task;

import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** Looks behind the exceptions in which futures wrap a failure. */
public final class Failures {

    private Failures() {}

    /** Returns what the failed stage itself threw or was completed with. */
    public static Throwable causeOf(Throwable failure) {
        Throwable cause = failure.getCause();
        boolean isWrapper =
                failure instanceof CompletionException || failure instanceof ExecutionException;
        return isWrapper && cause != null ? causeOf(cause) : failure;
    }
}
