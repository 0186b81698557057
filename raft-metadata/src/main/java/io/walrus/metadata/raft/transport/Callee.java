package io.walrus.metadata.raft.transport;

import io.walrus.metadata.FeatureLevel;
import java.util.Optional;

/**
 * The member that must be at the other end of a connection for a call to be sent.
 *
 * @param raftName its name in the Raft group; empty for any member
 * @param featureLevel the {@link FeatureLevel} that it must support
 */
public record Callee(String raftName, int featureLevel) {
    static final Callee ANYBODY = new Callee("", FeatureLevel.FIRST);

    boolean isNamed(Hello hello) {
        return raftName.isEmpty() || raftName.equals(hello.raftAddress());
    }

    /**
     * Returns why a connection to that address must be closed, so that the host name is resolved
     * again. A member that has taken the address over keeps the connection for its own calls.
     */
    Optional<String> mismatch(Hello hello, HostPort address, MemberPolicy policy) {
        if (raftName.isEmpty()) {
            return Optional.empty();
        }
        if (isNamed(hello)) {
            return policy.isCurrent(hello)
                    ? Optional.empty()
                    : Optional.of(
                            "expected member %s, found store %s of node %d, which is not that member"
                                    .formatted(raftName, hello.storeId(), hello.nodeId()));
        }
        return policy.addressOf(hello.raftAddress()).equals(address.toString())
                ? Optional.empty()
                : Optional.of(
                        "expected member %s, found node %d at %s"
                                .formatted(raftName, hello.nodeId(), hello.address()));
    }
}
