package io.walrus.metadata.lease;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;

/** Says whether a holder may write: the one home of the lease check. Pure. */
public final class LeaseGate {
    private LeaseGate() {}

    /**
     * May the holder append to, or still acknowledge in, exactly that segment?
     *
     * @param deadlineNanos the holder's deadline, read together with or before the view
     * @param nowNanos the same monotonic clock, now
     */
    public static LeaseVerdict check(
            ClusterMetadata view,
            SegmentId id,
            LeaseHolder holder,
            long deadlineNanos,
            long nowNanos) {
        SegmentMetadata segment = view.segment(id).orElse(null);
        if (segment == null) {
            return new LeaseVerdict.NoTopic(id.topic());
        }
        if (segment.state() == SegmentState.SEALED) {
            return new LeaseVerdict.Sealed(id);
        }
        if (segment.state() == SegmentState.SEALING) {
            return new LeaseVerdict.Sealing(id);
        }
        if (segment.leaderNode() != holder.nodeId()) {
            return new LeaseVerdict.NotLeader(segment.leaderNode(), id);
        }
        if (!holder.opened(segment)) {
            return new LeaseVerdict.Outlived(id, segment.epoch());
        }
        return LeaseTerms.isReached(deadlineNanos, nowNanos)
                ? new LeaseVerdict.Expired(id, segment.epoch())
                : new LeaseVerdict.Held(id, segment.epoch(), deadlineNanos);
    }
}
