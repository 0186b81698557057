package io.walrus.node.assembly;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.KafkaAddress;
import io.walrus.node.NodeFixture;
import io.walrus.node.NodeOptions;
import io.walrus.node.adapter.kafka.RawKafkaClient;
import io.walrus.node.command.StartMessage;
import io.walrus.node.security.PemFiles;
import io.walrus.node.security.access.NewToken;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class KafkaPortTest {

    private static final NewToken KEEPER =
            NewToken.of("keeper", List.of(), List.of(), List.of("*"));
    private static final NewToken SHOP =
            NewToken.of("shop", List.of(), List.of("orders*"), List.of());

    @TempDir private Path dir;

    @Test
    void addressIsPublishedOnlyWhileTheNodeHasThePort() throws IOException {
        try (NodeFixture plain =
                NodeFixture.start(
                        dir, draft -> draft.initialFeatureLevel = FeatureLevel.REPLICAS)) {
            assertThat(plain.node().kafkaPort()).isEqualTo(NodeOptions.NO_PORT);
            assertThat(plain.node().view().featureLevel()).isLessThan(FeatureLevel.RECORDS);
            assertThatThrownBy(plain.node()::kafkaBootstrapServers)
                    .hasMessageContaining("kafkaPort");
        }
        try (NodeFixture open =
                        NodeFixture.start(
                                dir,
                                draft -> {
                                    draft.kafkaPort = 0;
                                    draft.kafkaAdvertise = "broker.example:19092";
                                    draft.kafkaAutoCreate = false;
                                });
                var client = new RawKafkaClient(open.node().kafkaPort())) {
            var request =
                    new MetadataRequestData()
                            .setTopics(List.of(new MetadataRequestTopic().setName("new")));
            MetadataResponseData reply = client.call(request, 12, MetadataResponseData.class);

            assertThat(reply.brokers().find(1).host()).isEqualTo("broker.example");
            assertThat(reply.topics().find("new").errorCode())
                    .isIn(
                            Errors.UNKNOWN_TOPIC_OR_PARTITION.code(),
                            Errors.LEADER_NOT_AVAILABLE.code());
            assertThat(open.node().view().topic("new")).isEmpty();
            await().until(() -> open.node().view().kafkaAddress(1).isPresent());
            assertThat(open.node().view().kafkaAddress(1))
                    .contains(new KafkaAddress("broker.example", 19_092));
            assertThat(StartMessage.of(open.node(), Duration.ZERO))
                    .contains(
                            "kafka    127.0.0.1:%d  advertised as broker.example:19092"
                                    .formatted(open.node().kafkaPort()));
        }
        try (NodeFixture plain = NodeFixture.start(dir)) {
            await().until(() -> plain.node().view().kafkaAddress(1).isEmpty());
        }
    }

    @Test
    void leaderWithoutTheKafkaPortIsServedThroughAnotherNode() throws Exception {
        try (NodeFixture broker =
                        NodeFixture.start(dir.resolve("1"), draft -> draft.kafkaPort = 0);
                NodeFixture plain =
                        NodeFixture.start(
                                dir.resolve("2"),
                                draft -> {
                                    draft.nodeId = 2;
                                    draft.join = List.of("127.0.0.1:" + broker.node().raftPort());
                                })) {
            Map<String, Object> config =
                    Map.of("bootstrap.servers", broker.node().kafkaBootstrapServers());
            try (Admin admin = Admin.create(config);
                    var producer =
                            new KafkaProducer<>(
                                    config, new StringSerializer(), new StringSerializer());
                    var consumer =
                            new KafkaConsumer<>(
                                    config, new StringDeserializer(), new StringDeserializer())) {
                var names = new AtomicInteger();
                String name =
                        await().until(
                                        () -> {
                                            String next = "topic-" + names.incrementAndGet();
                                            admin.createTopics(List.of(topic(next))).all().get();
                                            return next;
                                        },
                                        created ->
                                                broker.node()
                                                                .view()
                                                                .topic(created)
                                                                .orElseThrow()
                                                                .lastSegment()
                                                                .leaderNode()
                                                        == plain.node().options().nodeId());

                producer.send(new ProducerRecord<>(name, "forwarded")).get();
                var partition = new TopicPartition(name, 0);
                consumer.assign(List.of(partition));
                consumer.seek(partition, 0);

                assertThat(consumer.poll(Duration.ofSeconds(60)))
                        .extracting(ConsumerRecord::value)
                        .containsExactly("forwarded");
                assertThat(admin.describeCluster().nodes().get()).hasSize(1);
            }
        }
    }

    @Test
    void portInUseNamesItsOption() throws IOException {
        try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(
                            () ->
                                    NodeFixture.start(
                                            dir, draft -> draft.kafkaPort = taken.getLocalPort()))
                    .hasMessageContaining("cannot listen for Kafka clients")
                    .hasMessageContaining("--kafka-port");
        }
    }

    @Test
    void nodeThatListensOnEveryAddressAdvertisesAnotherOne() throws IOException {
        try (NodeFixture open =
                        NodeFixture.start(
                                dir,
                                draft -> {
                                    draft.clientHost = "0.0.0.0";
                                    draft.kafkaPort = 0;
                                });
                var client = new RawKafkaClient(open.node().kafkaPort())) {
            var request = new MetadataRequestData().setTopics(List.of());

            String host =
                    client.call(request, 12, MetadataResponseData.class).brokers().find(1).host();

            assertThat(host).isNotBlank().isNotEqualTo("0.0.0.0");
            assertThat(open.node().kafkaBootstrapServers())
                    .isEqualTo(host + ":" + open.node().kafkaPort());
        }
    }

    @Test
    void wildcardCannotBeAdvertised() {
        for (String address : List.of("0.0.0.0:9092", "[::]")) {
            assertThatThrownBy(
                            () ->
                                    NodeOptions.DEFAULTS.with(
                                            draft -> draft.kafkaAdvertise = address))
                    .hasMessageContaining("an address that clients can connect to");
        }
    }

    @Test
    void tokensAndTlsProtectThePort() throws Exception {
        var pem = new PemFiles(dir);
        pem.selfSigned("node");
        pem.selfSigned("next");
        Path tokens = dir.resolve("tokens.json");
        Files.writeString(tokens, "{\"tokens\": [%s, %s]}".formatted(KEEPER.entry(), SHOP.entry()));
        try (NodeFixture node =
                NodeFixture.start(
                        dir.resolve("node"),
                        draft -> {
                            draft.kafkaPort = 0;
                            draft.tlsCert = pem.crt("node").toString();
                            draft.tlsKey = pem.key("node").toString();
                            draft.tokensFile = tokens.toString();
                            draft.clusterSecret = "secret";
                        })) {
            try (Admin keeper = Admin.create(config(node, pem.crt("node"), KEEPER.token()))) {
                keeper.createTopics(List.of(topic("orders"), topic("salaries"))).all().get();
                assertThat(keeper.electLeaders(ElectionType.PREFERRED, null).partitions().get())
                        .isEmpty();
            }
            assertShopHasOnlyItsRights(config(node, pem.crt("node"), SHOP.token()));
            try (Admin stranger = Admin.create(config(node, pem.crt("node"), "guess"))) {
                assertThatThrownBy(() -> stranger.listTopics().names().get())
                        .hasCauseInstanceOf(SaslAuthenticationException.class)
                        .hasMessageContaining("tokens file");
            }

            Files.copy(pem.key("next"), pem.key("node"), StandardCopyOption.REPLACE_EXISTING);
            Files.copy(pem.crt("next"), pem.crt("node"), StandardCopyOption.REPLACE_EXISTING);
            await().pollInterval(Duration.ofMillis(300))
                    .until(() -> isServed(config(node, pem.crt("next"), SHOP.token())));
        }
    }

    private static void assertShopHasOnlyItsRights(Map<String, Object> config) throws Exception {
        try (Admin shop = Admin.create(config);
                var producer =
                        new KafkaProducer<>(
                                config, new StringSerializer(), new StringSerializer())) {
            assertThat(shop.listTopics().names().get()).containsExactly("orders");
            assertThat(producer.send(new ProducerRecord<>("orders", "eggs")).get().offset())
                    .isZero();
            assertThat(shop.describeLogDirs(List.of(1)).allDescriptions().get().values())
                    .flatMap(Map::values)
                    .flatMap(directory -> directory.replicaInfos().keySet())
                    .containsExactly(new TopicPartition("orders", 0));
            assertThat(shop.describeMetadataQuorum().quorumInfo().get().leaderId()).isEqualTo(1);
            assertThatThrownBy(() -> shop.electLeaders(ElectionType.PREFERRED, null).all().get())
                    .hasCauseInstanceOf(ClusterAuthorizationException.class);
            for (String forbidden : List.of("salaries", "orders-new")) {
                assertThatThrownBy(() -> producer.send(new ProducerRecord<>(forbidden, "x")).get())
                        .hasCauseInstanceOf(TopicAuthorizationException.class);
            }
            assertThatThrownBy(() -> shop.deleteTopics(List.of("orders")).all().get())
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
            assertThatThrownBy(() -> shop.createTopics(List.of(topic("orders-2"))).all().get())
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
        }
    }

    private static boolean isServed(Map<String, Object> config) throws InterruptedException {
        try (Admin admin = Admin.create(config)) {
            return !admin.listTopics().names().get().isEmpty();
        } catch (ExecutionException untrusted) {
            return false;
        }
    }

    private static NewTopic topic(String name) {
        return new NewTopic(name, 1, (short) 1);
    }

    private static Map<String, Object> config(NodeFixture node, Path certificate, String token) {
        var config = new HashMap<String, Object>();
        config.put("bootstrap.servers", node.node().kafkaBootstrapServers());
        config.put("security.protocol", "SASL_SSL");
        config.put("ssl.truststore.type", "PEM");
        config.put("ssl.truststore.location", certificate.toString());
        config.put("sasl.mechanism", "PLAIN");
        config.put(
                "sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"any\" password=\"%s\";"
                        .formatted(token));
        return config;
    }
}
