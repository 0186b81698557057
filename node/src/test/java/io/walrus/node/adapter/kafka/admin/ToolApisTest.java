package io.walrus.node.adapter.kafka.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.metadata.raft.RaftStatus;
import io.walrus.node.adapter.kafka.KafkaCluster;
import io.walrus.protocol.Command;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What operators' tools ask of three nodes in three zones, through Kafka's admin client. */
@Tag("slow")
class ToolApisTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final AtomicInteger ZONES = new AtomicInteger();

    @RegisterExtension
    static final KafkaCluster CLUSTER =
            KafkaCluster.nodes(3)
                    .with(draft -> draft.zone = "zone-" + (ZONES.getAndIncrement() % 3 + 1));

    private final Admin admin = CLUSTER.admin();

    @BeforeEach
    void everyBrokerHasItsZoneAsItsRack() {
        Awaitility.await()
                .atMost(PATIENCE)
                .untilAsserted(
                        () ->
                                assertThat(admin.describeCluster().nodes().get())
                                        .extracting(Node::rack)
                                        .containsExactlyInAnyOrder("zone-1", "zone-2", "zone-3"));
    }

    @Test
    void assignmentIsShownInItsOrder() throws Exception {
        create("placed", Map.of(1, List.of(3, 1), 0, List.of(3, 2))).get();
        grow("placed", 4, List.of(List.of(2, 1), List.of(3, 2))).get();

        assertThat(partitionsOf("placed"))
                .allMatch(one -> one.leader().equals(one.replicas().get(0)))
                .allMatch(one -> one.leader().rack().startsWith("zone-"))
                .extracting(one -> one.replicas().stream().map(Node::id).toList())
                .containsExactly(List.of(3, 2), List.of(3, 1), List.of(2, 1), List.of(3, 2));
        var record = new ProducerRecord<>("placed", 2, "key", "value");
        assertThat(CLUSTER.producer().send(record).get().offset()).isZero();
    }

    @Test
    void assignmentThatCannotBeMetIsRefused() throws Exception {
        assertRefused(create("bad", Map.of(0, List.of(4))), "among [1, 2, 3], got [4]");
        assertRefused(create("bad", Map.of(0, List.of(1, 1))), "different brokers");
        assertRefused(create("bad", Map.of(0, List.of())), "between 1 and 7");
        assertRefused(create("bad", Map.of(1, List.of(1))), "expected 0, got 1");
        assertRefused(create("bad", Map.of(0, List.of(1), 1, List.of(1, 2))), "1 replica(s)");
        assertThat(admin.listTopics().names().get()).doesNotContain("bad");

        create("narrow", Map.of(0, List.of(1))).get();
        assertRefused(grow("narrow", 3, List.of(List.of(1))), "2 new partition(s), got 1");
        assertRefused(grow("narrow", 2, List.of(List.of(1, 2))), "1 replica(s)");
        assertThat(partitionsOf("narrow")).hasSize(1);
    }

    @Test
    void assignmentExcludesTheNumbersThatItImplies() throws Exception {
        var topic = new CreatableTopic().setName("both").setNumPartitions(1);
        topic.assignments().add(new CreatableReplicaAssignment().setBrokerIds(List.of(1)));
        var request = new CreateTopicsRequestData();
        request.topics().add(topic.setReplicationFactor((short) -1));

        var reply = CLUSTER.connect(1).call(request, 7, CreateTopicsResponseData.class);

        assertThat(reply.topics().find("both").errorCode())
                .isEqualTo(Errors.INVALID_REQUEST.code());
    }

    @Test
    void validationReportsWhatAnAssignmentImplies() throws Exception {
        var validated =
                admin.createTopics(
                        List.of(new NewTopic("dry", Map.of(0, List.of(1, 2), 1, List.of(2, 3)))),
                        new CreateTopicsOptions().validateOnly(true));

        assertThat(validated.numPartitions("dry").get()).isEqualTo(2);
        assertThat(validated.replicationFactor("dry").get()).isEqualTo(2);
        assertThat(admin.listTopics().names().get()).doesNotContain("dry");
    }

    @Test
    void eachBrokerReportsTheSegmentsThatItHolds() throws Exception {
        create("sized", Map.of(0, List.of(1, 2), 1, List.of(2, 3))).get();
        var written = new TopicPartition("sized", 0);
        var empty = new TopicPartition("sized", 1);
        var producer = CLUSTER.producer();
        producer.send(new ProducerRecord<>("sized", 0, "key", "x".repeat(10_000))).get();

        Awaitility.await()
                .untilAsserted(
                        () -> {
                            assertThat(sizeOn(1, written)).isBetween(10_000L, 11_000L);
                            assertThat(sizeOn(2, written)).isBetween(10_000L, 11_000L);
                        });
        assertThat(sizeOn(3, empty)).isLessThan(1_000L);
        assertThat(directoryOf(3).replicaInfos()).doesNotContainKey(written);
        assertThat(directoryOf(3).usableBytes().orElseThrow())
                .isBetween(1L, directoryOf(3).totalBytes().orElseThrow());

        KafkaCluster.await(CLUSTER.walrus().send(new Command.Roll("sized@0")));
        producer.send(new ProducerRecord<>("sized", 0, "key", "x".repeat(5_000))).get();

        assertThat(sizeOn(1, written) + sizeOn(2, written) + sizeOn(3, written))
                .isBetween(30_000L, 33_000L);
        var replica = new TopicPartitionReplica("sized", 1, 3);
        var named = admin.describeReplicaLogDirs(List.of(replica)).all().get();
        assertThat(named.values())
                .singleElement()
                .satisfies(one -> assertThat(Path.of(one.getCurrentReplicaLogDir())).isDirectory());
    }

    @Test
    void partitionThatIsNamedTwiceIsMeasuredOnce() throws Exception {
        create("twice", Map.of(0, List.of(1))).get();
        CLUSTER.producer().send(new ProducerRecord<>("twice", "x".repeat(10_000))).get();
        var request = new DescribeLogDirsRequestData();
        request.topics()
                .add(new DescribableLogDirTopic().setTopic("twice").setPartitions(List.of(0)));
        request.topics()
                .add(new DescribableLogDirTopic().setTopic("twice").setPartitions(List.of(0, 1)));

        var reply = CLUSTER.connect(1).call(request, 4, DescribeLogDirsResponseData.class);

        assertThat(reply.results().get(0).topics().get(0).partitions())
                .singleElement()
                .satisfies(one -> assertThat(one.partitionSize()).isBetween(10_000L, 11_000L));
    }

    @Test
    void quorumIsTheRaftGroupOfTheMetadata() throws Exception {
        Awaitility.await()
                .atMost(PATIENCE)
                .untilAsserted(
                        () -> {
                            QuorumInfo quorum = admin.describeMetadataQuorum().quorumInfo().get();
                            RaftStatus raft = CLUSTER.node(1).raftStatus();
                            assertThat(quorum.leaderId()).isEqualTo(raft.leader());
                            assertThat(quorum.leaderEpoch()).isEqualTo(raft.term());
                            assertThat(quorum.highWatermark()).isEqualTo(raft.lastAppliedIndex());
                            assertThat(quorum.voters())
                                    .allMatch(one -> one.logEndOffset() == quorum.highWatermark())
                                    .extracting(QuorumInfo.ReplicaState::replicaId)
                                    .containsExactly(1, 2, 3);
                            assertThat(quorum.observers()).isEmpty();
                        });

        var other = DescribeQuorumRequest.singletonRequest(new TopicPartition("orders", 0));
        var reply = CLUSTER.connect(2).call(other, 0, DescribeQuorumResponseData.class);
        assertThat(reply.topics().get(0).partitions().get(0).errorCode())
                .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
    }

    @Test
    void preferredReplicaAlreadyLeads() throws Exception {
        create("elected", Map.of(0, List.of(2, 3))).get();
        var known = new TopicPartition("elected", 0);
        var unknown = new TopicPartition("elected", 1);

        for (ElectionType type : ElectionType.values()) {
            assertThat(admin.electLeaders(type, Set.of(known, unknown)).partitions().get())
                    .hasEntrySatisfying(
                            known,
                            error ->
                                    assertThat(error)
                                            .containsInstanceOf(ElectionNotNeededException.class))
                    .hasEntrySatisfying(
                            unknown,
                            error ->
                                    assertThat(error)
                                            .containsInstanceOf(
                                                    UnknownTopicOrPartitionException.class));
            assertThat(admin.electLeaders(type, null).partitions().get()).isEmpty();
        }
    }

    @Test
    void listsNoReassignmentsNoQuotasAndOneFeature() throws Exception {
        assertThat(admin.listPartitionReassignments().reassignments().get()).isEmpty();
        assertThat(admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get()).isEmpty();
        assertThat(admin.describeFeatures().featureMetadata().get().finalizedFeatures())
                .containsOnlyKeys("transaction.version", "share.version");
    }

    private KafkaFuture<Void> create(String topic, Map<Integer, List<Integer>> assignment) {
        return admin.createTopics(List.of(new NewTopic(topic, assignment))).all();
    }

    private KafkaFuture<Void> grow(String topic, int count, List<List<Integer>> assignment) {
        return admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(count, assignment)))
                .all();
    }

    private List<TopicPartitionInfo> partitionsOf(String topic) throws Exception {
        return admin.describeTopics(List.of(topic)).allTopicNames().get().values().stream()
                .flatMap(description -> description.partitions().stream())
                .toList();
    }

    private LogDirDescription directoryOf(int broker) throws Exception {
        return admin.describeLogDirs(List.of(broker)).allDescriptions().get().values().stream()
                .flatMap(directories -> directories.values().stream())
                .findFirst()
                .orElseThrow();
    }

    private long sizeOn(int broker, TopicPartition partition) throws Exception {
        var replica = directoryOf(broker).replicaInfos().get(partition);
        return replica == null ? 0 : replica.size();
    }

    private static void assertRefused(KafkaFuture<?> change, String reason) {
        assertThatThrownBy(change::get)
                .cause()
                .isInstanceOf(InvalidReplicaAssignmentException.class)
                .hasMessageContaining(reason);
    }
}
