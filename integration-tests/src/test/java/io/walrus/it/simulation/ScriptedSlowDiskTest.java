package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.GroupTopic;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.HealthCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node whose disk is much slower than the others leads nothing for as long as that lasts. */
final class ScriptedSlowDiskTest {

    private static final String TOPIC = Script.TOPIC;
    private static final int HANDOVER_MILLIS = 15_000;
    private static final int NORMAL_MILLIS = 100;

    private final Timeline time =
            new Timeline(
                    Long.getLong("walrus.seed", 1),
                    Boolean.getBoolean("walrus.trace")
                            ? Optional.of(System.out::println)
                            : Optional.empty());
    private final List<String> acknowledged = new ArrayList<>();

    @ParameterizedTest
    @ValueSource(ints = {150, 500, 2_000})
    void serviceIsNormalWhileTheDiskStaysSlow(int syncMillis) {
        run(
                script -> {
                    Machine slow = drainLeader(script, syncMillis);

                    assertThat(appendFor(script, 10_000)).isLessThan(NORMAL_MILLIS);
                    Machine leader = script.replicas().get(0);
                    assertThat(script.read(leader)).containsSubsequence(acknowledged);
                    assertThat(nodeOf(leader).health().verdict().reasons())
                            .filteredOn(reason -> reason.code() == HealthCode.DISK_SLOW)
                            .extracting(reason -> reason.node())
                            .containsExactly(slow.id);
                });
    }

    @Test
    void handoverWaitsForNoSyncOfTheSlowDisk() {
        run(
                script -> {
                    Machine slow = script.replicas().get(0);
                    nodeOf(slow).setSyncMillis(2_000);
                    var append = new Command.Append(TOPIC, Buffer.buffer("in flight"));
                    for (int millis = 0; millis < HANDOVER_MILLIS; millis += 200) {
                        time.afterMillis(
                                millis, () -> nodeOf(slow).serve(append, false, reply -> {}));
                    }
                    assertThat(
                                    time.runUntil(
                                            () -> state(script).isDraining(slow.id),
                                            HANDOVER_MILLIS))
                            .isTrue();

                    time.runFor(NORMAL_MILLIS);

                    assertThat(DiskFaults.ledBy(script.cluster, slow)).isEmpty();
                    time.runFor(HANDOVER_MILLIS);
                });
    }

    @Test
    void veryLongSyncsShortenTheVerdict() {
        run(
                script -> {
                    Machine slow = script.replicas().get(0);
                    nodeOf(slow).setSyncMillis(2_000);
                    List<Integer> drained = new ArrayList<>();
                    time.afterMillis(9_000, () -> drained.addAll(state(script).draining()));
                    appendFor(script, HANDOVER_MILLIS);

                    assertThat(drained).containsExactly(slow.id);
                });
    }

    @Test
    void idleNodesMeasureTheirDisksForComparison() {
        run(
                script -> {
                    script.clients.insist(new Command.Register("alone"));
                    script.clients.insist(new Command.Replicas("alone", 1));
                    script.clients.insist(new Command.Append("alone", Buffer.buffer("first")));
                    script.clients.insist(new Command.Roll("alone"));
                    time.runFor(500);
                    Machine slow = script.cluster.leaderOf("alone");
                    assertThat(state(script).topic("alone").orElseThrow().lastSegment().replicas())
                            .hasSize(1);
                    time.runFor(30_000);
                    nodeOf(slow).setSyncMillis(300);
                    for (int millis = 0; millis < HANDOVER_MILLIS; millis += 500) {
                        nodeOf(slow)
                                .serve(
                                        new Command.Append("alone", Buffer.buffer("entry")),
                                        false,
                                        reply -> {});
                        time.runFor(500);
                    }

                    assertThat(state(script).draining()).containsExactly(slow.id);
                });
    }

    @Test
    void slowNodeCountsAsAReplicaAndHoldsUpNoRollingRestart() {
        run(
                script -> {
                    Machine slow = drainLeader(script, 300);
                    script.clients.insist(new Command.Register("later"));
                    script.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    script.clients.insist(new RecordCommand.Partitions("later", 2));
                    assertThat(state(script).topics().values())
                            .filteredOn(partition -> partition.topicName().equals("later"))
                            .hasSize(2)
                            .allMatch(
                                    partition ->
                                            partition.lastSegment().replicas().contains(slow.id));
                    time.runFor(HANDOVER_MILLIS);

                    for (Node node : script.cluster.serving()) {
                        assertThat(node.health().hasCaughtUp()).isTrue();
                        assertThat(node.health().verdict().reasons())
                                .extracting(reason -> reason.code())
                                .containsExactly(HealthCode.DISK_SLOW);
                    }
                });
    }

    @Test
    void slowNodeRemainsAReplicaOfNewAndSealedSegments() {
        run(
                script -> {
                    Machine slow = drainLeader(script, 300);
                    for (int round = 0; round < 3; round++) {
                        script.clients.insist(new Command.Roll(TOPIC));
                        appendFor(script, 1_000);
                        assertThat(script.replicas()).hasSize(3).endsWith(slow);
                    }
                    time.runFor(30_000);

                    assertThat(state(script).draining()).containsExactly(slow.id);
                    assertThat(script.topic().segments())
                            .allMatch(segment -> segment.replicas().contains(slow.id));
                });
    }

    @Test
    void idleNodeLeadsAgainOnlyAfterItsDiskHasRecovered() {
        run(
                script -> {
                    Machine slow = drainLeader(script, 500);
                    assertThat(time.runUntil(() -> !state(script).isDraining(slow.id), 30_000))
                            .isFalse();

                    nodeOf(slow).setSyncMillis(0);
                    time.runFor(HANDOVER_MILLIS);

                    NodeHealthCheck.awaitHealthy(script.cluster);
                    List<Machine> leaders = new ArrayList<>();
                    for (int round = 0; round < 3; round++) {
                        script.clients.insist(new Command.Roll(TOPIC));
                        appendFor(script, 500);
                        leaders.add(script.replicas().get(0));
                    }
                    assertThat(leaders).contains(slow);
                });
    }

    @Test
    void slowNodeGivesUpItsGroupsAndAsksToHandOverTheMetadata() {
        run(
                script -> {
                    script.clients.insist(new GroupCommand.Set(TOPIC, "workers", 1, 0, 0, "dead"));
                    var take = new GroupCommand.Take(TOPIC, "workers", 1, 1 << 16, 60_000, 0);
                    script.clients.insist(take);
                    Machine slow =
                            script.cluster.leaderOf(
                                    new GroupTopic(script.topic().id(), "workers").name());
                    var requests = new AtomicInteger();
                    nodeOf(slow)
                            .plane()
                            .membership()
                            .drain()
                            .handOverMetadataBy(requests::incrementAndGet);

                    nodeOf(slow).setSyncMillis(500);
                    appendFor(script, HANDOVER_MILLIS);

                    assertThat(DiskFaults.ledBy(script.cluster, slow)).isEmpty();
                    assertThat(script.clients.insist(take)).isInstanceOf(Reply.Entries.class);
                    assertThat(requests)
                            .as("repeated, since it may be elected again")
                            .hasValueGreaterThan(1);
                });
    }

    @Test
    void slowNodeLeadsAgainWhenAnotherNodeFails() {
        run(
                script -> {
                    drainLeader(script, 300);

                    script.replicas().get(0).kill();
                    time.runFor(20_000);

                    assertThat(state(script).draining()).isEmpty();
                    script.append(List.of("last"));
                });
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void nothingMovesIfMostDisksAreSlow(int count) {
        run(
                script -> {
                    long version = state(script).version();

                    script.replicas()
                            .subList(0, count)
                            .forEach(one -> nodeOf(one).setSyncMillis(500));
                    appendFor(script, 30_000);

                    assertThat(state(script).version()).isEqualTo(version);
                });
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 1_000, 3_000})
    void nothingMovesIfADiskIsSlowForThreeSeconds(int syncMillis) {
        run(
                script -> {
                    long version = state(script).version();
                    Node leader = nodeOf(script.replicas().get(0));

                    leader.slowSyncsFor(3_000, syncMillis);
                    appendFor(script, HANDOVER_MILLIS);

                    assertThat(state(script).version()).isEqualTo(version);
                });
    }

    private void run(Consumer<Script> steps) {
        Script.run(
                time,
                3,
                script -> {
                    appendFor(script, 3_000);
                    steps.accept(script);
                    script.cluster.serving().forEach(node -> node.setSyncMillis(0));
                });
    }

    /** Slows the leader's disk down under load, and checks that the node hands over in time. */
    private Machine drainLeader(Script script, int syncMillis) {
        Machine slow = script.replicas().get(0);
        List<String> ledAtDeadline = new ArrayList<>();
        time.afterMillis(
                HANDOVER_MILLIS,
                () -> ledAtDeadline.addAll(DiskFaults.ledBy(script.cluster, slow)));
        nodeOf(slow).setSyncMillis(syncMillis);

        assertThat(appendFor(script, HANDOVER_MILLIS + 1)).isGreaterThanOrEqualTo(syncMillis);
        assertThat(ledAtDeadline).isEmpty();
        return slow;
    }

    /** Returns the longest wait for an acknowledgement in simulated milliseconds, with retries. */
    private long appendFor(Script script, int millis) {
        long end = time.millis() + millis;
        long longest = 0;
        long since = time.millis();
        while (time.millis() < end) {
            String value = "at " + time.millis();
            var append = new Command.Append(TOPIC, Buffer.buffer(value));
            Reply reply =
                    script.clients.await(
                            script.clients.connect(script.replicas().get(0)).send(append));
            longest = Math.max(longest, time.millis() - since);
            time.runFor(NORMAL_MILLIS);
            if (reply instanceof Reply.Place) {
                acknowledged.add(value);
                since = time.millis();
            }
        }
        return longest;
    }

    private static ClusterMetadata state(Script script) {
        return script.cluster.consensus.state();
    }

    private static Node nodeOf(Machine machine) {
        return machine.running().orElseThrow();
    }
}
