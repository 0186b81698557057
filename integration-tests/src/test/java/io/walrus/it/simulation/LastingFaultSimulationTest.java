package io.walrus.it.simulation;

import static io.walrus.it.simulation.LastingFaultRun.Role.FOLLOWER;
import static io.walrus.it.simulation.LastingFaultRun.Role.METADATA_LEADER;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Makes a {@link LastingFaultRun} for each of the {@link Seeds}, and for each sick and busy node.
 */
final class LastingFaultSimulationTest {

    private static final int DEFAULT_SEEDS = 4;

    @Test
    @Tag("slow")
    @Tag("seeds")
    void healthyNodesServeNormallyWhileAFaultLasts() {
        assertThat(ProductionLog.diverted(LastingFaultSimulationTest::runSeeds))
                .as("the failed runs; repeat one with -Dwalrus.seed=N")
                .isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void sickFollowerLeadsNothingUntilItRecovers(Sickness sickness) {
        assertPasses(3, 3, run -> run.holdSickness(sickness, FOLLOWER));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void sickMetadataLeaderLeadsNothingUntilItRecovers(Sickness sickness) {
        assertPasses(3, 3, run -> run.holdSickness(sickness, METADATA_LEADER));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void busyMetadataLeaderKeepsItsRoles(Overload.Kind kind) {
        assertPasses(3, 3, run -> run.holdOverload(kind, METADATA_LEADER, 0));
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.MATCH_ANY,
            names = {"POLLERS_.*", "SMALL_APPENDS_.*"})
    @Tag("slow")
    void smallRequestsAreALoadAlthoughOtherNodesMoveMoreBytes(Overload.Kind kind) {
        assertPasses(
                3,
                3,
                run -> {
                    run.setLoad(400_000);
                    run.holdOverload(kind, FOLLOWER, 0);
                });
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    @Tag("slow")
    void metadataLeaderTakesOverFromAFollowerThatIsTooSlowToDrain(int nodes) {
        assertPasses(nodes, 3, run -> run.holdStarvedNode(FOLLOWER));
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    @Tag("slow")
    void starvedMetadataLeaderHandsOverWithoutItsTimers(int nodes) {
        assertPasses(nodes, 3, run -> run.holdStarvedNode(METADATA_LEADER));
    }

    /** In this seed, both peers hand partitions back in the same round. */
    @Test
    @Tag("scale")
    void twoPeersShareTheRoomOfANodeOnProbation() {
        assertSeedPasses(2, 3, run -> run.holdStarvedNode(METADATA_LEADER));
    }

    @Test
    @Tag("slow")
    void workThatASlowMetadataLeaderHasTakenFromItsPeersIsNoExcuse() {
        assertPasses(3, 3, LastingFaultRun::holdSlowMetadataLeaderWhileTheLoadGrows);
    }

    @Test
    @Tag("slow")
    void retriesOnANodeWithoutALeaseAreNoLoad() {
        assertPasses(3, 3, LastingFaultRun::holdMetadataLeaderThatRenewsNoLease);
    }

    @Test
    @Tag("slow")
    void loadIsNoExcuseForASingleSlowRaftLink() {
        assertPasses(3, 3, LastingFaultRun::holdOneSlowLinkOfABusyNode);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    void nodeThatLostItsLeaseOnSlowLinksReturnsSoonAfterTheRepair(boolean isOneLink) {
        assertPasses(3, 3, run -> run.holdVerySlowLinks(isOneLink));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    void nodeLeadsNothingForHalfAMinuteAfterAFailover(boolean crashes) {
        assertPasses(3, 3, run -> run.failOnce(crashes));
    }

    @Test
    @Tag("slow")
    void nodeAlsoWaitsIfItsLeaseReturnsAtOnce() {
        assertPasses(3, 3, LastingFaultRun::pauseOnlyUntilTheTakeover);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("scale")
    void busyFollowerAmongFiveNodesKeepsItsRoles(Overload.Kind kind) {
        assertPasses(5, 3, run -> run.holdOverload(kind, FOLLOWER, 0));
    }

    /** The first clients already use the whole capacity, but do not yet build a queue. */
    @ParameterizedTest
    @EnumSource
    @Tag("scale")
    void nodeThatBecomesBusySlowlyKeepsItsRoles(Overload.Kind kind) {
        assertPasses(3, 3, run -> run.holdOverload(kind, FOLLOWER, 60_000));
    }

    /** Without followers, a producer makes the node send almost nothing. */
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "PRODUCER_FILLS_NETWORK")
    @Tag("scale")
    void busyNodeWithOneReplicaKeepsItsRoles(Overload.Kind kind) {
        assertPasses(3, 1, run -> run.holdOverload(kind, FOLLOWER, 0));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("scale")
    void busyNodeInAnIdleClusterKeepsItsRoles(Overload.Kind kind) {
        assertPasses(
                3,
                3,
                run -> {
                    run.stopLoad();
                    run.holdOverload(kind, FOLLOWER, 0);
                });
    }

    /** Both remain replicas, so a quorum may need a narrow link, or a node that has crashed. */
    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"NARROW_LINK", "CRASH_LOOP"})
    @Tag("scale")
    void twoOfFiveNodesAreSick(Sickness sickness) {
        assertPasses(5, 3, run -> run.holdSickness(sickness, METADATA_LEADER, FOLLOWER));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("scale")
    void oneOfFiveNodesIsSick(Sickness sickness) {
        assertPasses(5, 3, run -> run.holdSickness(sickness, FOLLOWER));
    }

    /** In this seed, the givers hear of the next turn at different times. */
    @Test
    @Tag("scale")
    void peersOfANodeOnProbationTakeTurnsToGiveItPartitions() {
        assertSeedPasses(1, 5, run -> run.holdSickness(Sickness.NARROW_LINK, FOLLOWER));
    }

    /** A crashing node remains a follower, and two replicas cannot do without one. */
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "CRASH_LOOP")
    @Tag("scale")
    void nodeIsSickWithTwoReplicas(Sickness sickness) {
        assertPasses(3, 2, run -> run.holdSickness(sickness, FOLLOWER));
    }

    /** The sick node still moves as many bytes as a busy one does in the other scenarios. */
    @ParameterizedTest
    @EnumSource(names = {"PAUSES", "CPU_LIMIT", "NARROW_LINK"})
    @Tag("scale")
    void nodeIsSickUnderAHeavyLoad(Sickness sickness) {
        assertPasses(3, 3, run -> run.holdSicknessUnderHeavyLoad(sickness));
    }

    /** A narrow link is missing, because a node that gets all the work looks the same. */
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NARROW_LINK")
    @Tag("scale")
    void sickNodeLeadsAllBusyPartitions(Sickness sickness) {
        assertPasses(
                3,
                3,
                run -> {
                    run.loadOnly(FOLLOWER);
                    run.holdSickness(sickness, FOLLOWER);
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"PAUSES", "CRASH_LOOP"})
    @Tag("scale")
    void nodeIsSickInAnIdleCluster(Sickness sickness) {
        assertPasses(
                3,
                3,
                run -> {
                    run.stopLoad();
                    run.holdSickness(sickness, FOLLOWER);
                });
    }

    private static void assertPasses(int nodes, int replicas, Consumer<LastingFaultRun> scenario) {
        assertThat(
                        ProductionLog.diverted(
                                () ->
                                        Seeds.of(1)
                                                .boxed()
                                                .flatMap(
                                                        seed ->
                                                                LastingFaultRun.failuresOf(
                                                                        seed, nodes, replicas,
                                                                        scenario)
                                                                        .stream())
                                                .toList()))
                .as("the failed runs; repeat one with -Dwalrus.seed=N")
                .isEmpty();
    }

    private static void assertSeedPasses(long seed, int nodes, Consumer<LastingFaultRun> scenario) {
        assertThat(
                        ProductionLog.diverted(
                                () -> LastingFaultRun.failuresOf(seed, nodes, 3, scenario)))
                .isEmpty();
    }

    private static List<String> runSeeds() {
        return Seeds.of(DEFAULT_SEEDS)
                .parallel()
                .boxed()
                .flatMap(seed -> LastingFaultRun.failuresOf(seed).stream())
                .toList();
    }
}
