package io.walrus.wal.commit;

import io.walrus.wal.stream.PendingCommit;
import io.walrus.wal.thread.SpinGate;
import java.time.Duration;
import java.util.function.LongConsumer;

/**
 * Delays a group commit so that more appends share its sync. A few threads that append in a loop
 * come back within microseconds of their acknowledgement, and a sync costs the same for all of them
 * as for one. Without a delay they split into two groups, each waiting for the sync of the other.
 * The delay is shorter than a sync, and there is none if the threads did not come back before, or
 * if there are so many that waking them takes as long.
 *
 * <p>On a slow disk, it also waits for the rest of a burst, such as a request for many partitions.
 * Otherwise, the first append would get a sync of its own, and the request would wait for two.
 *
 * <p>PostgreSQL ({@code commit_delay}) and MySQL ({@code binlog_group_commit_sync_delay}) have
 * settings for this; here it is derived from the last syncs and groups. Called by the thread that
 * commits, except for {@link #awaitFirst} and {@link #spinFor}, which share only volatile state
 * with it.
 */
final class CommitDelay {

    /** With more, waking them one by one gives the next group the time to gather. */
    private static final int THREADS_MAX = 16;

    /** A faster sync is not worth waiting for anybody. */
    private static final long GATHERED_SYNC_NANOS_MIN = 30_000;

    private static final long WAIT_NANOS_MAX = 1_000_000;

    /** With fewer threads, spinning gains little. */
    private static final int SPINNING_THREADS_MIN = 3;

    /**
     * How often a thread yields before it sleeps if many are waiting. One turn of all others takes
     * about as long as a fast sync, and a wake-up costs more than two turns. A third yield gained
     * nothing.
     */
    private static final int YIELDS = 2;

    private static final int SKIPPED_GROUPS_MAX = 255;

    /**
     * An appender that comes back sooner than this would spend much of its time on waking the
     * committer.
     */
    private static final long SHORT_PAUSE_NANOS = 150_000;

    /** The system cannot sleep for a small enough fraction of a faster sync. */
    private static final long BURST_SYNC_NANOS_MIN = 1_000_000;

    /** A burst has ended once nothing has arrived for this fraction of a sync. */
    private static final int BURST_GAPS_PER_SYNC = 32;

    private static final int BURST_GAPS_MAX = 8;

    private final SpinGate gate;
    private final CommitQueue queue;
    private final long spinNanosMax;
    private long syncNanos;
    private int waitingBefore;
    private int expected;
    private int waitedFor;
    private int skipped;
    private int toSkip;
    private boolean wasPauseShort;

    /** Whether commits have overlapped since the committer last woke up. */
    private boolean expectsBurst;

    private volatile int appenders;
    private volatile long spinNanos;
    private volatile int yields;

    /**
     * @param spin the longest that a thread may stay awake
     */
    CommitDelay(CommitQueue queue, Duration spin, SpinGate gate) {
        this.gate = gate;
        this.queue = queue;
        this.spinNanosMax = spin.toNanos();
    }

    /**
     * A group was made durable; its threads are woken next.
     *
     * @param nanos what that took
     * @param threads how many wait for it
     */
    void synced(long nanos, int threads) {
        syncNanos += (nanos - syncNanos) / 8;
        waitingBefore = queue.depth();
        expectsBurst |= waitingBefore > 0;
        expected = waitingBefore + threads;
        appenders = expected;
        boolean fast = 2 * syncNanos <= spinNanosMax;
        boolean few = SPINNING_THREADS_MIN <= expected && expected <= THREADS_MAX;
        boolean many = spinNanosMax > 0 && expected > THREADS_MAX;
        stayAwake(fast && few ? 2 * syncNanos : 0, many ? YIELDS : 0);
    }

    private void stayAwake(long nanos, int turns) {
        if (nanos != spinNanos) {
            spinNanos = nanos;
        }
        if (turns != yields) {
            yields = turns;
        }
    }

    /** Waits for the threads of the last group if they are expected to append again. */
    void await() {
        int goal = goal();
        if (goal > 0) {
            gathered(queue.gather(goal, Math.min(syncNanos, WAIT_NANOS_MAX)));
        }
    }

    /**
     * Waits until the queue has something, at most so long; awake at first if the last wait was
     * short.
     */
    void awaitFirst(long nanos) {
        long began = gate.nanoTime();
        long awakeNanos = Math.min(spinNanosMax, SHORT_PAUSE_NANOS);
        long now = began;
        while (wasPauseShort
                && queue.depth() == 0
                && now - began < awakeNanos
                && gate.isOpen(now)) {
            now = gate.giveWay(now, appenders);
        }
        queue.sleep(nanos);
        wasPauseShort = gate.nanoTime() - began < awakeNanos;
    }

    /** Waits for the rest of a burst, if one has ended {@link #awaitFirst}. */
    void awaitBurst() {
        if (queue.depth() > 0) {
            awaitBurst(gapNanos -> queue.gather(Integer.MAX_VALUE, gapNanos));
        }
    }

    /** Pauses while the queue grows, for up to a quarter of a sync. A lone appender never waits. */
    void awaitBurst(LongConsumer pause) {
        if (expectsBurst && syncNanos >= BURST_SYNC_NANOS_MIN) {
            long gapNanos = Math.min(syncNanos / BURST_GAPS_PER_SYNC, WAIT_NANOS_MAX);
            long deadline = gate.nanoTime() + BURST_GAPS_MAX * gapNanos;
            int before;
            do {
                before = queue.depth();
                pause.accept(gapNanos);
            } while (queue.depth() > before && gate.nanoTime() - deadline < 0);
        }
        expectsBurst = queue.depth() > 1;
    }

    /** Keeps an appender awake while its commit is likely to be settled soon. Any thread. */
    void spinFor(PendingCommit pending) {
        long nanos = spinNanos();
        int turns = yields();
        long began = gate.nanoTime();
        long now = began;
        while (!pending.isSettled() && (now - began < nanos || turns > 0) && gate.isOpen(now)) {
            now = gate.giveWay(now, appenders);
            turns--;
        }
    }

    /** The expected size of the next group; 0 for no delay. Called once for each group. */
    int goal() {
        int goal = expected;
        expected = 0;
        boolean worthIt =
                goal > Math.max(1, waitingBefore)
                        && goal <= THREADS_MAX
                        && syncNanos >= GATHERED_SYNC_NANOS_MIN;
        if (worthIt && toSkip > 0) {
            toSkip--;
            worthIt = false;
        }
        waitedFor = goal - waitingBefore;
        return worthIt ? goal : 0;
    }

    /**
     * The size of the group after the delay. If a quarter of the expected threads is missing, more
     * and more groups go without a delay.
     */
    void gathered(int count) {
        boolean cameBack = 4 * (count - waitingBefore) >= 3 * waitedFor;
        skipped = cameBack ? 0 : Math.min(SKIPPED_GROUPS_MAX, 2 * skipped + 1);
        toSkip = skipped;
    }

    /**
     * How long a thread that waits for its sync spins, yielding to others; a wake-up takes as long
     * as a fast sync. Any thread.
     */
    long spinNanos() {
        return spinNanos;
    }

    /** How often it yields before it sleeps. Any thread. */
    int yields() {
        return yields;
    }
}
