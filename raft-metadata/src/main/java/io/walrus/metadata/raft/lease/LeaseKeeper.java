package io.walrus.metadata.raft.lease;

import io.walrus.metadata.lease.LateHeartbeats;
import io.walrus.metadata.lease.LeaseTerms;
import io.walrus.metadata.lease.Standstill;
import io.walrus.metadata.raft.replication.PublishedView;
import io.walrus.metadata.raft.transport.PortMessages;
import java.util.function.LongSupplier;

/**
 * The holder's side of this node's lease: asks the leader again and again, and knows until when it
 * may write.
 *
 * <p>Runs on the owning thread; the deadline is for everybody. The deadline counts from the moment
 * the heartbeat was <em>sent</em>, and only once this node's view has everything the leader had
 * when it granted: a view that still shows a segment as this node's, after it was given away, never
 * meets a lease that is newer.
 */
public final class LeaseKeeper {
    private static final System.Logger LOG = System.getLogger(LeaseKeeper.class.getName());

    private final LeaseTerms terms;
    private final LongSupplier clock;
    private final PublishedView published;
    private volatile long deadlineNanos;
    private volatile PortMessages.GroupStatus standing = PortMessages.GroupStatus.UNKNOWN;
    private final Standstill standstill = new Standstill();
    private final LateHeartbeats late = new LateHeartbeats();

    /** When the heartbeat was sent whose answer is in {@link #standing}. */
    private long standingSentNanos;

    private long requiredVersion;
    private boolean wasAnswered;
    private boolean isStuck;
    private boolean stopped;

    public LeaseKeeper(LeaseTerms terms, LongSupplier clock, PublishedView published) {
        this.terms = terms;
        this.clock = clock;
        this.published = published;
        this.deadlineNanos = clock.getAsLong();
    }

    /** Any thread. */
    public long deadlineNanos() {
        return deadlineNanos;
    }

    /** How the cluster stood at the last answer; any thread. */
    public PortMessages.GroupStatus standing() {
        return standing;
    }

    /** The leader's answer to the heartbeat that was sent at that time. */
    void answered(long sentNanos, PortMessages.HeartbeatReply reply) {
        // A former leader's answer can arrive after that of its successor.
        if (!wasAnswered || sentNanos - standingSentNanos >= 0) {
            standing = ShortStanding.merge(standing, reply.standing());
            standingSentNanos = sentNanos;
        }
        wasAnswered = true;
        ended(sentNanos);
        if (reply.granted()) {
            requiredVersion = reply.requiredVersion();
            long granted = terms.holderDeadlineNanos(sentNanos);
            published.whenVersion(reply.requiredVersion(), () -> extend(granted));
        }
    }

    /** Records the end of the heartbeat that was sent at that time, with or without an answer. */
    void ended(long sentNanos) {
        boolean wereTooMany = late.areTooMany();
        late.ended(terms.holderDeadlineNanos(sentNanos), clock.getAsLong());
        if (late.areTooMany() && !wereTooMany) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "The metadata leader does not answer in time, so this node gives up its lease"
                            + " until it does. Check the network between their Raft ports");
        }
    }

    /**
     * Returns whether the next heartbeat should ask for a lease. A node whose view is stuck, or
     * whose heartbeats are late, cannot use one, and asking for it would keep other nodes from
     * taking over its segments. Call it once per heartbeat period.
     */
    boolean wantsLease() {
        return keepsUp() && !late.areTooMany();
    }

    private boolean keepsUp() {
        if (!wasAnswered) {
            // During an election or a partition, the view cannot advance even on a good disk.
            return !isStuck;
        }
        wasAnswered = false;
        boolean wasStuck = isStuck;
        isStuck = standstill.tick(published.view().version(), requiredVersion);
        if (isStuck && !wasStuck) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "This node cannot keep up with the metadata, so it gives up its lease until it"
                            + " can. Check whether its disk is full or does not respond, or whether it"
                            + " has run out of file descriptors");
        }
        return !isStuck;
    }

    /** No lease from now on, for good. */
    public void stop() {
        stopped = true;
        deadlineNanos = clock.getAsLong();
    }

    private void extend(long granted) {
        boolean isLater = LeaseTerms.isReached(deadlineNanos, granted);
        if (isLater && !stopped) {
            deadlineNanos = granted;
        }
    }
}
