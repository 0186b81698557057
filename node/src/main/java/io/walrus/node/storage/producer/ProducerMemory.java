package io.walrus.node.storage.producer;

import io.walrus.node.task.StateMemory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * A node's budget for the state of idempotent producers.
 *
 * <p>Two thirds are for <em>essential</em> state, without which a resent append would be stored
 * again: the checkpoints, and the last batches of each producer on its leader. That state shrinks
 * only slowly, so its owners ask {@link #isShort} and {@link #isFull} before they add to it.
 *
 * <p>One third is for <em>reclaimable</em> state, which the log has too. When that share is
 * exceeded, the largest holders give theirs up: a follower drops its table, and a leader ends its
 * segment.
 *
 * <p>Thread-safe. The lock guards the accounts and all changes of the sums.
 */
public final class ProducerMemory {

    /** Below the ratio at which operators are warned, so that the node helps itself first. */
    private static final double SHORT_RATIO = 0.6;

    /** A follower's table may never be needed, while a rollover always costs a segment. */
    private static final int FOLLOWER_WEIGHT = 16;

    /** A run can take this many times its encoded size on its leader. */
    private static final int DECODED_FACTOR = 12;

    /** Reclaimable state is counted in these steps, so that few appends take the lock. */
    private static final long STEP_BYTES = 256;

    private final Set<Account> holders = new LinkedHashSet<>();
    private volatile StateMemory share = StateMemory.unlimited();
    private volatile long essentialBytes;
    private volatile long reclaimableBytes;

    /** What one owner holds. */
    public final class Account {
        private final int weight;
        private final Runnable reclaim;
        private volatile long essential;
        private volatile long reclaimable;
        private boolean isClosed;

        private Account(int weight, Runnable reclaim) {
            this.weight = weight;
            this.reclaim = reclaim;
        }

        /** Records the owner's sizes in bytes, and may reclaim the state of any owner. */
        public void resize(long essentialNow, long reclaimableNow) {
            long rounded = reclaimableNow / STEP_BYTES * STEP_BYTES;
            if (essentialNow != essential || rounded != reclaimable) {
                set(this, essentialNow, rounded);
                closeLargest().forEach(closed -> closed.reclaim.run());
            }
        }

        /** Releases everything, and ignores later sizes. Idempotent. */
        public void close() {
            synchronized (ProducerMemory.this) {
                set(this, 0, 0);
                isClosed = true;
            }
        }
    }

    /** Takes the limit from this share, and counts the state there. */
    public synchronized void chargeTo(StateMemory other) {
        share.add(-chargedBytes());
        share = other;
        share.add(chargedBytes());
    }

    /** Opens an account for state that is all essential. */
    public Account newAccount() {
        return new Account(0, () -> {});
    }

    /** Opens the account of a leader's table. Any thread may run the action; it must not block. */
    public Account newLeaderAccount(Runnable endSegment) {
        return new Account(1, endSegment);
    }

    /** Likewise, for a follower's table, or for another one that is as cheap to drop. */
    public Account newFollowerAccount(Runnable dropTable) {
        return new Account(FOLLOWER_WEIGHT, dropTable);
    }

    public long usedBytes() {
        return essentialBytes + reclaimableBytes;
    }

    /** The use of the share for essential state, which alone can stop a client. */
    public double usedRatio() {
        return (double) essentialBytes / essentialBytesMax();
    }

    public boolean isShort() {
        return usedRatio() >= SHORT_RATIO;
    }

    public boolean isFull() {
        return essentialBytes >= essentialBytesMax();
    }

    /** The essential state that each partition may have even if others have filled the budget. */
    public long guaranteedBytes(int partitions) {
        return essentialBytesMax() / 4 / Math.max(1, partitions);
    }

    /** The space that a new checkpoint may use for runs beyond each producer's last five. */
    public long extraRunBytesMax(int partitions) {
        long plentifulBytes = (long) (SHORT_RATIO * essentialBytesMax()) - essentialBytes;
        return Math.max(guaranteedBytes(partitions), plentifulBytes) / DECODED_FACTOR;
    }

    /** Essential state also claims the reclaimable third that goes with it. */
    private long chargedBytes() {
        return essentialBytes + Math.max(essentialBytes / 2, reclaimableBytes);
    }

    private long essentialBytesMax() {
        return 2 * reclaimableBytesMax();
    }

    private long reclaimableBytesMax() {
        return share.limitBytes() / 3;
    }

    private synchronized void set(Account account, long essential, long reclaimable) {
        if (account.isClosed) {
            return;
        }
        long chargedBefore = chargedBytes();
        essentialBytes += essential - account.essential;
        reclaimableBytes += reclaimable - account.reclaimable;
        share.add(chargedBytes() - chargedBefore);
        account.essential = essential;
        account.reclaimable = reclaimable;
        if (reclaimable > 0) {
            holders.add(account);
        } else {
            holders.remove(account);
        }
    }

    /** Frees a little more than necessary, so that the accounts are rarely sorted. */
    private synchronized List<Account> closeLargest() {
        if (reclaimableBytes <= reclaimableBytesMax()) {
            return List.of();
        }
        var largest = new ArrayList<>(holders);
        largest.sort(Comparator.comparingLong(account -> -account.weight * account.reclaimable));
        int count = 0;
        while (reclaimableBytes > reclaimableBytesMax() / 32 * 31) {
            largest.get(count++).close();
        }
        return largest.subList(0, count);
    }
}
