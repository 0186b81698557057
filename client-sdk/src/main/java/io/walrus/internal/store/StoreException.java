package io.walrus.internal.store;

import java.io.IOException;

/** A store's definite answer that a request has failed. The message never contains a secret. */
public final class StoreException extends IOException {
    private static final long serialVersionUID = 1;

    /** What the store has answered. */
    public enum Kind {
        /** The bucket or directory exists, but has no such object. */
        NOT_FOUND,
        EXISTS,
        /** The bucket, region, credentials or permissions are wrong, so an operator has to act. */
        REFUSED
    }

    private final Kind kind;

    public StoreException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    /** Returns whether a failure or one of its causes is this answer. */
    public static boolean is(Kind kind, Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof StoreException answer) {
                return answer.kind == kind;
            }
        }
        return false;
    }
}
