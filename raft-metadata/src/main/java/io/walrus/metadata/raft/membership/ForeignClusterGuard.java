package io.walrus.metadata.raft.membership;

import io.walrus.metadata.ClusterMetadata;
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
        if (verdict == Verdict.END) {
            return Optional.of(
                    new SecondClusterException(
                            self.nodeId(),
                            address,
                            foreignMember.clusterId(),
                            foreignMember.nodeId(),
                            foreignMember.address()));
        }
        long now = clock.getAsLong();
        if (verdict == Verdict.GO_ON && (!isTold || now - toldNanos > TOLD_EVERY_NANOS)) {
            isTold = true;
            toldNanos = now;
            tell(foreignMember, self, address);
        }
        return Optional.empty();
    }

    private static void tell(Hello foreignMember, Hello.Self self, String address) {
        LOG.log(
                System.Logger.Level.WARNING,
                "node {0} of cluster {1}, at {2}, calls {3} as the address of a member. This node"
                        + " goes on in cluster {4}, which has topics or other members. If it was one"
                        + " of theirs and lost its directory, there are two clusters now: stop it,"
                        + " and start it with an empty directory and {2} to join. If it never was,"
                        + " remove the node that they miss from cluster {1}",
                foreignMember.nodeId(),
                foreignMember.clusterId(),
                foreignMember.address(),
                address,
                self.clusterId());
    }
}
