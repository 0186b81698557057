package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.apache.kafka.common.protocol.Errors.NONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.TopicKind;
import io.walrus.protocol.Command;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's transactional requests one by one, and what waiting consumers see of them. */
final class ScriptedKafkaProducerTest {

    private final Timeline time = new Timeline(1, Optional.empty());

    private interface Steps {
        void run(Script script, KafkaPorts ports, ScriptedKafkaProducer producer);
    }

    @Test
    void transactionsAreRefusedUntilTheUpgrade() {
        Script.run(
                time,
                3,
                script -> {
                    var producer =
                            new ScriptedKafkaProducer(script, new KafkaPorts(script.cluster), 1);
                    time.runFor(500);
                    var find = new FindCoordinatorRequestData().setKeyType((byte) 1).setKey("id");
                    var versions =
                            new ApiVersionsRequestData()
                                    .setClientSoftwareName("test")
                                    .setClientSoftwareVersion("1");

                    var refusal = producer.call(find, 3, FindCoordinatorResponseData.class);
                    assertThat(refusal.errorCode())
                            .isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
                    assertThat(refusal.errorMessage()).contains("walrus cluster upgrade");
                    assertThat(producer.init()).isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED);
                    assertThat(producer.produce("x", 12))
                            .isEqualTo(Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT);
                    assertThat(
                                    producer.call(versions, 3, ApiVersionsResponseData.class)
                                            .finalizedFeatures())
                            .isEmpty();

                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);

                    assertThat(producer.init()).isEqualTo(NONE);
                    assertThat(
                                    producer.call(versions, 3, ApiVersionsResponseData.class)
                                            .finalizedFeatures())
                            .extracting(ApiVersionsResponseData.FinalizedFeatureKey::name)
                            .containsExactly("transaction.version", "share.version");
                });
    }

    @Test
    void versionOneAcceptsOnlyWhatWasAdded() {
        run(
                (script, ports, producer) -> {
                    assertThat(producer.addPartitions(0, 1))
                            .containsExactly(
                                    Errors.OPERATION_NOT_ATTEMPTED,
                                    Errors.UNKNOWN_TOPIC_OR_PARTITION);
                    assertThat(producer.end(true, 3)).isEqualTo(Errors.INVALID_TXN_STATE);
                    for (boolean commits : List.of(false, true)) {
                        assertThat(producer.produce("early", 11))
                                .isEqualTo(Errors.TRANSACTION_ABORTABLE);
                        assertThat(producer.produce("early", 10))
                                .isEqualTo(Errors.INVALID_TXN_STATE);
                        assertThat(producer.addPartitions(0)).containsExactly(NONE);
                        assertThat(producer.produce("commits=" + commits, 11)).isEqualTo(NONE);
                        assertThat(producer.addOffsets()).isEqualTo(NONE);
                        time.runFor(200);
                        assertThat(producer.commitOffset(7, 3)).isEqualTo(NONE);
                        assertThat(producer.end(commits, 3)).isEqualTo(NONE);
                        assertThat(producer.end(commits, 3)).isEqualTo(NONE);
                        assertThat(producer.end(!commits, 3)).isEqualTo(Errors.INVALID_TXN_STATE);
                        time.runFor(100);
                        assertThat(producer.commitOffset(8, 4))
                                .isEqualTo(Errors.TRANSACTION_ABORTABLE);
                        assertThat(producer.commitOffset(8, 3)).isEqualTo(Errors.INVALID_TXN_STATE);
                        assertThat(producer.stableOffset()).isEqualTo(commits ? 7L : -1L);
                    }
                    assertThat(script.read(script.cluster.machine(1)))
                            .containsExactly("commits=true");
                });
    }

    @Test
    void delayedRequestsOfVersionTwoCannotReachTheNextTransaction() {
        run(
                (script, ports, producer) -> {
                    producer.produce("a", 12);
                    var lateEnd = producer.delayed();
                    var lateSend = producer.delayed();
                    producer.end(true, 5);
                    assertThat(producer.produce("x", 12)).isEqualTo(NONE);

                    assertThat(lateEnd.end(true, 5)).isEqualTo(NONE);
                    assertThat(lateSend.produce("y", 12)).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
                    assertThat(producer.end(false, 5)).isEqualTo(NONE);
                    assertThat(script.read(script.cluster.machine(1))).containsExactly("a");
                });
    }

    @Test
    void producerRecoversFromATimeoutButNotFromFencing() {
        run(
                (script, ports, producer) -> {
                    producer.addPartitions(0);
                    time.runFor(ScriptedKafkaProducer.TIMEOUT_MILLIS + 1_000);
                    assertThat(producer.produce("x", 11)).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
                    assertThat(producer.end(true, 3)).isEqualTo(Errors.PRODUCER_FENCED);
                    assertThat(producer.init()).isEqualTo(NONE);
                    assertThat(producer.addPartitions(0)).containsExactly(NONE);

                    new ScriptedKafkaProducer(script, ports, 2).init();

                    assertThat(producer.end(true, 1)).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
                    assertThat(producer.end(true, 2)).isEqualTo(Errors.PRODUCER_FENCED);
                    assertThat(producer.init()).isEqualTo(Errors.PRODUCER_FENCED);
                });
    }

    @Test
    void repeatedCommitIsFencedOnceItsOutcomeIsForgotten() {
        run(
                (script, ports, producer) -> {
                    producer.produce("a", 12);
                    var saved = producer.delayed();
                    assertThat(producer.end(true, 5)).isEqualTo(NONE);
                    for (int reuse = 0; reuse < 10; reuse++) {
                        assertThat(new ScriptedKafkaProducer(script, ports, 2).init())
                                .isEqualTo(NONE);
                    }

                    assertThat(saved.end(true, 1)).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
                    assertThat(saved.end(true, 3)).isEqualTo(Errors.PRODUCER_FENCED);
                    assertThat(saved.end(true, 5)).isEqualTo(Errors.PRODUCER_FENCED);
                });
    }

    @Test
    void offsetOfAnUnknownTopicOpensNoTransaction() {
        run(
                (script, ports, producer) -> {
                    producer.groupCoordinator();
                    time.runFor(200);

                    for (int version : List.of(3, 5)) {
                        assertThat(producer.commitOffset("absent", 7, version))
                                .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
                    }
                    assertThat(producer.end(true, 5)).isEqualTo(Errors.INVALID_TXN_STATE);
                });
    }

    @Test
    void librdkafkaThatIsSilentAfterAddingOffsetsIsDisconnectedOnlyAfterAnOutage() {
        run(
                (script, ports, producer) -> {
                    var requests = producer.requests();
                    KafkaLink finished = ports.connect(1).as(KafkaLink.LIBRDKAFKA);
                    KafkaLink silent = ports.connect(1).as(KafkaLink.LIBRDKAFKA);
                    KafkaLink other = ports.connect(1).as(KafkaLink.JAVA);
                    send(script, finished, requests.addOffsets(), requests.end(false));
                    send(
                            script,
                            silent,
                            requests.addOffsets(),
                            requests.addPartitions(TOPIC, List.of(0)));
                    send(script, other, requests.addOffsets());

                    time.runFor(7_000);
                    assertThat(silent.isOpen()).isTrue();
                    send(script, silent, requests.addPartitions(TOPIC, List.of(0)));
                    script.cluster.machine(4).kill();
                    time.runFor(4_000);
                    assertThat(silent.isOpen()).isTrue();
                    time.runFor(3_000);

                    assertThat(List.of(finished, silent, other))
                            .map(KafkaLink::isOpen)
                            .containsExactly(true, false, true);
                    assertThat(producer.end(true, 3)).isEqualTo(NONE);
                });
    }

    @Test
    void pendingOffsetSurvivesARestartButNotTheLossOfItsTransaction() {
        run(
                (script, ports, producer) -> {
                    producer.groupCoordinator();
                    time.runFor(200);
                    producer.commitOffset(7, 5);
                    script.cluster.machines.forEach(Machine::kill);
                    script.cluster.machines.forEach(Machine::start);
                    time.runFor(15_000);
                    assertThat(producer.stableOffset()).isEqualTo(Errors.UNSTABLE_OFFSET_COMMIT);
                    assertThat(producer.end(true, 5)).isEqualTo(NONE);
                    assertThat(producer.commitOffset(8, 5)).isEqualTo(NONE);

                    script.clients.insist(new Command.Delete(TopicKind.TRANSACTIONS_TOPIC));
                    time.runFor(15_000);

                    assertThat(producer.stableOffset()).isEqualTo(7L);
                    assertThat(producer.end(true, 5)).isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void commitWakesTheFetchesOfAllNodesAlsoBeyondTheStableOffset(boolean rollsOver) {
        run(
                (script, ports, producer) -> {
                    producer.produce("a", 12);
                    if (rollsOver) {
                        script.clients.insist(new Command.Roll(TOPIC));
                        time.runFor(100);
                    }
                    script.append(List.of("plain"));
                    long idleEvents = eventsDuring(1_000);
                    var atStable = fetchEverywhere(ports, 0, IsolationLevel.READ_COMMITTED);
                    var beyond = fetchEverywhere(ports, 1, IsolationLevel.READ_COMMITTED);
                    time.runFor(110);
                    assertThat(eventsDuring(1_000)).isLessThan(idleEvents + 100);
                    assertThat(atStable).noneMatch(Future::isComplete);
                    assertThat(beyond).noneMatch(Future::isComplete);

                    producer.end(true, 5);
                    time.runFor(rollsOver ? 150 : 30);

                    assertThat(atStable)
                            .allSatisfy(
                                    fetch ->
                                            assertThat(contentOf(fetch))
                                                    .startsWith("0 a", "1 plain"));
                    assertThat(beyond)
                            .allSatisfy(
                                    fetch -> assertThat(contentOf(fetch)).startsWith("1 plain"));
                });
    }

    @Test
    void onlyUncommittedFetchesSeeAnAbortedRecordAndAllReachTheEnd() {
        run(
                (script, ports, producer) -> {
                    var waiting = fetchEverywhere(ports, 0, IsolationLevel.READ_UNCOMMITTED);
                    time.runFor(100);
                    producer.produce("x", 12);
                    time.runFor(200);
                    assertThat(waiting)
                            .extracting(ScriptedKafkaProducerTest::contentOf)
                            .containsOnly(List.of("0 x"));
                    assertThat(waiting)
                            .extracting(fetch -> fetch.result().lastStableOffset())
                            .containsOnly(0L);

                    producer.end(false, 5);
                    time.runFor(100);
                    var all = fetchEverywhere(ports, 0, IsolationLevel.READ_UNCOMMITTED);
                    var committed = fetchEverywhere(ports, 0, IsolationLevel.READ_COMMITTED);
                    time.runFor(50);

                    assertThat(all)
                            .extracting(ScriptedKafkaProducerTest::contentOf)
                            .containsOnly(List.of("0 x", "1 marker"));
                    assertThat(committed)
                            .extracting(ScriptedKafkaProducerTest::contentOf)
                            .containsOnly(List.of("1 marker"));
                });
    }

    @Test
    void committedFetchGetsNothingThatWasReadAheadForAnUncommittedOne() {
        run(
                (script, ports, producer) -> {
                    producer.produce("x", 12);
                    producer.produce("y", 12);
                    producer.end(false, 5);
                    time.runFor(100);
                    var first = fetchEverywhere(ports, 0, IsolationLevel.READ_UNCOMMITTED, 70);
                    time.runFor(50);
                    var next = fetchEverywhere(ports, 1, IsolationLevel.READ_COMMITTED);
                    time.runFor(50);

                    assertThat(first)
                            .extracting(ScriptedKafkaProducerTest::contentOf)
                            .containsOnly(List.of("0 x"));
                    assertThat(next)
                            .extracting(ScriptedKafkaProducerTest::contentOf)
                            .containsOnly(List.of("2 marker"));
                });
    }

    @Test
    void commitWithoutAQuorumCanBeRepeated() {
        run(
                (script, ports, producer) -> {
                    producer.produce("a", 12);
                    List<Machine> others = script.cluster.machines.subList(1, 4);
                    others.forEach(Machine::kill);
                    assertThat(producer.end(true, 5)).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);

                    others.forEach(Machine::start);
                    time.runFor(15_000);
                    assertThat(producer.end(true, 5)).isEqualTo(NONE);
                    time.runFor(500);
                    assertThat(script.read(script.cluster.machine(1))).containsExactly("a");
                });
    }

    private static void send(Script script, KafkaLink link, ApiMessage... requests) {
        for (ApiMessage request : requests) {
            assertThat(script.clients.await(link.send(request, 0, ApiMessage.class))).isPresent();
        }
    }

    private long eventsDuring(long millis) {
        long before = time.eventCount();
        time.runFor(millis);
        return time.eventCount() - before;
    }

    private static List<Future<PartitionData>> fetchEverywhere(
            KafkaPorts ports, long offset, IsolationLevel isolation) {
        return fetchEverywhere(ports, offset, isolation, 1_000);
    }

    private static List<Future<PartitionData>> fetchEverywhere(
            KafkaPorts ports, long offset, IsolationLevel isolation, int bytesMax) {
        var wanted =
                new FetchRequestData.FetchPartition()
                        .setFetchOffset(offset)
                        .setPartitionMaxBytes(bytesMax);
        var request =
                new FetchRequestData()
                        .setMinBytes(1)
                        .setMaxWaitMs(1_500)
                        .setIsolationLevel(isolation.id());
        request.topics()
                .add(
                        new FetchRequestData.FetchTopic()
                                .setTopic(TOPIC)
                                .setPartitions(List.of(wanted)));
        return IntStream.rangeClosed(1, 4)
                .mapToObj(node -> ports.connect(node).send(request, 12, FetchResponseData.class))
                .map(
                        sent ->
                                sent.map(
                                        reply ->
                                                reply.orElseThrow()
                                                        .responses()
                                                        .get(0)
                                                        .partitions()
                                                        .get(0)))
                .toList();
    }

    private static List<String> contentOf(Future<PartitionData> fetch) {
        assertThat(fetch.succeeded()).as("the fetch was answered").isTrue();
        var content = new ArrayList<String>();
        for (var batch : FetchResponse.recordsOrFail(fetch.result()).batches()) {
            for (var record : batch) {
                content.add(
                        record.offset()
                                + " "
                                + (batch.isControlBatch()
                                        ? "marker"
                                        : StandardCharsets.UTF_8.decode(record.value())));
            }
        }
        return content;
    }

    /** One of the four nodes has no replica of each segment. */
    private void run(Steps steps) {
        Script.run(
                time,
                4,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
                    var ports = new KafkaPorts(script.cluster);
                    time.runFor(500);
                    var producer = new ScriptedKafkaProducer(script, ports, 1);
                    assertThat(producer.init()).isEqualTo(NONE);
                    steps.run(script, ports, producer);
                });
    }
}
