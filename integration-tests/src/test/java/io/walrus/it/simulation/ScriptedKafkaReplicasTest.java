package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.TopicSettings;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.RecordCommand;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingPartitionReassignment;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What Kafka's tools learn about the replicas and tiers of a topic, and how they change its factor.
 */
final class ScriptedKafkaReplicasTest {

    private static final List<Integer> ALL = List.of(1, 2, 3);

    private final Timeline time = new Timeline(1, Optional.empty());

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void factorStaysWhileANodeIsDownOrDraining(boolean drains) {
        run(
                3,
                tool -> {
                    Machine third = tool.script.cluster.machine(3);
                    // Metadata still lists a drained node as a broker while producers leave it.
                    tool.script.clients.insist(new Command.Register("recent"));
                    tool.script.rollTo("recent", third.id);
                    tool.script.clients.insist(new Command.Append("recent", Buffer.buffer("a")));
                    Node node = third.running().orElseThrow();
                    if (drains) {
                        node.process()
                                .run(
                                        () ->
                                                node.plane()
                                                        .membership()
                                                        .drain()
                                                        .request()
                                                        .thenRun(
                                                                () ->
                                                                        node.plane()
                                                                                .membership()
                                                                                .transfer()
                                                                                .begin()));
                    } else {
                        third.kill();
                    }
                    time.runFor(5_000);
                    tool.script.clients.insist(new RecordCommand.Partitions(TOPIC, 4));

                    for (int version = 1; version <= 13; version++) {
                        for (var one : tool.partitions(version)) {
                            assertThat(one.replicaNodes())
                                    .containsExactlyInAnyOrderElementsOf(ALL)
                                    .startsWith(one.leaderId());
                            assertThat(one.isrNodes()).containsExactlyInAnyOrder(1, 2);
                            assertThat(one.offlineReplicas())
                                    .isEqualTo(version < 5 ? List.of() : List.of(3));
                        }
                    }
                    assertThat(tool.partitions(0))
                            .hasSize(4)
                            .allMatch(
                                    one -> one.errorCode() == Errors.REPLICA_NOT_AVAILABLE.code());
                    assertThat(tool.ongoing()).isEmpty();
                    var brokers = new DescribeClusterRequestData().setIncludeFencedBrokers(true);
                    assertThat(tool.call(brokers, 2, DescribeClusterResponseData.class).brokers())
                            .extracting(one -> one.isFenced())
                            .containsExactly(false, false, true);
                });
    }

    @Test
    void raisedFactorIsInProgressUntilTheHistoryIsCopied() {
        run(
                4,
                tool -> {
                    assertThat(tool.reassign(List.of(List.of(1), List.of(2))))
                            .containsOnly(Errors.NONE);
                    tool.assertAllInSync(1);
                    assertThat(tool.ongoing()).isEmpty();
                    tool.script.clients.insist(new Command.Roll(TOPIC));
                    time.runFor(200);
                    tool.script.clients.insist(
                            new Command.Append(TOPIC + "@0", Buffer.buffer("b")));
                    Machine only = tool.script.replicas().get(0);
                    tool.script.clients.insist(new Command.Roll(TOPIC));
                    time.runFor(200);
                    tool.nodeId = only.id % 4 + 1;
                    only.kill();
                    time.runFor(5_000);

                    assertThat(tool.reassign(List.of(ALL, ALL))).containsOnly(Errors.NONE);
                    assertThat(tool.partitions(12)).allMatch(one -> one.replicaNodes().size() == 3);
                    time.runFor(10_000);
                    assertThat(tool.ongoing())
                            .singleElement()
                            .matches(one -> one.addingReplicas().size() == 2);
                    assertThat(tool.cancel()).containsExactly(Errors.INVALID_REPLICA_ASSIGNMENT);

                    only.start();
                    time.runFor(40_000);
                    assertThat(tool.ongoing()).isEmpty();
                    tool.assertAllInSync(3);
                    assertThat(tool.script.segment(2).replicas()).hasSize(3);
                });
    }

    @Test
    void reassignmentThatWouldDoSomethingElseChangesNothing() {
        run(
                4,
                tool -> {
                    List<Integer> current = tool.partitions(12).get(0).replicaNodes();
                    List<Integer> moved =
                            Stream.of(1, 2, 3, 4).filter(id -> !id.equals(current.get(0))).toList();
                    List<Integer> one = List.of(1);
                    for (List<List<Integer>> targets :
                            List.of(
                                    List.of(one),
                                    List.of(one, List.of(1, 2)),
                                    List.of(one, List.of(9)),
                                    List.of(moved))) {
                        assertThat(tool.reassign(targets))
                                .as("%s", targets)
                                .containsOnly(Errors.INVALID_REPLICA_ASSIGNMENT);
                    }
                    assertThat(tool.reassign(List.of(one, one), false))
                            .containsOnly(Errors.INVALID_REPLICATION_FACTOR);
                    assertThat(tool.reassign(List.of(current, one, one)))
                            .containsExactly(
                                    Errors.NONE,
                                    Errors.INVALID_REPLICA_ASSIGNMENT,
                                    Errors.UNKNOWN_TOPIC_OR_PARTITION);
                    assertThat(tool.cancel()).containsExactly(Errors.NO_REASSIGNMENT_IN_PROGRESS);

                    assertThat(tool.script.topic().replicas()).isZero();
                });
    }

    @Test
    void offsetsShowWhereTheTiersEnd() {
        TieredScript.run(
                time,
                tiered -> {
                    var tool = new Tool(tiered.script);
                    tiered.fill(2);
                    tool.assertTiers(0, -1, -1);

                    tiered.offload(0);
                    tool.assertTiers(4, 3, 4);

                    tool.script.clients.insist(
                            new ConfigCommand(
                                    TOPIC, Map.of(TopicSettings.LOCAL_RETENTION_BYTES, "1000000")));
                    tiered.fill(1);
                    tiered.await("the upload", () -> tool.script.segment(3).isUploaded());
                    tiered.append();
                    tool.assertTiers(4, 5, 6);

                    tool.script.clients.insist(new RecordCommand.Trim(TOPIC, 5));
                    tool.assertTiers(5, 5, 6);
                    assertThat(
                                    tool.lookUp(ListOffsetsRequest.LATEST_TIERED_TIMESTAMP, 8)
                                            .errorCode())
                            .isEqualTo(Errors.UNSUPPORTED_VERSION.code());
                });
    }

    private void run(int nodes, Consumer<Tool> steps) {
        Script.run(
                time,
                nodes,
                script -> {
                    script.append(List.of("a"));
                    script.clients.insist(new RecordCommand.Partitions(TOPIC, 2));
                    steps.accept(new Tool(script));
                });
    }

    /** An administrative client of one node. */
    private static final class Tool {
        final Script script;
        final KafkaPorts ports;
        int nodeId = 1;

        Tool(Script script) {
            this.script = script;
            script.cluster.levels.upgrade(FeatureLevel.RECOVERY);
            this.ports = new KafkaPorts(script.cluster);
            script.cluster.time.runFor(500);
        }

        List<MetadataResponsePartition> partitions(int version) {
            var request = new MetadataRequestData();
            request.topics().add(new MetadataRequestTopic().setName(TOPIC));
            return call(request, version, MetadataResponseData.class)
                    .topics()
                    .find(TOPIC)
                    .partitions();
        }

        void assertAllInSync(int factor) {
            for (var one : partitions(12)) {
                assertThat(one.replicaNodes())
                        .hasSize(factor)
                        .startsWith(one.leaderId())
                        .isEqualTo(one.isrNodes());
            }
        }

        List<Errors> cancel() {
            return reassign(Collections.singletonList(null));
        }

        List<Errors> reassign(List<List<Integer>> targets) {
            return reassign(targets, true);
        }

        List<Errors> reassign(List<List<Integer>> targets, boolean allowsChange) {
            var topic = new ReassignableTopic().setName(TOPIC);
            for (int i = 0; i < targets.size(); i++) {
                topic.partitions()
                        .add(
                                new ReassignablePartition()
                                        .setPartitionIndex(i)
                                        .setReplicas(targets.get(i)));
            }
            var request =
                    new AlterPartitionReassignmentsRequestData()
                            .setAllowReplicationFactorChange(allowsChange)
                            .setTopics(List.of(topic));
            var reply =
                    call(
                            request,
                            allowsChange ? 0 : 1,
                            AlterPartitionReassignmentsResponseData.class);
            return reply.responses().get(0).partitions().stream()
                    .map(one -> Errors.forCode(one.errorCode()))
                    .toList();
        }

        List<OngoingPartitionReassignment> ongoing() {
            var reply =
                    call(
                            new ListPartitionReassignmentsRequestData(),
                            0,
                            ListPartitionReassignmentsResponseData.class);
            assertThat(reply.errorCode()).isZero();
            return reply.topics().stream().flatMap(topic -> topic.partitions().stream()).toList();
        }

        void assertTiers(long firstLocal, long lastTiered, long firstPending) {
            assertThat(
                            List.of(
                                    lookUp(ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP, 8),
                                    lookUp(ListOffsetsRequest.LATEST_TIERED_TIMESTAMP, 9),
                                    lookUp(
                                            ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP,
                                            11)))
                    .allMatch(found -> found.errorCode() == 0)
                    .extracting(ListOffsetsPartitionResponse::offset)
                    .containsExactly(firstLocal, lastTiered, firstPending);
        }

        ListOffsetsPartitionResponse lookUp(long timestamp, int version) {
            var topic = new ListOffsetsTopic().setName(TOPIC);
            topic.partitions().add(new ListOffsetsPartition().setTimestamp(timestamp));
            var request = new ListOffsetsRequestData().setTopics(List.of(topic));
            return call(request, version, ListOffsetsResponseData.class)
                    .topics()
                    .get(0)
                    .partitions()
                    .get(0);
        }

        <T extends ApiMessage> T call(ApiMessage request, int version, Class<T> reply) {
            return new ScriptedKafkaProducer(script, ports, nodeId).call(request, version, reply);
        }
    }
}
