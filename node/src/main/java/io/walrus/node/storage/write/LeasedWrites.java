package io.walrus.node.storage.write;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseGate;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.metadata.lease.LeaseVerdict;
import io.walrus.node.task.Scheduler;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Lets a node write the segments that it leads, while its lease lasts.
 *
 * @param deadlineNanos when the lease ends, by {@code clock}
 */
public record LeasedWrites(
        Supplier<LeaseHolder> holder,
        Supplier<ClusterMetadata> view,
        LongSupplier deadlineNanos,
        Scheduler clock)
        implements WriteGate {

    @Override
    public boolean mayWrite(SegmentId segment, long epoch) {
        return lease(segment) instanceof LeaseVerdict.Held held && held.epoch() == epoch;
    }

    @Override
    public boolean isLate(SegmentId segment, long epoch) {
        return lease(segment) instanceof LeaseVerdict.Expired late && late.epoch() == epoch;
    }

    @Override
    public SegmentLimits limitsOf(SegmentId segment) {
        return view.get().topic(segment.topic()).map(SegmentLimits::of).orElse(SegmentLimits.NONE);
    }

    @Override
    public OptionalLong baseOffsetOf(SegmentId segment) {
        return view.get()
                .segment(segment)
                .map(SegmentMetadata::baseOffset)
                .orElse(OptionalLong.empty());
    }

    @Override
    public int partitionCountOf(SegmentId segment) {
        return view.get().topic(segment.topic()).map(TopicMetadata::partitions).orElse(1);
    }

    @Override
    public boolean marksKafkaProducers() {
        return view.get().featureLevel() >= FeatureLevel.SAFEGUARDS;
    }

    /** The deadline is read before the view, so that an old view never meets a newer lease. */
    private LeaseVerdict lease(SegmentId segment) {
        long deadline = deadlineNanos.getAsLong();
        return LeaseGate.check(view.get(), segment, holder.get(), deadline, clock.nanoTime());
    }
}
