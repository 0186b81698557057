package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.FeatureLevel;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.protocol.GroupCommand;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.junit.jupiter.api.Test;

/** A node that Kafka clients can reach, but the other nodes cannot, sends those clients away. */
final class ScriptedKafkaCutOffTest {

    private static final int DETECTION_MILLIS = 4_000;
    private static final int EVICTION_MILLIS = 2_000;
    private static final int PROMPT_MILLIS = 50;

    private final Timeline time = new Timeline(1, Optional.empty());

    @Test
    void closesEveryConnectionUntilItsLeaseReturns() {
        run(
                broker -> {
                    KafkaLink idle = broker.connect();
                    KafkaLink producing = broker.connect();
                    broker.cutOff();
                    time.runFor(2_000);
                    var held = producing.send(batch(), 12, ProduceResponseData.class);
                    time.runFor(3_500);

                    assertThat(idle.isOpen()).isFalse();
                    assertThat(held.result()).as("the reply before the close").isEmpty();

                    KafkaLink returned = broker.connect();
                    time.runFor(EVICTION_MILLIS);
                    assertThat(returned.isOpen()).isFalse();

                    KafkaLink last = broker.connect();
                    broker.network().heal();
                    time.runFor(DETECTION_MILLIS);
                    assertThat(last.isOpen()).isTrue();
                    assertThat(broker.produce().errorCode()).isZero();
                });
    }

    @Test
    void keepsItsConnectionsThroughAShortLossOfItsLease() {
        run(
                broker -> {
                    KafkaLink link = broker.connect();
                    broker.cutOff();
                    time.runFor(2_800);
                    var held = link.send(batch(), 12, ProduceResponseData.class);
                    time.runFor(200);
                    broker.network().heal();
                    time.runFor(DETECTION_MILLIS);

                    assertThat(link.isOpen()).isTrue();
                    assertThat(resultOf(held.result().orElseThrow()).errorCode()).isZero();
                });
    }

    @Test
    void refusesAtOnceWhatNeedsTheCluster() {
        run(
                broker -> {
                    KafkaTransactionRequests transaction = broker.beginTransaction();
                    broker.cutOff();
                    time.runFor(DETECTION_MILLIS);

                    var produced = broker.produce();
                    assertThat(produced.errorCode())
                            .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
                    assertThat(produced.currentLeader().leaderId()).isEqualTo(-1);
                    assertThat(broker.fetch()).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
                    var find = new FindCoordinatorRequestData().setKey("id");
                    var findTransaction = find.duplicate().setKeyType((byte) 1);
                    assertThat(
                                    broker.ask(
                                                    findTransaction,
                                                    3,
                                                    FindCoordinatorResponseData.class)
                                            .nodeId())
                            .isNotIn(broker.id, -1);
                    assertThat(
                                    List.of(
                                            broker.ask(find, 3, FindCoordinatorResponseData.class)
                                                    .errorCode(),
                                            broker.ask(
                                                            transaction.init(60_000),
                                                            4,
                                                            InitProducerIdResponseData.class)
                                                    .errorCode(),
                                            broker.ask(
                                                            transaction.addOffsets(),
                                                            3,
                                                            AddOffsetsToTxnResponseData.class)
                                                    .errorCode(),
                                            broker.ask(
                                                            transaction.end(true),
                                                            3,
                                                            EndTxnResponseData.class)
                                                    .errorCode()))
                            .containsOnly(Errors.COORDINATOR_NOT_AVAILABLE.code());
                });
    }

    @Test
    void redirectsAShareConsumer() {
        run(
                broker -> {
                    broker.script.clients.insist(
                            new GroupCommand.Set(TOPIC, "workers", 1, 0, 0, "dead"));
                    var topic =
                            new ShareFetchRequestData.FetchTopic()
                                    .setTopicId(
                                            broker.metadata(KafkaLink.JAVA)
                                                    .topics()
                                                    .find(TOPIC)
                                                    .topicId());
                    topic.partitions().add(new ShareFetchRequestData.FetchPartition());
                    var request =
                            new ShareFetchRequestData()
                                    .setGroupId("workers")
                                    .setMemberId("member")
                                    .setMaxRecords(1);
                    request.topics().add(topic);
                    broker.cutOff();
                    time.runFor(DETECTION_MILLIS);

                    var reply = broker.ask(request, 1, ShareFetchResponseData.class);

                    assertThat(
                                    reply.responses()
                                            .find(topic.topicId())
                                            .partitions()
                                            .get(0)
                                            .errorCode())
                            .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
                });
    }

    @Test
    void answersAWaitingEndOfATransactionBeforeItCloses() {
        run(
                broker -> {
                    KafkaTransactionRequests transaction = broker.beginTransaction();
                    KafkaLink link = broker.connect();
                    broker.cutOff();
                    time.runFor(3_000);

                    var ended = link.send(transaction.end(true), 3, EndTxnResponseData.class);

                    assertThat(broker.script.clients.await(ended)).isPresent();
                    time.runFor(EVICTION_MILLIS);
                    assertThat(link.isOpen()).isFalse();
                });
    }

    @Test
    void disconnectsAProducerThatWaitsAtItsOwnCoordinator() {
        run(
                broker -> {
                    broker.beginTransaction();
                    String id =
                            Stream.of("a", "b", "c")
                                    .filter(broker::coordinates)
                                    .findFirst()
                                    .orElseThrow();
                    var init = new KafkaTransactionRequests(id, "").init(60_000);
                    assertThat(broker.ask(init, 4, InitProducerIdResponseData.class).errorCode())
                            .isZero();
                    KafkaLink link = broker.connect();
                    broker.cutOff();

                    var _ = link.send(init, 4, InitProducerIdResponseData.class);
                    // The link's own timeout is a little longer.
                    time.runFor(Node.RPC_MILLIS + 900);

                    assertThat(link.isOpen()).isFalse();
                });
    }

    @Test
    void refersNewClientsToTheOtherNodesEvenIfTheirTopicIsMissing() {
        run(
                broker -> {
                    broker.cutOff();
                    time.runFor(DETECTION_MILLIS);

                    var replies =
                            Stream.generate(() -> broker.metadata(KafkaLink.JAVA))
                                    .limit(3)
                                    .toList();

                    assertThat(replies)
                            .extracting(MetadataResponseData::controllerId)
                            .containsOnly(1, 2, 3);
                    assertThat(replies)
                            .extracting(
                                    reply ->
                                            reply.topics()
                                                    .find(TOPIC)
                                                    .partitions()
                                                    .get(0)
                                                    .leaderId())
                            .doesNotContain(broker.id, -1);
                });
    }

    @Test
    void lastNodeOfAClusterStillAnswersFromItsOwnState() {
        run(
                broker -> {
                    broker.script.cluster.machines.stream()
                            .filter(other -> other.id != broker.id)
                            .forEach(Machine::kill);
                    time.runFor(DETECTION_MILLIS);

                    for (int turn = 0; turn < 3; turn++) {
                        MetadataResponseData reply = broker.metadata(KafkaLink.SARAMA);
                        assertThat(reply.brokers()).hasSize(3);
                        assertThat(reply.controllerId()).isEqualTo(broker.id);
                    }
                    var earliest =
                            new ListOffsetsRequestData.ListOffsetsPartition()
                                    .setTimestamp(ListOffsetsRequest.EARLIEST_TIMESTAMP);
                    var list = new ListOffsetsRequestData();
                    list.topics()
                            .add(
                                    new ListOffsetsRequestData.ListOffsetsTopic()
                                            .setName(TOPIC)
                                            .setPartitions(List.of(earliest)));
                    var offsets = broker.ask(list, 6, ListOffsetsResponseData.class);
                    assertThat(offsets.topics().get(0).partitions().get(0).offset()).isZero();
                    var directories =
                            broker.ask(
                                    new DescribeLogDirsRequestData(),
                                    4,
                                    DescribeLogDirsResponseData.class);
                    assertThat(directories.results()).hasSize(1);
                });
    }

    private void run(Consumer<Broker> steps) {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    steps.accept(new Broker(script));
                    script.cluster.network.heal();
                });
    }

    static ProduceRequestData batch() {
        return KafkaWriter.request(
                TOPIC,
                0,
                MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[] {'v'})));
    }

    static FetchRequestData fetchFromStart() {
        var wanted = new FetchRequestData.FetchPartition().setPartitionMaxBytes(1 << 20);
        var request = new FetchRequestData().setMinBytes(1).setMaxWaitMs(500);
        request.topics()
                .add(
                        new FetchRequestData.FetchTopic()
                                .setTopic(TOPIC)
                                .setPartitions(List.of(wanted)));
        return request;
    }

    static ProduceResponseData.PartitionProduceResponse resultOf(ProduceResponseData reply) {
        return reply.responses().iterator().next().partitionResponses().get(0);
    }

    /** The node that leads the topic at the start. */
    private final class Broker {
        final Script script;
        final KafkaPorts ports;
        final int id;

        Broker(Script script) {
            this.script = script;
            this.ports = new KafkaPorts(script.cluster, /* createsTopics= */ true);
            this.id = script.replicas().get(0).id;
            time.runFor(500);
        }

        Network network() {
            return script.cluster.network;
        }

        void cutOff() {
            network().impairFrom(id, new Network.Fault.Blocked());
            network().impairTo(id, new Network.Fault.Blocked());
        }

        boolean coordinates(String transactionalId) {
            int index = CoordinatorTopic.indexOf(transactionalId);
            return script.cluster.leaderOf(CoordinatorTopic.TRANSACTIONS.nameOf(index)).id == id;
        }

        KafkaLink connect() {
            return ports.connect(id).withLongTimeout().as(KafkaLink.JAVA);
        }

        KafkaTransactionRequests beginTransaction() {
            var producer = new ScriptedKafkaProducer(script, ports, id);
            assertThat(producer.init()).isEqualTo(Errors.NONE);
            assertThat(producer.addOffsets()).isEqualTo(Errors.NONE);
            return producer.requests();
        }

        ProduceResponseData.PartitionProduceResponse produce() {
            return resultOf(ask(batch(), 12, ProduceResponseData.class));
        }

        Errors fetch() {
            var reply = ask(fetchFromStart(), 12, FetchResponseData.class);
            return Errors.forCode(reply.responses().get(0).partitions().get(0).errorCode());
        }

        MetadataResponseData metadata(String library) {
            var request =
                    new MetadataRequest.Builder(List.of(TOPIC, "missing"), true).build().data();
            return ask(library, request, 12, MetadataResponseData.class);
        }

        <T extends ApiMessage> T ask(ApiMessage request, int version, Class<T> type) {
            return ask(KafkaLink.JAVA, request, version, type);
        }

        private <T extends ApiMessage> T ask(
                String library, ApiMessage request, int version, Class<T> type) {
            KafkaLink link = ports.connect(id).as(library);
            var reply = link.send(request, version, type);
            time.runFor(PROMPT_MILLIS);
            link.close();
            return reply.result()
                    .orElseThrow(() -> new AssertionError("no prompt reply to " + request));
        }
    }
}
