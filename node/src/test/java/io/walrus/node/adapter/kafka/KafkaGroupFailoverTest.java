package io.walrus.node.adapter.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.json.JsonObject;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import io.walrus.node.WalrusNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's consumers keep their membership and offsets when their coordinator stops. */
@Tag("slow")
final class KafkaGroupFailoverTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    /** Both groups hash to the same partition of the offsets topic. */
    private static final String CLASSIC = "g";

    private static final String CONSUMER = "j";

    @TempDir Path dir;

    @Test
    void membersAndOffsetsSurviveACrashAndAShutdownOfTheCoordinator() throws Exception {
        try (ThreeNodes nodes = ThreeNodes.start(dir, draft -> draft.kafkaPort = 0)) {
            String servers =
                    IntStream.rangeClosed(1, 3)
                            .mapToObj(id -> nodes.node(id).kafkaBootstrapServers())
                            .collect(Collectors.joining(","));
            ask(nodes.node(1), "REGISTER orders");
            var consumers =
                    List.of(join(servers, CLASSIC, "classic"), join(servers, CONSUMER, "consumer"));
            try (Admin admin = Admin.create(config(servers))) {
                commit(consumers, 1);
                List<String> members = members(admin);

                int crashed = describe(admin, CLASSIC).coordinator().id();
                nodes.wipe(crashed);
                assertThat(consumers)
                        .allSatisfy(consumer -> assertThat(committed(consumer)).isEqualTo(1));
                commit(consumers, 2);
                nodes.startAgain(crashed);

                nodes.stop(describe(admin, CLASSIC).coordinator().id());
                assertThat(consumers)
                        .allSatisfy(consumer -> assertThat(committed(consumer)).isEqualTo(2));
                commit(consumers, 3);

                assertThat(members(admin)).isEqualTo(members);
            } finally {
                consumers.forEach(consumer -> consumer.close(CloseOptions.timeout(Duration.ZERO)));
            }
        }
    }

    @Test
    void offsetsSurviveRestartsAndAreReportedWithoutAKafkaPort() throws Exception {
        try (NodeFixture fixture = NodeFixture.start(dir, draft -> draft.kafkaPort = 0);
                Admin admin = Admin.create(config(fixture.node().kafkaBootstrapServers()))) {
            ask(fixture.node(), "REGISTER orders");
            assertThat(ask(fixture.node(), "COMMITS orders")).isEqualTo("{}");
            admin.alterConsumerGroupOffsets(
                            CLASSIC, Map.of(ORDERS, new OffsetAndMetadata(7, "note")))
                    .all()
                    .get();
        }
        try (NodeFixture fixture = NodeFixture.start(dir)) {
            assertThat(new JsonObject(ask(fixture.node(), "COMMITS orders")).getMap())
                    .isEqualTo(Map.of(CLASSIC, 7));
        }
        try (NodeFixture fixture = NodeFixture.start(dir, draft -> draft.kafkaPort = 0);
                Admin admin = Admin.create(config(fixture.node().kafkaBootstrapServers()))) {
            assertThat(
                            admin.listConsumerGroupOffsets(CLASSIC)
                                    .partitionsToOffsetAndMetadata()
                                    .get())
                    .isEqualTo(Map.of(ORDERS, new OffsetAndMetadata(7, "note")));
        }
    }

    @Test
    void coordinatorsMoveToTheOnlyNodeWithAKafkaPort() throws Exception {
        var created = new AtomicInteger();
        try (ThreeNodes nodes =
                        ThreeNodes.start(
                                dir,
                                draft ->
                                        draft.kafkaPort = created.incrementAndGet() == 2 ? 0 : -1);
                Admin admin = Admin.create(config(nodes.node(2).kafkaBootstrapServers()))) {
            ask(nodes.node(1), "REGISTER orders");
            for (String group : List.of("a", "b", "c")) {
                admin.alterConsumerGroupOffsets(group, Map.of(ORDERS, new OffsetAndMetadata(1)))
                        .all()
                        .get();
            }

            assertThat(ask(nodes.node(3), "COMMITS orders")).isEqualTo("{\"a\":1,\"b\":1,\"c\":1}");
        }
    }

    private static Map<String, Object> config(String servers) {
        return new HashMap<>(
                Map.of(
                        "bootstrap.servers",
                        servers,
                        "retry.backoff.ms",
                        10,
                        "reconnect.backoff.max.ms",
                        100,
                        "metric.reporters",
                        ""));
    }

    private static KafkaConsumer<String, String> join(
            String servers, String group, String protocol) {
        Map<String, Object> config = config(servers);
        config.putAll(
                Map.of(
                        "group.id",
                        group,
                        "group.protocol",
                        protocol,
                        "enable.auto.commit",
                        false,
                        "fetch.max.wait.ms",
                        100));
        var consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(ORDERS.topic()));
        await().pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .atMost(PATIENCE)
                .until(
                        () -> {
                            consumer.poll(Duration.ofMillis(20));
                            return !consumer.assignment().isEmpty();
                        });
        // Otherwise, committed() could return the reply to the OffsetFetch that poll() started.
        consumer.position(ORDERS);
        return consumer;
    }

    /** This fails for a consumer that the coordinator does not know as a member. */
    private static void commit(List<KafkaConsumer<String, String>> consumers, long offset) {
        consumers.forEach(
                consumer -> consumer.commitSync(Map.of(ORDERS, new OffsetAndMetadata(offset))));
    }

    private static long committed(KafkaConsumer<String, String> consumer) {
        return Objects.requireNonNull(consumer.committed(Set.of(ORDERS)).get(ORDERS)).offset();
    }

    private static List<String> members(Admin admin) throws Exception {
        return Stream.of(describe(admin, CLASSIC), describe(admin, CONSUMER))
                .flatMap(group -> group.members().stream())
                .map(MemberDescription::consumerId)
                .toList();
    }

    private static ConsumerGroupDescription describe(Admin admin, String group) throws Exception {
        return Objects.requireNonNull(
                admin.describeConsumerGroups(List.of(group)).all().get().get(group));
    }

    private static String ask(WalrusNode node, String request) {
        try (RawClient client = RawClient.connect(node.clientPort())) {
            return client.ask(request);
        }
    }
}
