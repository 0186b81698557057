package io.walrus.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.MetadataCommand.BeginSeal;
import io.walrus.metadata.MetadataCommand.ChangeReplica;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.FoundCluster;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.MetadataCommand.RetireNode;
import io.walrus.metadata.MetadataCommand.SealReplicated;
import io.walrus.metadata.MetadataCommand.SetReplicas;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How many stores take and keep a segment's entries, and what the state refuses for their sake. */
final class ReplicaRulesTest {
    private static final SegmentId FIRST = new SegmentId("logs", 1);
    private static final Placement ALL = new Placement(1, List.of(1, 2, 3));
    private static final List<Replica> ONE_AND_TWO =
            List.of(new Replica(1, "s1"), new Replica(2, "s2"));

    private ClusterMetadata state = ClusterMetadata.EMPTY;

    @BeforeEach
    void threeNodesWithThreeReplicas() {
        applied(new FoundCluster("c", 3, 2));
        for (int id = 1; id <= 3; id++) {
            register(id, "s" + id, "");
        }
    }

    @Test
    void placementTakesTheLiveNodesBehindTheLeader() {
        assertThat(ReplicaPlacement.first(state, 0, 2, Set.of(1, 2, 3)))
                .isEqualTo(new Placement(2, List.of(2, 3, 1)));
        assertThat(ReplicaPlacement.first(state, 0, 2, Set.of(1, 2)))
                .isEqualTo(new Placement(2, List.of(2, 1)));
        assertThat(ReplicaPlacement.first(state, 1, 2, Set.of(1, 2, 3)))
                .isEqualTo(Placement.single(2));
    }

    @Test
    void entryIsOnTwoNodesAlsoWhereOnlyOneLives() {
        assertThat(ReplicaPlacement.first(state, 0, 3, Set.of(3)).replicas()).hasSize(2);
        refused(new CreateTopic("logs", Placement.single(1)), RefusalCode.INVALID_REPLICAS);
        applied(new SetReplicas("", 0, 1));
        applied(new CreateTopic("logs", Placement.single(1)));
    }

    /**
     * A new metadata leader may take segments over before all survivors have renewed their leases.
     */
    @Test
    void silentLeaderIsNotTheOnlyFollowerOfItsSuccessor() {
        applied(new CreateTopic("logs", ALL));
        TopicMetadata ledByOne = state.topic("logs").orElseThrow();

        assertThat(ReplicaPlacement.next(state, ledByOne, 3, Set.of(3)).replicas())
                .containsExactly(3, 2);
        assertThat(ReplicaPlacement.next(state, ledByOne, 3, Set.of(1, 3)).replicas())
                .containsExactly(3, 1);
    }

    @Test
    void acknowledgementNeedsAMajorityAndItsProofTheRest() {
        applied(new CreateTopic("logs", ALL));
        assertThat(first().ackQuorum()).isEqualTo(2);
        assertThat(first().answersNeeded()).isEqualTo(2);
        applied(new CreateTopic("two", new Placement(1, List.of(1, 2))));
        SegmentMetadata two = state.segment(new SegmentId("two", 1)).orElseThrow();
        assertThat(two.ackQuorum()).isEqualTo(2);
        assertThat(two.answersNeeded()).isEqualTo(1);
    }

    @Test
    void countIsFinalOnlyOnAQuorum() {
        applied(new CreateTopic("logs", ALL));
        refused(rollOver(List.of(new Replica(1, "s1"))), RefusalCode.INVALID_REPLICAS);
        refused(
                rollOver(List.of(new Replica(1, "s1"), new Replica(2, "other"))),
                RefusalCode.STORE_MISMATCH);

        applied(rollOver(ONE_AND_TWO));

        assertThat(first().holders(state)).containsExactly(1, 2);
    }

    @Test
    void anyReplicaTellsTheCountOfASegmentWhoseLeaderIsGone() {
        applied(new CreateTopic("logs", ALL));
        applied(
                new BeginSeal(
                        FIRST, first().epoch(), Optional.of(new Placement(2, List.of(2, 3)))));
        register(1, "new", "s1");
        assertThat(first().isLost(state)).isFalse();

        applied(
                new SealReplicated(
                        FIRST,
                        first().epoch(),
                        "s3",
                        5,
                        CursorPosition.START,
                        Optional.empty(),
                        List.of(new Replica(2, "s2"), new Replica(3, "s3"))));

        assertThat(first().holders(state)).containsExactly(2, 3);
    }

    @Test
    void segmentIsLostWhenTooFewOfItsStoresAreLeft() {
        applied(new CreateTopic("logs", ALL));
        register(1, "new1", "s1");
        assertThat(first().isLost(state)).isFalse();
        register(3, "new3", "s3");
        assertThat(first().isLost(state)).isTrue();
    }

    @Test
    void segmentIsNotLostWhileItsLeadersStoreIsLeft() {
        applied(new CreateTopic("logs", ALL));
        register(2, "new2", "s2");
        register(3, "new3", "s3");
        assertThat(first().isLost(state)).isFalse();
        register(1, "new1", "s1");
        assertThat(first().isLost(state)).isTrue();
    }

    @Test
    void copyInTheBackgroundMakesAStoreAReplica() {
        applied(new CreateTopic("logs", ALL));
        long id = state.topic("logs").orElseThrow().id();
        var third = new Replica(3, "s3");
        refused(new ChangeReplica(FIRST, id, third, true), RefusalCode.WRONG_STATE);
        applied(rollOver(ONE_AND_TWO));

        applied(new ChangeReplica(FIRST, id, third, true));
        assertThat(first().holders(state)).containsExactly(1, 2, 3);

        applied(new ChangeReplica(FIRST, id, new Replica(1, "s1"), false));
        applied(new ChangeReplica(FIRST, id, new Replica(2, "s2"), false));
        refused(new ChangeReplica(FIRST, id, third, false), RefusalCode.ONLY_COPY);
        refused(new RetireNode(3, "s3"), RefusalCode.ONLY_COPY);
    }

    @Test
    void replicasOfTheClusterAndOfATopicCanBeChanged() {
        applied(new CreateTopic("logs", ALL));
        TopicMetadata topic = state.topic("logs").orElseThrow();
        applied(new SetReplicas("", 0, 5));
        assertThat(state.replicasOf(topic)).as("never more than there are nodes").isEqualTo(3);
        applied(new SetReplicas("logs", topic.id(), 2));
        assertThat(state.replicasOf(state.topic("logs").orElseThrow())).isEqualTo(2);
    }

    @Test
    void groupsFollowTheNumberOfTheirTopic() {
        applied(new CreateTopic("logs", ALL));
        long id = state.topic("logs").orElseThrow().id();
        String early = new GroupTopic(id, "early").name();
        String late = new GroupTopic(id, "late").name();
        String ofAnotherTopic = new GroupTopic(10 * id, "early").name();
        applied(new CreateTopic(early, ALL));
        applied(new CreateTopic(ofAnotherTopic, ALL));

        applied(new SetReplicas("logs", id, 2));
        applied(new CreateTopic(late, ALL));

        assertThat(state.topics().values())
                .filteredOn(topic -> topic.replicas() == 2)
                .extracting(TopicMetadata::name)
                .containsExactly(early, late, "logs");
        applied(new SetReplicas("logs", id, 0));
        assertThat(state.topics().values()).allMatch(topic -> topic.replicas() == 0);
    }

    @Test
    void lastFollowersOfAnUnsealedSegmentAreBothNeeded() {
        applied(new CreateTopic("logs", ALL));
        applied(new MetadataCommand.BeginSeal(FIRST, first().epoch(), Optional.empty()));
        assertThat(state.onlyAt(1, "s1")).isEmpty();
        applied(new MetadataCommand.ExpelNode(1, "s1"));

        assertThat(state.onlyAt(2, "s2")).containsExactly(FIRST);
        assertThat(state.onlyAt(3, "s3")).containsExactly(FIRST);
    }

    @Test
    void unsealedSegmentIsLostWithTwoStoresUnlessTheirNodesWereRemoved() {
        applied(new CreateTopic("logs", ALL));
        applied(new MetadataCommand.BeginSeal(FIRST, first().epoch(), Optional.empty()));
        applied(new MetadataCommand.ExpelNode(1, "s1"));

        register(2, "empty", "s2");
        assertThat(first().isLost(state)).isTrue();

        applied(new MetadataCommand.ExpelNode(2, "empty"));
        assertThat(first().isLost(state)).isFalse();
    }

    @Test
    void newStoreCanRestoreASegmentThatNoMemberHas() {
        applied(new CreateTopic("logs", ALL));
        long id = state.topic("logs").orElseThrow().id();
        applied(rollOver(ONE_AND_TWO));
        register(1, "new1", "s1");
        register(2, "new2", "s2");
        assertThat(first().isLost(state)).isTrue();

        refused(
                new MetadataCommand.RestoreSegment(FIRST, id + 1, new Replica(1, "new1")),
                RefusalCode.UNKNOWN_SEGMENT);
        refused(
                new MetadataCommand.RestoreSegment(FIRST, id, new Replica(1, "s3")),
                RefusalCode.STORE_MISMATCH);
        applied(new MetadataCommand.RestoreSegment(FIRST, id, new Replica(1, "new1")));

        assertThat(first().holders(state)).containsExactly(1);
        assertThat(state.featureLevel()).isEqualTo(FeatureLevel.RESTORE);
    }

    private SegmentMetadata first() {
        return state.segment(FIRST).orElseThrow();
    }

    private SealReplicated rollOver(List<Replica> holders) {
        return new SealReplicated(
                FIRST, first().epoch(), "s1", 5, CursorPosition.START, Optional.of(ALL), holders);
    }

    private void register(int id, String store, String replaced) {
        applied(new RegisterNode(new NodeMetadata(id, "h:" + id, "h", id, store, 1), replaced));
    }

    private void applied(MetadataCommand command) {
        ClusterMetadata.Transition step = state.apply(command);
        assertThat(step.outcome().isApplied()).as("%s: %s", command, step.outcome()).isTrue();
        state = step.next();
    }

    private void refused(MetadataCommand command, RefusalCode code) {
        assertThat(state.apply(command).outcome())
                .isInstanceOfSatisfying(
                        Outcome.Refused.class, no -> assertThat(no.code()).isEqualTo(code));
    }
}
