package io.walrus.wal.file;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The syncs of one file that its writer runs itself, because the disk is or was full. The system
 * may report lost pages only once, so their failure must also fail a regular sync that overlaps
 * with them. The monitor is held while one runs.
 */
final class InlineSyncs {
    private final Path path;
    private @Nullable Throwable failure;

    /** Work that may end with a sync. */
    interface Work {
        void run() throws IOException;
    }

    InlineSyncs(Path path) {
        this.path = path;
    }

    synchronized void run(Work work) throws IOException {
        try {
            work.run();
        } catch (IOException | RuntimeException | Error failed) {
            failure = failed;
            throw failed;
        }
    }

    /** Called after each regular sync of the file. */
    synchronized void requireNoFailure() throws IOException {
        if (failure != null) {
            throw new IOException("could not sync " + path + " after a refused write", failure);
        }
    }
}
