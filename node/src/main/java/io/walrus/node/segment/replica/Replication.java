package io.walrus.node.segment.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.Replicas;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.copy.SegmentCopy;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.write.DurableQuorum;
import io.walrus.node.storage.write.ReplicaFeed;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.PendingSets;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stalls;
import io.walrus.protocol.ErrorCode;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The replicas of this node and of the segments that it leads. Any thread; nothing blocks. */
public final class Replication implements Replicas, MaintainedPart {

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final Supplier<Set<Integer>> liveNodes;
    private final PeerLinks peers;

    private final MemoryBudget budget;
    private final ReplicaLinks links;
    private final SegmentCopier copier;
    private final ReplicaRequests requests;
    private final ReplicaRepair repair;
    private final DamagedReplicas damaged;
    private final ReplicaComparison comparison;
    private final UnsureReplicas unsure;
    private final Decommission decommission;
    private final Map<StoredSegment, ReplicaSet> open = new ConcurrentHashMap<>();
    private final Recoveries recoveries;

    /** The open segments whose followers may owe a reply. Only these can stall. */
    private final Set<StoredSegment> busy = ConcurrentHashMap.newKeySet();

    private volatile Runnable whenBusy = () -> {};

    public Replication(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            PeerLinks peers,
            Supplier<Set<Integer>> liveNodes,
            Scheduler scheduler,
            Stalls stalls,
            MemoryBudget budget) {
        this.budget = budget;
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.liveNodes = liveNodes;
        this.peers = peers;

        this.links =
                new ReplicaLinks(
                        self.nodeId(),
                        metadata,
                        scheduler,
                        (node, command) -> peers.replicate(node, command),
                        new BulkSender(
                                metadata,
                                (node, command) -> peers.askReplica(node, command),
                                (node, verb, requests) -> peers.askReplicas(node, verb, requests)));
        this.copier = new SegmentCopier(store, links);
        this.requests = new ReplicaRequests(self, metadata, store, copier, scheduler);
        this.repair =
                new ReplicaRepair(self, metadata, store, copier, liveNodes, scheduler, stalls);
        this.recoveries = new Recoveries(metadata, links, store, liveNodes, stalls);
        var spares = new SpareCopies(metadata, links, liveNodes, stalls);
        this.damaged = new DamagedReplicas(self, metadata, store, copier, spares, stalls);
        this.unsure = new UnsureReplicas(self, metadata, store, this::askToRoll, liveNodes);
        this.comparison = new ReplicaComparison(self, metadata, store, links, damaged::replace);
        this.decommission = new Decommission(self, metadata, spares);
        links.answerHere(requests);
    }

    /** Learns how long a follower took to answer each write. It must not block. */
    public interface WriteTimer {
        void answered(int node, long storedBytes, long nanos);
    }

    public void timeWritesBy(WriteTimer timer) {
        links.timeWritesBy(timer);
    }

    SegmentCopier copier() {
        return copier;
    }

    ReplicaRepair repair() {
        return repair;
    }

    /** The part that ends this node's doubt after it may have lost its newest writes. */
    public MaintainedPart unsureReplicas() {
        return unsure;
    }

    /** Recovers, replaces and copies those segments of the topics that need it. */
    void examine(ClusterMetadata view, Collection<TopicMetadata> topics) {
        topics.forEach(damaged::examine);
        recoveries.add(topics);
        repair.examine(view, topics);
    }

    /** Periodically: retries the replacement of damaged copies, and deletes surplus ones. */
    @Override
    public void monitor() {
        damaged.monitor();
        repair.monitor();
        recoveries.monitor();
    }

    /** Whether a node has not answered its last request, and is not live either. */
    public boolean isDown(int node) {
        return links.isSilent(node) && !liveNodes.get().contains(node);
    }

    /** Moves the recovery of a topic to the front of the queue, because a client waits for it. */
    public void hurry(String topic) {
        recoveries.hurry(topic);
    }

    /**
     * Copies a generation that this node has finished to the nodes that will hold it; see {@link
     * GenerationQuorum}. It fails with a {@link RefusedException} if no majority of the topic's
     * replicas can store it, or if its pass has ended.
     *
     * @param count the number of offsets that it covers
     * @return the replicas to publish, which may not include this node
     */
    public CompletionStage<List<Replica>> replicate(StoredSegment output, long count) {
        var here = new Replica(self.nodeId(), self.storeId());
        return new GenerationQuorum(metadata, links, liveNodes, here, output, count).begin();
    }

    /** Copies to others what they need before this node may leave; goes on where it was. */
    public CompletionStage<Void> copyToOthers() {
        return decommission.begin();
    }

    /** Lists the segments that only that node can recover in full; see {@link AwaitedNode}. */
    public CompletionStage<List<StoredSegment>> recoveriesThatNeed(int node) {
        return new AwaitedNode(links, liveWithSelf(), node).segmentsInNeed();
    }

    /** How many segments have to be copied before this node may leave. */
    public long toCopy() {
        return decommission.left();
    }

    /** The segments that are being copied to this node. */
    public List<SegmentCopy> copying() {
        return copier.running();
    }

    /** The followers that lag in an open segment, if this node leads it or is one of them. */
    public List<Integer> lagging(StoredSegment segment) {
        ReplicaSet set = open.get(segment);
        if (set != null) {
            return set.lagging();
        }
        return unsure.isLagging(segment) ? List.of(self.nodeId()) : List.of();
    }

    /** The open segments for which {@link #lagging} names a follower. */
    public List<StoredSegment> laggingSegments() {
        Stream<StoredSegment> led =
                open.entrySet().stream()
                        .filter(one -> !one.getValue().lagging().isEmpty())
                        .map(Map.Entry::getKey);
        return Stream.concat(led, unsure.lagging().stream()).toList();
    }

    /** The segments of which this node's copy is known to be damaged. */
    List<StoredSegment> damaged() {
        return store.replicas().damaged();
    }

    /** Replaces this node's copy of a sealed segment if it is damaged. */
    void replaceDamaged(StoredSegment segment) {
        damaged.replace(segment);
    }

    /** Asks the leader of an open segment to roll it over, and completes with whether it agreed. */
    CompletionStage<Boolean> askToRoll(StoredSegment segment, int leader) {
        StoredTopic topic = segment.topic();
        return metadata.view()
                .node(leader)
                .map(node -> peers.roll(node, topic.name(), topic.id(), segment.number()))
                .orElseGet(() -> CompletableFuture.completedStage(false));
    }

    /** Compares the replicas of this node with the others. */
    public ReplicaComparison comparison() {
        return comparison;
    }

    /** Lets this node share the compression of sealed segments with their other replicas. */
    public PackingPeers packingPeers() {
        return new PackingPeers(store, links, copier.pieces(), liveNodes);
    }

    /** Answers what other nodes ask about the replicas here. */
    public ReplicaRequests requests() {
        return requests;
    }

    @Override
    public ReplicaFeed open(StoredSegment segment, SegmentMetadata known, DurableQuorum quorum) {
        if (!known.isReplicated()) {
            return ReplicaFeed.NONE;
        }
        ReplicaSet set =
                open.computeIfAbsent(
                        segment,
                        one ->
                                new ReplicaSet(
                                        self.nodeId(),
                                        one,
                                        known,
                                        quorum,
                                        store.replicas(),
                                        links,
                                        budget));
        watch(segment);
        recoveries.onOpened(segment);
        return (offset, entries, appendedAt) -> {
            set.written(offset, entries, appendedAt);
            watch(segment);
        };
    }

    /** The followers of a segment; empty unless this node writes it. */
    Optional<ReplicaSet> followers(StoredSegment segment) {
        return Optional.ofNullable(open.get(segment));
    }

    /** Sets the listener that is called after {@link #watch}. It must not block. */
    void whenBusy(Runnable listener) {
        whenBusy = listener;
    }

    /** Adds a segment to the next result of {@link #takeBusy}. */
    void watch(StoredSegment segment) {
        if (!busy.contains(segment) && busy.add(segment)) {
            whenBusy.run();
        }
    }

    /** Checks a node's copies of the segments that this node writes. */
    void onRestart(Replica follower) {
        open.values().forEach(set -> set.onRestart(follower));
    }

    void watchAll() {
        open.keySet().forEach(this::watch);
    }

    /** Returns the segments that were opened, written or watched since the last call. */
    List<StoredSegment> takeBusy() {
        return PendingSets.takeAll(busy);
    }

    @Override
    public CompletionStage<List<Replica>> seal(
            StoredSegment segment, SegmentMetadata known, long count, Stalls.Work work) {
        Optional.ofNullable(open.get(segment)).ifPresent(ReplicaSet::expectRefusals);
        SealQuorum.Targets targets =
                SealTargets.withSpares(metadata::view, known, known.replicas(), this::liveWithSelf);
        return SealQuorum.of(links, segment, known.state(), count, self.nodeId(), targets, work);
    }

    private Set<Integer> liveWithSelf() {
        var live = new HashSet<Integer>(liveNodes.get());
        live.add(self.nodeId());
        return live;
    }

    /** Sends nothing more to anybody; what waits for a replica fails. */
    @Override
    public void stop() {
        recoveries.stop();
        repair.stop();
        List.copyOf(open.keySet()).forEach(this::close);
    }

    @Override
    public void close(StoredSegment segment) {
        ReplicaSet set = open.remove(segment);
        if (set != null) {
            set.close();
        }
    }

    @Override
    public void recover(Collection<TopicMetadata> topics) {
        recoveries.add(topics);
    }

    @Override
    public CompletionStage<CursorPosition> cursor(StoredTopic topic, int segment) {
        return usesTerms()
                ? store.cursors().position(topic, segment)
                : store.cursors().position(topic);
    }

    /**
     * Has a place of the shared cursor stored, here and by enough other replicas. The metadata may
     * name this node as the leader before it has begun to lead, and after it has ended: then nobody
     * else would have the place, and what is handed out would be handed out again.
     */
    public CompletionStage<Void> moveCursor(StoredTopic topic, int segment, CursorPosition place) {
        return store.writers().wasOpened(topic.segment(segment))
                ? moveCursorNow(topic, segment, place)
                : store.writers()
                        .ensureWritable(topic.segment(segment))
                        .thenCompose(open -> moveCursorNow(topic, segment, place));
    }

    private CompletionStage<Void> moveCursorNow(
            StoredTopic topic, int segment, CursorPosition place) {
        ReplicaSet others = open.get(topic.segment(segment));
        if (others != null) {
            CompletionStage<Void> storedHere =
                    store.replicas().moveCursor(topic.segment(segment), place);
            CompletionStage<Void> storedThere = others.moveCursor(place);
            watch(topic.segment(segment));
            return storedHere
                    .<Void, Void>thenCombine(storedThere, (here, there) -> null)
                    .exceptionallyCompose(
                            failure -> CompletableFuture.failedStage(perhapsMoved(topic, failure)));
        }
        if (isReplicated(topic.segment(segment))) {
            return CompletableFuture.failedStage(
                    Reason.NOT_LEADER.refusal(
                            "node %d is not currently the leader of segment %d of %s; try again"
                                    .formatted(self.nodeId(), segment, topic)));
        }
        return usesTerms()
                ? store.cursors().move(topic, segment, place)
                : store.cursors().move(topic, place);
    }

    /** The replicas that did store the position may pass it on to the next leader. */
    private static RefusedException perhapsMoved(StoredTopic topic, Throwable failure) {
        return new RefusedException(
                ErrorCode.UNKNOWN,
                "the shared cursor of %s may have moved, but too few replicas confirmed it: %s"
                        .formatted(topic, Refusals.of(failure).message()));
    }

    private boolean isReplicated(StoredSegment segment) {
        return segment.knownIn(metadata.view()).map(SegmentMetadata::isReplicated).orElse(true);
    }

    private boolean usesTerms() {
        return metadata.view().featureLevel() >= FeatureLevel.REPLICAS;
    }

    long lastSyncMillis() {
        return store.disk().lastSyncMillis();
    }
}
