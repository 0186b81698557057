package io.walrus.node.security.access;

import io.walrus.metadata.AccessPolicy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * How well a node's links to the other nodes are protected.
 *
 * @param hasSecret whether there is a cluster secret, without which a client can pose as a node
 * @param exposedNodes the members whose Raft traffic may cross a network in plain text
 */
public record PeerSecurity(boolean hasSecret, List<Integer> exposedNodes) {
    public static final PeerSecurity PROTECTED = new PeerSecurity(true, List.of());

    public static final String SECRET_ADVICE =
            "enforcing logins requires a cluster secret, because a client could otherwise impersonate a node; start all nodes with the same WALRUS_CLUSTER_SECRET";

    /**
     * Returns the other members that are not known to use TLS, unless all members are on loopback.
     *
     * @param addresses the Raft address of each member
     */
    public static List<Integer> exposed(
            int self, Map<Integer, String> addresses, Predicate<Integer> usesTls) {
        return !AccessPolicy.needsTlsBetween(addresses.values().stream())
                ? List.of()
                : addresses.keySet().stream()
                        .filter(id -> id != self && !usesTls.test(id))
                        .sorted()
                        .toList();
    }

    /** Returns why the metadata must not hold passwords, if that is so. */
    public Optional<String> passwordRisk() {
        return exposedNodes.stream()
                .findFirst()
                .map(
                        "password verifiers are replicated through the Raft port, and the connection to node %d is not known to use TLS; start all nodes with --tls-cert, --tls-key and --raft-tls required"
                                ::formatted);
    }
}
