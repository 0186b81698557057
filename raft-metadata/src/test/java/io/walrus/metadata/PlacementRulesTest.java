package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Placement by zone and free space, and the drop that ends a move. Nodes 1 to 6 are in the zones a,
 * a, b, b, c, c.
 */
final class PlacementRulesTest {
    private static final Set<Integer> ALL = Set.of(1, 2, 3, 4, 5, 6);
    private static final SegmentId FIRST = new SegmentId("logs", 1);

    private ClusterMetadata state = ClusterMetadata.EMPTY;

    @BeforeEach
    void sixNodesInThreeZones() {
        apply(new MetadataCommand.FoundCluster("c", 3, 2));
        for (int id = 1; id <= 6; id++) {
            apply(
                    new MetadataCommand.RegisterNode(
                            new NodeMetadata(id, "h:" + id, "h", id, "s" + id, 1), ""));
            setTraits(id, false);
        }
    }

    @Test
    void replicasSpanAllZonesAndUseEveryNodeOfThem() {
        List<MetadataCommand.Placement> placements = ReplicaPlacement.spread(state, 0, 1, 600, ALL);

        assertThat(placements).allMatch(placement -> Zones.count(state, placement.replicas()) == 3);
        for (int node : ALL) {
            assertThat(
                            placements.stream()
                                    .filter(placement -> placement.replicas().contains(node))
                                    .count())
                    .isBetween(250L, 350L);
        }
    }

    @Test
    void replicasShareAZoneRatherThanGoMissing() {
        List<Integer> replicas = ReplicaPlacement.first(state, 0, 1, Set.of(1, 2, 3, 4)).replicas();

        assertThat(replicas).hasSize(3);
        assertThat(Zones.count(state, replicas)).isEqualTo(2);
    }

    @Test
    void nearlyFullNodesAreUsedOnlyWhenNoOthersAreLeft() {
        setTraits(5, true);
        setTraits(6, true);

        assertThat(ReplicaPlacement.first(state, 0, 4, ALL).replicas())
                .hasSize(3)
                .doesNotContain(5, 6);
        assertThat(LeaderRotation.next(state, 4, ALL)).hasValue(1);
        assertThat(ReplicaPlacement.first(state, 0, 4, Set.of(1, 4, 5)).replicas())
                .containsExactly(4, 1, 5);
        assertThat(LeaderRotation.next(state, 5, Set.of(5, 6))).hasValue(6);
    }

    @Test
    void restoredSegmentKeepsItsPlacementWhileTheClusterIsInUse() {
        setTraits(6, true);
        List<MetadataCommand.Placement> before = restoredPlacements();

        apply(new MetadataCommand.FoundCluster("c", 3, 2));

        assertThat(restoredPlacements())
                .isEqualTo(before)
                .allMatch(placement -> Zones.count(state, placement.replicas()) == 3)
                .flatMap(MetadataCommand.Placement::replicas)
                .containsOnly(1, 2, 3, 4, 5);
    }

    private List<MetadataCommand.Placement> restoredPlacements() {
        return IntStream.range(-10, 10)
                .mapToObj(seed -> ReplicaPlacement.restored(state, 0, ALL, seed))
                .toList();
    }

    @Test
    void secondOfTwoConcurrentDropsIsRefused() {
        long id = sealedOn(1, 2, 3, 4);

        assertThat(
                        apply(
                                        new OperationsCommand.DropReplica(
                                                FIRST, id, replicas(1).get(0), replicas(2, 3, 4)))
                                .isApplied())
                .isTrue();
        assertThat(
                        apply(
                                        new OperationsCommand.DropReplica(
                                                FIRST, id, replicas(2).get(0), replicas(1, 3, 4)))
                                .isApplied())
                .isFalse();
        assertThat(
                        apply(
                                        new OperationsCommand.DropReplica(
                                                FIRST, id, replicas(2).get(0), replicas(3, 4)))
                                .isApplied())
                .isFalse();
        assertThat(
                        apply(
                                        new OperationsCommand.DropReplica(
                                                FIRST, id, replicas(2).get(0), replicas(3, 4, 4)))
                                .isApplied())
                .isFalse();

        assertThat(state.segment(FIRST).orElseThrow().holders(state)).containsExactly(2, 3, 4);
    }

    @Test
    void dropDoesNotCountAReplicaWhoseStoreWasReplaced() {
        long id = sealedOn(1, 2, 3, 4);
        apply(
                new MetadataCommand.RegisterNode(
                        new NodeMetadata(4, "h:4", "h", 4, "empty", 1), "s4"));

        assertThat(
                        apply(
                                        new OperationsCommand.DropReplica(
                                                FIRST, id, replicas(1).get(0), replicas(2, 3, 4)))
                                .isApplied())
                .isFalse();
    }

    private long sealedOn(int... nodes) {
        var placement = new MetadataCommand.Placement(1, List.of(1, 2, 3));
        apply(new MetadataCommand.CreateTopic("logs", placement));
        long epoch = state.segment(FIRST).orElseThrow().epoch();
        apply(
                new MetadataCommand.SealReplicated(
                        FIRST,
                        epoch,
                        "s1",
                        5,
                        CursorPosition.START,
                        Optional.of(placement),
                        replicas(nodes)));
        assertThat(state.segment(FIRST).orElseThrow().holders(state)).hasSize(nodes.length);
        return state.topic("logs").orElseThrow().id();
    }

    private static List<Replica> replicas(int... nodes) {
        return IntStream.of(nodes).mapToObj(node -> new Replica(node, "s" + node)).toList();
    }

    private void setTraits(int id, boolean isNearlyFull) {
        apply(
                new OperationsCommand.SetNodeTraits(
                        id,
                        "s" + id,
                        1,
                        new NodeTraits(List.of("a", "b", "c").get((id - 1) / 2), isNearlyFull)));
    }

    private Outcome apply(MetadataCommand command) {
        ClusterMetadata.Transition step = state.apply(command);
        state = step.next();
        return step.outcome();
    }
}
