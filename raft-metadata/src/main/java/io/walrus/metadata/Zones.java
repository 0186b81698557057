package io.walrus.metadata;

import java.util.Collection;
import java.util.HashSet;

/**
 * Compares the zones of nodes. A node without a zone shares one with no other node, so nothing has
 * to move while the nodes of a cluster get their zones one by one.
 */
public final class Zones {
    private Zones() {}

    /** Returns whether two nodes are in the same zone. Every node is in its own. */
    public static boolean areSame(ClusterMetadata view, int one, int other) {
        String zone = view.traitsOf(one).zone();
        return one == other || (!zone.isEmpty() && zone.equals(view.traitsOf(other).zone()));
    }

    /** Returns whether none of the nodes is in the zone of the candidate. */
    public static boolean isNew(ClusterMetadata view, int candidate, Collection<Integer> nodes) {
        return nodes.stream().noneMatch(node -> areSame(view, candidate, node));
    }

    /** Returns the number of zones that the nodes span. */
    public static int count(ClusterMetadata view, Collection<Integer> nodes) {
        if (view.traits().isEmpty()) {
            return nodes.size();
        }
        var named = new HashSet<String>();
        int count = 0;
        for (int node : nodes) {
            String zone = view.traitsOf(node).zone();
            count += zone.isEmpty() || named.add(zone) ? 1 : 0;
        }
        return count;
    }
}
