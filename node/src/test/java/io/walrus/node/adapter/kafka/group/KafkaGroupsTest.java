package io.walrus.node.adapter.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.node.RawClient;
import io.walrus.node.adapter.kafka.KafkaCluster;
import io.walrus.node.adapter.kafka.RawKafkaClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's own consumer and admin client against three nodes with tiny segments. */
@Tag("slow")
final class KafkaGroupsTest {

    @RegisterExtension
    static final KafkaCluster CLUSTER =
            KafkaCluster.nodes(3).with(draft -> draft.segmentEntriesMax = 3);

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final Admin admin = CLUSTER.admin();

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void groupConsumesCommitsAndIsDeleted(String protocol) throws Exception {
        String name = "life-" + protocol;
        create(name, 2);
        var producer = CLUSTER.producer();
        producer.send(new ProducerRecord<>(name, 0, null, "a")).get();
        producer.send(new ProducerRecord<>(name, 1, null, "b")).get();
        producer.send(new ProducerRecord<>(name, 1, null, "c")).get();
        var consumer = subscribe(name, protocol);
        var values = new ArrayList<String>();
        pollUntil(
                () -> values.size() == 3,
                () ->
                        consumer.poll(Duration.ofMillis(20))
                                .forEach(record -> values.add(record.value())));
        consumer.commitSync();

        assertThat(committed(name)).isEqualTo(Map.of(0, 1L, 1, 2L));
        for (int node = 1; node <= 3; node++) {
            assertThat(commits(node, name + "@1")).isEqualTo(Map.of(name, 2));
        }
        assertThat(describe(name).type().toString()).isEqualToIgnoringCase(protocol);
        assertThat(describe(name).members()).hasSize(1);
        assertThat(admin.listGroups().all().get()).extracting(GroupListing::groupId).contains(name);
        assertThatThrownBy(() -> admin.deleteConsumerGroups(List.of(name)).all().get())
                .hasCauseInstanceOf(GroupNotEmptyException.class);

        consumer.close(CloseOptions.timeout(PATIENCE));
        admin.deleteConsumerGroupOffsets(name, Set.of(new TopicPartition(name, 0))).all().get();
        assertThat(committed(name)).isEqualTo(Map.of(1, 2L));
        admin.deleteConsumerGroups(List.of(name)).all().get();
        assertThat(commits(1, name + "@1")).isEmpty();
    }

    @Test
    void classicMembersShareThePartitions() throws Exception {
        create("shared", 2);
        var first = subscribe("shared", "classic");
        var second = subscribe("shared", "classic");

        pollUntil(
                () -> first.assignment().size() == 1 && second.assignment().size() == 1,
                () ->
                        List.of(first, second)
                                .forEach(consumer -> consumer.poll(Duration.ofMillis(20))));

        assertThat(first.assignment()).doesNotContainAnyElementsOf(second.assignment());
    }

    @Test
    void groupReadsAndCommitsEveryPartitionOfAWideTopic() throws Exception {
        int partitions = 200;
        create("wide", partitions);
        var producer = CLUSTER.producer("linger.ms", 60_000);
        for (int partition = 0; partition < partitions; partition++) {
            var _ = producer.send(new ProducerRecord<>("wide", partition, null, "a"));
        }
        producer.flush();
        var consumer = subscribe("wide", "classic");
        var read = new ArrayList<Integer>();

        pollUntil(
                () -> read.size() >= partitions,
                () ->
                        consumer.poll(Duration.ofMillis(20))
                                .forEach(record -> read.add(record.partition())));
        consumer.commitSync();

        assertThat(read).hasSize(partitions).doesNotHaveDuplicates();
        assertThat(committed("wide").values()).hasSize(partitions).containsOnly(1L);
    }

    @Test
    void deletingATopicRemovesItsOffsets() throws Exception {
        create("again", 1);
        admin.alterConsumerGroupOffsets(
                        "again", Map.of(new TopicPartition("again", 0), new OffsetAndMetadata(7)))
                .all()
                .get();
        assertThat(committed("again")).isEqualTo(Map.of(0, 7L));

        assertThat(ask(1, "DELETE again")).isEqualTo("OK");
        create("again", 1);

        assertThat(committed("again")).isEmpty();
        assertThat(commits(1, "again")).isEmpty();
    }

    /** A real consumer would wait five seconds between these heartbeats. */
    @Test
    void assignmentFollowsNewTopicsAndPartitions() throws Exception {
        var find = new FindCoordinatorRequestData().setKey("growing");
        var found =
                await().atMost(PATIENCE)
                        .until(
                                () ->
                                        CLUSTER.connect(1)
                                                .call(find, 3, FindCoordinatorResponseData.class),
                                reply -> reply.errorCode() == 0);
        RawKafkaClient client = CLUSTER.connect(found.nodeId());
        var heartbeat =
                new ConsumerGroupHeartbeatRequestData()
                        .setGroupId("growing")
                        .setMemberId("a")
                        .setRebalanceTimeoutMs(60_000)
                        .setSubscribedTopicNames(List.of("growing"))
                        .setTopicPartitions(List.of());

        for (int partitions : List.of(0, 1, 3)) {
            if (partitions > 0) {
                create("growing", partitions);
            }
            await().atMost(PATIENCE)
                    .until(
                            () ->
                                    assigned(
                                                    client.call(
                                                            heartbeat,
                                                            1,
                                                            ConsumerGroupHeartbeatResponseData
                                                                    .class))
                                            == partitions);
        }
    }

    private static int assigned(ConsumerGroupHeartbeatResponseData response) {
        return response.assignment() == null
                ? -1
                : response.assignment().topicPartitions().stream()
                        .mapToInt(topic -> topic.partitions().size())
                        .sum();
    }

    /** Earlier releases let users create a topic with this name. */
    @Test
    void topicWithKafkasNameForOffsetsIsAnOrdinaryTopic() throws Exception {
        String name = "__consumer_offsets";
        assertThat(ask(1, "REGISTER " + name)).isEqualTo("OK");
        admin.alterConsumerGroupOffsets(
                        "own", Map.of(new TopicPartition(name, 0), new OffsetAndMetadata(1)))
                .all()
                .get();

        assertThat(ask(1, "PUT " + name + " mine")).isEqualTo("OK");

        assertThat(ask(1, "GET " + name)).isEqualTo("OK mine");
        assertThat(ask(1, "TOPICS")).contains(name).doesNotContain(OffsetsTopic.NAME);
        assertThat(committed("own")).isEqualTo(Map.of(0, 1L));
    }

    private static void create(String topic, int partitions) {
        assertThat(ask(1, "PARTS " + topic + " " + partitions)).isEqualTo("OK");
    }

    /** The group has the name of its topic. */
    private static KafkaConsumer<String, String> subscribe(String topic, String protocol) {
        var settings =
                new ArrayList<Object>(
                        List.of(
                                "group.id",
                                topic,
                                "group.protocol",
                                protocol,
                                "enable.auto.commit",
                                false));
        if (protocol.equals("classic")) {
            settings.addAll(List.of("heartbeat.interval.ms", 100));
        }
        var consumer = CLUSTER.consumer(settings.toArray());
        consumer.subscribe(List.of(topic));
        return consumer;
    }

    private static void pollUntil(BooleanSupplier condition, Runnable poll) {
        await().pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .atMost(PATIENCE)
                .until(
                        () -> {
                            poll.run();
                            return condition.getAsBoolean();
                        });
    }

    private ConsumerGroupDescription describe(String group) throws Exception {
        return Objects.requireNonNull(
                admin.describeConsumerGroups(List.of(group)).all().get().get(group));
    }

    private Map<Integer, Long> committed(String group) throws Exception {
        return admin
                .listConsumerGroupOffsets(group)
                .partitionsToOffsetAndMetadata()
                .get()
                .entrySet()
                .stream()
                .collect(
                        Collectors.toMap(
                                entry -> entry.getKey().partition(),
                                entry -> entry.getValue().offset()));
    }

    private static Map<String, Object> commits(int node, String partition) {
        return new JsonObject(ask(node, "COMMITS " + partition)).getMap();
    }

    private static String ask(int node, String request) {
        try (RawClient client = RawClient.connect(CLUSTER.node(node).clientPort())) {
            return client.ask(request);
        }
    }
}
