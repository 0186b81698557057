package io.walrus.wal.commit;

import io.walrus.wal.health.LogHealth;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Creates the journal's next file and runs its checkpoints, each on a thread of its own, so that
 * the committer does not run out of files during a checkpoint. A failure fails the log.
 */
public final class JournalMaintenance {

    /** More at once would keep the disk from the appends for longer than a slow sync takes. */
    private static final int SYNCED_AT_ONCE_BYTES = 1 << 20;

    /**
     * The search for large files looks at each dirty one, so with many of them it runs less often.
     */
    private static final long BYTES_PER_FILE = 16 << 10;

    private final Journal journal;
    private final Syncer syncer;
    private final LogHealth health;
    private final Executor maker;
    private final Flusher flusher;
    private final AtomicBoolean spareAsked = new AtomicBoolean();
    private final AtomicBoolean checkpointAsked = new AtomicBoolean();
    private final AtomicBoolean syncAsked = new AtomicBoolean();
    private long writtenAtSync;
    private volatile long syncEveryBytes = SYNCED_AT_ONCE_BYTES;

    public JournalMaintenance(
            Journal journal, Syncer syncer, LogHealth health, Executor maker, Flusher flusher) {
        this.journal = journal;
        this.syncer = syncer;
        this.health = health;
        this.maker = maker;
        this.flusher = flusher;
    }

    /** Starts what is due. Called by the committer after each group. */
    void look() {
        if (journal.wantsSpare() && spareAsked.compareAndSet(false, true)) {
            maker.execute(this::makeSpare);
        }
        if (journal.wantsCheckpoint() && checkpointAsked.compareAndSet(false, true)) {
            flusher.soon(this::checkpoint);
        }
        boolean isMuch = journal.writtenBytes() - writtenAtSync >= syncEveryBytes;
        if (isMuch && syncAsked.compareAndSet(false, true)) {
            writtenAtSync = journal.writtenBytes();
            flusher.soon(this::syncLarge);
        }
    }

    private void syncLarge() throws IOException {
        try {
            if (!health.isFailed()) {
                int dirtyFiles = syncer.dirtyFiles();
                journal.scaleFor(dirtyFiles);
                syncer.syncLarge(SYNCED_AT_ONCE_BYTES);
                syncEveryBytes = Math.max(SYNCED_AT_ONCE_BYTES, dirtyFiles * BYTES_PER_FILE);
            }
        } finally {
            syncAsked.set(false);
        }
    }

    private void makeSpare() {
        try {
            journal.prepareSpare();
        } catch (IOException | RuntimeException | Error failed) {
            health.fail(failed);
        } finally {
            spareAsked.set(false);
        }
    }

    private void checkpoint() throws IOException {
        try {
            journal.checkpoint(syncer);
        } finally {
            checkpointAsked.set(false);
        }
    }
}
