package io.walrus.node.segment.retention;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.write.SegmentLimits;
import io.walrus.node.task.Backoff;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.FailingWork;
import io.walrus.node.task.JobOutcomes;
import io.walrus.node.task.JobRunner;
import io.walrus.protocol.ErrorCode;
import java.util.concurrent.CompletionStage;

/**
 * Reports the tiered partitions that this node leads and seals late, because their newest entries
 * then reach the object store late too. It reports them as failing work, which gives a merge time
 * to catch up, and which the health checks of earlier releases know to be no obstacle to a restart.
 */
public final class DelayedSeals extends JobRunner {
    private static final long CHECK_MILLIS = 10_000;

    private final LeaseHolder self;
    private final MetadataService metadata;

    public DelayedSeals(
            LeaseHolder self, MetadataService metadata, FailingWork failing, ClusterClock clock) {
        super(
                new JobOutcomes(failing, clock, "applying the segment age of", "a tiered topic"),
                () -> new Backoff(clock, CHECK_MILLIS, CHECK_MILLIS));
        this.self = self;
        this.metadata = metadata;
    }

    @Override
    protected boolean concerns(String partition) {
        ClusterMetadata view = metadata.view();
        return view.topic(partition)
                .filter(topic -> RetentionPlan.isUploaded(view, topic))
                .filter(topic -> topic.lastSegment().leaderNode() == self.nodeId())
                .filter(topic -> TieredSeal.isDelayed(topic, view.retentionOf(topic)))
                .isPresent();
    }

    @Override
    protected CompletionStage<Long> takeTurn(String partition) {
        ClusterMetadata view = metadata.view();
        if (view.topic(partition).filter(SegmentLimits::hasBacklog).isEmpty()) {
            return Refusals.failed(
                    ErrorCode.AT_LIMIT,
                    "it has reached %s segments, so new entries wait up to an hour for their upload; trim the topic, or raise its segment age to an hour"
                            .formatted(SegmentLimits.RETAINED_MAX));
        }
        String advice =
                view.featureLevel() < FeatureLevel.RESILIENCE
                        ? "check that uploads work, and run 'walrus cluster upgrade' so that local segments are merged"
                        : "check that uploads work, and that all nodes are up and have free space";
        return Refusals.failed(
                ErrorCode.AT_LIMIT,
                "at least %s small segments are not merged yet, so new entries wait up to a day for their upload; %s"
                        .formatted(SegmentLimits.SEGMENTS_MAX, advice));
    }
}
