package io.walrus.node.segment;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.node.task.SickNodes;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * The nodes that may get a new segment, which are usually the live ones. A node is sick only while
 * a majority is well, so a sick node that knows of fewer live ones has missed their return.
 */
public record PlacementCandidates(
        MetadataService metadata, Supplier<Set<Integer>> liveNodes, SickNodes sickNodes)
        implements Supplier<Set<Integer>> {

    @Override
    public Set<Integer> get() {
        Set<Integer> live = liveNodes.get();
        if (sickNodes.own().isEmpty()) {
            return live;
        }
        ClusterMetadata view = metadata.view();
        var well = new TreeSet<>(view.nodes().keySet());
        well.removeIf(node -> view.isDraining(node) || sickNodes.of(node).isPresent());
        long known = live.stream().filter(well::contains).count();
        return known > view.nodes().size() / 2 ? live : well;
    }
}
