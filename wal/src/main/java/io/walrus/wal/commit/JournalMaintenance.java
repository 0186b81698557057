package io.walrus.wal.commit;

import io.walrus.wal.health.LogHealth;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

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

    /**
     * While the disk has time to spare, a few dirty files are synced in steps that are this many
     * times smaller.
     */
    private static final int SMALL_STEPS = 8;

    /** A small step waits this many times as long as the last one took, so a slow disk gets few. */
    private static final int PAUSE_FACTOR = 40;

    private static final long PAUSE_NANOS_MIN = 50_000_000;

    private final Journal journal;
    private final Syncer syncer;
    private final LogHealth health;
    private final Executor maker;
    private final Flusher flusher;
    private final LongSupplier nanoTime;
    private final AtomicBoolean spareAsked = new AtomicBoolean();
    private final AtomicBoolean checkpointAsked = new AtomicBoolean();
    private final AtomicBoolean syncAsked = new AtomicBoolean();
    private long writtenAtSync;
    private volatile long pauseEndNanos;
    private volatile long syncEveryBytes = SYNCED_AT_ONCE_BYTES;

    public JournalMaintenance(
            Journal journal,
            Syncer syncer,
            LogHealth health,
            Executor maker,
            Flusher flusher,
            LongSupplier nanoTime) {
        this.journal = journal;
        this.syncer = syncer;
        this.health = health;
        this.maker = maker;
        this.flusher = flusher;
        this.nanoTime = nanoTime;
        this.pauseEndNanos = nanoTime.getAsLong() + PAUSE_NANOS_MIN;
    }

    /** Starts what is due. Called by the committer after each group. */
    void look() {
        if (journal.wantsSpare() && spareAsked.compareAndSet(false, true)) {
            maker.execute(this::makeSpare);
        }
        if (journal.wantsCheckpoint() && checkpointAsked.compareAndSet(false, true)) {
            flusher.soon(this::checkpoint);
        }
        long bytes = journal.writtenBytes() - writtenAtSync;
        boolean isSmallStep =
                syncEveryBytes == SYNCED_AT_ONCE_BYTES
                        && bytes >= SYNCED_AT_ONCE_BYTES / SMALL_STEPS
                        && nanoTime.getAsLong() - pauseEndNanos >= 0;
        if ((isSmallStep || bytes >= syncEveryBytes) && syncAsked.compareAndSet(false, true)) {
            writtenAtSync = journal.writtenBytes();
            // The busiest file has only a part of the journal's bytes, and must not miss its turn.
            int bytesMin =
                    isSmallStep ? SYNCED_AT_ONCE_BYTES / SMALL_STEPS / 2 : SYNCED_AT_ONCE_BYTES;
            flusher.soon(() -> syncLarge(bytesMin));
        }
    }

    private void syncLarge(int bytesMin) throws IOException {
        try {
            if (!health.isFailed()) {
                int dirtyFiles = syncer.dirtyFiles();
                journal.scaleFor(dirtyFiles);
                long startNanos = nanoTime.getAsLong();
                syncer.syncLarge(bytesMin);
                long pauseNanos =
                        Math.max(
                                PAUSE_NANOS_MIN,
                                PAUSE_FACTOR * (nanoTime.getAsLong() - startNanos));
                pauseEndNanos += Math.max(0, startNanos + pauseNanos - pauseEndNanos);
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
