package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentId;
import io.walrus.protocol.RecordCommand;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The order of Kafka producers without idempotence in a cluster without faults. */
final class ScriptedKafkaOrderTest {

    private static final String TOPIC = "logs";

    private final Timeline time = new Timeline(Long.getLong("walrus.seed", 1), Optional.empty());
    private final List<KafkaPartition> partitions = new ArrayList<>();

    @Test
    void partitionKeepsItsLeaderAtRolloversOnlyWhileTheProducerIsConnected() {
        runWithProducer(
                3,
                Setup.Rebalancing.OFF,
                (script, producer) -> {
                    int leader = leader();
                    for (int round = 0; round < 2; round++) {
                        roll(script);
                        assertThat(leader()).isEqualTo(leader);
                        producer.sendBursts(1);
                        time.runFor(200);
                    }
                    producer.finish();
                    time.runFor(100);

                    roll(script);

                    assertThat(leader()).isNotEqualTo(leader);
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {KafkaLink.LIBRDKAFKA, KafkaLink.SARAMA})
    void rolloversDrainsAndRebalancingKeepTheOrder(String library) {
        run(
                3,
                3,
                Setup.Rebalancing.DEFAULT,
                script -> {
                    partitions.forEach(KafkaPartition::expectNoErrors);
                    List<PipelinedProducer> producers = start(script, library);
                    for (int id = 1; id <= 3; id++) {
                        int drained = id;
                        node(script, drained).drain();
                        time.runFor(1_500);
                        assertThat(partitions).noneMatch(one -> leaderOf(one) == drained);
                        node(script, drained).undoDrain();
                        time.runFor(4_000);
                        // Otherwise, the second round may pin every partition for ten minutes.
                        producers.forEach(PipelinedProducer::closeUnusedConnections);
                        assertThat(time.runUntil(this::isEven, 15_000)).isTrue();
                        time.runFor(500);
                    }
                    finish(script, producers);

                    assertThat(producers).allMatch(producer -> producer.failed.isEmpty());
                    assertThat(producers).anyMatch(producer -> producer.overlappingMoves() > 0);
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {KafkaLink.LIBRDKAFKA, KafkaLink.SARAMA})
    void newLeaderWaitsForBatchesThatAreStillOnTheirWayToTheFormerOne(String library) {
        run(
                3,
                1,
                Setup.Rebalancing.OFF,
                script -> {
                    var producer = new PipelinedProducer(partitions.get(0), library);

                    producer.writeThroughDrain();

                    assertOverlappedWithoutFailure(producer);
                });
    }

    /** The former leader holds the first batches, and stops reading the socket meanwhile. */
    @Test
    void newLeaderWaitsForUnreadBatchesBehindThoseThatTheFormerOneHolds() {
        runWithProducer(
                3,
                Setup.Rebalancing.OFF,
                (script, producer) -> {
                    int former = drainLeader(script);
                    slow(script, Network.CLIENTS, former, 120);
                    slow(script, former, leader(), 30);

                    producer.sendBursts(10);
                    turnAndFinish(producer, leader());
                });
    }

    @Test
    void leaderKeepsWaitingForTheFormerOneAfterThePartitionHasMovedAgain() {
        runWithProducer(
                5,
                Setup.Rebalancing.OFF,
                (script, producer) -> {
                    int first = drainLeader(script);
                    int second = leader();
                    slow(script, Network.CLIENTS, first, 120);

                    producer.sendBursts(1);
                    producer.turnTo(second);
                    producer.sendBursts(1);
                    time.runFor(30);
                    node(script, second).drain();
                    time.runFor(150);
                    assertThat(leader()).isNotIn(first, second);
                    producer.finish();

                    assertOverlappedWithoutFailure(producer);
                });
    }

    @Test
    void producerKeepsItsOrderWhenItTurnsToALeaderThatHasJustBeenDrainedToo() {
        runWithProducer(
                5,
                Setup.Rebalancing.OFF,
                (script, producer) -> {
                    int first = drainLeader(script);
                    int second = leader();
                    script.clients.await(partitions.get(0).records.appendUnnumbered());
                    node(script, second).drain();
                    assertThat(time.runUntil(() -> leader() != second, 1_000)).isTrue();

                    hearLateOf(second, first, script, producer);
                });
    }

    @Test
    void rebalancingDoesNotReturnAPartitionToAProducerThatMayNotHaveHeardOfItsMove() {
        runWithProducer(
                3,
                Setup.Rebalancing.DEFAULT,
                (script, producer) -> {
                    int first = drainLeader(script);
                    int second = leader();
                    node(script, first).undoDrain();
                    assertThat(time.runUntil(this::isEven, 15_000)).isTrue();

                    hearLateOf(second, first, script, producer);
                });
    }

    @Test
    void rolloversDoNotReturnAPartitionToAProducerThatMayNotHaveHeardOfItsMove() {
        runWithProducer(
                3,
                Setup.Rebalancing.OFF,
                (script, producer) -> {
                    int first = drainLeader(script);
                    node(script, first).undoDrain();
                    int previous = leader();
                    for (int round = 0; round < 3 && leader() != first; round++) {
                        previous = leader();
                        time.runFor(3_000);
                        script.clients.await(partitions.get(0).records.appendUnnumbered());
                        roll(script);
                    }

                    hearLateOf(previous, first, script, producer);
                });
    }

    @Test
    void drainDoesNotReturnAPartitionToAProducerThatMayNotHaveHeardOfItsMove() {
        runWithProducer(
                3,
                Setup.Rebalancing.OFF,
                (script, producer) -> {
                    int first = leader();
                    // The node after this one in the rotation is the first one again.
                    int second = (first + 1) % 3 + 1;
                    move(script, partitions.get(0), second);
                    script.clients.await(partitions.get(0).records.appendUnnumbered());
                    node(script, second).drain();
                    assertThat(time.runUntil(() -> leader() != second, 1_000)).isTrue();

                    hearLateOf(second, first, script, producer);
                });
    }

    /** After the second drain, every partition is pinned by the node that led it first. */
    @Test
    void loadBalancesAfterTenMinutesEvenIfProducersNeverLeaveTheirFirstLeaders() {
        run(
                3,
                3,
                Setup.Rebalancing.DEFAULT,
                script -> {
                    Map<PipelinedProducer, Integer> firstLeaders = new LinkedHashMap<>();
                    partitions.forEach(
                            one -> firstLeaders.put(connect(script, one), leaderOf(one)));
                    int first = drainLeader(script);
                    int untouched = 1 + 2 + 3 - first - leader();
                    node(script, first).undoDrain();
                    assertThat(time.runUntil(this::isEven, 15_000)).isTrue();
                    node(script, untouched).drain();
                    time.runFor(1_000);
                    node(script, untouched).undoDrain();

                    for (int minute = 0; minute < 10; minute++) {
                        assertThat(isEven()).isFalse();
                        firstLeaders.forEach(PipelinedProducer::turnTo);
                        firstLeaders.keySet().forEach(producer -> producer.sendBursts(1));
                        time.runFor(60_000);
                    }

                    assertThat(time.runUntil(this::isEven, 15_000)).isTrue();
                    firstLeaders.keySet().forEach(PipelinedProducer::finish);
                });
    }

    /**
     * Each node holds batches of the partition that it has gained, and waits for the other one. The
     * batches for the partition that it has lost are behind those.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void producerWithABacklogKeepsItsOrderWhenTwoNodesExchangePartitions(boolean asksForMetadata) {
        run(
                3,
                2,
                Setup.Rebalancing.OFF,
                script -> {
                    PipelinedProducer late = connect(script, partitions.get(0));
                    PipelinedProducer early = connect(script, late.alsoTo(partitions.get(1)));
                    int one = leader();
                    int other = leaderOf(partitions.get(1));
                    assertThat(one).isNotEqualTo(other);
                    move(script, partitions.get(0), other);
                    move(script, partitions.get(1), one);
                    slow(script, one, other, 30);

                    early.turnTo(one);
                    early.sendBursts(1);
                    if (asksForMetadata) {
                        early.askLeaderForMetadata();
                    }
                    late.sendBursts(10);
                    late.turnTo(other);
                    late.sendBursts(1);
                    if (asksForMetadata) {
                        late.askLeaderForMetadata();
                    }
                    late.sendBursts(5);
                    time.runFor(3_000);

                    assertThat(List.of(early, late)).allMatch(PipelinedProducer::isIdle);
                    early.finish();
                    late.finish();
                    assertOverlappedWithoutFailure(late);
                });
    }

    @Test
    void stoppingNodeStoresNoBatchThatItDoesNotAcknowledge() {
        run(
                3,
                1,
                Setup.Rebalancing.OFF,
                script -> {
                    KafkaPartition partition = partitions.get(0);
                    var producer = new PipelinedProducer(partition, KafkaLink.SARAMA);
                    producer.expectNoFaults();
                    script.clients.await(producer.refresh());
                    script.clients.repeat(2, producer::sendBurst);
                    time.runFor(100);
                    Machine stopping = script.cluster.machine(leader());
                    Node node = stopping.running().orElseThrow();
                    var ready = new CompletableFuture<Boolean>();
                    Runnable stop =
                            () ->
                                    node.drainOnThisThread()
                                            .thenCompose(
                                                    moved -> partition.ports.dismissProducers(node))
                                            .thenRun(() -> ready.complete(true));

                    node.process().run(stop);
                    assertThat(time.runUntil(ready::isDone, 5_000)).isTrue();
                    stopping.shutDown();
                    time.runFor(10);
                    script.clients.repeat(20, producer::refresh);
                    time.runFor(300);
                    stopping.start();
                    finish(script, List.of(producer));

                    assertThat(producer.failed)
                            .isNotEmpty()
                            .allMatch(batch -> partition.records.offsetOf(batch).isEmpty());
                });
    }

    @Test
    void drainedNodeStaysListedUntilItsProducersHaveLeft() {
        run(
                3,
                1,
                Setup.Rebalancing.OFF,
                script -> {
                    KafkaPartition partition = partitions.get(0);
                    script.clients.await(partition.records.appendUnnumbered());
                    Node node = node(script, leader());
                    int other = node.id() % 3 + 1;

                    node.requestDrain();
                    time.runFor(1_000);
                    assertThat(brokersAt(other, partition)).contains(node.id());
                    node.drain();
                    time.runFor(1_000);
                    assertThat(leader()).isNotEqualTo(node.id());
                    assertThat(brokersAt(other, partition)).contains(node.id());
                    time.runFor(10_000);
                    assertThat(brokersAt(other, partition)).doesNotContain(node.id());
                });
    }

    private static List<Integer> brokersAt(int nodeId, KafkaPartition partition) {
        var reply =
                partition.ports.call(
                        nodeId, new MetadataRequestData(), 12, MetadataResponseData.class);
        return partition.records.clients.await(reply).orElseThrow().brokers().stream()
                .map(broker -> broker.nodeId())
                .toList();
    }

    /** The producer is still writing to the first leader when a reply names the second one. */
    private void hearLateOf(int second, int first, Script script, PipelinedProducer producer) {
        slow(script, Network.CLIENTS, first, 120);
        producer.sendBursts(1);
        turnAndFinish(producer, second);
    }

    private static void turnAndFinish(PipelinedProducer producer, int nodeId) {
        producer.turnTo(nodeId);
        producer.sendBursts(1);
        producer.finish();
        assertOverlappedWithoutFailure(producer);
    }

    private static void assertOverlappedWithoutFailure(PipelinedProducer producer) {
        assertThat(producer.overlappingMoves()).isPositive();
        assertThat(producer.failed).isEmpty();
    }

    /** Two producers for each partition, of which one hears of a move much later. */
    private List<PipelinedProducer> start(Script script, String library) {
        List<PipelinedProducer> producers = new ArrayList<>();
        for (Machine to : script.cluster.machines) {
            script.cluster.network.slow(Network.CLIENTS, to.id, 60);
            script.cluster.machines.forEach(
                    from -> script.cluster.network.slow(from.id, to.id, 15));
        }
        for (KafkaPartition partition : partitions) {
            for (int refreshMillisMax : List.of(200, 3_000)) {
                var producer = new PipelinedProducer(partition, library);
                producer.expectNoFaults();
                producer.start(60, refreshMillisMax);
                producers.add(producer);
            }
        }
        time.runFor(1_000);
        return producers;
    }

    private void finish(Script script, List<PipelinedProducer> producers) {
        script.clients.stop();
        producers.forEach(PipelinedProducer::finish);
        script.cluster.network.heal();
        new Convergence(script.cluster).await();
        for (KafkaPartition partition : partitions) {
            assertThat(partition.records.metadata().lastSegment().number()).isGreaterThan(1);
            partition.records.check();
            partition.check();
        }
    }

    private void roll(Script script) {
        script.clients.await(partitions.get(0).records.roll());
    }

    private void move(Script script, KafkaPartition partition, int successor) {
        Node node = node(script, leaderOf(partition));
        var open = partition.records.metadata();
        var id = new SegmentId(open.name(), open.lastSegment().number());
        node.process().run(() -> node.plane().membership().transfer().handOver(id, successor));
        time.runFor(500);
        assertThat(leaderOf(partition)).isEqualTo(successor);
    }

    /** Drains the first partition's leader, and returns its id. */
    private int drainLeader(Script script) {
        int former = leader();
        node(script, former).drain();
        time.runFor(1_000);
        assertThat(leader()).isNotEqualTo(former);
        return former;
    }

    private static void slow(Script script, int from, int to, int millis) {
        script.cluster.network.impair(from, to, new Network.Fault.Slow(millis));
    }

    private static Node node(Script script, int nodeId) {
        return script.cluster.machine(nodeId).running().orElseThrow();
    }

    private boolean isEven() {
        return partitions.stream().map(ScriptedKafkaOrderTest::leaderOf).distinct().count() == 3;
    }

    private int leader() {
        return leaderOf(partitions.get(0));
    }

    private static int leaderOf(KafkaPartition partition) {
        return partition.records.metadata().lastSegment().leaderNode();
    }

    private PipelinedProducer connect(Script script, KafkaPartition partition) {
        return connect(script, new PipelinedProducer(partition, KafkaLink.LIBRDKAFKA));
    }

    private PipelinedProducer connect(Script script, PipelinedProducer producer) {
        producer.expectNoFaults();
        script.clients.await(producer.refresh());
        producer.sendBursts(1);
        time.runFor(200);
        return producer;
    }

    /** The producer has written to the first partition. Rebalancing gets three to work with. */
    private void runWithProducer(
            int nodes, Setup.Rebalancing rebalancing, BiConsumer<Script, PipelinedProducer> steps) {
        run(
                nodes,
                rebalancing.equals(Setup.Rebalancing.OFF) ? 1 : 3,
                rebalancing,
                script -> steps.accept(script, connect(script, partitions.get(0))));
    }

    private void run(int nodes, int count, Setup.Rebalancing rebalancing, Consumer<Script> steps) {
        var setup =
                new Setup(
                        nodes,
                        FsyncPolicy.each(),
                        Backend.MAPPED,
                        400,
                        Setup.Risk.NONE,
                        rebalancing,
                        0);
        Script.run(
                time,
                () -> new Script(time, setup, cluster -> {}),
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    script.clients.insist(new RecordCommand.Partitions(TOPIC, count));
                    var ports = new KafkaPorts(script.cluster);
                    time.runFor(500);
                    for (int index = 0; index < count; index++) {
                        var records = new RecordClients(script.clients, TOPIC, index);
                        partitions.add(new KafkaPartition(records, ports));
                    }
                    steps.accept(script);
                });
    }
}
