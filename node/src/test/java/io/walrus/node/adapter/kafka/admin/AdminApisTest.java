package io.walrus.node.adapter.kafka.admin;

import static io.walrus.node.adapter.kafka.KafkaCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.TopicOptions;
import io.walrus.node.adapter.kafka.KafkaCluster;
import io.walrus.node.operation.topic.EndedGuarantee;
import io.walrus.protocol.Retention;
import io.walrus.testing.ManualPage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.LoggerFactory;

/** Kafka's admin client against three nodes. */
@Tag("slow")
class AdminApisTest {

    private static final long DAY_MILLIS = 86_400_000;

    @RegisterExtension
    static final KafkaCluster CLUSTER =
            KafkaCluster.nodes(3)
                    .with(
                            draft -> {
                                draft.kafkaPartitions = 2;
                                draft.rpcTimeoutMillis = 60_000;
                            });

    private final Admin admin = CLUSTER.admin();

    @Test
    void clusterListsItsNodesAsBrokers() throws Exception {
        Awaitility.await()
                .untilAsserted(
                        () ->
                                assertThat(admin.describeCluster().nodes().get())
                                        .containsExactlyInAnyOrder(
                                                broker(1), broker(2), broker(3)));
        assertThat(admin.describeCluster().clusterId().get()).isNotBlank();
    }

    @Test
    void createdTopicIsSpreadOverTheNodes() throws Exception {
        var created = admin.createTopics(List.of(new NewTopic("spread", 6, (short) 2)));
        Uuid id = created.topicId("spread").get();

        TopicDescription topic = describe("spread");
        assertThat(topic.topicId()).isEqualTo(id);
        assertThat(topic.partitions()).hasSize(6).allMatch(one -> one.replicas().size() == 2);
        assertThat(topic.partitions().stream().map(one -> one.leader().id()).distinct())
                .hasSizeGreaterThan(1);
        assertThat(admin.listTopics().names().get())
                .contains("spread")
                .noneMatch(name -> name.contains("@"));
        assertThat(
                        admin.describeTopics(TopicCollection.ofTopicIds(List.of(id)))
                                .allTopicIds()
                                .get())
                .hasEntrySatisfying(id, byId -> assertThat(byId.name()).isEqualTo("spread"));
        assertFails(create(new NewTopic("spread", 1, (short) 1)), TopicExistsException.class);
    }

    @Test
    void invalidTopicsAreRefusedWithKafkasErrors() throws Exception {
        assertFails(create(new NewTopic("a b", 1, (short) 1)), InvalidTopicException.class);
        assertFails(create(new NewTopic("bad@1", 1, (short) 1)), InvalidTopicException.class);
        assertFails(
                create(new NewTopic("__group.0.kafka-offsets", 1, (short) 1)),
                InvalidTopicException.class);
        assertFails(create(new NewTopic("bad", 0, (short) 1)), InvalidPartitionsException.class);
        assertFails(
                create(new NewTopic("bad", 10_001, (short) 1)), InvalidPartitionsException.class);
        assertFails(
                create(new NewTopic("bad", 1, (short) 4)), InvalidReplicationFactorException.class);
        assertFails(
                create(new NewTopic("bad", Map.of(0, List.of(4)))),
                InvalidReplicaAssignmentException.class);
        assertFails(create("bad", Map.of("colour", "red")), InvalidConfigurationException.class);
        assertFails(
                create("bad", Map.of("retention.ms", "soon")), InvalidConfigurationException.class);
        assertFails(
                create("bad", Map.of("cleanup.policy", "shred")),
                InvalidConfigurationException.class);
        assertThat(admin.listTopics().names().get()).doesNotContain("bad");
    }

    @Test
    void topicThatIsNamedTwiceIsRefused() throws Exception {
        var request = new CreateTopicsRequestData();
        for (String name : List.of("twice", "twice", "once")) {
            request.topics()
                    .add(
                            new CreatableTopic()
                                    .setName(name)
                                    .setNumPartitions(1)
                                    .setReplicationFactor((short) 1));
        }

        var reply = CLUSTER.connect(2).call(request, 2, CreateTopicsResponseData.class);

        assertThat(reply.topics().find("twice").errorCode())
                .isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(reply.topics().find("once").errorCode()).isZero();
    }

    @Test
    void validationChangesNothing() throws Exception {
        var validated =
                admin.createTopics(
                        List.of(new NewTopic("dry", -1, (short) -1)),
                        new CreateTopicsOptions().validateOnly(true));
        assertThat(validated.numPartitions("dry").get()).isEqualTo(2);
        assertThat(validated.replicationFactor("dry").get()).isEqualTo(3);
        assertThat(admin.listTopics().names().get()).doesNotContain("dry");

        create("dry", Map.of()).get();
        admin.createPartitions(
                        Map.of("dry", NewPartitions.increaseTo(3)),
                        new CreatePartitionsOptions().validateOnly(true))
                .all()
                .get();
        admin.incrementalAlterConfigs(
                        Map.of(topic("dry"), List.of(edit(OpType.SET, "segment.ms", "5"))),
                        new AlterConfigsOptions().validateOnly(true))
                .all()
                .get();
        assertThat(describe("dry").partitions()).hasSize(1);
        assertThat(configOf("dry").get("segment.ms").isDefault()).isTrue();
    }

    @Test
    void metadataCreatesATopicOnlyIfTheClientAllowsIt() throws Exception {
        var request =
                new MetadataRequestData()
                        .setTopics(List.of(new MetadataRequestTopic().setName("auto")));
        var client = CLUSTER.connect(3);

        assertThat(
                        client.call(
                                        request.setAllowAutoTopicCreation(false),
                                        12,
                                        MetadataResponseData.class)
                                .topics()
                                .find("auto")
                                .errorCode())
                .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
        for (int version = 0; version <= 13; version++) {
            var reply =
                    client.call(
                            request.setAllowAutoTopicCreation(true),
                            version,
                            MetadataResponseData.class);
            assertThat(reply.topics().find("auto").partitions()).hasSize(2);
        }
    }

    @Test
    void partitionsCanOnlyBeAdded() throws Exception {
        create("growing", Map.of()).get();

        grow("growing", 4).get();

        assertThat(describe("growing").partitions()).hasSize(4);
        assertFails(grow("growing", 4), InvalidPartitionsException.class);
        assertFails(grow("growing", 2), InvalidPartitionsException.class);
        assertFails(grow("missing", 2), UnknownTopicOrPartitionException.class);
    }

    @Test
    void topicIsDeletedByNameOrByIdAndReturnsWithAnotherId() throws Exception {
        create(new NewTopic("brief", 3, (short) 3)).get();
        Uuid first = describe("brief").topicId();
        admin.deleteTopics(List.of("brief")).all().get();
        assertFails(
                admin.deleteTopics(List.of("brief")).all(), UnknownTopicOrPartitionException.class);

        create("brief", Map.of()).get();
        assertFails(
                admin.deleteTopics(TopicCollection.ofTopicIds(List.of(first))).all(),
                UnknownTopicIdException.class);
        admin.deleteTopics(TopicCollection.ofTopicIds(List.of(describe("brief").topicId())))
                .all()
                .get();

        assertThat(admin.listTopics().names().get()).doesNotContain("brief");
    }

    @Test
    void deletingRecordsRaisesTheStartOffset() throws Exception {
        create("trimmed", Map.of()).get();
        var partition = new TopicPartition("trimmed", 0);
        var producer = CLUSTER.producer();
        for (int i = 0; i < 5; i++) {
            producer.send(new ProducerRecord<>("trimmed", "v" + i)).get();
        }

        assertThat(deleteBefore(partition, 3).get()).isEqualTo(3);
        assertThat(deleteBefore(partition, 1).get()).isEqualTo(3);
        assertFails(deleteBefore(partition, 6), OffsetOutOfRangeException.class);
        assertThat(
                        admin.listOffsets(Map.of(partition, OffsetSpec.earliest()))
                                .partitionResult(partition)
                                .get()
                                .offset())
                .isEqualTo(3);
        assertThat(deleteBefore(partition, -1).get()).isEqualTo(5);

        alter("trimmed", edit(OpType.SET, "cleanup.policy", "compact")).get();
        assertFails(deleteBefore(partition, 5), PolicyViolationException.class);
    }

    @Test
    void retentionIsTheSameThroughBothProtocols() throws Exception {
        create("kept", Map.of("retention.ms", "60000", "segment.ms", "1000")).get();
        assertRule("kept", "age=60000");

        alter("kept", edit(OpType.SET, "retention.bytes", "4096")).get();
        assertRule("kept", "age=60000,bytes=4096");

        await(CLUSTER.walrus().setRetention("kept", new Retention(5_000, 0, 0, false)));
        assertThat(configOf("kept").get("retention.ms").value()).isEqualTo("5000");
        assertThat(configOf("kept").get("retention.bytes").value()).isEqualTo("-1");
        assertThat(configOf("kept").get("segment.ms").value()).isEqualTo("1000");
        assertFails(
                alter("kept", edit(OpType.SET, "colour", "red")),
                InvalidConfigurationException.class);
        assertFails(
                alter("kept", edit(OpType.APPEND, "segment.ms", "1")),
                InvalidConfigurationException.class);
    }

    @Test
    void compactedTopicKeepsEverythingUnderAClusterWideRule() throws Exception {
        await(CLUSTER.walrus().setClusterRetention(new Retention(DAY_MILLIS, 0, 0, false)));
        try {
            create("table", Map.of("cleanup.policy", "compact", "retention.ms", "1000")).get();
            assertRule("table", "everything");

            alter("table", edit(OpType.APPEND, "cleanup.policy", "delete")).get();
            assertRule("table", "age=1000");
            assertThat(configOf("table").get("cleanup.policy").value()).isEqualTo("compact,delete");

            alter("table", edit(OpType.DELETE, "retention.ms", "")).get();
            assertRule("table", "age=" + DAY_MILLIS);
            assertThat(configOf("table").get("retention.ms").isDefault()).isTrue();

            alter("table", edit(OpType.SUBTRACT, "cleanup.policy", "delete")).get();
            assertRule("table", "everything");
        } finally {
            await(CLUSTER.walrus().setClusterRetention(Retention.EVERYTHING));
        }
    }

    @Test
    void turningCompactionOrALimitOffDoesNotStartTheClustersLimits() throws Exception {
        await(CLUSTER.walrus().setClusterRetention(new Retention(DAY_MILLIS, 1L << 40, 0, false)));
        try {
            create("former", Map.of("cleanup.policy", "compact")).get();
            for (int repeated = 0; repeated < 2; repeated++) {
                alter("former", edit(OpType.SET, "cleanup.policy", "delete")).get();
                assertRule("former", "everything");
            }

            await(CLUSTER.walrus().setRetention("former", new Retention(60_000, 0, 0, false)));
            alter("former", edit(OpType.SET, "retention.ms", "-1")).get();
            assertRule("former", "everything");

            alter("former", edit(OpType.DELETE, "retention.ms", "")).get();
            assertRule("former", "age=" + DAY_MILLIS + ",bytes=" + (1L << 40));
        } finally {
            await(CLUSTER.walrus().setClusterRetention(Retention.EVERYTHING));
        }
    }

    @Test
    void destructiveChangeIsLogged() throws Exception {
        create("logged", Map.of()).get();
        await(CLUSTER.walrus().put("logged", Buffer.buffer("a")));
        var lines = new ListAppender<ILoggingEvent>();
        lines.list = new CopyOnWriteArrayList<>();
        var logger = (Logger) LoggerFactory.getLogger(EndedGuarantee.class);
        lines.start();

        logger.addAppender(lines);
        try {
            alter("logged", edit(OpType.SET, "retention.ms", "60000")).get();
            String warning = "logged will permanently remove entries older than 1m";
            Awaitility.await()
                    .until(
                            () ->
                                    lines.list.stream()
                                            .anyMatch(
                                                    line ->
                                                            line.getFormattedMessage()
                                                                    .endsWith(warning)));
        } finally {
            logger.detachAppender(lines);
        }
    }

    @Test
    void changeOfThePolicyKeepsUnreadRecordsAndNeverStartsToRemoveReadOnes() throws Exception {
        create("slow", Map.of("retention.ms", "60000")).get();
        await(CLUSTER.walrus().setRetention("slow", new Retention(60_000, 0, 0, true)));

        alter("slow", edit(OpType.SET, "cleanup.policy", "compact")).get();
        assertRule("slow", "unread");
        assertThat(configOf("slow").get("retention.ms").value()).isEqualTo("60000");

        alter("slow", edit(OpType.APPEND, "cleanup.policy", "delete")).get();
        assertRule("slow", "age=60000,unread");

        alter("slow", edit(OpType.SET, "cleanup.policy", "compact")).get();
        alter("slow", edit(OpType.DELETE, "retention.ms", "")).get();
        assertRule("slow", "unread");

        alter("slow", edit(OpType.SET, "cleanup.policy", "delete")).get();
        assertRule("slow", "everything");
    }

    @Test
    void compactionIsTheSameThroughBothProtocols() throws Exception {
        create("latest", Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", "9")).get();
        await(CLUSTER.walrus().configure("latest", new TopicOptions().setCompressed(false)));
        alter("latest", edit(OpType.SET, "delete.retention.ms", "5")).get();

        assertThat(configOf("latest").entries())
                .filteredOn(entry -> !entry.isDefault())
                .extracting(entry -> entry.name() + "=" + entry.value())
                .containsExactlyInAnyOrder(
                        "cleanup.policy=compact",
                        "compression.type=uncompressed",
                        "delete.retention.ms=5",
                        "min.compaction.lag.ms=9");
        assertThat(await(CLUSTER.walrus().state("latest")).getString("compaction")).isEqualTo("on");
        for (AlterConfigOp invalid :
                List.of(
                        edit(OpType.SET, "max.compaction.lag.ms", "8"),
                        edit(OpType.SET, "walrus.compaction.enabled", "true"))) {
            assertFails(alter("latest", invalid), InvalidConfigurationException.class);
        }
        assertFails(
                create(
                        "conflict",
                        Map.of("min.compaction.lag.ms", "2", "max.compaction.lag.ms", "1")),
                InvalidConfigurationException.class);

        await(CLUSTER.walrus().register("native", new TopicOptions().setCompacted(true)));
        assertThat(configOf("native").get("cleanup.policy").value()).isEqualTo("compact");
        assertThat(configOf("native").get("segment.ms").value()).isEqualTo("604800000");
    }

    @Test
    void olderAlterConfigsReplacesAllConfigs() throws Exception {
        create("replaced", Map.of("retention.ms", "60000")).get();
        var resource =
                new AlterConfigsRequestData.AlterConfigsResource()
                        .setResourceType(ConfigResource.Type.TOPIC.id())
                        .setResourceName("replaced");
        resource.configs()
                .add(
                        new AlterConfigsRequestData.AlterableConfig()
                                .setName("segment.ms")
                                .setValue("7"));
        var request = new AlterConfigsRequestData();
        request.resources().add(resource);

        CLUSTER.connect(1).call(request, 0, AlterConfigsResponseData.class);

        assertThat(configOf("replaced").entries())
                .filteredOn(entry -> !entry.isDefault())
                .extracting(ConfigEntry::name)
                .containsExactly("segment.ms");
        assertRule("replaced", "everything");
    }

    @Test
    void brokerConfigsCanBeReadButNotChanged() throws Exception {
        var broker = new ConfigResource(ConfigResource.Type.BROKER, "2");

        assertThat(configOf(broker).get("num.partitions").value()).isEqualTo("2");
        assertThat(configOf(broker).get("node.id").value()).isEqualTo("2");
        var unthrottle = edit(OpType.DELETE, "leader.replication.throttled.rate", "");
        admin.incrementalAlterConfigs(Map.of(broker, List.of(unthrottle))).all().get();
        assertFails(
                admin.incrementalAlterConfigs(
                                Map.of(broker, List.of(edit(OpType.SET, "num.partitions", "3"))))
                        .all(),
                InvalidRequestException.class);
    }

    @Test
    void unsupportedApisFailAtOnce() {
        assertFails(
                admin.describeDelegationToken().delegationTokens(),
                UnsupportedVersionException.class);
    }

    @Test
    void manualListsTheApisThatAreServed() throws Exception {
        String page = ManualPage.at("node/docs/kafka/kafka-reference.md").text();
        var offered =
                CLUSTER.connect(1)
                        .call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class);
        List<String> rows = new ArrayList<>();
        for (var api : offered.apiKeys()) {
            ApiKeys key = ApiKeys.forId(api.apiKey());
            int min = Math.max(api.minVersion(), key.oldestVersion());
            rows.add(
                    "| %s | %s |"
                            .formatted(
                                    key.name,
                                    min == api.maxVersion() ? min : min + "–" + api.maxVersion()));
        }

        assertThat(page.lines().toList())
                .filteredOn(line -> line.matches("\\| \\w+ \\| [0-9–]+ \\|"))
                .containsExactlyInAnyOrderElementsOf(rows);
    }

    private static Node broker(int id) {
        return new Node(id, "127.0.0.1", CLUSTER.node(id).kafkaPort());
    }

    private KafkaFuture<Void> create(NewTopic topic) {
        return admin.createTopics(List.of(topic)).all();
    }

    private KafkaFuture<Void> create(String name, Map<String, String> configs) {
        return create(new NewTopic(name, 1, (short) -1).configs(configs));
    }

    private KafkaFuture<Void> grow(String name, int count) {
        return admin.createPartitions(Map.of(name, NewPartitions.increaseTo(count))).all();
    }

    private TopicDescription describe(String name) throws Exception {
        return Objects.requireNonNull(
                admin.describeTopics(List.of(name)).allTopicNames().get().get(name));
    }

    private KafkaFuture<Long> deleteBefore(TopicPartition partition, long offset) {
        var deleted = admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(offset)));
        return Objects.requireNonNull(deleted.lowWatermarks().get(partition))
                .thenApply(result -> result.lowWatermark());
    }

    private KafkaFuture<Void> alter(String name, AlterConfigOp edit) {
        return admin.incrementalAlterConfigs(Map.of(topic(name), List.of(edit))).all();
    }

    private static AlterConfigOp edit(OpType type, String name, String value) {
        return new AlterConfigOp(new ConfigEntry(name, value), type);
    }

    private static ConfigResource topic(String name) {
        return new ConfigResource(ConfigResource.Type.TOPIC, name);
    }

    private Config configOf(String name) throws Exception {
        return configOf(topic(name));
    }

    private Config configOf(ConfigResource resource) throws Exception {
        return Objects.requireNonNull(
                admin.describeConfigs(List.of(resource)).all().get().get(resource));
    }

    private static void assertRule(String topic, String rule) {
        Awaitility.await()
                .untilAsserted(
                        () ->
                                assertThat(
                                                await(CLUSTER.walrus().state(topic))
                                                        .getString("retention"))
                                        .isEqualTo(rule));
    }

    private static void assertFails(KafkaFuture<?> call, Class<? extends Exception> error) {
        assertThatThrownBy(call::get).cause().isInstanceOf(error);
    }
}
