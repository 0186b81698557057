package io.walrus.node;

import io.walrus.node.observe.status.NodeHealth;
import java.util.Optional;

/**
 * Whether a node is ready and has caught up, as {@link WalrusNode#readiness} found it. Immutable.
 */
public final class NodeReadiness {

    private final NodeHealth health;

    NodeReadiness(NodeHealth health) {
        this.health = health;
    }

    /** Returns whether the node serves requests, can write, and has caught up since its start. */
    public boolean isReady() {
        return health.ready();
    }

    /**
     * Returns why the node is not ready, or an empty optional if it is. The text is meant for
     * people, and may change in any release.
     */
    public Optional<String> reason() {
        return health.problems().stream().findFirst();
    }

    /** Returns a sentence about the node's state, such as for the body of a probe's response. */
    @Override
    public String toString() {
        return health.sentence();
    }
}
