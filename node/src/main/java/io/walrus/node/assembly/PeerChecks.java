package io.walrus.node.assembly;

import io.vertx.core.Future;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.raft.RaftMetadata;
import io.walrus.node.NodeOptions;
import io.walrus.node.security.access.PeerSecurity;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Checks that the links between the nodes protect the cluster's policy. */
final class PeerChecks {
    private static final System.Logger LOG = System.getLogger(PeerChecks.class.getName());

    private PeerChecks() {}

    /**
     * Fails if the node must not serve clients. It must have caught up, since stored users and
     * addresses may be outdated.
     */
    static Future<Void> check(NodeOptions options, RaftMetadata metadata) {
        AccessPolicy policy = metadata.view().access();
        if (policy.isEnforced() && options.clusterSecret().isEmpty()) {
            return Future.failedFuture(
                    new IllegalArgumentException(
                            "the cluster enforces logins, but this node has no secret; "
                                    + PeerSecurity.SECRET_ADVICE));
        }
        Optional<String> risk =
                policy.users().isEmpty()
                        ? Optional.empty()
                        : current(options, metadata).passwordRisk();
        if (risk.isPresent() && !MemberOptions.offersTls(options)) {
            return Future.failedFuture(
                    new IllegalArgumentException(
                            "the cluster has users, but this node has no TLS on its Raft port; "
                                    + risk.get()));
        }
        // The other node may merely be down.
        risk.ifPresent(text -> LOG.log(System.Logger.Level.WARNING, text));
        return Future.succeededFuture();
    }

    static PeerSecurity current(NodeOptions options, RaftMetadata metadata) {
        var addresses = new TreeMap<Integer, String>();
        metadata.view().nodes().forEach((id, node) -> addresses.put(id, node.raftAddress()));
        Predicate<Integer> usesTls =
                id ->
                        options.raftTls().equals("required")
                                || metadata.status().encrypted().getOrDefault(id, false);
        return new PeerSecurity(
                !options.clusterSecret().isEmpty(),
                PeerSecurity.exposed(options.nodeId(), addresses, usesTls));
    }
}
