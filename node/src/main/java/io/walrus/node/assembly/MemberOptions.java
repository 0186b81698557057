package io.walrus.node.assembly;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.raft.RaftMetadataOptions;
import io.walrus.node.NodeOptions;
import io.walrus.node.options.Advertised;
import io.walrus.node.security.PortTls;
import io.walrus.text.HostPort;

/** Derives the options of a node's member of the Raft group. */
final class MemberOptions {

    /** An unanswered seal must be looked up and retried while its writers are still waiting. */
    private static final int PROPOSALS_PER_RPC = 3;

    private MemberOptions() {}

    static boolean offersTls(NodeOptions options) {
        return !options.tlsCert().isEmpty() && !options.raftTls().equals("off");
    }

    /**
     * @param clientPort the port that the node has reserved for clients
     */
    static RaftMetadataOptions of(
            NodeOptions options, NodeFolders folders, int clientPort, PortTls tls) {
        var toOthers = Advertised.parse("raft", options.raftAdvertiseHost(), false);
        var toClients = Advertised.parse("client", options.clientAdvertise(), true);
        var member = new RaftMetadataOptions();
        if (offersTls(options)) {
            member.tls(tls::forRaftPort, tls::forPeers)
                    .tlsRequired(options.raftTls().equals("required"));
        }
        return member.nodeId(options.nodeId())
                .dataDir(folders.metadata())
                .raftHost(options.raftHost())
                .raftPort(options.raftPort())
                .advertiseHost(toOthers.host())
                .advertisePort(toOthers.port())
                // Other nodes append a port to it without adding brackets.
                .clientHost(HostPort.bracketed(toClients.hostOr(options.clientHost())))
                .clientPort(toClients.portOr(clientPort))
                .join(options.join())
                .expectedCluster(folders.expectedCluster())
                .bootstrap(options.join().isEmpty())
                .foundsIfAllAreNew(options.bootstrap() && options.nodeId() == 1)
                .initialFeatureLevel(
                        options.initialFeatureLevel() == 0
                                ? FeatureLevel.NEWEST
                                : options.initialFeatureLevel())
                .replicationFactor(options.replicas())
                .ackQuorum(options.replicas() / 2 + 1)
                .proposalTimeoutMillis(Math.max(1, options.rpcTimeoutMillis() / PROPOSALS_PER_RPC))
                .sharedSecret(options.clusterSecret())
                .allowInsecure(options.allowInsecure());
    }
}
