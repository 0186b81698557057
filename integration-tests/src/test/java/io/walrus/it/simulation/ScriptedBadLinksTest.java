package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.it.simulation.Network.Fault;
import io.walrus.it.simulation.Network.Port;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.protocol.Command;
import io.walrus.protocol.HealthCode;
import io.walrus.protocol.Reply;
import io.walrus.wal.Backend;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A node with slow, lossy or broken links leads nothing for as long as that lasts. */
final class ScriptedBadLinksTest {

    private static final int PROMISED_MILLIS = 15_000;
    private static final int NORMAL_MILLIS = 100;

    enum Trouble {
        INBOUND_BLOCKED,
        OUTBOUND_BLOCKED,
        CLIENT_PORT_CUT,
        RAFT_INBOUND_BLOCKED,
        SLOW,
        RAFT_SLOW,
        CLIENT_PORT_LOSSY,
        LOSSY;

        void begin(Network network, int node) {
            switch (this) {
                case INBOUND_BLOCKED -> network.impairTo(node, new Fault.Firewalled(), Port.DATA);
                case OUTBOUND_BLOCKED ->
                        network.impairFrom(node, new Fault.Firewalled(), Port.DATA);
                case CLIENT_PORT_CUT -> network.impairTo(node, new Fault.Blocked(), Port.DATA);
                case RAFT_INBOUND_BLOCKED ->
                        network.impairTo(node, new Fault.Firewalled(), Port.RAFT);
                case SLOW -> network.impairFrom(node, new Fault.Slow(150));
                case RAFT_SLOW -> network.impairFrom(node, new Fault.Slow(300), Port.RAFT);
                case CLIENT_PORT_LOSSY -> network.impairFrom(node, new Fault.Lossy(0.1), Port.DATA);
                case LOSSY -> {
                    network.impairFrom(node, new Fault.Lossy(0.2));
                    network.impairTo(node, new Fault.Lossy(0.2));
                }
            }
        }

        /** Repeated losses of one packet can stop a connection for seconds. */
        Set<HealthCode> codes() {
            return switch (this) {
                case SLOW, RAFT_SLOW, CLIENT_PORT_LOSSY -> Set.of(HealthCode.LINK_SLOW);
                case LOSSY -> Set.of(HealthCode.LINK_SLOW, HealthCode.LINK_BROKEN);
                default -> Set.of(HealthCode.LINK_BROKEN);
            };
        }
    }

    private final Timeline time =
            new Timeline(
                    Long.getLong("walrus.seed", 1),
                    Boolean.getBoolean("walrus.trace")
                            ? Optional.of(System.out::println)
                            : Optional.empty());
    private final List<String> acknowledged = new ArrayList<>();

    @ParameterizedTest
    @EnumSource
    void sickFollowerLeadsNothingUntilItRecovers(Trouble trouble) {
        run(3, script -> holdAndHeal(script, trouble, metadataLeader(script) % 3 + 1));
    }

    @ParameterizedTest
    @EnumSource
    void sickMetadataLeaderLeadsNothingUntilItRecovers(Trouble trouble) {
        run(3, script -> holdAndHeal(script, trouble, metadataLeader(script)));
    }

    private void holdAndHeal(Script script, Trouble trouble, int sick) {
        script.rollTo(Script.TOPIC, sick);
        trouble.begin(script.cluster.network, sick);
        assertServiceWithout(script, sick, trouble.codes());

        script.cluster.network.heal();
        assertThat(time.runUntil(() -> isWell(script), 60_000)).isTrue();
        NodeHealthCheck.awaitHealthy(script.cluster);
        script.cluster.awaitMayLead(script.cluster.machine(sick));
        script.rollTo(Script.TOPIC, sick);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void oneEndOfABrokenLinkIsDrained(boolean endsAtMetadataLeader) {
        run(
                3,
                script -> {
                    int leader = metadataLeader(script);
                    int lower = leader == 1 ? 2 : 1;
                    int sick = endsAtMetadataLeader ? lower : 6 - leader - lower;
                    script.rollTo(Script.TOPIC, sick);
                    script.cluster.network.impair(
                            sick, endsAtMetadataLeader ? leader : lower, new Fault.Blocked());
                    assertServiceWithout(script, sick, Set.of(HealthCode.LINK_BROKEN));
                });
    }

    /** It then hears a probe only every few seconds, as if it had just been cut off each time. */
    @Test
    void metadataLeaderWithVeryLateProbesStepsDown() {
        run(
                3,
                script -> {
                    int sick = metadataLeader(script);
                    var late = new Fault.Slow(4_500);
                    script.cluster.network.impairFrom(sick, late, Port.RAFT);
                    script.cluster.network.impairTo(sick, late, Port.RAFT);
                    assertThat(time.runUntil(() -> metadataLeader(script) != sick, PROMISED_MILLIS))
                            .isTrue();
                });
    }

    /** Such a link yields few replies, always has a probe in flight, and is not quite broken. */
    @ParameterizedTest
    @ValueSource(ints = {1_650, 2_000, 2_400})
    void linksThatTakeSecondsAreFoundInTimeAndStayKnown(int oneWayMillis) {
        run(
                3,
                script -> {
                    int sick = metadataLeader(script);
                    script.rollTo(Script.TOPIC, sick);
                    var late = new Fault.Slow(oneWayMillis);
                    script.cluster.network.impairFrom(sick, late, Port.RAFT);
                    script.cluster.network.impairTo(sick, late, Port.RAFT);
                    assertServiceWithout(
                            script, sick, Set.of(HealthCode.LINK_SLOW, HealthCode.LINK_BROKEN));

                    var verdicts =
                            script.cluster
                                    .machine(sick)
                                    .running()
                                    .orElseThrow()
                                    .store()
                                    .sickNodes();
                    assertThat(time.runUntil(() -> verdicts.own().isEmpty(), 60_000)).isFalse();
                });
    }

    @Test
    void slowLinkBetweenDistantMembersOfALargerClusterIsFound() {
        run(
                8,
                script -> {
                    script.cluster.network.impair(2, 6, new Fault.Slow(200), Port.DATA);
                    assertServiceWithout(
                            script,
                            metadataLeader(script) == 6 ? 2 : 6,
                            Set.of(HealthCode.LINK_SLOW));
                });
    }

    @Test
    void sickNodeLeadsAgainWhenAnotherNodeFails() {
        run(
                3,
                script -> {
                    Trouble.SLOW.begin(script.cluster.network, 3);
                    assertThat(time.runUntil(() -> state(script).isDraining(3), 7_500)).isTrue();

                    script.cluster.machine(2).kill();

                    assertThat(time.runUntil(() -> isWell(script), PROMISED_MILLIS)).isTrue();
                });
    }

    /** No node's load explains the delays, so only the first drain can show that it is useless. */
    @Test
    void drainingStopsIfTheDelaysFollowTheWork() {
        run(
                3,
                script -> {
                    Set<Integer> drained = new HashSet<>();
                    for (int millis = 0; millis < 60_000; millis += 500) {
                        script.cluster.network.heal();
                        Trouble.SLOW.begin(script.cluster.network, script.replicas().get(0).id);
                        time.runFor(500);
                        drained.addAll(state(script).draining());
                    }

                    assertThat(drained).hasSize(1);
                    assertThat(isWell(script)).isTrue();
                });
    }

    @Test
    void nothingMovesIfAllLinksAreEquallyBad() {
        run(
                3,
                script -> {
                    for (Trouble trouble : List.of(Trouble.SLOW, Trouble.CLIENT_PORT_CUT)) {
                        List.of(1, 2, 3)
                                .forEach(node -> trouble.begin(script.cluster.network, node));
                        assertStaysWell(script);
                    }
                });
    }

    @Test
    void nothingMovesAfterAStallOfThreeSeconds() {
        run(
                3,
                script -> {
                    for (Trouble trouble : List.of(Trouble.SLOW, Trouble.CLIENT_PORT_CUT)) {
                        trouble.begin(script.cluster.network, 2);
                        time.afterMillis(3_000, script.cluster.network::heal);
                        assertStaysWell(script);
                    }
                });
    }

    @Test
    void nodeThatIsDownOrReturnsIsNotSick() {
        run(
                3,
                script -> {
                    script.cluster.machine(2).kill();
                    assertStaysWell(script);
                    script.cluster.machine(2).start();
                    assertStaysWell(script);

                    script.cluster.network.impairTo(2, new Fault.Blocked());
                    assertStaysWell(script);
                    script.cluster.network.heal();
                    // Its connections do not all return at the same time.
                    Trouble.CLIENT_PORT_CUT.begin(script.cluster.network, 2);
                    time.afterMillis(3_000, script.cluster.network::heal);
                    assertStaysWell(script);
                });
    }

    /** The dead node's last report is still current when the pauses have lasted. */
    @ParameterizedTest
    @ValueSource(ints = {4_500, 5_500})
    void slowNodeKeepsItsPartitionsIfAPeerHasJustDied(int killMillis) {
        run(
                3,
                script -> {
                    Cluster cluster = script.cluster;
                    Runnable cure = Sickness.PAUSES.begin(cluster, cluster.machine(3), 0);
                    time.runFor(killMillis);
                    cluster.machine(2).kill();

                    assertStaysWell(script);
                    cure.run();
                    cluster.machine(2).start();
                });
    }

    @Test
    void noNodeIsBlamedForTheLinksOfAnEarlierRelease() {
        run(
                3,
                script -> {
                    script.cluster.machine(1).running().orElseThrow().gossip.disable();
                    assertStaysWell(script);

                    Trouble.SLOW.begin(script.cluster.network, 2);
                    assertStaysWell(script);
                });
    }

    private void run(int nodes, Consumer<Script> steps) {
        Script.run(
                time,
                nodes,
                script -> {
                    time.runFor(7_000);
                    steps.accept(script);
                    script.cluster.network.heal();
                });
    }

    private void assertServiceWithout(Script script, int sick, Set<HealthCode> codes) {
        List<Node> healthy =
                script.cluster.serving().stream().filter(node -> node.id() != sick).toList();
        for (int millis = 0; millis < PROMISED_MILLIS; millis += 500) {
            append(healthy.get(0));
            time.runFor(500);
        }

        for (int round = 0; round < 40; round++) {
            assertThat(DiskFaults.ledBy(script.cluster, script.cluster.machine(sick))).isEmpty();
            assertThat(metadataLeader(script)).isNotEqualTo(sick);
            assertThat(state(script).draining()).isSubsetOf(sick);
            String value = append(healthy.get(round % healthy.size()));
            time.runFor(NORMAL_MILLIS);
            assertThat(acknowledged).contains(value);
        }
        for (Node node : healthy) {
            assertThat(node.store().sickNodes().isAvoided(sick)).isTrue();
            assertThat(script.read(script.cluster.machine(node.id()))).containsAll(acknowledged);
            assertThat(node.health().verdict().reasons())
                    .filteredOn(reason -> codes.contains(reason.code()))
                    .extracting(reason -> reason.node())
                    .containsExactly(sick);
        }
    }

    private String append(Node through) {
        String value = "at " + time.millis();
        through.serve(
                new Command.Append(Script.TOPIC, Buffer.buffer(value)),
                false,
                reply -> {
                    if (reply instanceof Reply.Place) {
                        acknowledged.add(value);
                    }
                });
        return value;
    }

    /** It takes its own queue for the distance to its peers, so only they find it late. */
    @Test
    void nodeThatHasBeenBusySinceItsStartIsNotDrained() {
        var distance = new Fault.Slow(30);
        Script.run(
                time,
                () ->
                        new Script(
                                time,
                                3,
                                Backend.MAPPED,
                                Setup.Rewriting.AS_IN_PRODUCTION,
                                cluster -> cluster.network.impairFrom(3, distance)),
                script -> restartIntoOverload(script, distance));
    }

    private void restartIntoOverload(Script script, Fault distance) {
        Network network = script.cluster.network;
        Machine busy = script.cluster.machine(3);
        time.runFor(PROMISED_MILLIS);
        busy.kill();
        // Its peers do not find this delay late yet. It ends once the readers fill the queue.
        network.impairFrom(busy.id, new Fault.Slow(170));
        busy.start();
        new Convergence(script.cluster).await();
        script.cluster.awaitMayLead(busy);
        script.rollTo(Script.TOPIC, busy.id);
        time.afterMillis(3_000, () -> network.impairFrom(busy.id, distance));
        // The queue must build at the leader, not at the node that forwards the reads.
        time.afterMillis(1_000, () -> network.limitSending(1, 0));

        new Overload(script.clients, 0)
                .runFor(Overload.Kind.READERS_FILL_TWO_LINKS, busy.id, 2 * PROMISED_MILLIS);
    }

    private void assertStaysWell(Script script) {
        assertThat(time.runUntil(() -> !isWell(script), PROMISED_MILLIS))
                .as("a node is sick")
                .isFalse();
    }

    private static boolean isWell(Script script) {
        return state(script).draining().isEmpty()
                && script.cluster.serving().stream()
                        .allMatch(node -> node.store().sickNodes().own().isEmpty());
    }

    private static int metadataLeader(Script script) {
        return script.cluster.consensus.leader().orElseThrow().process.id;
    }

    private static ClusterMetadata state(Script script) {
        return script.cluster.consensus.state();
    }
}
