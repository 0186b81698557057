package io.walrus.node.adapter.kafka.api;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.KafkaAddress;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.kafka.common.Node;

/**
 * The cluster as the Kafka clients of one listener see it. A broker is a live node that has a Kafka
 * address on that listener. Its id is the node's id, and its rack the node's zone. Any thread may
 * call.
 */
public final class Brokers {

    private final int nodeId;
    private final String listener;
    private final KafkaAddress advertised;
    private final Supplier<Set<Integer>> liveNodes;
    private final AtomicInteger referrals = new AtomicInteger();

    public Brokers(
            int nodeId,
            String listener,
            KafkaAddress advertised,
            Supplier<Set<Integer>> liveNodes) {
        this.nodeId = nodeId;
        this.listener = listener;
        this.advertised = advertised;
        this.liveNodes = liveNodes;
    }

    /**
     * Returns the brokers in the order of their ids. This node is always among them. A node that
     * knows of no live node, such as a Raft leader that has lost its majority, lists every member.
     */
    public List<Node> all(ClusterMetadata view) {
        Set<Integer> live = liveNodes.get();
        return among(view, live.isEmpty() ? view.nodes().keySet() : live);
    }

    /**
     * The brokers that a client is told about.
     *
     * @param leaders those of them that may be named as the leader of a partition
     */
    public record Listing(List<Node> all, List<Node> leaders) {}

    /**
     * Returns the brokers to tell a client about. A node that is cut off cannot know which nodes
     * are live, so it lists them all. Clients connect only to leaders, so it also names another
     * node as the leader of every partition, a different one each time, until the client finds the
     * majority.
     *
     * @param isCurrent whether this node has just caught up with a majority
     */
    public Listing listing(ClusterMetadata view, boolean isCurrent) {
        List<Node> all = isCurrent ? all(view) : members(view);
        List<Node> others = all.stream().filter(broker -> broker.id() != nodeId).toList();
        if (isCurrent || others.isEmpty()) {
            return new Listing(all, all);
        }
        int turn = Math.floorMod(referrals.getAndIncrement(), others.size());
        return new Listing(all, List.of(others.get(turn)));
    }

    /** Returns the brokers together with those that are down or draining. */
    public List<Node> members(ClusterMetadata view) {
        return among(view, view.nodes().keySet());
    }

    private List<Node> among(ClusterMetadata view, Set<Integer> live) {
        var brokers = new ArrayList<Node>();
        for (int id : view.nodes().keySet()) {
            if (id == nodeId) {
                brokers.add(broker(view, id, advertised));
            } else if (live.contains(id)) {
                addressOf(view, id).ifPresent(address -> brokers.add(broker(view, id, address)));
            }
        }
        return brokers.isEmpty() ? List.of(broker(view, nodeId, advertised)) : brokers;
    }

    /** Returns the broker that clients should use for a partition; see the other overload. */
    public Optional<Node> leader(ClusterMetadata view, TopicMetadata partition) {
        return leader(all(view), partition);
    }

    /**
     * Returns the broker that clients should use for a partition, or empty while it has no open
     * segment. This is the leader of that segment. If the leader is not a broker, another node
     * takes its place and forwards the requests.
     */
    public static Optional<Node> leader(List<Node> brokers, TopicMetadata partition) {
        Optional<SegmentMetadata> open = partition.openSegment();
        if (open.isEmpty()) {
            return Optional.empty();
        }
        for (Node broker : brokers) {
            if (broker.id() == open.get().leaderNode()) {
                return Optional.of(broker);
            }
        }
        return Optional.of(brokers.get(Math.floorMod(partition.name().hashCode(), brokers.size())));
    }

    /** Returns the leader epoch of a partition, which is the epoch of its newest segment. */
    public static int leaderEpoch(TopicMetadata partition) {
        return leaderEpoch(partition.lastSegment());
    }

    public static int leaderEpoch(SegmentMetadata segment) {
        return (int) Math.min(segment.epoch(), Integer.MAX_VALUE);
    }

    /** Every Produce and Fetch gets here, so the default listener's native address is not built. */
    private Optional<KafkaAddress> addressOf(ClusterMetadata view, int id) {
        return listener.isEmpty() ? view.kafkaAddress(id) : view.addressesOf(id, listener).kafka();
    }

    private static Node broker(ClusterMetadata view, int id, KafkaAddress address) {
        String zone = view.traitsOf(id).zone();
        return new Node(id, address.host(), address.port(), zone.isEmpty() ? null : zone);
    }
}
