package io.walrus.node.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.Replicas;
import io.walrus.node.storage.DurableQuorum;
import io.walrus.node.storage.ReplicaFeed;
import io.walrus.node.storage.SegmentCopy;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.StoredTopic;
import io.walrus.protocol.ErrorCode;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** The replicas of this node and of the segments that it leads. Any thread; nothing blocks. */
public final class Replication implements Replicas {

    private static final System.Logger LOG = System.getLogger(Replication.class.getName());

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final Supplier<Set<Integer>> liveNodes;
    private final LongSupplier clockNanos;
    private final ReplicaLinks links;
    private final SegmentCopier copier;
    private final ReplicaRequests requests;
    private final ReplicaRepair repair;
    private final DamagedReplicas damaged;
    private final Decommission decommission;
    private final Map<StoredSegment, ReplicaSet> open = new ConcurrentHashMap<>();
    private final Set<StoredSegment> recovering = ConcurrentHashMap.newKeySet();

    private volatile boolean isStopped;

    /** Topics with a segment whose count could not be found yet. */
    private final Set<String> unrecovered = ConcurrentHashMap.newKeySet();

    public Replication(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            PeerLinks peers,
            Supplier<Set<Integer>> liveNodes,
            LongSupplier clockNanos) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.liveNodes = liveNodes;
        this.clockNanos = clockNanos;
        this.links = new ReplicaLinks(self.nodeId(), metadata, peers);
        this.copier = new SegmentCopier(store, links);
        this.requests = new ReplicaRequests(self, metadata, store, copier);
        this.repair = new ReplicaRepair(self, metadata, store, copier, liveNodes, clockNanos);
        this.damaged = new DamagedReplicas(self, metadata, store, copier, links);
        this.decommission = new Decommission(self, metadata, links, liveNodes);
        links.answerHere(requests::answer);
    }

    /** Periodically: copies segments that have too few replicas. */
    void monitor() {
        repair.monitor();
    }

    /** Copies to others what they need before this node may leave; goes on where it was. */
    public CompletionStage<Void> copyToOthers() {
        return decommission.begin();
    }

    /** How many segments have to be copied before this node may leave. */
    public long toCopy() {
        return decommission.left();
    }

    /** The segments that are being copied to this node. */
    public List<SegmentCopy> copying() {
        return copier.running();
    }

    /** The followers that lag in an open segment; empty unless this node leads it. */
    public List<Integer> lagging(StoredSegment segment) {
        ReplicaSet set = open.get(segment);
        return set == null ? List.of() : set.lagging();
    }

    /** This node cannot read a part of its copy of a segment. */
    public void replaceDamaged(StoredSegment segment) {
        damaged.replace(segment);
    }

    /** Answers what other nodes ask about the replicas here. */
    public ReplicaRequests requests() {
        return requests;
    }

    @Override
    public ReplicaFeed open(StoredSegment segment, SegmentMetadata known, DurableQuorum quorum) {
        return known.isReplicated()
                ? open.computeIfAbsent(
                        segment,
                        one ->
                                new ReplicaSet(
                                        self.nodeId(),
                                        one,
                                        known,
                                        quorum,
                                        store.replicas(),
                                        links,
                                        clockNanos))
                : ReplicaFeed.NONE;
    }

    /** The segments that this node leads and others have too. */
    Collection<Map.Entry<StoredSegment, ReplicaSet>> open() {
        return open.entrySet();
    }

    @Override
    public CompletionStage<List<Replica>> seal(
            StoredSegment segment, SegmentMetadata known, long count) {
        ClusterMetadata view = metadata.view();
        int needed = Math.min(known.ackQuorum(), view.nodes().size());
        var live = new HashSet<Integer>(liveNodes.get());
        live.add(self.nodeId());
        List<Replica> targets = SealTargets.of(view, known.replicas(), live, needed);
        return SealQuorum.of(
                links,
                segment,
                count,
                self.nodeId(),
                targets,
                SealTargets.spares(view, targets, live),
                needed);
    }

    /** Sends nothing more to anybody; what waits for a replica fails. */
    public void stop() {
        isStopped = true;
        List.copyOf(open.keySet()).forEach(this::close);
    }

    @Override
    public void close(StoredSegment segment) {
        ReplicaSet set = open.remove(segment);
        if (set != null) {
            set.close();
        }
    }

    /** Done by the leader of the topic; where it has none, by the live node with the lowest id. */
    @Override
    public void recover(TopicMetadata topic) {
        boolean isOurs =
                topic.openSegment()
                        .map(last -> last.leaderNode() == self.nodeId())
                        .orElseGet(
                                () ->
                                        liveNodes.get().stream().min(Integer::compare).orElse(0)
                                                == self.nodeId());
        if (!isOurs || isStopped) {
            return;
        }
        for (SegmentMetadata segment : topic.segments()) {
            if (segment.isReplicated() && segment.state() == SegmentState.SEALING) {
                recover(topic, segment);
            }
        }
    }

    private void recover(TopicMetadata topic, SegmentMetadata segment) {
        StoredSegment stored = StoredSegment.of(topic, segment.number());
        if (segment.isLost(metadata.view()) || !recovering.add(stored)) {
            return;
        }
        new RecoveryRun(metadata, links, liveNodes, topic, segment)
                .begin()
                .whenComplete(
                        (outcome, failure) -> {
                            recovering.remove(stored);
                            if (failure != null || !outcome.isApplied()) {
                                unrecovered.add(topic.name());
                                LOG.log(
                                        System.Logger.Level.WARNING,
                                        "the count of {0} is not known yet, it is asked for again: {1}",
                                        stored,
                                        failure == null ? outcome : Refusals.of(failure).message());
                            }
                        });
    }

    /** Asks again for the counts that could not be found. */
    void retry() {
        for (String topic : List.copyOf(unrecovered)) {
            unrecovered.remove(topic);
            metadata.view().topic(topic).ifPresent(this::recover);
        }
    }

    @Override
    public CompletionStage<CursorPosition> cursor(StoredTopic topic, int segment) {
        return usesTerms() ? store.cursor(topic, segment) : store.cursor(topic);
    }

    /**
     * Has a place of the shared cursor stored, here and by enough other replicas. The metadata may
     * name this node as the leader before it has begun to lead, and after it has ended: then nobody
     * else would have the place, and what is handed out would be handed out again.
     */
    public CompletionStage<Void> moveCursor(StoredTopic topic, int segment, CursorPosition place) {
        ReplicaSet others = open.get(topic.segment(segment));
        if (others != null) {
            return store.replicas()
                    .moveCursor(topic.segment(segment), place)
                    .thenCombine(others.moveCursor(place), (here, there) -> null);
        }
        if (isReplicated(topic.segment(segment))) {
            return CompletableFuture.failedStage(
                    new RefusedException(
                            ErrorCode.NO_LEADER,
                            "node %d does not lead segment %d of %s yet, or no more; try again"
                                    .formatted(self.nodeId(), segment, topic)));
        }
        return usesTerms()
                ? store.moveCursor(topic, segment, place)
                : store.moveCursor(topic, place);
    }

    private boolean isReplicated(StoredSegment segment) {
        return metadata.view()
                .segment(segment.id())
                .filter(SegmentMetadata::isReplicated)
                .isPresent();
    }

    private boolean usesTerms() {
        return metadata.view().featureLevel() >= FeatureLevel.REPLICAS;
    }
}
