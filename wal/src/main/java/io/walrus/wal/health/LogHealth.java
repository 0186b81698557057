package io.walrus.wal.health;

import io.walrus.wal.WalException;
import io.walrus.wal.WalObserver;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * Whether the log may still acknowledge anything. After a failed write or sync it never does: it is
 * unknown which bytes are on disk, and a later sync would report success for them.
 */
public final class LogHealth {

    private final WalObserver observer;
    private final Consumer<Throwable> onFailure;
    private final WalException withoutMemory =
            new WalException(
                    WalException.Kind.FAILED,
                    "out of memory, so this operation may or may not be"
                            + " on disk; close and reopen the log");
    private volatile Throwable failure;
    private volatile boolean heard;
    private volatile boolean isOwedToClose;

    /** The directory of a log that was closed; null while it is open. */
    private volatile Path closed;

    /**
     * @param onFailure runs once, before the failure is reported
     */
    public LogHealth(WalObserver observer, Consumer<Throwable> onFailure) {
        this.observer = observer;
        this.onFailure = onFailure;
    }

    /** Fails the log; the first failure is the one that is reported. Does not throw. */
    public WalException fail(Throwable cause) {
        if (isFirst(cause)) {
            notify(onFailure, cause);
            notify(observer::failed, cause);
        }
        if (cause instanceof WalException told && told.kind() == WalException.Kind.FAILED) {
            return told;
        }
        try {
            return new WalException(
                    WalException.Kind.FAILED,
                    "a write or sync failed, so this operation may or may not be"
                            + " on disk; close and reopen the log. Cause: "
                            + cause,
                    cause);
        } catch (OutOfMemoryError notEvenForThis) {
            return withoutMemory;
        }
    }

    private synchronized boolean isFirst(Throwable cause) {
        boolean first = failure == null;
        if (first) {
            failure = cause;
        }
        return first;
    }

    private static void notify(Consumer<Throwable> listener, Throwable cause) {
        try {
            listener.accept(cause);
        } catch (RuntimeException | Error itself) {
            if (itself != cause) {
                cause.addSuppressed(itself);
            }
        }
    }

    public boolean isFailed() {
        return failure != null;
    }

    /** The failure, if there is one, is being reported to a caller. */
    public void reported() {
        heard = failure != null;
    }

    /** The log failed and a caller got the failure. */
    public boolean isReported() {
        return heard && !isOwedToClose;
    }

    /** Background work has met the failure, so it is unknown whether any caller has. */
    public void reportAtClose() {
        isOwedToClose = true;
    }

    public Throwable failure() {
        return failure;
    }

    public void close(Path dir) {
        closed = dir;
    }

    public boolean isClosed() {
        return closed != null;
    }

    /** Refuses what can no longer be promised; reads need only {@link #requireOpen}. */
    public void requireHealthy() {
        requireOpen();
        Throwable cause = failure;
        if (cause != null) {
            heard = true;
            throw new WalException(
                    WalException.Kind.STOPPED,
                    "the log stopped after an earlier failure, so nothing "
                            + "was written; close and reopen it. Cause: "
                            + cause,
                    cause);
        }
    }

    /** Syncing goes on while the log is being closed, but never after a failure. */
    public void requireHealthyToSync() {
        if (failure != null) {
            throw new WalException(
                    WalException.Kind.STOPPED,
                    "the log stopped after an earlier failure and can no "
                            + "longer sync; close and reopen it. Cause: "
                            + failure,
                    failure);
        }
    }

    public void requireOpen() {
        if (closed != null) {
            throw new WalException(
                    WalException.Kind.CLOSED, "the log in %s is closed".formatted(closed));
        }
    }
}
