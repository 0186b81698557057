package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand.Placement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The leaders of one topic's partitions, in a cluster of five members. */
final class TopicLeadersTest {
    private static final Set<Integer> THREE = Set.of(1, 2, 3);
    private static final Set<Integer> ALL = Set.of(1, 2, 3, 4, 5);

    private ClusterMetadata state = ClusterMetadata.EMPTY;

    @Test
    void partitionsThatRollOverTogetherBecomeEvenInOneStep() {
        for (int partitions : List.of(2, 3, 7, 10, 66, 200)) {
            create(Collections.nCopies(partitions, 2));

            rollAll(partition -> LeaderRotation.atRollover(state, partition, ALL).orElseThrow());

            assertEven(ALL);
        }
    }

    @Test
    void movesThatFollowThePlanLeaveItsRestUnchanged() {
        var random = new Random(1);
        for (int run = 0; run < 200; run++) {
            create(random.ints(2 + random.nextInt(15), 1, 6).boxed().toList());
            List<Integer> planned = planned();
            List<TopicMetadata> order = new ArrayList<>(partitions());
            Collections.shuffle(order, random);

            for (TopicMetadata partition : order) {
                roll(partition, planned.get(partition.partition()));
                assertThat(planned()).isEqualTo(planned);
            }
            assertEven(THREE);
        }
    }

    @Test
    void evenTopicStaysEvenWhicheverPartitionsRollOver() {
        var random = new Random(1);
        for (int partitions = 2; partitions <= 12; partitions++) {
            create(IntStream.range(0, partitions).map(index -> index % 5 + 1).boxed().toList());
            for (int round = 0; round < 20; round++) {
                ClusterMetadata seen = state;
                for (TopicMetadata one : partitions()) {
                    if (random.nextBoolean()) {
                        roll(one, LeaderRotation.atRollover(seen, one, ALL).orElseThrow());
                        assertEven(ALL);
                    }
                }
            }
        }
    }

    @Test
    void topicWithFewerPartitionsThanNodesVisitsEveryNode() {
        create(List.of(1, 2));

        for (int round = 0; round < 6; round++) {
            rollAll(partition -> LeaderRotation.atRollover(state, partition, ALL).orElseThrow());
        }

        assertThat(partitions())
                .allSatisfy(one -> assertThat(one.segmentLeaders().values()).containsAll(ALL));
    }

    @Test
    void partitionsOfAFailedNodeAreSharedByTheOthers() {
        create(List.of(1, 2, 3, 1, 2, 3, 1, 2, 3, 1, 2, 3));

        rollAll(
                partition ->
                        leaderOf(partition) == 3
                                ? LeaderRotation.successor(state, partition, THREE).orElseThrow()
                                : leaderOf(partition));

        assertThat(leaders()).containsOnly(1, 2);
        assertEven(Set.of(1, 2));
    }

    @Test
    void addedPartitionsGoToTheNodesThatLeadFewest() {
        create(List.of(1, 1, 3));

        assertThat(ReplicaPlacement.spread(state, 1, 1, 3, THREE, partitions()))
                .extracting(Placement::leader)
                .containsExactly(2, 3, 2);
    }

    @Test
    void firstLiveNodeOfAnAssignmentLeads() {
        assertThat(ReplicaPlacement.assigned(List.of(3, 1, 2), THREE))
                .contains(new Placement(3, List.of(3, 1, 2)));
        assertThat(ReplicaPlacement.assigned(List.of(5, 2, 1), THREE))
                .contains(new Placement(2, List.of(2, 5, 1)));
        assertThat(ReplicaPlacement.assigned(List.of(5, 4), THREE)).isEmpty();
    }

    private void create(List<Integer> leaders) {
        state = ClusterMetadata.EMPTY;
        apply(new MetadataCommand.FoundCluster("c", 1, 1));
        for (int id = 1; id <= ALL.size(); id++) {
            apply(
                    new MetadataCommand.RegisterNode(
                            new NodeMetadata(id, "h:" + id, "h", id, "s" + id, 1), ""));
        }
        apply(
                new PartitionCommand.CreatePartitionedTopic(
                        "orders",
                        leaders.stream().map(Placement::single).toList(),
                        1,
                        Optional.empty(),
                        new TreeMap<>()));
    }

    /** Every choice is made before any of them takes effect. */
    private void rollAll(ToIntFunction<TopicMetadata> choice) {
        int[] chosen = partitions().stream().mapToInt(choice).toArray();
        partitions().forEach(partition -> roll(partition, chosen[partition.partition()]));
    }

    private void roll(TopicMetadata partition, int next) {
        SegmentMetadata open = partition.lastSegment();
        apply(
                new MetadataCommand.RollOver(
                        new SegmentId(partition.name(), open.number()),
                        open.epoch(),
                        open.leaderStore(),
                        1,
                        CursorPosition.START,
                        Placement.single(next)));
    }

    private List<Integer> planned() {
        return partitions().stream()
                .map(one -> TopicLeaders.around(state, one, THREE).leaderOf(one))
                .toList();
    }

    private void assertEven(Set<Integer> nodes) {
        List<Integer> leaders = leaders();
        int share = leaders.size() / nodes.size();
        assertThat(nodes)
                .as("leaders %s", leaders)
                .allSatisfy(
                        node ->
                                assertThat(Collections.frequency(leaders, node))
                                        .isBetween(share, share + 1));
    }

    private List<Integer> leaders() {
        return partitions().stream().map(TopicLeadersTest::leaderOf).toList();
    }

    private List<TopicMetadata> partitions() {
        return state.partitionsOf("orders");
    }

    private static int leaderOf(TopicMetadata partition) {
        return partition.lastSegment().leaderNode();
    }

    private void apply(MetadataCommand command) {
        ClusterMetadata.Transition step = state.apply(command);
        assertThat(step.outcome().isApplied()).as("%s", step.outcome()).isTrue();
        state = step.next();
    }
}
