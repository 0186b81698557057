package io.walrus.node.task;

import java.nio.file.FileSystemException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** Looks behind the exceptions in which futures wrap a failure. */
public final class Failures {

    private Failures() {}

    /** Returns the cause's message, with its class if the message is missing or only a path. */
    public static String describe(Throwable failure) {
        Throwable cause = causeOf(failure);
        String message = cause.getMessage();
        return message == null || cause instanceof FileSystemException ? cause.toString() : message;
    }

    /** Returns what the failed stage itself threw or was completed with. */
    public static Throwable causeOf(Throwable failure) {
        Throwable cause = failure.getCause();
        boolean isWrapper =
                failure instanceof CompletionException || failure instanceof ExecutionException;
        return isWrapper && cause != null ? causeOf(cause) : failure;
    }
}
