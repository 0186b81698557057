package io.walrus.node.assembly;

import io.walrus.node.observe.status.OpenFiles;
import io.walrus.wal.WalOptions;

/**
 * Divides the process's limit on open files between the log and the client connections, so that
 * clients cannot take the files that a write needs.
 */
record FileBudget(int logFiles, int connections) {

    /** For the JVM, the metadata, other nodes and the HTTP port. */
    private static final int OTHER_FILES = 256;

    /** The log may exceed its limit by half, or by this much, until its next sync. */
    private static final int LOG_EXCESS_MIN = 256;

    private static final int SHARE_MIN = 16;

    /** The budget of this process, given the option {@code connectionsMax}. */
    static FileBudget of(int connectionsMax) {
        return of(OpenFiles.limit(), connectionsMax);
    }

    /** The log gets what the connections leave, but at least an eighth. */
    static FileBudget of(long limit, int connectionsMax) {
        long spare = limit - OTHER_FILES;
        long left = spare - connectionsMax;
        long wanted = Math.max(spare / 8, Math.min(left / 3 * 2, left - LOG_EXCESS_MIN));
        int log = (int) Math.max(SHARE_MIN, Math.min(WalOptions.OPEN_FILES_MAX_DEFAULT, wanted));
        long sockets = Math.max(SHARE_MIN, spare - log - Math.max(LOG_EXCESS_MIN, log / 2));
        return new FileBudget(log, (int) Math.min(connectionsMax, sockets));
    }
}
