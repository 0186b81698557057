package io.walrus.node.observe.status;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Zones;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Describes where the loss of one zone, or a full disk, would do more harm than it has to. Every
 * node comes to the same sentences. Any thread; no I/O.
 */
public final class PlacementWarnings {
    private PlacementWarnings() {}

    /** Returns one sentence for each finding. A cluster without zones gets none about zones. */
    public static List<String> of(NodeStatus status) {
        ClusterMetadata view = status.view();
        List<String> warnings = new ArrayList<>();
        Set<Integer> members = view.nodes().keySet();
        List<Integer> zoneless =
                members.stream().filter(node -> view.traitsOf(node).zone().isEmpty()).toList();
        if (zoneless.size() < members.size()) {
            if (!zoneless.isEmpty()) {
                warnings.add(
                        (zoneless.size() == 1
                                        ? "node " + zoneless.get(0) + " has"
                                        : "nodes " + zoneless + " have")
                                + " no zone");
            }
            addReplicas(warnings, view, status.rebalancing().misplacedSegments());
            addVoters(warnings, view, status.raft().voters());
        }
        members.stream()
                .filter(node -> view.traitsOf(node).isNearlyFull())
                .forEach(node -> warnings.add("the disk of node " + node + " is nearly full"));
        return warnings;
    }

    private static void addReplicas(List<String> warnings, ClusterMetadata view, long misplaced) {
        int zones = Zones.count(view, view.nodes().keySet());
        if (zones < view.replicasOf(0)) {
            warnings.add(
                    "replicas share a zone, because there %s for %d replicas"
                            .formatted(
                                    zones == 1 ? "is only 1 zone" : "are only " + zones + " zones",
                                    view.replicasOf(0)));
        }
        if (misplaced > 0) {
            warnings.add(
                    (misplaced == 1 ? "1 segment has" : misplaced + " segments have")
                            + " several replicas in one zone and none in another");
        }
    }

    private static void addVoters(
            List<String> warnings, ClusterMetadata view, Set<Integer> voters) {
        for (int voter : voters) {
            List<Integer> together =
                    voters.stream().filter(other -> Zones.areSame(view, voter, other)).toList();
            if (together.size() > 1 && 2 * together.size() >= voters.size()) {
                warnings.add(
                        "voters %s are all in zone %s, so the cluster cannot survive the loss of that zone"
                                .formatted(together, view.traitsOf(voter).zone()));
                return;
            }
        }
        int zones = Zones.count(view, view.nodes().keySet());
        int used = Zones.count(view, voters);
        if (used < Math.min(zones, voters.size())) {
            warnings.add("the voters are in only %d of %d zones".formatted(used, zones));
        }
    }
}
