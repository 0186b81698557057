package io.walrus.metadata.raft.membership;

import io.walrus.metadata.ClusterIds;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.raft.ClusterReplacedException;
import io.walrus.metadata.raft.SecondClusterException;
import io.walrus.metadata.raft.storage.StoreIdentity;
import io.walrus.metadata.raft.transport.Hello;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * What it means for this node's cluster that members of another one call its address.
 *
 * <p>Members call only those whom they count in. So either this node was one of them, lost its
 * directory and founded a second cluster; or the other cluster is wrong about the address. Nothing
 * on this node tells which it is, but as long as its cluster has promised nothing to anybody,
 * ending it costs nothing either.
 *
 * <p>Runs on the owning thread.
 */
public final class ForeignClusterGuard {
    private static final System.Logger LOG = System.getLogger(ForeignClusterGuard.class.getName());
    private static final long TOLD_EVERY_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final LongSupplier clock;
    private long toldNanos;
    private boolean isTold;

    public ForeignClusterGuard(LongSupplier clock) {
        this.clock = clock;
    }

    /** What becomes of this node's cluster. */
    public enum Verdict {
        /** It ends: it is nobody's. */
        END,
        /** It goes on, and says what it heard. */
        GO_ON,
        /** This node does not know yet what it has; it will be called again. */
        WAIT
    }

    /**
     * @param stage how far this node's store has come
     * @param isReady whether the view shows all that this store ever acknowledged
     * @param members addresses of the members of this node's cluster, let in or not yet, itself
     *     among them
     */
    public static Verdict verdict(
            StoreIdentity.Stage stage, boolean isReady, ClusterMetadata view, Set<String> members) {
        boolean isFounding = stage == StoreIdentity.Stage.FOUNDING;
        if (!isFounding && !isReady) {
            return Verdict.WAIT;
        }
        return members.size() <= 1 && view.topics().isEmpty() ? Verdict.END : Verdict.GO_ON;
    }

    /**
     * Why this member has to stop, if it has to; else the log says what was heard, now and then.
     */
    public Optional<SecondClusterException> heard(
            Hello foreignMember, Verdict verdict, Hello.Self self, String address) {
        if (ClusterIds.replaces(self.clusterId(), foreignMember.clusterId())) {
            if (isTimeToTell()) {
                LOG.log(
                        System.Logger.Level.WARNING,
                        "Refused node {0} at {1}, a member of the cluster that this one was"
                                + " recovered from. Stop that node, and start it with an empty data"
                                + " directory and --join {2}",
                        foreignMember.nodeId(),
                        foreignMember.address(),
                        address);
            }
            return Optional.empty();
        }
        if (verdict == Verdict.END) {
            return Optional.of(
                    new SecondClusterException(
                            self.nodeId(),
                            address,
                            foreignMember.clusterId(),
                            foreignMember.nodeId(),
                            foreignMember.address()));
        }
        if (verdict == Verdict.GO_ON && isTimeToTell()) {
            tell(foreignMember, self, address);
        }
        return Optional.empty();
    }

    /**
     * Handles the answer of a cluster that was recovered from this node's cluster, and returns why
     * this member must stop. One that already serves has a majority, so the recovery was probably a
     * mistake: it continues and logs a warning.
     */
    public Optional<ClusterReplacedException> replaced(
            Hello successor, Hello.Self self, boolean isReady) {
        String found =
                "node %d belongs to cluster %s, which was replaced with 'walrus node recover': node %d at %s is in cluster %s"
                        .formatted(
                                self.nodeId(),
                                self.clusterId(),
                                successor.nodeId(),
                                successor.address(),
                                successor.clusterId());
        if (!isReady) {
            return Optional.of(
                    new ClusterReplacedException(
                            "%s. Start this node with an empty data directory and --join %s"
                                    .formatted(found, successor.address())));
        }
        if (isTimeToTell()) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "{0}. Both clusters are running; stop one of them",
                    found);
        }
        return Optional.empty();
    }

    private boolean isTimeToTell() {
        long now = clock.getAsLong();
        if (isTold && now - toldNanos <= TOLD_EVERY_NANOS) {
            return false;
        }
        isTold = true;
        toldNanos = now;
        return true;
    }

    private static void tell(Hello foreignMember, Hello.Self self, String address) {
        LOG.log(
                System.Logger.Level.WARNING,
                "Node {0} of cluster {1}, at {2}, expects one of its members at"
                        + " {3}. This node stays in cluster {4}, which has topics or other"
                        + " members. If this node belonged to cluster {1} and lost its"
                        + " directory, there are two clusters now: stop it, and start it"
                        + " with an empty directory and --join {2}. Otherwise, remove the"
                        + " missing node from cluster {1}",
                foreignMember.nodeId(),
                foreignMember.clusterId(),
                foreignMember.address(),
                address,
                self.clusterId());
    }
}
