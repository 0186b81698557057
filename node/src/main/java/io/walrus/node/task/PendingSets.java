package io.walrus.node.task;

import java.util.List;
import java.util.Set;

/** Takes work from concurrent sets to which other threads keep adding. */
public final class PendingSets {
    private PendingSets() {}

    /**
     * Removes and returns the current elements. Unlike {@link Set#clear}, it never drops one
     * unseen.
     */
    public static <T> List<T> takeAll(Set<T> pending) {
        List<T> taken = List.copyOf(pending);
        taken.forEach(pending::remove);
        return taken;
    }
}
