package io.walrus.it.simulation;

import static io.walrus.it.simulation.BalanceRun.SEGMENT_ENTRIES;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.topic.NewTopic;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Who leads the partitions of each topic. {@code -Dwalrus.seed=N} varies the runs. */
final class LeaderBalanceSimulationTest {
    private static final int SETTLE_MILLIS = 15_000;

    private final Timeline time = new Timeline(Long.getLong("walrus.seed", 1), Optional.empty());
    private final BalanceRun balance = new BalanceRun(time);

    @Test
    void rolloversKeepATopicEven() {
        run(
                3,
                Setup.Rebalancing.OFF,
                0,
                clients -> {
                    Cluster cluster = clients.cluster;
                    create(cluster, "orders", 6, List.of());
                    for (int round = 0; round < 8; round++) {
                        List<String> some =
                                names(cluster, "orders").stream()
                                        .filter(name -> time.chance(0.5))
                                        .toList();
                        write(clients, some, SEGMENT_ENTRIES);
                        assertThat(shares(cluster, "orders")).containsExactly(2, 2, 2);
                    }
                });
    }

    @Test
    void topicStaysEvenWhenANodeFailsOrStopsAndWhenItReturns() {
        run(
                3,
                Setup.Rebalancing.DEFAULT,
                0,
                clients -> {
                    Cluster cluster = clients.cluster;
                    create(cluster, "orders", 6, List.of());
                    write(clients, names(cluster, "orders"), 1);

                    cluster.machine(3).kill();
                    time.runFor(5_000);
                    assertThat(shares(cluster, "orders")).containsExactly(3, 3, 0);
                    cluster.machine(3).start();
                    cluster.awaitMayLead(cluster.machine(3));
                    time.runFor(SETTLE_MILLIS);
                    assertThat(shares(cluster, "orders")).containsExactly(2, 2, 2);

                    cluster.machine(2).shutDown();
                    time.runFor(5_000);
                    assertThat(shares(cluster, "orders")).containsExactly(3, 0, 3);
                    cluster.machine(2).start();
                    cluster.awaitMayLead(cluster.machine(2));
                    time.runFor(SETTLE_MILLIS);
                    assertThat(shares(cluster, "orders")).containsExactly(2, 2, 2);
                    assertThat(cluster.consensus.state().featureLevel())
                            .isLessThan(FeatureLevel.OPERATIONS);
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void survivorsShareTheTopicsOfANode(boolean isPlanned) {
        run(
                5,
                Setup.Rebalancing.OFF,
                0,
                clients -> {
                    Cluster cluster = clients.cluster;
                    for (int i = 0; i < 20; i++) {
                        create(cluster, "topic-" + i, 1, List.of());
                    }
                    write(clients, List.copyOf(cluster.consensus.state().topics().keySet()), 1);

                    if (isPlanned) {
                        cluster.machine(3).shutDown();
                    } else {
                        cluster.machine(3).kill();
                    }
                    time.runFor(5_000);

                    assertThat(shares(cluster, cluster.consensus.state().topics().values()))
                            .containsExactly(5, 5, 0, 5, 5);
                    cluster.machine(3).start();
                    new Convergence(cluster).await();
                });
    }

    @Test
    void topicsAndClusterBecomeEvenAfterFaultsAndThenRest() {
        run(
                5,
                Setup.Rebalancing.REQUESTED,
                0,
                clients -> {
                    Cluster cluster = clients.cluster;
                    cluster.machine(5).kill();
                    time.runFor(3_000);
                    List<Integer> sizes = List.of(1, 2, 2, 3, 5, 7);
                    for (int i = 0; i < sizes.size(); i++) {
                        create(cluster, "topic-" + i, sizes.get(i), List.of());
                    }
                    cluster.machine(5).start();
                    new Faults(cluster).runFor(5_000);
                    new Convergence(cluster).await();
                    time.runFor(SETTLE_MILLIS);
                    long transfers = transfers(cluster);
                    time.runFor(5_000);

                    assertThat(transfers(cluster)).isEqualTo(transfers);
                    for (int i = 0; i < sizes.size(); i++) {
                        List<Integer> shares = shares(cluster, "topic-" + i);
                        assertThat(Collections.max(shares) - Collections.min(shares))
                                .as("topic-%d: %s", i, shares)
                                .isLessThanOrEqualTo(1);
                    }
                    assertThat(shares(cluster, cluster.consensus.state().topics().values()))
                            .containsOnly(4);
                });
    }

    @Test
    void assignedPartitionsStayForFiveMinutes() {
        run(
                3,
                Setup.Rebalancing.REQUESTED,
                3,
                clients -> {
                    Cluster cluster = clients.cluster;
                    var onTwo = new Placement(2, List.of(2, 1, 3));
                    create(cluster, "orders", 3, Collections.nCopies(3, onTwo));

                    time.runFor(295_000);
                    assertThat(shares(cluster, "orders")).containsExactly(0, 3, 0);

                    time.runFor(320_000);
                    assertThat(shares(cluster, "orders")).containsExactly(1, 1, 1);
                });
    }

    @Test
    void busyTopicRotatesWithoutBeingSentBack() {
        run(
                3,
                Setup.Rebalancing.REQUESTED,
                3,
                clients -> {
                    Cluster cluster = clients.cluster;
                    create(cluster, "busy", 1, List.of());
                    create(cluster, "quiet", 1, List.of());
                    write(clients, List.of("quiet"), SEGMENT_ENTRIES + 1);
                    write(clients, List.of("busy"), 1);

                    for (int segment = 0; segment < 6; segment++) {
                        write(clients, List.of("busy"), SEGMENT_ENTRIES);
                        time.runFor(4_000);
                    }
                    assertThat(transfers(cluster)).isZero();

                    // With pauses after each rollover, the topic looks idle when it arrives.
                    write(clients, List.of("busy"), SEGMENT_ENTRIES - 1);
                    int first = partitions(cluster, "busy").get(0).lastSegment().number();
                    for (int segment = 0; segment < 6; segment++) {
                        time.runFor(4_000);
                        write(clients, List.of("busy"), SEGMENT_ENTRIES);
                    }
                    assertThat(partitions(cluster, "busy").get(0).segmentLeaders().tailMap(first))
                            .containsValues(1, 2, 3);
                });
    }

    @Test
    void partitionOfBusyShareConsumersMovesWithoutLosingAnAcknowledgement() {
        runWithSurplusQueue(
                (clients, group) -> {
                    var consumers = List.of(group.join(() -> ACCEPT), group.join(() -> ACCEPT));
                    consumers.forEach(consumer -> consumer.recordsMax = () -> 1);
                    clients.await(consumers.get(0).poll());

                    clients.cluster.machine(3).start();
                    for (int turn = 0; turn < 40; turn++) {
                        clients.await(group.produce(2));
                        int before = group.delivered.size();
                        clients.await(consumers.get(turn % 2).poll());
                        // A poll may only acknowledge, but the partition must never be idle by
                        // chance.
                        if (group.delivered.size() == before) {
                            clients.await(consumers.get(turn % 2).poll());
                        }
                        time.runFor(200);
                    }
                    consumers.forEach(consumer -> clients.await(consumer.commit()));

                    assertThat(group.leader()).isNotEqualTo(2);
                    assertThat(group.delivered)
                            .hasSizeGreaterThan(10)
                            .containsExactlyInAnyOrderElementsOf(group.accepted);
                });
    }

    @Test
    void slowShareConsumerPostponesAMoveWhileTheOthersContinue() {
        runWithSurplusQueue(
                (clients, group) -> {
                    ShareConsumers.Consumer slow = group.join(() -> ACCEPT);
                    ShareConsumers.Consumer other = group.join(() -> ACCEPT);
                    clients.await(group.produce(1));
                    clients.await(slow.poll());

                    clients.cluster.machine(3).start();
                    time.runFor(SETTLE_MILLIS);
                    clients.await(group.produce(1));
                    clients.await(other.poll());
                    assertThat(group.delivered).hasSize(2);
                    assertThat(group.leader()).isEqualTo(2);

                    // The locks expire before the next attempt.
                    time.runFor(60_000);
                    assertThat(group.leader()).isNotEqualTo(2);
                });
    }

    /** Node 2 leads both partitions of a topic. The group's is due to move once node 3 is back. */
    private void runWithSurplusQueue(BiConsumer<Clients, ShareConsumers> steps) {
        run(
                3,
                Setup.Rebalancing.DEFAULT,
                0,
                clients -> {
                    clients.cluster.machine(3).kill();
                    time.runFor(5_000);
                    var onTwo = new Placement(2, List.of(2, 1, 3));
                    create(clients.cluster, Script.TOPIC, 2, List.of(onTwo, onTwo));
                    var group = new ShareConsumers(clients, 1);
                    steps.accept(clients, group);
                    group.disconnect();
                });
    }

    /** Runs the steps, and then reads everything back. Zones raise the feature level to 8. */
    private void run(int nodes, Setup.Rebalancing rebalancing, int zones, Consumer<Clients> steps) {
        balance.play(
                nodes,
                Setup.REPLICAS,
                rebalancing,
                zones,
                clients -> {
                    clients.cluster.growTo(nodes);
                    new Convergence(clients.cluster).await();
                    time.runFor(3_000);
                    steps.accept(clients);
                });
    }

    private void create(Cluster cluster, String topic, int partitions, List<Placement> assigned) {
        Node node = cluster.machine(1).running().orElseThrow();
        var status = new CompletableFuture<Boolean>();
        node.process()
                .run(
                        () ->
                                node.plane()
                                        .requests()
                                        .dataPlane()
                                        .create(
                                                new NewTopic(
                                                        topic,
                                                        partitions,
                                                        0,
                                                        Optional.empty(),
                                                        Map.of(),
                                                        assigned))
                                        .thenAccept(status::complete));
        time.runUntil(status::isDone, Node.RPC_MILLIS);
        assertThat(status).isCompletedWithValue(true);
    }

    private void write(Clients clients, List<String> partitions, int count) {
        Clients.Session session = clients.connect(clients.cluster.machine(1));
        for (int i = 0; i < count; i++) {
            List<Future<Reply>> replies = new ArrayList<>();
            for (String name : partitions) {
                List<String> entries = balance.entriesOf(name);
                String entry = name + " " + entries.size();
                entries.add(entry);
                replies.add(
                        session.send(
                                new Command.Append(
                                        name.contains("@") ? name : name + "@0",
                                        Buffer.buffer(entry))));
            }
            replies.forEach(
                    reply -> assertThat(clients.await(reply)).isInstanceOf(Reply.Place.class));
        }
        time.runFor(500);
    }

    private static long transfers(Cluster cluster) {
        return cluster.serving().stream()
                .mapToLong(node -> node.plane().observed().rebalancer().report().leaderTransfers())
                .sum();
    }

    private static List<Integer> shares(Cluster cluster, String topic) {
        return shares(cluster, partitions(cluster, topic));
    }

    /** Returns how many of the partitions each node leads, in the order of the nodes. */
    private static List<Integer> shares(Cluster cluster, Collection<TopicMetadata> partitions) {
        List<Integer> leaders =
                partitions.stream().map(one -> one.lastSegment().leaderNode()).toList();
        return IntStream.rangeClosed(1, cluster.machines.size())
                .mapToObj(node -> Collections.frequency(leaders, node))
                .toList();
    }

    private static List<String> names(Cluster cluster, String topic) {
        return partitions(cluster, topic).stream().map(TopicMetadata::name).toList();
    }

    private static List<TopicMetadata> partitions(Cluster cluster, String topic) {
        return cluster.consensus.state().partitionsOf(topic);
    }
}
