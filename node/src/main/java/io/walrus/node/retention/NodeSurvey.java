package io.walrus.node.retention;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.Ticker;
import io.walrus.protocol.Reply;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Collects what retention needs to know about every node: its clock, and whether its disk is full.
 * Other nodes report both in their reply to METRICS. Any thread; nothing blocks.
 */
public final class NodeSurvey {

    private static final String WALL = "clock_millis";
    private static final String STEADY = "steady_clock_millis";
    private static final String FULL = "disk_full";

    private final int self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final PeerLinks peers;
    private final Supplier<Set<Integer>> liveNodes;
    private final ClusterClock clock;
    private final Set<Integer> asking = ConcurrentHashMap.newKeySet();
    private final Set<Integer> answered = ConcurrentHashMap.newKeySet();
    private final Set<Integer> fullDisks = ConcurrentHashMap.newKeySet();
    private final Ticker ticker = new Ticker(this::askAgain);

    public NodeSurvey(
            int self,
            MetadataService metadata,
            SegmentStore store,
            PeerLinks peers,
            Supplier<Set<Integer>> liveNodes,
            ClusterClock clock) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.peers = peers;
        this.liveNodes = liveNodes;
        this.clock = clock;
        clock.confirmBy(this::knowsTheTime);
    }

    public ClusterClock clock() {
        return clock;
    }

    /** Returns this node's answer, as keys of METRICS. */
    public Map<String, Object> report() {
        return new TreeMap<>(
                Map.of(
                        WALL,
                        clock.wallMillis(),
                        STEADY,
                        clock.steadyMillis(),
                        FULL,
                        fullDisks.contains(self)));
    }

    /** Whether a majority has answered, so that a wrong clock on this node would be noticed. */
    private boolean knowsTheTime() {
        Set<Integer> members = metadata.view().nodes().keySet();
        return members.stream().filter(node -> node == self || answered.contains(node)).count()
                > members.size() / 2;
    }

    Set<Integer> fullDisks() {
        return Set.copyOf(fullDisks);
    }

    /** Asks every live node again. Completes when this node's own disk has been checked. */
    public CompletionStage<Void> refresh() {
        Set<Integer> members = metadata.view().nodes().keySet();
        clock.keepOnly(members);
        answered.retainAll(members);
        fullDisks.retainAll(members);
        askOthers(node -> true);
        return checkDisk();
    }

    /** Runs while a member has never answered, or a disk is full. */
    public Ticker ticker() {
        return ticker;
    }

    private boolean askAgain() {
        Predicate<Integer> isDue =
                node -> (node != self && !answered.contains(node)) || fullDisks.contains(node);
        askOthers(isDue);
        if (fullDisks.contains(self)) {
            checkDisk();
        }
        return metadata.view().nodes().keySet().stream().anyMatch(isDue);
    }

    private CompletionStage<Void> checkDisk() {
        return store.isDiskFull().thenAccept(isFull -> setFull(self, isFull));
    }

    private void askOthers(Predicate<Integer> isDue) {
        for (NodeMetadata node : metadata.view().nodes().values()) {
            int id = node.id();
            if (id == self || !isDue.test(id)) {
                continue;
            }
            if (!liveNodes.get().contains(id)) {
                fullDisks.remove(id);
            } else if (asking.add(id)) {
                long sentMillis = clock.monotonicMillis();
                peers.metrics(node)
                        .onComplete(
                                reply -> {
                                    asking.remove(id);
                                    record(id, sentMillis, reply.result());
                                });
            }
        }
    }

    /** A slow reply does not show when the clock was read. An earlier release reports no clock. */
    private void record(int node, long sentMillis, Reply reply) {
        long roundTripMillis = clock.monotonicMillis() - sentMillis;
        if (!(reply instanceof Reply.Json json)
                || roundTripMillis > ClusterClock.TOLERANCE_MILLIS) {
            fullDisks.remove(node);
            return;
        }
        var metrics = new JsonObject(json.text());
        if (metrics.containsKey(WALL)) {
            clock.record(
                    node,
                    metrics.getLong(WALL),
                    metrics.getLong(STEADY),
                    sentMillis + roundTripMillis / 2);
        }
        setFull(node, metrics.getBoolean(FULL, false));
        answered.add(node);
    }

    private void setFull(int node, boolean isFull) {
        if (isFull) {
            fullDisks.add(node);
            ticker.request();
        } else {
            fullDisks.remove(node);
        }
    }
}
