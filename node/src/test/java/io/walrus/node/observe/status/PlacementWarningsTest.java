package io.walrus.node.observe.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.NodeTraits;
import io.walrus.metadata.OperationsCommand;
import io.walrus.node.observe.health.FakeNodeStatus;
import io.walrus.report.RebalanceReport;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class PlacementWarningsTest {
    private final FakeNodeStatus node = new FakeNodeStatus();

    @Test
    void clusterWithoutZonesOrWithWellSpreadOnesHasNoWarnings() {
        assertThat(warnings(Set.of(1, 2, 3), "", "", "")).isEmpty();
        assertThat(warnings(Set.of(1, 2, 3, 4, 5), "a", "b", "c", "a", "b", "a")).isEmpty();
    }

    @Test
    void twoZonesAreTooFewForReplicasAndVoters() {
        assertThat(warnings(Set.of(1, 2, 3), "a", "a", "b"))
                .containsExactly(
                        "replicas share a zone, because there are only 2 zones for 3 replicas",
                        "voters [1, 2] are all in zone a, so the cluster cannot survive the loss of that zone");
    }

    @Test
    void zoneWithoutAVoterIsReported() {
        assertThat(warnings(Set.of(1, 2, 3, 4, 5), "a", "a", "b", "b", "c", "d"))
                .containsExactly("the voters are in only 3 of 4 zones");
    }

    @Test
    void misplacedSegmentsAndNodesWithoutAZoneAreReported() {
        node.rebalancing = new RebalanceReport(0, 0, 0, 0, 0, 0, 12, "");

        assertThat(warnings(Set.of(1, 2, 3), "a", "b", ""))
                .containsExactly(
                        "node 3 has no zone",
                        "12 segments have several replicas in one zone and none in another");
    }

    private List<String> warnings(Set<Integer> voters, String... zones) {
        ClusterMetadata view =
                ClusterMetadata.EMPTY.apply(new MetadataCommand.FoundCluster("c", 3, 2)).next();
        for (int id = 1; id <= zones.length; id++) {
            view =
                    view.apply(
                                    new MetadataCommand.RegisterNode(
                                            new NodeMetadata(id, "h:" + id, "h", id, "s" + id, 1),
                                            ""))
                            .next();
            view =
                    view.apply(
                                    new OperationsCommand.SetNodeTraits(
                                            id, "s" + id, 1, new NodeTraits(zones[id - 1], false)))
                            .next();
        }
        node.view = view;
        node.voters = voters;
        return PlacementWarnings.of(node);
    }
}
