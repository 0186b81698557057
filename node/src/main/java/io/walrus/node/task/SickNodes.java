package io.walrus.node.task;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The verdict on which nodes are sick, as this node knows it. Leadership, health, readiness and the
 * advice to clients all use it. A node that is down or stopping is not sick.
 *
 * <p>Any thread may call, and a question costs one lookup.
 */
public final class SickNodes {

    private final Map<Integer, Sickness> byNode = new ConcurrentHashMap<>();

    private volatile Optional<Sickness> own = Optional.empty();

    /** Returns why a node, which may be this one, is sick. */
    public Optional<Sickness> of(int node) {
        return Optional.ofNullable(byNode.get(node));
    }

    public Optional<Sickness> own() {
        return own;
    }

    /** See {@link Sickness#isAvoided}. */
    public boolean isAvoided(int node) {
        return of(node).filter(Sickness::isAvoided).isPresent();
    }

    /** Records the verdict on this node. */
    public void setOwn(int self, Optional<Sickness> sickness) {
        own = sickness;
        set(self, sickness);
    }

    /** Records the verdict on another node; empty means that the node is not sick. */
    public void set(int node, Optional<Sickness> sickness) {
        byNode.compute(node, (same, before) -> sickness.orElse(null));
    }
}
