package io.walrus.cli.output;

import io.walrus.client.WalrusClientException;
import io.walrus.protocol.ErrorCode;
import java.io.IOException;

/** Ends a command with one line for a person and an exit code for a script. */
public final class CliFailure extends RuntimeException {

    private static final long serialVersionUID = 1;

    /** As Linux and macOS call it. */
    private static final String BROKEN_PIPE = "Broken pipe";

    private enum Kind {
        FINAL,
        TEMPORARY,
        READER_GONE
    }

    private final int exitCode;
    private final Kind kind;

    public CliFailure(int exitCode, String message) {
        this(exitCode, exitCode == ExitCode.UNREACHABLE ? Kind.TEMPORARY : Kind.FINAL, message);
    }

    /** A node has refused a request with this code. */
    public CliFailure(ErrorCode code, String message) {
        this(ExitCode.REFUSED, code.mayRetry() ? Kind.TEMPORARY : Kind.FINAL, message);
    }

    private CliFailure(int exitCode, Kind kind, String message) {
        super(FailureWording.inCommands(message), null, false, false);
        this.exitCode = exitCode;
        this.kind = kind;
    }

    /** The command is valid, but it cannot be carried out. */
    public static CliFailure refused(String message) {
        return new CliFailure(ExitCode.REFUSED, message);
    }

    /** An argument or a setting is invalid. */
    public static CliFailure misused(String message) {
        return new CliFailure(ExitCode.USAGE, message);
    }

    /** Restores the thread's interrupt flag, and returns the failure that ends its wait. */
    public static CliFailure interrupted() {
        Thread.currentThread().interrupt();
        return new CliFailure(ExitCode.UNREACHABLE, "interrupted");
    }

    /** Returns what a command throws when a request or a stream fails for this reason. */
    public static RuntimeException causedBy(Throwable cause) {
        return cause instanceof WalrusClientException known
                ? of(known)
                : new IllegalStateException(cause);
    }

    public static CliFailure of(WalrusClientException failure) {
        return of("", failure);
    }

    public static CliFailure of(String before, WalrusClientException failure) {
        String error = FailureWording.withoutRequest(String.valueOf(failure.protocolMessage()));
        return switch (failure.kind()) {
            case REFUSED ->
                    new CliFailure(
                            failure.errorCode().orElse(ErrorCode.UNRECOGNISED),
                            before + "ERR " + error);
            case INVALID, MALFORMED -> refused(before + error);
            case CANNOT_CONNECT, INTERRUPTED, CONNECTION_LOST, TIMED_OUT, OVERLOADED, CLOSED ->
                    new CliFailure(ExitCode.UNREACHABLE, before + error);
        };
    }

    /** Output that cannot be written, because whoever read it is gone or for some other reason. */
    public static CliFailure ofOutput(IOException failure) {
        return BROKEN_PIPE.equals(failure.getMessage())
                ? new CliFailure(
                        ExitCode.REFUSED,
                        Kind.READER_GONE,
                        "cannot write to standard output: the pipe was closed")
                : refused("cannot write to standard output: " + failure.getMessage());
    }

    /** Whether the reader of the output has seen enough, as {@code head} has. */
    public boolean isReaderGone() {
        return kind == Kind.READER_GONE;
    }

    /** Whether no node was reachable, or one has refused with a retriable code. */
    public boolean isTemporary() {
        return kind == Kind.TEMPORARY;
    }

    /** Returns the same failure with another sentence after its message. */
    public CliFailure followedBy(String sentence) {
        return new CliFailure(exitCode, kind, getMessage() + ". " + sentence);
    }

    public int exitCode() {
        return exitCode;
    }
}
