package io.walrus.wal.commit;

import io.walrus.wal.stream.PendingCommit;
import io.walrus.wal.thread.IdleThread;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets an appender run its own commit while appends come one at a time. No other append could share
 * its sync, so the committer's thread would only add two thread switches. On a busy host, each of
 * them can wait for a whole time slice.
 *
 * <p>The thread that commits holds the <i>baton</i>, which guards the state of the {@link
 * Committer}. The committer's thread starts with it, and releases it only while it waits for work.
 * An appender takes it under its stream's lock and only if the queue is empty, so commits keep
 * their order.
 */
final class LoneCommits {

    /** Fewer single commits in a row may be the ends of bursts, or two appenders out of step. */
    private static final int SINGLE_COMMITS_MIN = 4;

    /** An {@link IdleThread} is not worth blocking for a longer sync. */
    private static final long FAST_SYNC_NANOS_MAX = 1_000_000;

    /** On a busy host, a few syncs in a row can seem slow because they wait for a processor. */
    private static final int SLOW_SYNCS_MAX = 8;

    private final CommitQueue queue;
    private final Consumer<PendingCommit> commit;
    private final Semaphore baton = new Semaphore(0);

    /** The commit whose own thread has the baton. It is not in the queue. */
    private volatile @Nullable PendingCommit kept;

    // The latest groups in a row of each kind, up to the limits above.
    private volatile int singleCommits;
    private volatile int slowSyncs;

    /**
     * @param commit commits and completes a group, and never throws
     */
    LoneCommits(CommitQueue queue, Consumer<PendingCommit> commit) {
        this.queue = queue;
        this.commit = commit;
    }

    /** Lets appenders commit during a wait of the committer's thread. */
    void allowDuring(Runnable wait) {
        baton.release();
        try {
            wait.run();
        } finally {
            baton.acquireUninterruptibly();
        }
    }

    /** Reports a group that took this long to become durable, before it is completed. */
    void committed(PendingCommit oldest, long nanos) {
        // A bare sync writes nothing, so it says nothing about the appenders or the disk.
        if (oldest.stream != null) {
            boolean isSingle = oldest.next == null && queue.depth() == 0;
            singleCommits = isSingle ? Math.min(SINGLE_COMMITS_MIN, singleCommits + 1) : 0;
            slowSyncs = nanos < FAST_SYNC_NANOS_MAX ? 0 : Math.min(SLOW_SYNCS_MAX, slowSyncs + 1);
        }
    }

    /**
     * Returns true if the current thread will run this commit, which then must not be queued. A
     * thread that waits for it must call {@link #runIfKept} next.
     */
    boolean keep(PendingCommit pending) {
        if (singleCommits < SINGLE_COMMITS_MIN) {
            return false;
        }
        if (pending.hasWaiter()) {
            return takeBaton(pending);
        }
        // A batch may be a pipeline of appends, whose next ones should be read during the sync.
        boolean isOneEntry = pending.isQuick() && pending.count == 1;
        IdleThread thread = isOneEntry ? IdleThread.CURRENT.get() : null;
        if (thread == null
                || !thread.isIdle()
                || slowSyncs == SLOW_SYNCS_MAX
                || !takeBaton(pending)) {
            return false;
        }
        thread.runAfterTasks(() -> runIfKept(pending));
        return true;
    }

    private boolean takeBaton(PendingCommit pending) {
        if (!baton.tryAcquire()) {
            return false;
        }
        if (queue.depth() > 0) {
            baton.release();
            return false;
        }
        kept = pending;
        return true;
    }

    /**
     * Runs a commit if {@link #keep} has accepted it. An idle thread adds the commits that have
     * been queued since. A waiting one does not, because their callbacks may need its locks.
     */
    void runIfKept(PendingCommit pending) {
        if (pending.equals(kept)) {
            kept = null;
            try {
                if (!pending.hasWaiter()) {
                    pending.next = queue.takeAll();
                }
                commit.accept(pending);
            } finally {
                baton.release();
            }
        }
    }
}
