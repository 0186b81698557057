package io.walrus.node.storage.engine;

import io.walrus.node.task.SerialTask;
import io.walrus.wal.WalException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Syncs in the background after so many bytes, for a log that syncs nothing by itself. Sealing a
 * segment needs all of it on the disk, and without this a rollover would wait for a whole segment.
 */
public final class GradualSync {

    private static final long BYTES = 32 << 20;

    private final Runnable sync;

    private final AtomicLong unsynced = new AtomicLong();
    private final SerialTask syncing;

    public GradualSync(Runnable sync, Executor workers) {
        this.sync = sync;
        this.syncing = new SerialTask(() -> CompletableFuture.runAsync(this::run, workers));
    }

    /** So much was written; any thread, returns at once. */
    public void written(long bytes) {
        if (unsynced.addAndGet(bytes) >= BYTES) {
            unsynced.set(0);
            syncing.request();
        }
    }

    private void run() {
        try {
            sync.run();
        } catch (WalException closedOrFailed) {
            // A failed log tells every append.
        }
    }
}
