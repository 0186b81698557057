package io.walrus.metadata.raft.membership;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.raft.replication.KnownMembers;
import io.walrus.metadata.raft.replication.SingleThreadExecutor;
import io.walrus.metadata.raft.storage.StoreIdentity;
import io.walrus.metadata.raft.transport.Callee;
import io.walrus.metadata.raft.transport.MemberPort;
import io.walrus.metadata.raft.transport.PortException;
import io.walrus.metadata.raft.transport.PortNames;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Finds members again that come back at new addresses while nobody leads: without a majority nobody
 * can agree on where they are, and without them there may be no majority.
 *
 * <p>A later start of a store is believed at another address once the one before does not answer at
 * its own. Where somebody leads, that is decided by the leader, see {@link MemberAdmission}.
 *
 * <p>Runs on the owning thread.
 */
public final class MovedMembers {
    private static final System.Logger LOG = System.getLogger(MovedMembers.class.getName());
    private static final long ANSWER_MILLIS = 1_000;

    private final StoreIdentity identity;
    private final String ownAddress;
    private final KnownMembers members;
    private final MemberPort port;
    private final SingleThreadExecutor executor;
    private final BooleanSupplier isLed;
    private final MetadataCodec codec = new MetadataCodec();
    private final Set<String> asking = new HashSet<>();

    public MovedMembers(
            StoreIdentity identity,
            String ownAddress,
            KnownMembers members,
            MemberPort port,
            SingleThreadExecutor executor,
            BooleanSupplier isLed) {
        this.identity = identity;
        this.ownAddress = ownAddress;
        this.members = members;
        this.port = port;
        this.executor = executor;
        this.isLed = isLed;
    }

    /**
     * Somebody says that it is that member, at another address. Every request that it makes says so
     * again, so what is left out here is not lost.
     */
    public void claimed(KnownMembers.Known claim) {
        Optional<KnownMembers.Known> before = members.of(claim.storeId());
        boolean isOurs = claim.storeId().equals(identity.storeId());
        if (isOurs || isLed.getAsBoolean() || before.isEmpty() || !asking.add(claim.storeId())) {
            return;
        }
        String address = before.get().address();
        if (address.equals(ownAddress)) {
            isGone(claim, address);
            return;
        }
        port.call(
                        address,
                        new Callee(claim.raftName(), FeatureLevel.FIRST),
                        PortNames.CLUSTER,
                        codec.encode("cluster", "?"),
                        ANSWER_MILLIS)
                .whenCompleteAsync(
                        (reply, failure) -> {
                            boolean hasAnswered =
                                    failure == null
                                            || failure instanceof PortException said
                                                    && said.kind() == PortException.Kind.FAILED;
                            if (hasAnswered) {
                                asking.remove(claim.storeId());
                            } else {
                                isGone(claim, address);
                            }
                        },
                        executor);
    }

    private void isGone(KnownMembers.Known claim, String before) {
        asking.remove(claim.storeId());
        KnownMembers.Claim still = members.claimOf(claim.storeId(), claim.boot(), claim.address());
        if (!isLed.getAsBoolean() && still == KnownMembers.Claim.MOVED) {
            LOG.log(
                    System.Logger.Level.INFO,
                    "Node {0} has moved to {1} and no longer responds at {2}",
                    claim.nodeId(),
                    claim.address(),
                    before);
            members.update(claim);
        }
    }
}
