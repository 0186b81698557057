package io.walrus.node.routing;

import io.vertx.core.Future;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.append.AppendListener;
import io.walrus.node.append.AppendResult;
import io.walrus.node.append.AppendRouter;
import io.walrus.node.cursor.SegmentHolders;
import io.walrus.node.cursor.SegmentReader;
import io.walrus.node.cursor.SharedCursors;
import io.walrus.node.group.Groups;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.replica.ReplicaMonitor;
import io.walrus.node.replica.Replication;
import io.walrus.node.replica.UnreplicatedSegments;
import io.walrus.node.retention.Readers;
import io.walrus.node.retention.RetentionMonitor;
import io.walrus.node.retention.TopicSizes;
import io.walrus.node.segment.LeadershipTransfer;
import io.walrus.node.segment.RemovedSegments;
import io.walrus.node.segment.Rollover;
import io.walrus.node.segment.SegmentReconciler;
import io.walrus.node.storage.AppendRequest;
import io.walrus.node.storage.SegmentCopy;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.WriteGate;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;

/**
 * Takes requests from connections and sends each to the node that can answer it.
 *
 * <p>Any thread may call; nothing blocks. Each request gets one reply, on any thread. Appends of
 * one caller to one topic keep their order, also across a rollover. A request that another node
 * forwarded is never forwarded again. A request waits for a leader up to the RPC time-out and is
 * then refused with nothing stored.
 */
public final class Router {

    /** An append that its sender retries must be refused long before the sender times out. */
    private static final int SENDER_WAITS_PER_RPC = 4;

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final PeerLinks peers;
    private final RoutingOptions options;
    private final LongSupplier clockNanos;
    private final Replication replication;
    private final ReplicaMonitor replicaMonitor;
    private final UnreplicatedSegments unreplicated;
    private final Rollover rollover;
    private final TopicChanges changes;
    private final TopicLookup lookup;
    private final LeadershipTransfer transfer;
    private final AppendRouter appends;
    private final SharedCursors cursors;
    private final LongPolls longPolls;
    private final RetentionMonitor retention;
    private final RemovedSegments removed;
    private final Groups groups;
    private final RequestHandlers handlers;
    private volatile SegmentReconciler reconciler;

    /**
     * @param self this node's identity towards leases and seals
     * @param gate says whether this node holds the lease of a segment
     * @param liveNodes the nodes that may be given a segment
     * @param clockNanos a monotonic clock
     */
    public Router(
            LeaseHolder self,
            MetadataService metadata,
            SegmentStore store,
            PeerLinks peers,
            WriteGate gate,
            RoutingOptions options,
            Supplier<Set<Integer>> liveNodes,
            LongSupplier clockNanos) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.peers = peers;
        this.options = options;
        this.clockNanos = clockNanos;
        this.appends = new AppendRouter(self, metadata, store, peers, clockNanos);
        var reads = new SegmentReader(self, metadata, store, peers);
        this.replication = new Replication(self, metadata, store, peers, liveNodes, clockNanos);
        this.cursors = new SharedCursors(metadata, replication, gate, reads, options.reads());
        this.rollover = new Rollover(self, metadata, store, cursors, replication, liveNodes);
        this.replicaMonitor =
                new ReplicaMonitor(self, metadata, replication, rollover, liveNodes, clockNanos);
        this.unreplicated = new UnreplicatedSegments(self, metadata, store, rollover);
        this.lookup = new TopicLookup(metadata);
        this.changes = new TopicChanges(metadata, liveNodes, options.topicsMax());
        var watches = new LeaderWatches(this::waitAt, this::wakeConsumers);
        this.longPolls = new LongPolls(self, metadata, store, peers, cursors, watches, clockNanos);
        this.groups =
                new Groups(
                        self,
                        metadata,
                        new GroupNode(this, metadata, rollover, cursors, reads, gate),
                        System::currentTimeMillis);
        store.whenDamaged(this::onDamage);
        store.agreedCount(this::countOf);
        var sizes = new TopicSizes(self, metadata, store, peers);
        this.retention =
                new RetentionMonitor(
                        self,
                        metadata,
                        sizes,
                        new Readers(cursors::position, this::groupPositions),
                        rollover,
                        System::currentTimeMillis);
        this.removed = new RemovedSegments(store, replication);
        this.handlers =
                new RequestHandlers(
                        self,
                        metadata,
                        store,
                        peers,
                        reads,
                        cursors,
                        rollover,
                        changes,
                        longPolls,
                        watches,
                        groups,
                        replication.requests(),
                        sizes,
                        retention,
                        clockNanos);
        store.whenAcked(topic -> wakeConsumers(topic.name()));
        this.transfer =
                new LeadershipTransfer(self, metadata, rollover, this::isWritable, liveNodes);
    }

    /**
     * Appends entries to a topic, in order. What must be stored on this node, or in one segment,
     * waits a quarter of the RPC time-out for that segment to open, so that its sender hears of a
     * refusal in time to try elsewhere.
     *
     * @param listener gets the result of every entry
     */
    public void append(String topic, AppendRequest request, AppendListener listener) {
        long deadlineNanos = deadlineNanos(request.isRetriedBySender());
        whenKnown(
                topic,
                refusal ->
                        listener.settled(
                                request.count(),
                                new AppendResult.Failed(refusal.code(), refusal.message())),
                () -> appends.submit(topic, request, deadlineNanos, listener));
    }

    private long deadlineNanos(boolean isRetriedBySender) {
        long rpcNanos = options.rpcTimeoutMillis() * 1_000_000;
        return clockNanos.getAsLong()
                + (isRetriedBySender ? rpcNanos / SENDER_WAITS_PER_RPC : rpcNanos);
    }

    /**
     * Answers GET, FETCH, READ, WAIT, COMMIT and the like, here or on the node that can.
     *
     * @param isForwarded whether another node forwarded it
     * @param isConnected whether the client still waits for the reply, asked on any thread; no
     *     entries are taken from a shared cursor for one that has disconnected
     */
    public void ask(
            Command.OnTopic command,
            boolean isForwarded,
            BooleanSupplier isConnected,
            Consumer<Reply> answer) {
        ask(new RoutedRequest(command, isForwarded, deadlineNanos(false), isConnected, answer));
    }

    /**
     * Answers reads of shared cursors (GET, GETB, PEEK) that one client sent together, in order for
     * each topic, also while one of them waits for a leader.
     *
     * @param isConnected as in {@link #ask}
     * @param answers gets each reply with the index of its request
     */
    public void askInOrder(
            List<Command.OnTopic> commands,
            BooleanSupplier isConnected,
            ObjIntConsumer<Reply> answers) {
        long deadline = deadlineNanos(false);
        BiConsumer<Command.OnTopic, Consumer<Reply>> cursor =
                (command, answer) ->
                        ask(new RoutedRequest(command, false, deadline, isConnected, answer));
        var readsByTopic = new LinkedHashMap<String, OrderedReads>();
        for (int i = 0; i < commands.size(); i++) {
            Command.OnTopic command = commands.get(i);
            readsByTopic
                    .computeIfAbsent(command.topic(), topic -> new OrderedReads(cursor, answers))
                    .add(i, command);
        }
        readsByTopic.values().forEach(OrderedReads::proceed);
    }

    private void ask(RoutedRequest request) {
        whenKnown(request.command().topic(), request.answer(), () -> handlers.run(request));
    }

    /**
     * Runs {@code goOn} if the topic exists, after asking the cluster if this node does not know
     * it.
     */
    public void whenKnown(String topic, Consumer<? super Reply.Err> refused, Runnable goOn) {
        lookup.ask(
                topic,
                answer -> {
                    if (answer == TopicLookup.Answer.EXISTS) {
                        goOn.run();
                    } else {
                        refused.accept(TopicLookup.refusal(answer, topic));
                    }
                });
    }

    /** Creates a topic; also fine if it exists. */
    public void register(String topic, Consumer<Reply> answer) {
        var register = new Command.Register(topic);
        handlers.run(new RoutedRequest(register, false, deadlineNanos(false), () -> true, answer));
    }

    /** Sets how many replicas segments are to have, where their topic has no number of its own. */
    public void setReplicas(Command.Factor factor, Consumer<Reply> answer) {
        changes.setReplicas(factor, answer);
    }

    /** Sets how much is kept of the topics that have no rule of their own. */
    public void keepAll(Command.KeepAll keep, Consumer<Reply> answer) {
        RetentionHandlers.keepAll(metadata, keep, answer);
    }

    /** Seals a segment that this node leads and gives its topic the next one. */
    public CompletionStage<Void> rollOver(SegmentId segment) {
        return rollover.start(segment);
    }

    /**
     * Moves the leadership of all topics to other nodes, including topics that this node becomes
     * leader of meanwhile; completes when it leads none, or when no other node can take over.
     * Writers see a pause, as at any rollover.
     */
    public CompletionStage<Void> transferLeadership() {
        return transfer.begin();
    }

    /** Copies to others what they need before this node may leave; goes on where it was. */
    public CompletionStage<Void> copyToOthers() {
        return replication.copyToOthers();
    }

    /** How many segments have to be copied before this node may leave. */
    public long segmentsToCopy() {
        return replication.toCopy();
    }

    /** The segments that are being copied to this node. */
    public List<SegmentCopy> copying() {
        return replication.copying();
    }

    /** The followers that lag in an open segment; empty unless this node leads it. */
    public List<Integer> lagging(StoredSegment segment) {
        return replication.lagging(segment);
    }

    /** Ends {@link #transferLeadership}: this node may lead topics again. */
    public void endTransfer() {
        transfer.end();
    }

    /** Whether this node leads no open segment, by its current metadata. */
    public boolean leadsNothing() {
        return transfer.ledHere(metadata.view()).isEmpty();
    }

    /** Whether a segment that this node holds has no entries, as far as they may be read. */
    public boolean isEmpty(TopicMetadata topic, SegmentMetadata segment) {
        return store.readableCount(StoredSegment.of(topic, segment.number())) == 0;
    }

    /** Starts to follow the metadata; call it when store and metadata are open. */
    void start() {
        reconciler = new SegmentReconciler(self, store, rollover, replication, appends::flush);
        onChange(ViewChange.whole(metadata.view()));
    }

    /** The groups whose coordinator this node is. */
    public Groups groups() {
        return groups;
    }

    /**
     * Where the groups of a topic stand: for each the first entry that is not done, which nobody
     * may remove. Fails if one of them cannot be asked.
     */
    public CompletionStage<List<CursorPosition>> groupPositions(TopicMetadata topic) {
        return new GroupPositions((command, answer) -> ask(command, false, () -> true, answer))
                .of(topic.name());
    }

    /** Ends all long polls, now and later, so that they do not delay a shutdown. */
    public void stopWaiting() {
        longPolls.close();
        handlers.longTakes().close();
    }

    /** Ends what this node does for other replicas. */
    void stop() {
        replication.stop();
    }

    /**
     * Reacts to a change of the metadata. Only the topics that it names are checked, since there
     * may be many.
     */
    void onChange(ViewChange change) {
        SegmentReconciler started = reconciler;
        if (started == null) {
            return;
        }
        boolean hasLostTopics = started.onChange(change);
        if (hasLostTopics) {
            cursors.forgetDeleted(change.view());
        }
        removed.onChange(change);
        transfer.onChange(change);
        unreplicated.onChange(change);
        change.topics()
                .ifPresentOrElse(
                        some -> {
                            some.forEach(longPolls::lookAgain);
                            some.forEach(appends::flush);
                        },
                        () -> {
                            longPolls.lookAgain();
                            appends.flush();
                        });
        handlers.retry();
    }

    private void flush() {
        appends.flush();
        handlers.retry();
    }

    /**
     * Runs at each lease sync: retries what waits or has failed, and refuses what has waited too
     * long.
     */
    void tick() {
        longPolls.lookAgain();
        handlers.longTakes().lookAgain();
        groups.tick();
        cursors.settle();
        rollover.retry();
        replicaMonitor.tick();
        unreplicated.proceed();
        transfer.proceed();
        flush();
        appends.expire();
    }

    /**
     * Runs rarely, to catch what was missed: rolls over full segments, removes what topics are to
     * keep no more and the data of deleted topics, and disconnects nodes that have left the
     * cluster.
     */
    void monitor() {
        ClusterMetadata view = metadata.view();
        peers.keepOnly(view.nodes().values());
        onChange(ViewChange.whole(view));
        SegmentReconciler started = reconciler;
        if (started != null) {
            started.dropDeletedNow(view);
            removed.deleteNow(view);
            cursors.forgetDeleted(view);
            retention.monitor();
        }
        appends.forgetDeleted(view);
        replicaMonitor.monitor();
        groups.monitor();
        for (TopicMetadata topic : view.topics().values()) {
            topic.openSegment()
                    .filter(open -> open.leaderNode() == self.nodeId())
                    .map(open -> new SegmentId(topic.name(), open.number()))
                    .filter(segment -> store.isStopped(StoredSegment.of(topic, segment.number())))
                    .ifPresent(rollover::start);
        }
    }

    /** Other replicas serve and repair only sealed segments, so damage ends an open one. */
    private void onDamage(StoredSegment segment) {
        if (segment.knownIn(metadata.view())
                .filter(SegmentHolders::endsOnDamage)
                .filter(self::opened)
                .isPresent()) {
            rollover.start(segment.id()).thenRun(() -> replication.replaceDamaged(segment));
        } else {
            replication.replaceDamaged(segment);
        }
    }

    private void wakeConsumers(String topic) {
        longPolls.lookAgain(topic);
        handlers.longTakes().lookAgain(topic);
    }

    private Future<Boolean> waitAt(int nodeId, Command.Wait wait) {
        return metadata.view()
                .node(nodeId)
                .map(node -> peers.waitAt(node, wait))
                .orElse(Future.succeededFuture(false));
    }

    private OptionalLong countOf(StoredSegment segment) {
        return segment.knownIn(metadata.view())
                .map(SegmentMetadata::count)
                .orElse(OptionalLong.empty());
    }

    private boolean isWritable(SegmentId segment) {
        return StoredSegment.find(metadata.view(), segment).filter(store::isWritable).isPresent();
    }
}
