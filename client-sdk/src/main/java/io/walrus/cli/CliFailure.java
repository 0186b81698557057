package io.walrus.cli;

import io.walrus.client.WalrusClientException;
import java.io.IOException;

/** Ends a command with one line for a person and an exit code for a script. */
final class CliFailure extends RuntimeException {

    private static final long serialVersionUID = 1;

    /** As Linux and macOS call it. */
    private static final String BROKEN_PIPE = "Broken pipe";

    private static final String READER_GONE =
            "cannot write to standard output: the pipe was closed";

    /** Replaces what a node of an earlier release says about a new verb or a partition's name. */
    private static final String NEEDS_UPGRADE =
            "the node runs an earlier release, which has no records, topic offsets or partitions; upgrade all nodes of the cluster";

    private final int exitCode;

    CliFailure(int exitCode, String message) {
        super(inCommands(message), null, false, false);
        this.exitCode = exitCode;
    }

    /** Replaces verbs of the protocol in messages by the commands for them. */
    private static String inCommands(String message) {
        return message.replace("create it with REGISTER", "create it with walrus topic create")
                .replace(
                        "(SEEK moves it back)", "(use 'walrus cursor seek --back' to move it back)")
                .replaceFirst(
                        "STATE (tells|lists) its segments",
                        "'walrus topic describe' lists its segments")
                .replace("send AUTH <token> first", "pass it with --token-file FILE")
                .replace("does it require TLS?", "does it require TLS (--tls-ca FILE, or --tls)?")
                .replace("LEAVE force leaves", "'walrus node leave --force' leaves")
                .replace("LEAVE does that", "use 'walrus node leave' instead")
                .replaceFirst(
                        "no such command: .?(APPENDR|READR|GETR|TAKER|LOCATE|OFFSETOF|OFFSETS|TRIM|PARTS)\\b.*",
                        NEEDS_UPGRADE)
                .replaceFirst("a name is 1-128 .*; came: .?[\\w.-]+@\\d+.?$", NEEDS_UPGRADE)
                .replaceFirst("SKIP (\\S+) 0 0 moves", "'walrus cursor skip $1' moves")
                .replaceFirst("REMOVE (\\d+) force gives", "'walrus node remove $1 --force' gives");
    }

    static CliFailure of(WalrusClientException failure) {
        return of("", failure);
    }

    static CliFailure of(String before, WalrusClientException failure) {
        return switch (failure.kind()) {
            case REFUSED ->
                    new CliFailure(ExitCode.REFUSED, before + "ERR " + failure.getMessage());
            case INVALID, MALFORMED ->
                    new CliFailure(ExitCode.REFUSED, before + failure.getMessage());
            case CANNOT_CONNECT, INTERRUPTED, CONNECTION_LOST, TIMED_OUT, OVERLOADED, CLOSED ->
                    new CliFailure(ExitCode.UNREACHABLE, before + failure.getMessage());
        };
    }

    /** Output that cannot be written, because whoever read it is gone or for some other reason. */
    static CliFailure ofOutput(IOException failure) {
        return BROKEN_PIPE.equals(failure.getMessage())
                ? new CliFailure(ExitCode.REFUSED, READER_GONE)
                : new CliFailure(
                        ExitCode.REFUSED,
                        "cannot write to standard output: " + failure.getMessage());
    }

    /** Whether the reader of the output has seen enough, as {@code head} has. */
    boolean isReaderGone() {
        return getMessage().equals(READER_GONE);
    }

    int exitCode() {
        return exitCode;
    }
}
