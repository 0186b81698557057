package io.walrus.wal;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when the log refuses an operation or fails. Use {@link #kind()} to handle specific
 * failures, {@link #mayRetry()} to decide whether to retry, and {@link #mayHaveHappened()} to find
 * out whether the operation may have taken effect. The message is meant for people, and its wording
 * can change in any release.
 */
public final class WalException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** The kind of failure. */
    public enum Kind {
        /** The log is closed. */
        CLOSED(false, false),
        /** A topic name, cursor name or namespace is invalid. */
        ILLEGAL_NAME(false, false),
        /** The topic does not exist, or is being deleted. */
        NO_TOPIC(false, false),
        /** An entry is larger than {@link WalOptions#entryBytesMax}. */
        ENTRY_TOO_LARGE(false, false),
        /** A batch is empty, has more than 2,000 entries, or is larger than 1 GiB. */
        BATCH_REFUSED(false, false),
        /** The topic is sealed and no longer accepts appends. */
        SEALED(false, false),
        /** An offset is before the start or after the end of the topic. */
        OUT_OF_RANGE(false, false),
        /**
         * The disk is full, and nothing was written. You can retry as soon as there is space,
         * without reopening the log.
         */
        FULL(true, false),
        /**
         * Too many asynchronous appends are in flight, there is not enough heap for a large append,
         * or the process cannot open another file. Nothing was written, and you can retry later.
         */
        BUSY(true, false),
        /**
         * A write or sync failed, so the operation may or may not be on disk. The log refuses all
         * further changes until you reopen it.
         */
        FAILED(false, true),
        /**
         * An earlier failure stopped the log, or damage stopped appends to this topic. Nothing was
         * written.
         */
        STOPPED(false, false),
        /** Stored data is missing or does not match its checksum. */
        DAMAGED(false, false),
        /**
         * Another log, in this process or another one, has the directory open. You can retry once
         * it is closed.
         */
        LOCKED(true, false),
        /** A newer version of Walrus wrote the directory. Nothing was changed. */
        NEWER_VERSION(false, false),
        /** The directory contains files that do not belong to a log. Nothing was changed. */
        FOREIGN(false, false),
        /**
         * A file system operation failed without affecting any acknowledged data. You can retry.
         */
        IO(true, false);

        private final boolean mayRetry;
        private final boolean mayHaveHappened;

        Kind(boolean mayRetry, boolean mayHaveHappened) {
            this.mayRetry = mayRetry;
            this.mayHaveHappened = mayHaveHappened;
        }
    }

    private final Kind kind;
    private final transient Path file;
    private final long position;

    /** Creates an exception without a cause or a file. */
    public WalException(Kind kind, String message) {
        this(kind, message, null, -1, null);
    }

    /** Creates an exception with a cause. */
    public WalException(Kind kind, String message, Throwable cause) {
        this(kind, message, null, -1, cause);
    }

    /**
     * Creates an exception about a position in a file, and appends both to the message.
     *
     * @param file the affected file, or {@code null} if there is none
     * @param position the byte position in that file, or -1 if there is no file
     * @param cause the cause, or {@code null} if there is none
     */
    @SuppressWarnings("exports") // The annotation is needed only at compile time.
    public WalException(
            Kind kind, String message, Path file, long position, @Nullable Throwable cause) {
        super(file == null ? message : message + " (" + file + " at byte " + position + ")", cause);
        this.kind = kind;
        this.file = file;
        this.position = position;
    }

    /** Returns the kind of failure. */
    public Kind kind() {
        return kind;
    }

    /**
     * Returns whether the failure may be temporary and the same call can be repeated without
     * creating a duplicate. This is true for {@link Kind#FULL}, {@link Kind#BUSY}, {@link
     * Kind#LOCKED} and {@link Kind#IO}.
     */
    public boolean mayRetry() {
        return kind.mayRetry;
    }

    /**
     * Returns whether the operation may have taken effect despite this exception. This is true only
     * for {@link Kind#FAILED}.
     */
    public boolean mayHaveHappened() {
        return kind.mayHaveHappened;
    }

    /** Returns the affected file, or {@code null} if the exception does not name one. */
    public Path file() {
        return file;
    }

    /**
     * Returns the byte position in {@link #file()}, or -1 if the exception does not name a file.
     */
    public long position() {
        return position;
    }
}
