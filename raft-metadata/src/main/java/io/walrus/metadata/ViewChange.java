package io.walrus.metadata;

import java.util.Collections;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The newest state, and where it may differ from the one that was told before: with many topics,
 * most changes are about one.
 *
 * @param view the state as it is now
 * @param topics the only topics that may have changed, come or gone, by name; empty if any of them,
 *     or a node, may have
 */
public record ViewChange(ClusterMetadata view, Optional<Set<String>> topics) {

    public ViewChange {
        Objects.requireNonNull(view, "view");
        // Sorted, so that listeners see the topics in the same order in every run.
        topics = topics.map(names -> Collections.unmodifiableSet(new TreeSet<>(names)));
    }

    /** A change of whatever it be. */
    public static ViewChange whole(ClusterMetadata view) {
        return new ViewChange(view, Optional.empty());
    }
}
