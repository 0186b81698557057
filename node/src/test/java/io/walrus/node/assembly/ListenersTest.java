package io.walrus.node.assembly;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.walrus.metadata.FeatureLevel;
import io.walrus.node.CliResult;
import io.walrus.node.NodeFixture;
import io.walrus.node.NodeOptions;
import io.walrus.node.Policies;
import io.walrus.node.RawClient;
import io.walrus.node.WalrusNode;
import io.walrus.node.adapter.kafka.RawKafkaClient;
import io.walrus.node.command.StartMessage;
import io.walrus.node.observe.ListenerView;
import io.walrus.node.security.ConfiguredListeners;
import io.walrus.node.security.PeerToken;
import io.walrus.node.security.PemFiles;
import io.walrus.node.security.access.NewToken;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real nodes with an added listener, which advertises {@code localhost} instead of 127.0.0.1. */
@Tag("slow")
final class ListenersTest {
    private static final String PORTS = "outside client-port=0 kafka-port=0";
    private static final String OUTSIDE =
            PORTS + " client-advertise=localhost kafka-advertise=localhost logins=anonymous";

    private final Path dir;
    private final Map<Integer, NodeFixture> nodes = new TreeMap<>();

    ListenersTest(@TempDir Path dir) {
        this.dir = dir;
    }

    @AfterEach
    void stop() {
        nodes.values().forEach(one -> NodeFixture.await(NodeFixture.stopAtOnce(one.node())));
        nodes.values().forEach(NodeFixture::close);
    }

    @Test
    void clientsLearnOnlyTheAddressesOfTheirListener() throws IOException {
        WalrusNode first = start(1, OUTSIDE);
        WalrusNode second = start(2, OUTSIDE);
        WalrusNode third = start(3);
        NodeFixture.awaitAllLive(List.of(first, second, third));
        List<String> outside = List.of(kafka(first), kafka(second));
        await().untilAsserted(
                        () ->
                                assertThat(brokers(first, ""))
                                        .hasSize(3)
                                        .allMatch(address -> address.startsWith("127.0.0.1:")));

        assertThat(brokers(first, "outside")).isEqualTo(outside);
        assertThat(
                        call(
                                        first,
                                        "outside",
                                        new DescribeClusterRequestData(),
                                        0,
                                        DescribeClusterResponseData.class)
                                .brokers())
                .map(broker -> broker.host() + ":" + broker.port())
                .isEqualTo(outside);
        // The groups leave the third node, which these clients cannot reach.
        await().untilAsserted(() -> assertThat(coordinators(first, 0)).isSubsetOf(outside));
        await().untilAsserted(() -> assertThat(coordinators(first, 1)).isSubsetOf(outside));

        cli(first, "topic create t --partitions 3").succeeded();
        for (int partition = 0; partition < 3; partition++) {
            cli(first, "put t@" + partition + " x").succeeded();
        }
        assertThat(produceHints(first)).containsExactly(kafka(second));
        assertThat(fetchHints(first)).containsExactly(kafka(second));
        assertThat(ask(first, "METRICS"))
                .contains(client(second), kafka(second))
                .doesNotContain("127.0.0.1");
        assertThat(cli(first, "cluster health").out())
                .contains(client(second), "3 of 3")
                .doesNotContain("127.0.0.1");

        Objects.requireNonNull(nodes.remove(2)).close();
        await().untilAsserted(
                        () ->
                                assertThat(ask(first, "HEALTH"))
                                        .contains("at " + client(second))
                                        .doesNotContain("127.0.0.1"));

        start(2);
        await().until(() -> first.view().listenersOf(2).isEmpty());
        assertThat(brokers(first, "outside")).containsExactly(kafka(first));
    }

    @Test
    void errorNamesNoInternalAddress() throws IOException {
        WalrusNode node = start(1, OUTSIDE);
        String refusal =
                "no reply from 127.0.0.1:%d, 127.0.0.1/127.0.0.1:%d or other:1"
                        .formatted(node.raftPort(), node.clientPort());

        assertThat(new ListenerView(node.view(), "").translate(refusal)).isEqualTo(refusal);
        assertThat(new ListenerView(node.view(), "absent").translate(refusal))
                .isEqualTo("no reply from (node 1), (node 1) or other:1");
        // This error quotes its request.
        assertThat(ask(node, "UPGRADE 127.0.0.1:" + node.clientPort()))
                .startsWith("ERR")
                .contains(client(node));

        String internal = "127.0.0.1:" + node.clientPort();
        var topic =
                new CreatableTopic()
                        .setName("t")
                        .setNumPartitions(1)
                        .setReplicationFactor((short) 1);
        topic.configs().add(new CreatableTopicConfig().setName(internal).setValue(null));
        var request = new CreateTopicsRequestData();
        request.topics().add(topic);
        request.topics().add(new CreatableTopic().setName(internal));
        var inside = call(node, "", request, 7, CreateTopicsResponseData.class).topics();
        var outside = call(node, "outside", request, 7, CreateTopicsResponseData.class).topics();

        assertThat(inside.find("t").errorMessage()).contains(internal);
        assertThat(outside.find("t").errorMessage()).contains(client(node));
        assertThat(outside.find(internal)).as("a name that the client chose").isNotNull();
    }

    @Test
    void tokensLeaveAnonymousClientsNoRightsOnTopics() throws IOException {
        NewToken admin = NewToken.of("admin", List.of("*"), List.of("*"), List.of("*"));
        Path file =
                Files.writeString(
                        dir.resolve("tokens.json"), "{\"tokens\": [%s]}".formatted(admin.entry()));
        WalrusNode node =
                start(
                        1,
                        draft -> {
                            draft.tokensFile = file.toString();
                            draft.clusterSecret = "a secret of some length";
                        },
                        OUTSIDE + "+token",
                        "closed client-port=0");

        try (var closed = RawClient.connect(node.clientPortOf("closed"))) {
            assertThat(closed.ask("METRICS")).startsWith("ERR UNAUTHORIZED");
            assertThat(closed.ask("AUTH " + admin.token())).isEqualTo("OK");
            assertThat(closed.ask("REGISTER orders")).isEqualTo("OK");
        }
        for (String request : List.of("PUT orders x", "GET orders", "REGISTER other", "DRAIN")) {
            assertThat(ask(node, request)).as(request).startsWith("ERR FORBIDDEN");
        }
        assertThat(ask(node, "TOPICS")).doesNotContain("ERR", "orders");
        assertThat(ask(node, "METRICS")).contains(client(node));
    }

    @Test
    void composeWithTokensHasTheSameListenersWithoutAnonymousLogins() throws IOException {
        assertThat(composeListeners("compose.tokens.yaml"))
                .hasSize(3)
                .isEqualTo(
                        composeListeners("compose.yaml").stream()
                                .map(text -> text.replace("anonymous+", ""))
                                .toList());
    }

    @Test
    void nodeAcceptsTheListenersOfCompose() throws IOException {
        for (String setting : composeListeners("compose.yaml")) {
            String listener = setting.substring(setting.indexOf("outside")).replaceAll("\\s+", " ");
            NodeOptions options =
                    NodeOptions.DEFAULTS.with(draft -> draft.listeners = List.of(listener));

            assertThat(ConfiguredListeners.of(options)).hasSize(2);
        }
    }

    private static List<String> composeListeners(String file) throws IOException {
        return Pattern.compile("WALRUS_LISTENERS: >-(\\R {8}.*)+")
                .matcher(Files.readString(Path.of("src/main/archive/deploy/compose", file)))
                .results()
                .map(MatchResult::group)
                .toList();
    }

    @Test
    void listenerServesBeforeTheUpgradeAndIsAnnouncedAfterIt() throws IOException {
        WalrusNode node =
                start(
                        1,
                        draft -> {
                            draft.initialFeatureLevel = FeatureLevel.RECOVERY;
                            draft.kafkaPort = NodeOptions.NO_PORT;
                        },
                        OUTSIDE);

        assertThat(brokers(node, "outside")).containsExactly(kafka(node));
        assertThat(ask(node, "METRICS")).startsWith("{").doesNotContain("127.0.0.1");
        assertThat(node.view().featureLevel()).isEqualTo(FeatureLevel.RECOVERY);
        assertThat(node.view().listeners()).isEmpty();

        assertThat(ask(node, "UPGRADE " + FeatureLevel.SAFEGUARDS)).startsWith("OK");
        await().until(() -> ask(node, "METRICS").contains(client(node)));
        assertThat(StartMessage.of(node, Duration.ZERO))
                .contains(
                        "listener outside  no TLS; logins: anonymous",
                        "advertised as " + client(node),
                        "advertised as " + kafka(node));
    }

    @Test
    void startMessageOmitsOidcWithoutAnIssuer() {
        assertThat(StartMessage.of(start(1, PORTS), Duration.ZERO).lines())
                .contains("  listener outside  no TLS; logins: token, password, scram");
    }

    @Test
    void addedListenerRequiresALoginAndRefusesThePeerToken() {
        WalrusNode node = start(1, PORTS);
        String asPeer = "AUTH " + PeerToken.of(node.view().clusterId(), "");

        assertThat(ask(node, "TOPICS")).startsWith("ERR UNAUTHORIZED");
        assertThat(ask(node, asPeer)).startsWith("ERR UNAUTHORIZED");
        try (var inside = RawClient.connect(node.clientPort())) {
            assertThat(inside.ask(asPeer)).isEqualTo("OK");
        }
        assertThat(ask(node, "AUTH " + Policies.createUser(node, "alice", "a long password")))
                .isEqualTo("OK");
    }

    @Test
    void listenersShareTheLimitOfConnections() {
        WalrusNode node = start(1, draft -> draft.connectionsMax = 1, OUTSIDE);

        try (var inside = RawClient.connect(node.clientPort())) {
            inside.ask("HELLO");
            try (var outside = RawClient.connect(node.clientPortOf("outside"))) {
                assertThat(outside.receive()).startsWith("ERR BUSY");
            }
        }
    }

    @Test
    void ownCertificateIsReloadedAndItsProblemsAreReported() throws IOException {
        var pem = new PemFiles(dir);
        pem.selfSigned("node");
        pem.selfSigned("other");
        WalrusNode node =
                start(
                        1,
                        "%s logins=anonymous tls-cert=%s tls-key=%s"
                                .formatted(PORTS, pem.crt("node"), pem.key("node")));
        String address = "127.0.0.1:" + node.clientPortOf("outside");
        CliResult.of(address, "--tls-ca " + pem.crt("node") + " metrics", "").succeeded();

        try (var plain = RawClient.connect(node.clientPort())) {
            Files.delete(pem.key("node"));
            await().until(() -> plain.ask("HEALTH").contains("tls-key of listener 'outside'"));
            pem.joined("node", "other");
            Files.copy(pem.key("other"), pem.key("node"));
            await().until(() -> !plain.ask("HEALTH").contains("node.key"));
        }
        await().untilAsserted(
                        () ->
                                CliResult.of(
                                                address,
                                                "--tls-ca " + pem.crt("other") + " metrics",
                                                "")
                                        .succeeded());
    }

    @Test
    void portInUseNamesItsListener() throws IOException {
        try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(() -> start(1, "outside client-port=" + taken.getLocalPort()))
                    .hasMessageContaining("client-port of listener 'outside'");
        }
    }

    private WalrusNode start(int id, String... listeners) {
        return start(id, draft -> {}, listeners);
    }

    private WalrusNode start(int id, Consumer<NodeOptions.Draft> change, String... listeners) {
        NodeFixture started =
                NodeFixture.start(
                        dir.resolve("node" + id),
                        draft -> {
                            draft.nodeId = id;
                            draft.kafkaPort = 0;
                            draft.rebalanceRate = 0;
                            draft.listeners = List.of(listeners);
                            draft.join =
                                    nodes.values().stream()
                                            .map(one -> "127.0.0.1:" + one.node().raftPort())
                                            .toList();
                            change.accept(draft);
                        });
        nodes.put(id, started);
        return started.node();
    }

    private static String client(WalrusNode node) {
        return "localhost:" + node.clientPortOf("outside");
    }

    private static String kafka(WalrusNode node) {
        return "localhost:" + node.kafkaPortOf("outside");
    }

    private static CliResult cli(WalrusNode node, String line) {
        return CliResult.of(client(node), line, "");
    }

    private static String ask(WalrusNode node, String request) {
        try (var client = RawClient.connect(node.clientPortOf("outside"))) {
            return client.ask(request);
        }
    }

    private static List<String> brokers(WalrusNode node, String listener) throws IOException {
        return call(node, listener, new MetadataRequestData(), 9, MetadataResponseData.class)
                .brokers()
                .stream()
                .map(broker -> broker.host() + ":" + broker.port())
                .toList();
    }

    private static List<String> coordinators(WalrusNode node, int keyType) throws IOException {
        var request =
                new FindCoordinatorRequestData()
                        .setKeyType((byte) keyType)
                        .setCoordinatorKeys(
                                IntStream.range(0, 50).mapToObj(i -> "key" + i).toList());
        return call(node, "outside", request, 4, FindCoordinatorResponseData.class)
                .coordinators()
                .stream()
                .map(found -> found.host() + ":" + found.port())
                .toList();
    }

    private static List<String> produceHints(WalrusNode node) throws IOException {
        var topic = new ProduceRequestData.TopicProduceData().setName("t");
        for (int partition = 0; partition < 3; partition++) {
            topic.partitionData()
                    .add(
                            new ProduceRequestData.PartitionProduceData()
                                    .setIndex(partition)
                                    .setRecords(
                                            MemoryRecords.withIdempotentRecords(
                                                    Compression.NONE,
                                                    1L,
                                                    (short) 0,
                                                    0,
                                                    new SimpleRecord(new byte[1]))));
        }
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
        request.topicData().add(topic);
        return call(node, "outside", request, 10, ProduceResponseData.class)
                .nodeEndpoints()
                .stream()
                .map(leader -> leader.host() + ":" + leader.port())
                .toList();
    }

    private static List<String> fetchHints(WalrusNode node) throws IOException {
        var all =
                call(
                        node,
                        "outside",
                        new MetadataRequestData().setTopics(null),
                        12,
                        MetadataResponseData.class);
        var topic = new FetchRequestData.FetchTopic().setTopicId(all.topics().find("t").topicId());
        for (int partition = 0; partition < 3; partition++) {
            topic.partitions().add(new FetchRequestData.FetchPartition().setPartition(partition));
        }
        var request = new FetchRequestData().setTopics(List.of(topic));
        return call(node, "outside", request, 16, FetchResponseData.class).nodeEndpoints().stream()
                .map(leader -> leader.host() + ":" + leader.port())
                .toList();
    }

    private static <T extends ApiMessage> T call(
            WalrusNode node, String listener, ApiMessage request, int version, Class<T> reply)
            throws IOException {
        try (var client = new RawKafkaClient(node.kafkaPortOf(listener))) {
            // A node redirects franz-go to the leader instead of forwarding its requests.
            client.call(
                    new ApiVersionsRequestData()
                            .setClientSoftwareName("kgo")
                            .setClientSoftwareVersion("1"),
                    3,
                    ApiVersionsResponseData.class);
            return client.call(request, version, reply);
        }
    }
}
