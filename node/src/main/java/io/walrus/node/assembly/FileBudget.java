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

    private static final int SHARE_MIN = 16;

    /** The budget of this process, given the option {@code connectionsMax}. */
    static FileBudget of(int connectionsMax) {
        return of(OpenFiles.limit(), connectionsMax);
    }

    /** The log gets what the connections leave, but at least an eighth. */
    static FileBudget of(long limit, int connectionsMax) {
        long spare = limit - OTHER_FILES;
        long left = spare - connectionsMax;
        int log = WalOptions.OPEN_FILES_MAX_DEFAULT;
        while (log > Math.max(SHARE_MIN, spare / 8) && WalOptions.openFilesPeak(log) > left) {
            log--;
        }
        long sockets = Math.max(SHARE_MIN, spare - WalOptions.openFilesPeak(log));
        return new FileBudget(log, (int) Math.min(connectionsMax, sockets));
    }
}
