package io.walrus.node.segment.replica;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentMetadata;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** Chooses the nodes that get all entries of a segment when it is sealed. Pure. */
final class SealTargets {

    private SealTargets() {}

    /**
     * The members among {@code nodes}, and other live ones where too few of these are live. Each
     * counts with the store that it has now: a replica that came back empty copies the entries.
     */
    static List<Replica> of(
            ClusterMetadata view, Collection<Integer> nodes, Set<Integer> live, int needed) {
        var targets = new LinkedHashSet<Integer>(nodes);
        long answering = targets.stream().filter(live::contains).count();
        for (int other : live) {
            if (answering < needed && targets.add(other)) {
                answering++;
            }
        }
        return withStores(view, targets);
    }

    /** The targets as {@link #of} chooses them, with all other live members as spares. */
    static SealQuorum.Targets withSpares(
            Supplier<ClusterMetadata> views,
            SegmentMetadata segment,
            Collection<Integer> nodes,
            Supplier<Set<Integer>> live) {
        ClusterMetadata view = views.get();
        int needed = Math.min(segment.ackQuorum(), view.nodes().size());
        List<Replica> first = of(view, nodes, live.get(), needed);
        return new SealQuorum.Targets(
                first,
                () -> spares(views.get(), first, live.get()),
                needed,
                node -> live.get().contains(node));
    }

    /** The live members that are not among the targets. */
    private static List<Replica> spares(
            ClusterMetadata view, List<Replica> targets, Set<Integer> live) {
        return withStores(view, live).stream().filter(one -> !targets.contains(one)).toList();
    }

    private static List<Replica> withStores(ClusterMetadata view, Collection<Integer> nodes) {
        return nodes.stream()
                .flatMap(node -> view.node(node).stream())
                .map(member -> new Replica(member.id(), member.storeId()))
                .toList();
    }
}
