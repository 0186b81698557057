package io.walrus.node.segment.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeTraits;
import io.walrus.metadata.OperationsCommand;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.task.DiskUsage;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.SerialTask;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Keeps this node's {@link NodeTraits} in the metadata up to date. Nothing is published below
 * {@link FeatureLevel#OPERATIONS}. Thread-safe; nothing blocks.
 */
final class TraitsPublisher {
    private static final System.Logger LOG = System.getLogger(TraitsPublisher.class.getName());

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final String zone;
    private final Supplier<Map<Integer, DiskUsage>> disks;
    private final SerialTask publishing = new SerialTask(this::publish);
    private final FailureLog failures =
            new FailureLog(() -> "publishing the zone and disk state of this node");

    TraitsPublisher(
            LeaseHolder self,
            MetadataService metadata,
            String zone,
            Supplier<Map<Integer, DiskUsage>> disks) {
        this.self = self;
        this.metadata = metadata;
        this.zone = zone;
        this.disks = disks;
    }

    /** Proposes the traits if they have changed. A failure is retried by the next call. */
    void update() {
        publishing.request();
    }

    private CompletionStage<?> publish() {
        ClusterMetadata view = metadata.view();
        NodeTraits known = view.traitsOf(self.nodeId());
        var traits = new NodeTraits(zone, isNearlyFull(known.isNearlyFull()));
        if (traits.equals(known) || view.featureLevel() < FeatureLevel.OPERATIONS) {
            return CompletableFuture.completedStage(null);
        }
        return metadata.propose(
                        new OperationsCommand.SetNodeTraits(
                                self.nodeId(), self.storeId(), self.boot(), traits))
                .thenAccept(
                        outcome -> {
                            if (!outcome.isApplied()) {
                                failures.failed(Rebalancer.causeOf(outcome));
                                return;
                            }
                            failures.succeeded();
                            if (traits.isNearlyFull() != known.isNearlyFull()) {
                                LOG.log(
                                        System.Logger.Level.WARNING,
                                        traits.isNearlyFull()
                                                ? "the disk is nearly full, so new segments avoid this node; free some space, shorten the retention or add a node"
                                                : "the disk has enough free space again, so this node gets new segments");
                            }
                        });
    }

    private boolean isNearlyFull(boolean wasNearlyFull) {
        DiskUsage own = disks.get().get(self.nodeId());
        return own == null ? wasNearlyFull : own.isNearlyFull(wasNearlyFull);
    }
}
