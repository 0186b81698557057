package io.walrus.node.segment;

import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.write.DurableQuorum;
import io.walrus.node.storage.write.SegmentDemand;
import io.walrus.node.storage.write.SegmentLimits;
import io.walrus.node.task.SharedCalls;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/**
 * Opens the writer and the replica set of a segment that this node leads, when the first append or
 * the first move of the shared cursor needs them. Until then, the segment exists only in the
 * metadata.
 *
 * <p>The cluster moves an unused segment to another leader without asking its replicas. Such a
 * segment is therefore opened only after this node's view shows that it is no longer unused.
 * Thread-safe; nothing blocks.
 *
 * <p>An open segment exists only in the metadata until the first append or the first move of the
 * shared cursor needs it ({@code SegmentOpener}). It is marked as unused if it follows a takeover,
 * a drain, a restart, a change in the number of replicas, or an empty segment. The leader must
 * clear that mark ({@link UnusedMarks}), and see the result in its own view, before it writes. A
 * topic's first segment and the successor of a full one start as used, so busy topics do not pay
 * for this Raft write.
 *
 * <p>When the leader of an unused segment must be replaced, {@code BeginSeal} moves the segment: it
 * keeps its number, and gets a new epoch, leader and replicas. Raft orders the two commands, and
 * both state the epoch that they expect, so a segment is moved only if nothing can have been
 * written to it. If the segment is marked as used but its running leader has never opened the
 * writer, that leader seals it as empty, in the metadata only. However many failovers an idle topic
 * goes through, it gains at most two segments. The segments that store the state of groups are
 * never moved, because a coordinator is bound to a segment number.
 */
public final class SegmentOpener implements SegmentDemand {

    private static final System.Logger LOG = System.getLogger(SegmentOpener.class.getName());

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final UnusedMarks marks;
    private final SegmentStore store;
    private final Rollover rollover;
    private final Replicas replicas;
    private final SegmentReconciler reconciler;
    private final Predicate<String> isAwaited;
    private final SharedCalls<StoredSegment, Void> opening = new SharedCalls<>();

    /**
     * @param isAwaited whether requests on this node may be waiting for the recovery of a topic
     */
    public SegmentOpener(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            Rollover rollover,
            Replicas replicas,
            SegmentReconciler reconciler,
            Predicate<String> isAwaited) {
        this.self = self;
        this.metadata = metadata;
        this.marks = new UnusedMarks(metadata);
        this.store = store;
        this.rollover = rollover;
        this.replicas = replicas;
        this.reconciler = reconciler;
        this.isAwaited = isAwaited;
    }

    @Override
    public CompletionStage<Void> open(StoredSegment segment) {
        return opening.run(
                segment,
                () ->
                        use(segment)
                                .thenCompose(used -> store.clock().awaitCheck())
                                .thenCompose(checked -> openWriter(segment)));
    }

    /** Whatever the outcome is, only the view decides whether the writer may be opened. */
    private CompletionStage<?> use(StoredSegment segment) {
        SegmentMetadata known = requireLed(segment);
        if (!known.isUnused()) {
            return CompletableFuture.completedStage(null);
        }
        if (rollover.needsOtherReplicas(known)) {
            // The move waits for the cursor, which may be waiting for this call.
            rollover.start(segment);
            throw Reason.RECOVERING.refusal(segment + " is moving to live nodes; try again");
        }
        return marks.clear(segment.id(), known.epoch());
    }

    private CompletionStage<Void> openWriter(StoredSegment segment) {
        if (store.writers().wasOpened(segment)) {
            return CompletableFuture.completedStage(null);
        }
        SegmentMetadata known = requireLed(segment);
        if (known.isUnused()) {
            throw Reason.RECOVERING.refusal(
                    "the cluster has not opened " + segment + " yet; try again");
        }
        if (segment.topic()
                .knownIn(metadata.view())
                .filter(SegmentLimits::areSuspendedFrom)
                .isPresent()) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "{0} has too many segments, so its segment.bytes and segment.ms have no effect until some are merged or removed",
                    segment.topic().name());
        }
        var quorum = DurableQuorum.of(self.nodeId(), known.replicas(), known.ackQuorum());
        return store.writers()
                .openSegment(segment, known.epoch(), quorum, replicas.open(segment, known, quorum))
                .whenComplete(
                        (done, failure) -> {
                            if (failure != null) {
                                // The next attempt has its own quorum, to which the replicas must
                                // report.
                                replicas.close(segment);
                            }
                            if (led(segment).isEmpty()) {
                                reconciler.openedLate(segment, metadata.view());
                            } else if (failure != null) {
                                // The stream is unusable, or the segment is already being rolled
                                // over.
                                rollover.start(segment);
                            }
                        });
    }

    private SegmentMetadata requireLed(StoredSegment segment) {
        Optional<SegmentMetadata> known = led(segment);
        if (known.isEmpty()) {
            rollover.hurry(segment.topic().name());
            throw Reason.NOT_LEADER.refusal(
                    "node %d is not currently the leader of %s; try again"
                            .formatted(self.nodeId(), segment));
        }
        return known.get();
    }

    private Optional<SegmentMetadata> led(StoredSegment segment) {
        return segment.knownIn(metadata.view())
                .filter(known -> known.state() == SegmentState.OPEN && self.opened(known));
    }

    @Override
    public boolean isAwaited(String topic) {
        return isAwaited.test(topic);
    }

    @Override
    public int ledCount() {
        return reconciler.ledCount();
    }
}
