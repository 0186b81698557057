package io.walrus.metadata.raft.membership;

import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.raft.RaftMetadataOptions;
import io.walrus.metadata.raft.replication.SingleThreadExecutor;
import io.walrus.metadata.raft.storage.StoreIdentity.Stage;
import io.walrus.metadata.raft.transport.HostPort;
import io.walrus.metadata.raft.transport.MemberPort;
import io.walrus.metadata.raft.transport.PortException;
import io.walrus.metadata.raft.transport.PortFrame;
import io.walrus.metadata.raft.transport.PortMessages;
import io.walrus.metadata.raft.transport.PortNames;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/**
 * Asks the members that a new node was told to join, one after the other, which cluster they are in
 * and under which name the node may join it, until one answers.
 *
 * <p>A node that {@linkplain RaftMetadataOptions#foundsIfAllAreNew may found the cluster} does so
 * once every address in a row has answered that it belongs to none. Silence does not count, because
 * a node that is down may hold the cluster.
 *
 * <p>Runs on the member's own thread.
 */
public final class ClusterDiscovery {

    private static final System.Logger LOG = System.getLogger(ClusterDiscovery.class.getName());
    private static final long ASK_EVERY_MILLIS = 20;
    private static final long ANSWER_MILLIS_MAX = 1_000;

    /** Members that start together find each other sooner. */
    private static final long REPORT_EVERY_MILLIS = 5_000;

    private final RaftMetadataOptions options;
    private final String storeId;
    private final String address;
    private final MemberPort port;
    private final SingleThreadExecutor executor;
    private final BooleanSupplier isClosing;
    private final IntConsumer onFounderLevel;
    private final Found found;
    private final MetadataCodec codec = new MetadataCodec();
    private int next;
    private int answersWithoutCluster;
    private boolean isOver;
    private String lastFailure = "no answer yet";

    /** Receives the outcome once, on a thread of its own. */
    public interface Found {
        void accept(String clusterId, String raftName, Stage stage);
    }

    /**
     * @param onFounderLevel gets the feature level of each node that has no cluster either
     */
    public ClusterDiscovery(
            RaftMetadataOptions options,
            String storeId,
            String address,
            MemberPort port,
            SingleThreadExecutor executor,
            BooleanSupplier isClosing,
            IntConsumer onFounderLevel,
            Found found) {
        this.options = options;
        this.storeId = storeId;
        this.address = address;
        this.port = port;
        this.executor = executor;
        this.isClosing = isClosing;
        this.onFounderLevel = onFounderLevel;
        this.found = found;
    }

    public void begin() {
        executor.execute(this::askNext);
        executor.later(REPORT_EVERY_MILLIS, this::report);
    }

    private void askNext() {
        if (isClosing.getAsBoolean()) {
            return;
        }
        List<String> members = options.join();
        String asked = members.get(next++ % members.size());
        port.call(asked, PortNames.CLUSTER, codec.encode("cluster", "?"), ANSWER_MILLIS_MAX)
                .whenCompleteAsync((reply, why) -> askName(asked, reply, why), executor);
    }

    /** A wrong address must not look like a slow start. */
    private void report() {
        if (isOver || isClosing.getAsBoolean()) {
            return;
        }
        LOG.log(
                System.Logger.Level.WARNING,
                "Node {0} has not found a member at {1} yet and keeps trying"
                        + " ({2}). Check that the address names a Raft port",
                options.nodeId(),
                String.join(", ", options.join()),
                lastFailure);
        executor.later(REPORT_EVERY_MILLIS, this::report);
    }

    private void askName(String asked, PortFrame reply, Throwable why) {
        boolean hasNoCluster = why instanceof PortException said && said.isFromNodeWithoutCluster();
        if (hasNoCluster) {
            onFounderLevel.accept(((PortException) why).featureLevelOfNode());
        }
        answersWithoutCluster = hasNoCluster ? answersWithoutCluster + 1 : 0;
        boolean mayFound = options.foundsIfAllAreNew() && options.expectedCluster().isEmpty();
        if (mayFound && answersWithoutCluster == options.join().size()) {
            finish(UUID.randomUUID().toString(), address, Stage.FOUNDING);
            return;
        }
        if (mayFound && hasNoCluster) {
            // The warning must keep naming the node that holds the others up.
            executor.later(ASK_EVERY_MILLIS, this::askNext);
            return;
        }
        if (why != null) {
            askAgain(why);
            return;
        }
        String clusterId =
                codec.decode("cluster", PortMessages.ClusterReply.class, reply.body()).clusterId();
        byte[] body = codec.encode("name", new PortMessages.NameRequest(options.nodeId(), address));
        port.call(asked, PortNames.NAME, body, ANSWER_MILLIS_MAX)
                .whenCompleteAsync((named, unnamed) -> join(clusterId, named, unnamed), executor);
    }

    private void askAgain(Throwable why) {
        lastFailure = why.getMessage();
        executor.later(ASK_EVERY_MILLIS, this::askNext);
    }

    /**
     * A member that had this address before may still go by it. Members of the first release never
     * answer this, and know nobody who has moved.
     */
    private void join(String clusterId, PortFrame reply, Throwable why) {
        boolean isOldMember =
                why instanceof PortException said && said.kind() == PortException.Kind.FAILED;
        if (why != null && !isOldMember) {
            askAgain(why);
            return;
        }
        boolean isFree =
                isOldMember
                        || codec.decode("name", PortMessages.NameReply.class, reply.body())
                                .isFree();
        String raftName =
                isFree ? address : new HostPort(storeId, HostPort.parse(address).port()).toString();
        finish(clusterId, raftName, Stage.JOINING);
    }

    private void finish(String clusterId, String raftName, Stage stage) {
        isOver = true;
        Thread starter =
                new Thread(
                        () -> found.accept(clusterId, raftName, stage),
                        "metadata-" + options.nodeId() + "-start");
        starter.setDaemon(true);
        starter.start();
    }
}
