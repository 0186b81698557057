package io.walrus.cli.output;

/** What the process says when it ends; scripts depend on these numbers. */
public final class ExitCode {

    /** Done; an empty topic is no failure. */
    public static final int OK = 0;

    /**
     * The server answered ERR, or gave an answer that makes no sense; or local data could not be
     * read or written.
     */
    public static final int REFUSED = 1;

    /** The command was written wrongly; nothing was sent. */
    public static final int USAGE = 2;

    /** No connection, no answer in time, or a connection lost on the way. */
    public static final int UNREACHABLE = 3;

    private ExitCode() {}
}
