package io.walrus.it.simulation;

import static org.apache.kafka.common.protocol.Errors.INVALID_PRODUCER_EPOCH;
import static org.apache.kafka.common.protocol.Errors.NONE;
import static org.apache.kafka.common.protocol.Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.segment.compaction.OldSegments;
import io.walrus.node.storage.format.ProducerEpoch;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.Verb;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka producers that raise their epoch, or that a partition does not know. */
final class ScriptedEpochsTest {

    private static final String TOPIC = "payments";
    private static final long ID = 7;

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void oldEpochStaysFencedOnEveryNodeAfterARolloverAFailoverAndARestart() {
        run(
                client -> {
                    assertThat(client.send(1, 0, 0)).containsExactly(NONE);
                    assertThat(client.send(2, 1, 0)).containsExactly(NONE);
                    client.assertFenced();

                    client.roll();
                    client.assertFenced();

                    assertThat(client.send(3, 2, 0)).containsExactly(NONE);
                    Machine leader = client.script.cluster.machine(client.leader());
                    leader.cutPower();
                    time.runFor(4_000);
                    assertThat(client.send(client.leader(), 1, 1))
                            .containsExactly(INVALID_PRODUCER_EPOCH);

                    client.script.cluster.machines.forEach(Machine::cutPower);
                    client.script.cluster.machines.forEach(Machine::start);
                    time.runFor(6_000);
                    client.assertFenced();
                    assertThat(client.send(1, 3, 1)).containsExactly(OUT_OF_ORDER_SEQUENCE_NUMBER);
                    assertThat(client.send(1, 2, 1)).containsExactly(NONE);
                    assertThat(client.stored()).containsExactly("0.0", "1.0", "2.0", "2.1");
                });
    }

    /** The native producer's id has the form of an epoch, so only the header tells them apart. */
    @ParameterizedTest
    @ValueSource(ints = {FeatureLevel.RECOVERY, FeatureLevel.SAFEGUARDS})
    void followersKeepFewBatchesOfKafkaProducersOnceTheLogMayMarkThem(int level) {
        run(
                client -> {
                    client.script.cluster.levels.upgrade(level);
                    for (int sequence = 0; sequence < 20; sequence++) {
                        assertThat(client.send(sequence % 3 + 1, 1, sequence)).containsOnly(NONE);
                        client.append(client.script.cluster.machine(1), 0, sequence);
                    }
                    client.script.cluster.machine(client.leader()).cutPower();
                    time.runFor(4_000);

                    assertThat(client.send(client.leader(), 1, 15, 16, 17, 18, 19))
                            .containsOnly(NONE);
                    assertThat(
                                    ProducerHistory.checkpointOf(
                                                    client.partition().records.metadata())
                                            .producers()
                                            .values())
                            .extracting(producer -> producer.runs().size())
                            .containsExactly(20, level < FeatureLevel.SAFEGUARDS ? 20 : 5);
                });
    }

    @Test
    void recordOfAKafkaProducerIsFoundInAMergedSegment() {
        run(
                client -> {
                    client.script.cluster.levels.upgrade(FeatureLevel.SAFEGUARDS);
                    KafkaLink link = client.ports.connect(1);
                    for (int sequence = 0; sequence < 100; sequence++) {
                        assertThat(client.send(link, 0, sequence)).containsExactly(NONE);
                        client.script.clients.insist(new Command.Roll(TOPIC));
                        time.runFor(20);
                    }
                    time.runFor(2 * OldSegments.DEFAULTS.smallAgeMillis());
                    assertThat(client.partition().records.metadata().isSuperseded(7, 0)).isTrue();

                    long producer = new ProducerEpoch(ID, (short) 0).at(0).producer();
                    assertThat(
                                    client.script.clients.insist(
                                            new Command.Find(TOPIC, 7, producer, 6)))
                            .isEqualTo(new Reply.Place(7, 0));
                });
    }

    @Test
    void producerIsRememberedAfterAllItsRecordsAreDeleted() {
        run(
                client -> {
                    assertThat(client.send(1, 1, 0, 1)).containsOnly(NONE);
                    client.script.clients.insist(new RecordCommand.Trim(TOPIC, 2));
                    RecordClients records = client.partition().records;
                    assertThat(time.runUntil(() -> records.metadata().isRemoved(1), 30_000))
                            .isTrue();

                    client.assertFenced();
                    assertThat(client.send(2, 1, 1, 2)).containsOnly(NONE);

                    client.script.clients.await(records.follow());
                    assertThat(records.recordAt(2).orElseThrow().key()).hasToString("1.2");
                    assertThat(records.recordAt(3)).isEmpty();
                });
    }

    /** Version 0.2.0 stored and forwarded the batches of Kafka producers like these. */
    @Test
    void nativeAppendsWithTheSameNumbersFenceKafkaProducersButNotEachOther() {
        run(
                client -> {
                    for (Machine through : client.script.cluster.machines) {
                        assertThat(client.append(through, 5 - through.id, 0))
                                .isInstanceOf(Reply.Place.class);
                        assertThat(client.append(through, 9, 4))
                                .isInstanceOfSatisfying(
                                        Reply.Err.class,
                                        err ->
                                                assertThat(err.code())
                                                        .isEqualTo(ErrorCode.OUT_OF_ORDER));
                    }
                    client.roll();

                    assertThat(client.send(1, 3, 1)).containsExactly(INVALID_PRODUCER_EPOCH);
                    assertThat(client.send(1, 4, 0, 1)).containsExactly(NONE, NONE);
                    assertThat(client.stored()).containsExactly("4.0", "3.0", "2.0", "4.1");
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void pipelinedProducerContinuesInARecreatedTopic(boolean hasRolledOver) {
        run(
                client -> {
                    for (int node = 1; node <= 3; node++) {
                        client.recreate();
                        if (hasRolledOver) {
                            client.roll();
                        }
                        int first = 10 * node;
                        int[] five = IntStream.range(first, first + 5).toArray();

                        assertThat(client.send(node, 0, five)).containsOnly(NONE);
                        assertThat(client.send(node, 0, five)).containsOnly(NONE);
                        assertThat(client.send(node, 0, first - 1))
                                .containsExactly(OUT_OF_ORDER_SEQUENCE_NUMBER);
                        assertThat(client.stored()).hasSize(5).isSorted();
                    }
                });
    }

    @Test
    void unknownProducerDoesNotPassABatchThatItsConnectionRefused() {
        run(
                client -> {
                    KafkaLink link = client.ports.connect(client.leader());
                    client.script.clients.insist(new Command.Delete(TOPIC));
                    assertThat(client.send(link, 0, 0))
                            .containsExactly(Errors.UNKNOWN_TOPIC_OR_PARTITION);
                    client.create();

                    assertThat(client.send(link, 0, 1))
                            .containsExactly(OUT_OF_ORDER_SEQUENCE_NUMBER);
                    assertThat(client.send(link, 0, 0, 1)).containsOnly(NONE);
                    assertThat(client.stored()).containsExactly("0.0", "0.1");
                });
    }

    @Test
    void unknownProducerDoesNotPassRefusedBatchesAfterResendingOnlyTheOldest() {
        run(
                client -> {
                    KafkaLink link = client.ports.connect(client.leader());
                    client.script.clients.insist(new Command.Delete(TOPIC));
                    assertThat(client.send(link, 0, 0, 1, 0))
                            .containsOnly(Errors.UNKNOWN_TOPIC_OR_PARTITION);
                    client.create();

                    assertThat(client.send(link, 0, 2))
                            .containsExactly(OUT_OF_ORDER_SEQUENCE_NUMBER);
                    assertThat(client.send(link, 0, 0, 1, 2)).containsOnly(NONE);
                    assertThat(client.stored()).containsExactly("0.0", "0.1", "0.2");
                });
    }

    @Test
    void secondBatchWaitsForAFirstOneThatTheFormerLeaderForwards() {
        run(
                client -> {
                    int former = client.leader();
                    client.roll();
                    Future<Errors> second =
                            client.start(client.ports.connect(client.leader()), 0, 1);
                    time.runFor(300);

                    assertThat(client.send(former, 0, 0)).containsExactly(NONE);
                    assertThat(client.script.clients.await(second)).isEqualTo(NONE);
                    assertThat(client.stored()).containsExactly("0.0", "0.1");
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void batchAfterAGapIsWokenByTheAppendThatClosesIt(boolean isAtLeader) {
        run(
                client -> {
                    client.roll();
                    int leader = client.leader();
                    int node = isAtLeader ? leader : leader % 3 + 1;
                    Future<Errors> second = client.start(client.ports.connect(node), 0, 1);
                    time.runFor(200);
                    int before = client.requestsBetweenNodes();
                    time.runFor(300);
                    assertThat(client.requestsBetweenNodes()).isEqualTo(before);

                    assertThat(client.send(leader, 0, 0)).containsExactly(NONE);
                    time.runFor(100);

                    assertThat(second.result()).isEqualTo(NONE);
                    assertThat(client.stored()).containsExactly("0.0", "0.1");
                });
    }

    @Test
    void producerThatNamesItsOldIdGetsANewOne() {
        run(
                client -> {
                    var request =
                            new InitProducerIdRequestData()
                                    .setTransactionalId(null)
                                    .setProducerId(ID);
                    assertThat(client.init(request).errorCode())
                            .isEqualTo(Errors.INVALID_REQUEST.code());

                    InitProducerIdResponseData renewed =
                            client.init(request.setProducerEpoch(Short.MAX_VALUE));

                    assertThat(renewed.producerId()).isNotNegative().isNotEqualTo(ID);
                    assertThat(renewed.producerEpoch()).isZero();
                });
    }

    @Test
    void impatientProducerKeepsItsOrderThroughRollovers() {
        run(
                client -> {
                    KafkaPartition partition = client.partition();
                    var producer = new KafkaEpochs(partition);
                    for (int round = 0; round < 60; round++) {
                        Future<?> late = producer.sendLate();
                        client.script.clients.await(Future.all(producer.send(), late));
                        if (round % 7 == 0) {
                            client.roll();
                        }
                    }
                    partition.records.check();
                    partition.check();
                    producer.check();
                    assertThat(partition.records.recordAt(30)).isPresent();
                });
    }

    private void run(Consumer<Client> steps) {
        Script.run(time, 3, script -> steps.accept(new Client(script)));
    }

    /** Sends batches of one record, whose key is its epoch and sequence number. */
    private final class Client {
        final Script script;
        final KafkaPorts ports;
        private Optional<KafkaWriter> writer = Optional.empty();

        Client(Script script) {
            this.script = script;
            this.ports = new KafkaPorts(script.cluster);
            create();
        }

        /** Returns a fresh one, since the topic may have been recreated. */
        KafkaPartition partition() {
            return new KafkaPartition(new RecordClients(script.clients, TOPIC, 0), ports);
        }

        void create() {
            script.clients.insist(new RecordCommand.Partitions(TOPIC, 1));
            time.runFor(500);
            writer = Optional.of(new KafkaWriter(partition()));
        }

        void recreate() {
            script.clients.insist(new Command.Delete(TOPIC));
            create();
        }

        void roll() {
            script.clients.insist(
                    new RecordProducer.Batch("u" + time.nanos(), 0, 0, 1).request(TOPIC));
            script.clients.insist(new Command.Roll(TOPIC));
            time.runFor(200);
        }

        int leader() {
            return partition().records.metadata().lastSegment().leaderNode();
        }

        int requestsBetweenNodes() {
            Verb[] verbs =
                    Stream.of(Verb.values())
                            .filter(
                                    verb ->
                                            verb.group() == Verb.Group.APPEND
                                                    || verb == Verb.OFFSETS)
                            .toArray(Verb[]::new);
            return script.cluster.serving().stream()
                    .mapToInt(node -> node.peerRequests(verbs))
                    .sum();
        }

        List<Errors> send(int node, int epoch, int... sequences) {
            return send(ports.connect(node), epoch, sequences);
        }

        List<Errors> send(KafkaLink link, int epoch, int... sequences) {
            List<Future<Errors>> results =
                    IntStream.of(sequences)
                            .mapToObj(sequence -> start(link, epoch, sequence))
                            .toList();
            return results.stream().map(script.clients::await).toList();
        }

        Future<Errors> start(KafkaLink link, int epoch, int sequence) {
            return writer.orElseThrow()
                    .send(
                            link,
                            batch(epoch, sequence),
                            new KafkaWriter.Numbers(ID, epoch, sequence))
                    .map(result -> Errors.forCode(result.errorCode()));
        }

        Reply append(Machine through, int epoch, int sequence) {
            long producer = new ProducerEpoch(ID, (short) epoch).at(sequence).producer();
            var append =
                    new RecordCommand.Append(
                            TOPIC,
                            0,
                            producer,
                            sequence,
                            batch(epoch, sequence).request(TOPIC).entries());
            return script.clients.await(script.clients.connect(through).send(append));
        }

        InitProducerIdResponseData init(InitProducerIdRequestData request) {
            return script.clients
                    .await(ports.connect(1).send(request, 4, InitProducerIdResponseData.class))
                    .orElseThrow();
        }

        void assertFenced() {
            for (Machine node : script.cluster.machines) {
                assertThat(send(node.id, 0, 1, 0)).containsOnly(INVALID_PRODUCER_EPOCH);
            }
        }

        List<String> stored() {
            RecordClients records = partition().records;
            records.check();
            return IntStream.iterate(
                            0, offset -> records.recordAt(offset).isPresent(), offset -> offset + 1)
                    .mapToObj(
                            offset -> String.valueOf(records.recordAt(offset).orElseThrow().key()))
                    .filter(key -> !key.startsWith("u"))
                    .toList();
        }
    }

    private static RecordProducer.Batch batch(int epoch, int sequence) {
        return new RecordProducer.Batch(TopicRecord.of(epoch + "." + sequence, "v"));
    }
}
