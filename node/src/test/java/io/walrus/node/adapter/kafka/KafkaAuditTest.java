package io.walrus.node.adapter.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.walrus.node.AuditLines;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the Kafka port leaves in the audit log. */
@Tag("slow")
final class KafkaAuditTest {
    private static final String HARMLESS =
            "(Describe|List|Sasl|ConsumerGroup|Share|Add.*ToTxn).*|ApiVersions|Metadata|Produce|Fetch|OffsetFetch|OffsetForLeaderEpoch|FindCoordinator|JoinGroup|SyncGroup|Heartbeat|CreateTopics|ElectLeaders|EndTxn|TxnOffsetCommit";
    private static final String OF_ACCESS_ADMIN =
            "CreateAcls|DeleteAcls|AlterUserScramCredentials|AlterClientQuotas";

    private static NodeFixture node;

    @BeforeAll
    static void start(@TempDir Path dir) {
        node = NodeFixture.start(dir, draft -> draft.kafkaPort = 0);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void everyOfferedApiIsClassified() throws IOException {
        try (var client = RawClient.connect(node.node().kafkaPort())) {
            // Version 0 of ApiVersions, whose reply has a header of four bytes.
            client.sendBytes(
                    ByteBuffer.allocate(14).putInt(10).putShort(ApiKeys.API_VERSIONS.id).array());
            var in = new DataInputStream(client.socket().getInputStream());
            ByteBuffer reply = ByteBuffer.wrap(in.readNBytes(in.readInt())).position(4);
            var offered = new ApiVersionsResponseData(new ByteBufferAccessor(reply), (short) 0);
            assertThat(offered.apiKeys().stream().map(api -> ApiKeys.forId(api.apiKey())))
                    .as("add a new API to KafkaAudit, or else to this test")
                    .isNotEmpty()
                    .allMatch(
                            key ->
                                    KafkaAudit.covers(key)
                                            != key.name.matches(HARMLESS + "|" + OF_ACCESS_ADMIN));
        }
    }

    @Test
    void eachResourceIsRecordedWithItsOutcome() throws Exception {
        var first = new TopicPartition("t", 0);
        try (var audit = new AuditLines();
                Admin admin =
                        Admin.create(
                                Map.of("bootstrap.servers", node.node().kafkaBootstrapServers()))) {
            admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
            admin.createPartitions(Map.of("t", NewPartitions.increaseTo(2))).all().get();
            admin.incrementalAlterConfigs(
                            set("retention.ms", "123456"),
                            new AlterConfigsOptions().validateOnly(true))
                    .all()
                    .get();
            admin.incrementalAlterConfigs(set("retention.ms", "60000")).all().get();
            assertThatThrownBy(
                            admin.incrementalAlterConfigs(set("ssl.key.password", "private")).all()
                                    ::get)
                    .isInstanceOf(ExecutionException.class);
            admin.alterPartitionReassignments(
                            Map.of(first, Optional.of(new NewPartitionReassignment(List.of(1)))))
                    .all()
                    .get();
            admin.deleteRecords(Map.of(first, RecordsToDelete.beforeOffset(0))).all().get();
            var offsets = Map.of(first, new OffsetAndMetadata(0, "private"));
            admin.alterConsumerGroupOffsets("g", offsets).all().get();
            admin.deleteConsumerGroupOffsets("g", Set.of(first)).all().get();
            admin.alterConsumerGroupOffsets("h", offsets).all().get();
            admin.alterConsumerGroupOffsets("h", offsets).all().get();
            admin.deleteConsumerGroups(List.of("h")).all().get();
            replaceConfigs("retention.ms", "123456", true);
            replaceConfigs("retention.ms", "70000", false);
            replaceConfigs("ssl.key.password", "private", false);
            assertThatThrownBy(admin.deleteTopics(List.of("t", "none")).all()::get)
                    .isInstanceOf(ExecutionException.class);

            String[] expected =
                    Stream.of(
                                    "CreatePartitions t 2 = ok",
                                    "IncrementalAlterConfigs TOPIC t [SET retention.ms=60000] = ok",
                                    "IncrementalAlterConfigs TOPIC t = INVALID_CONFIG",
                                    "AlterPartitionReassignments t@0 replicas 1 = ok",
                                    "DeleteRecords t@0 before 0 = ok",
                                    "OffsetCommit g t@0 = ok",
                                    "OffsetDelete g t@0 = ok",
                                    "OffsetCommit h t@0 = ok",
                                    "DeleteGroups h = ok",
                                    "AlterConfigs TOPIC t [retention.ms=70000] = ok",
                                    "AlterConfigs TOPIC t = INVALID_CONFIG",
                                    "DeleteTopics t = ok",
                                    "DeleteTopics none = UNKNOWN_TOPIC_OR_PARTITION")
                            .map(line -> "1 ANONYMOUS: Kafka " + line)
                            .toArray(String[]::new);
            await().until(
                            () ->
                                    audit.text().contains("DeleteTopics t")
                                            && audit.text().contains("DeleteTopics none"));
            assertThat(audit.lines()).containsOnlyOnce(expected);
            assertThat(audit.text()).doesNotContain("private", "123456");
        }
    }

    @Test
    void evictionsAreRecordedButNotTheStartsAndLeavesOfClients() throws Exception {
        String servers = node.node().kafkaBootstrapServers();
        try (var audit = new AuditLines();
                Admin admin = Admin.create(Map.of("bootstrap.servers", servers));
                var producer =
                        new KafkaProducer<>(
                                Map.of("bootstrap.servers", servers, "transactional.id", "pay"),
                                new StringSerializer(),
                                new StringSerializer())) {
            admin.createTopics(List.of(new NewTopic("work", 1, (short) 1))).all().get();
            producer.initTransactions();
            joinAndClose(Map.of());
            // A static member stays in its group when it closes.
            joinAndClose(Map.of("group.instance.id", "static"));

            admin.forceTerminateTransaction("pay").result().get();
            admin.fenceProducers(List.of("idle")).all().get();
            admin.removeMembersFromConsumerGroup(
                            "crew", new RemoveMembersFromConsumerGroupOptions())
                    .all()
                    .get();

            await().until(() -> audit.text().contains("crew static"));
            assertThat(audit.lines())
                    .filteredOn(line -> line.endsWith("= ok"))
                    .containsExactly(
                            "1 ANONYMOUS: Kafka InitProducerId pay = ok",
                            "1 ANONYMOUS: Kafka InitProducerId idle = ok",
                            "1 ANONYMOUS: Kafka LeaveGroup crew static = ok");
        }
    }

    private static void joinAndClose(Map<String, Object> settings) {
        var config = new HashMap<>(settings);
        config.put("bootstrap.servers", node.node().kafkaBootstrapServers());
        config.put("group.id", "crew");
        config.put("enable.auto.commit", false);
        try (var consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("work"));
            await().atMost(Duration.ofMinutes(1))
                    .until(
                            () ->
                                    consumer.poll(Duration.ofMillis(50)).isEmpty()
                                            && !consumer.assignment().isEmpty());
        }
    }

    /** The admin client no longer sends AlterConfigs. */
    private static void replaceConfigs(String name, String value, boolean validatesOnly)
            throws IOException {
        var topic =
                new AlterConfigsRequestData.AlterConfigsResource()
                        .setResourceType(ConfigResource.Type.TOPIC.id())
                        .setResourceName("t");
        topic.configs()
                .add(new AlterConfigsRequestData.AlterableConfig().setName(name).setValue(value));
        var request = new AlterConfigsRequestData().setValidateOnly(validatesOnly);
        request.resources().add(topic);
        try (var client = new RawKafkaClient(node.node().kafkaPort())) {
            client.call(request, 2, AlterConfigsResponseData.class);
        }
    }

    private static Map<ConfigResource, Collection<AlterConfigOp>> set(String name, String value) {
        return Map.of(
                new ConfigResource(ConfigResource.Type.TOPIC, "t"),
                List.of(new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET)));
    }
}
