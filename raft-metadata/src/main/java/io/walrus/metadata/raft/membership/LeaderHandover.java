package io.walrus.metadata.raft.membership;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.raft.lease.LeaseGranter;
import io.walrus.metadata.raft.replication.RaftNode;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;

/**
 * Gives the metadata leadership to the healthiest other voter. That happens on request, or when the
 * other voters follow this leader but cannot connect to it, so that they get no leases.
 *
 * <p>Runs on the owning thread. It counts ticks, so that a pause of the process does not count.
 */
public final class LeaderHandover {
    private static final System.Logger LOG = System.getLogger(LeaderHandover.class.getName());

    /** JRaft abandons a transfer after one election timeout, which a lost packet can use up. */
    private static final int ATTEMPTS_MAX = 4;

    /** No lease is renewed during an attempt, so this many ticks lie between two of them. */
    private static final int PAUSE_TICKS = 3;

    private static final int UNREACHABLE_TICKS = 20;

    private final RaftNode raftNode;
    private final LeaseGranter leases;
    private final Supplier<ClusterMetadata> view;
    private final List<Integer> tried = new ArrayList<>();
    private long requestedTerm = -1;
    private int pauseTicks;
    private int unreachableTicks;

    public LeaderHandover(RaftNode raftNode, LeaseGranter leases, Supplier<ClusterMetadata> view) {
        this.raftNode = raftNode;
        this.leases = leases;
        this.view = view;
    }

    /** Begins a handover, unless one is in progress or this member does not lead. */
    public void request() {
        if (raftNode.isLeader() && !isInProgress()) {
            requestedTerm = raftNode.term();
            tried.clear();
            attemptIfDue();
        }
    }

    /** Call this once per heartbeat period. */
    public void tick() {
        if (!leases.leads()) {
            unreachableTicks = 0;
            return;
        }
        pauseTicks = Math.max(0, pauseTicks - 1);
        attemptIfDue();
        unreachableTicks = isUnreachable() ? unreachableTicks + 1 : 0;
        if (unreachableTicks == UNREACHABLE_TICKS) {
            unreachableTicks = 0;
            LOG.log(
                    Level.WARNING,
                    "The other nodes cannot reach this node, so it hands over the metadata leadership. Check that its Raft port accepts their connections");
            request();
        }
    }

    private boolean isInProgress() {
        return requestedTerm == raftNode.term() && tried.size() < ATTEMPTS_MAX;
    }

    /** The voters that are cut off must be a majority, or another leader might do no better. */
    private boolean isUnreachable() {
        long cutOff = answering().stream().filter(node -> !leases.isResponsive(node.id())).count();
        return cutOff > raftNode.voters().size() / 2;
    }

    private void attemptIfDue() {
        if (isInProgress() && pauseTicks == 0) {
            answering().stream().min(bestFirst()).ifPresent(this::transferTo);
        }
    }

    private Comparator<NodeMetadata> bestFirst() {
        ClusterMetadata state = view.get();
        return Comparator.comparing((NodeMetadata node) -> state.isDraining(node.id()))
                .thenComparing(node -> !leases.live().contains(node.id()))
                .thenComparingInt(node -> Collections.frequency(tried, node.id()))
                .thenComparingLong(node -> -leases.lastIndexOf(node.id()));
    }

    private void transferTo(NodeMetadata node) {
        tried.add(node.id());
        pauseTicks = PAUSE_TICKS;
        var status = raftNode.transferTo(node.raftName());
        LOG.log(
                Level.DEBUG,
                "Transfer of the metadata leadership to node {0}: {1}",
                node.id(),
                status);
    }

    private List<NodeMetadata> answering() {
        List<String> names = raftNode.answeringVoters();
        return view.get().nodes().values().stream()
                .filter(node -> names.contains(node.raftName()))
                .toList();
    }
}
