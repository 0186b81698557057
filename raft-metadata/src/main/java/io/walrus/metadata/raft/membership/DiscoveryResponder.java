package io.walrus.metadata.raft.membership;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.raft.replication.PublishedView;
import io.walrus.metadata.raft.transport.IncomingCall;
import io.walrus.metadata.raft.transport.MemberPort;
import io.walrus.metadata.raft.transport.PortMessages;
import io.walrus.metadata.raft.transport.PortNames;
import java.util.function.BooleanSupplier;

/** What a member answers to nodes that look for their cluster ({@link ClusterDiscovery}). */
public final class DiscoveryResponder {

    private final PublishedView published;
    private final BooleanSupplier isFounding;
    private final MetadataCodec codec = new MetadataCodec();

    /**
     * @param isFounding whether this member may still have to give up its cluster
     */
    public DiscoveryResponder(PublishedView published, BooleanSupplier isFounding) {
        this.published = published;
        this.isFounding = isFounding;
    }

    public void serve(MemberPort port) {
        port.handle(PortNames.CLUSTER, this::cluster);
        port.handle(PortNames.NAME, this::name);
    }

    private void cluster(IncomingCall call) {
        ClusterMetadata view = published.view();
        if (view.clusterId().isEmpty() || isFounding.getAsBoolean()) {
            call.fail("the cluster has not been created yet");
        } else {
            call.reply(
                    PortNames.CLUSTER,
                    codec.encode("cluster", new PortMessages.ClusterReply(view.clusterId())));
        }
    }

    /** Whether no other member goes by the address of the one that asks. */
    private void name(IncomingCall call) {
        PortMessages.NameRequest request =
                codec.decode("name", PortMessages.NameRequest.class, call.body());
        boolean isFree =
                published.view().nodes().values().stream()
                        .noneMatch(
                                node ->
                                        node.id() != request.nodeId()
                                                && node.raftName().equals(request.address()));
        call.reply(PortNames.NAME, codec.encode("name", new PortMessages.NameReply(isFree)));
    }
}
