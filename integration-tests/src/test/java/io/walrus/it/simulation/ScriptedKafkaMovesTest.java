package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka clients of a cluster without faults, whose leaders move. */
final class ScriptedKafkaMovesTest {

    private static final String TOPIC = "payments";
    private static final SimpleRecord RECORD = new SimpleRecord(new byte[] {'v'});

    private Timeline time = new Timeline(1, Optional.empty());

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void healthyClusterShowsNoErrorsThroughRolloversTrimsAndDrains(int seed) {
        time = new Timeline(seed, Optional.empty());
        run(
                seed % 2 == 0 ? 3 : 5,
                (script, partition) -> {
                    Clients clients = script.clients;
                    RecordClients records = partition.records;
                    // Jitter makes the nodes learn of each move at different times.
                    for (Machine from : script.cluster.machines) {
                        script.cluster.machines.forEach(
                                to -> script.cluster.network.slow(from.id, to.id, 15));
                    }
                    var writer = new KafkaWriter(partition);
                    clients.repeat(100, records.newProducer(writer)::send);
                    clients.repeat(400, writer::sendUnnumbered);
                    clients.repeat(100, partition.newReader()::poll);
                    clients.repeat(100, partition.newReader()::poll);
                    clients.repeat(60, () -> checkWatermarks(partition));
                    clients.repeat(500, records::roll);
                    clients.repeat(1_500, () -> trim(partition));
                    clients.repeat(4_000, () -> drainForAMoment(script));

                    time.runFor(15_000);
                    clients.stop();
                    time.runUntil(clients::isIdle, 60_000);
                    script.cluster.network.heal();

                    assertThat(records.metadata().lastSegment().number()).isGreaterThan(20);
                    assertThat(records.metadata().startOffset()).isPositive();
                    records.finish();
                    partition.finish();
                    records.check();
                    partition.check();
                });
    }

    private Future<?> checkWatermarks(KafkaPartition partition) {
        long acknowledged = partition.reportedEnd();
        KafkaLink link = partition.connectToAny();
        return listOffset(link, TOPIC, ListOffsetsRequest.LATEST_TIMESTAMP)
                .onSuccess(
                        end ->
                                partition.expect(
                                        end >= acknowledged,
                                        () -> "the end is %d, not %d".formatted(end, acknowledged)))
                .compose(end -> listOffset(link, TOPIC, 1))
                .onSuccess(found -> link.close());
    }

    /** Any node must report the new start as soon as the trim is acknowledged. */
    private Future<?> trim(KafkaPartition partition) {
        KafkaLink link = partition.connectToAny();
        return partition
                .records
                .follow()
                .compose(read -> partition.records.trim())
                .compose(
                        trimmed -> {
                            long start = partition.records.metadata().startOffset();
                            return listOffset(link, TOPIC, ListOffsetsRequest.EARLIEST_TIMESTAMP)
                                    .onSuccess(
                                            earliest ->
                                                    partition.expect(
                                                            earliest >= start,
                                                            () -> "the start is " + earliest));
                        })
                .onSuccess(earliest -> link.close());
    }

    private static Future<?> drainForAMoment(Script script) {
        Node node = script.cluster.anyMachine().running().orElseThrow();
        node.drain();
        return script.clients.sleep(1_000).onSuccess(slept -> node.undoDrain());
    }

    @Test
    void batchThatOvertakesAForwardedOneWaitsForIt() {
        run(
                3,
                (script, partition) -> {
                    KafkaLink former = partition.connect(leaderOf(partition));
                    script.clients.await(produce(former, TOPIC, 0));
                    int leader = moveLeader(script, partition);
                    script.cluster.network.cut(former.nodeId, leader, true);

                    var second = produce(former, TOPIC, 1);
                    var third = produce(partition.connect(leader), TOPIC, 2);
                    time.runFor(100);
                    script.cluster.network.heal();

                    assertThat(resultOf(script.clients.await(second)).baseOffset()).isEqualTo(2);
                    assertThat(resultOf(script.clients.await(third)).baseOffset()).isEqualTo(3);
                });
    }

    @Test
    void nodeThatHasNotHeardOfATopicCatchesUpAndKeepsTheOrderOfItsBatches() {
        run(
                3,
                (script, partition) -> {
                    Machine ahead =
                            script.cluster.machine(
                                    script.cluster
                                            .consensus
                                            .leader()
                                            .orElseThrow()
                                            .holder
                                            .nodeId());
                    int behind = ahead.id % 3 + 1;
                    script.cluster.network.cut(ahead.id, behind, true);
                    script.clients.await(
                            script.clients.connect(ahead).send(new Command.Register("fresh")));
                    Node asked = script.cluster.machine(behind).running().orElseThrow();
                    assertThat(asked.member().view().topic("fresh")).isEmpty();

                    KafkaLink producer = partition.connect(behind);
                    var first = produce(producer, "fresh", 0);
                    var second = produce(producer, "fresh", 1);
                    var end =
                            listOffset(
                                    partition.connect(behind),
                                    "fresh",
                                    ListOffsetsRequest.LATEST_TIMESTAMP);
                    var fetched = fetch(partition.connect(behind), "fresh", 0);
                    time.runFor(20);
                    script.cluster.network.heal();

                    assertThat(resultOf(script.clients.await(first)).baseOffset()).isZero();
                    assertThat(resultOf(script.clients.await(second)).baseOffset()).isEqualTo(1);
                    assertThat(script.clients.await(end)).isBetween(0L, 2L);
                    assertThat(FetchResponse.recordsSize(script.clients.await(fetched)))
                            .isPositive();
                });
    }

    @Test
    void onlyAnIdempotentProducerIsToldTheLeaderOfAStoredBatch() {
        run(
                3,
                (script, partition) -> {
                    KafkaLink former =
                            partition.connect(leaderOf(partition)).as(KafkaLink.LIBRDKAFKA);
                    int leader = moveLeader(script, partition);
                    MemoryRecords unnumbered = MemoryRecords.withRecords(Compression.NONE, RECORD);

                    var hinted = script.clients.await(produce(former, TOPIC, 0));
                    var plain = script.clients.await(produce(former, TOPIC, unnumbered));

                    assertThat(resultOf(hinted).currentLeader().leaderId()).isEqualTo(leader);
                    assertThat(hinted.nodeEndpoints().find(leader)).isNotNull();
                    assertThat(resultOf(plain).currentLeader().leaderId()).isEqualTo(-1);
                });
    }

    @Test
    void franzGoIsRedirected() {
        run(
                3,
                (script, partition) -> {
                    KafkaLink former =
                            partition.connect(leaderOf(partition)).as(KafkaLink.FRANZ_GO);
                    int leader = moveLeader(script, partition);

                    var result = resultOf(script.clients.await(produce(former, TOPIC, 0)));

                    assertThat(result.errorCode()).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
                    assertThat(result.currentLeader().leaderId()).isEqualTo(leader);
                    assertThat(script.clients.await(fetch(former, TOPIC, 1)).errorCode())
                            .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
                });
    }

    @Test
    void javaProducerIsDisconnectedOnlyWhileItPauses() {
        run(
                3,
                (script, partition) -> {
                    KafkaLink former = partition.connect(leaderOf(partition)).as(KafkaLink.JAVA);
                    moveLeader(script, partition);
                    int sequence = 0;
                    int pauseMillis = 0;
                    while (pauseMillis == 0) {
                        assertThat(sequence).isLessThan(20);
                        time.runFor(500);
                        pauseMillis =
                                script.clients
                                        .await(produce(former, TOPIC, sequence++))
                                        .throttleTimeMs();
                    }

                    // These were on their way when the throttle arrived.
                    for (int late = 0; late < 5; late++) {
                        time.runFor(50);
                        script.clients.await(produce(former, TOPIC, sequence++));
                    }
                    assertThat(former.isOpen()).isTrue();
                    time.runFor(pauseMillis);

                    assertThat(former.isOpen()).isFalse();
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {KafkaLink.JAVA, KafkaLink.SARAMA})
    void producerIsNotPausedIfItIgnoresThrottlesOrMostOfItsBatchesAreNotForwarded(String library) {
        run(
                3,
                (script, partition) -> {
                    KafkaLink link = partition.connect(script.replicas().get(0).id).as(library);
                    while (leaderOf(partition) == link.nodeId) {
                        moveLeader(script, partition);
                    }
                    int direct = 0;
                    for (int sequence = 0; sequence < 20; sequence++) {
                        var replies = new ArrayList<>(List.of(produce(link, TOPIC, sequence)));
                        for (int n = 0; n < 5 && library.equals(KafkaLink.JAVA); n++) {
                            replies.add(produce(link, Script.TOPIC, direct++));
                        }
                        time.runFor(300);

                        assertThat(replies).allMatch(reply -> reply.result().throttleTimeMs() == 0);
                    }
                });
    }

    @Test
    void formerLeaderDeliversANewRecordAtOnceAndNamesTheLeaderToSarama() {
        run(
                3,
                (script, partition) -> {
                    KafkaLink former = partition.connect(leaderOf(partition)).as(KafkaLink.SARAMA);
                    int leader = moveLeader(script, partition);
                    var fetched = fetch(former, TOPIC, 1);
                    time.runFor(110);
                    assertThat(fetched.isComplete()).isFalse();

                    script.clients.insist(new Command.Put(TOPIC, Buffer.buffer("v")));
                    time.runFor(10);

                    assertThat(FetchResponse.recordsSize(fetched.result())).isPositive();
                    assertThat(fetched.result().preferredReadReplica()).isEqualTo(leader);
                });
    }

    /** Appends one entry, because an empty segment is not rolled over. Returns the new leader. */
    private int moveLeader(Script script, KafkaPartition partition) {
        int former = leaderOf(partition);
        script.clients.insist(new Command.Put(TOPIC, Buffer.buffer("last")));
        script.clients.await(partition.records.roll());
        time.runFor(200);
        assertThat(leaderOf(partition)).isNotEqualTo(former);
        return leaderOf(partition);
    }

    private static int leaderOf(KafkaPartition partition) {
        return partition.records.metadata().lastSegment().leaderNode();
    }

    private static Future<ProduceResponseData> produce(KafkaLink link, String topic, int sequence) {
        return produce(
                link,
                topic,
                MemoryRecords.withIdempotentRecords(
                        Compression.NONE, 17, (short) 0, sequence, RECORD));
    }

    private static Future<ProduceResponseData> produce(
            KafkaLink link, String topic, MemoryRecords batch) {
        var data = new ProduceRequestData.PartitionProduceData().setRecords(batch);
        var request = new ProduceRequestData().setAcks((short) -1);
        request.topicData()
                .add(
                        new ProduceRequestData.TopicProduceData()
                                .setName(topic)
                                .setPartitionData(List.of(data)));
        return link.send(request, 12, ProduceResponseData.class).map(Optional::orElseThrow);
    }

    private static PartitionProduceResponse resultOf(ProduceResponseData reply) {
        return reply.responses().iterator().next().partitionResponses().get(0);
    }

    private static Future<FetchResponseData.PartitionData> fetch(
            KafkaLink link, String topic, long offset) {
        var wanted =
                new FetchRequestData.FetchPartition()
                        .setFetchOffset(offset)
                        .setPartitionMaxBytes(1_000);
        var request = new FetchRequestData().setMinBytes(1).setMaxWaitMs(1_000);
        request.topics()
                .add(
                        new FetchRequestData.FetchTopic()
                                .setTopic(topic)
                                .setPartitions(List.of(wanted)));
        return link.send(request, 12, FetchResponseData.class)
                .map(reply -> reply.orElseThrow().responses().get(0).partitions().get(0));
    }

    private static Future<Long> listOffset(KafkaLink link, String topic, long timestamp) {
        var wanted = new ListOffsetsRequestData.ListOffsetsPartition().setTimestamp(timestamp);
        var request = new ListOffsetsRequestData();
        request.topics()
                .add(
                        new ListOffsetsRequestData.ListOffsetsTopic()
                                .setName(topic)
                                .setPartitions(List.of(wanted)));
        return link.send(request, 6, ListOffsetsResponseData.class)
                .map(reply -> reply.orElseThrow().topics().get(0).partitions().get(0).offset());
    }

    private void run(int nodes, BiConsumer<Script, KafkaPartition> steps) {
        Script.run(
                time,
                nodes,
                script -> {
                    script.clients.insist(new RecordCommand.Partitions(TOPIC, 1));
                    var ports = new KafkaPorts(script.cluster);
                    time.runFor(500);
                    var partition =
                            new KafkaPartition(new RecordClients(script.clients, TOPIC, 0), ports);
                    partition.expectNoErrors();
                    steps.accept(script, partition);
                });
    }
}
