package io.walrus.wal.format;

import java.nio.file.Path;
import java.util.HexFormat;

/** The names of a log's files and directories. */
public final class LogLayout {

    public static final String LOCK = "LOCK";
    public static final String FORMAT = "format.walrus";
    public static final String CATALOG = "catalog.log";
    public static final String CURSORS = "cursors.dat";
    public static final String FAILURE_MARK = "failed.walrus";
    public static final String JOURNAL = "journal";
    public static final String TAILS = "tails";
    public static final String STREAMS = "streams";

    private LogLayout() {}

    /** A file of that name while it is written, before it is renamed. */
    public static String fresh(String name) {
        return name + ".new";
    }

    /** Where a stream has its files: {@code streams/<16 hex digits of the id>}. */
    public static Path streamIn(Path log, long streamId) {
        return log.resolve(STREAMS).resolve(streamDirectory(streamId));
    }

    public static String streamDirectory(long streamId) {
        return HexFormat.of().toHexDigits(streamId);
    }

    /** A journal file keeps the name of the sequence with which it was first used. */
    public static String journalFile(long sequence) {
        return HexFormat.of().toHexDigits(sequence) + ".jnl";
    }

    /** Whether a file in the journal's directory holds records. */
    public static boolean isJournalFile(String name) {
        return name.endsWith(".jnl");
    }

    /** A file of a stream, in the stream's directory. */
    public static String streamFile(int seq) {
        return HexFormat.of().toHexDigits(seq) + ".log";
    }

    /**
     * Returns the catalog name of a shared log. No topic can have such a name.
     *
     * @param isReserved whether it is for the topics that may use the reserve
     * @param previousId the stream id of the log that it replaces, or 0
     */
    public static String sharedLog(boolean isReserved, long previousId) {
        return (isReserved ? "#reserved." : "#shared.") + previousId;
    }

    public static boolean isSharedLog(String name) {
        return name.startsWith("#");
    }

    public static boolean isReservedSharedLog(String name) {
        return name.startsWith("#reserved.");
    }
}
