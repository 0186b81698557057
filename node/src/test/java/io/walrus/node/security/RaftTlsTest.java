package io.walrus.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.dns.AddressResolverOptions;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.PemTrustOptions;
import io.walrus.client.EntryBatch;
import io.walrus.client.Place;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.metadata.raft.RaftMetadata;
import io.walrus.node.CliResult;
import io.walrus.node.NodeFixture;
import io.walrus.node.NodeOptions;
import io.walrus.node.Policies;
import io.walrus.node.RecordingProxy;
import io.walrus.node.WalrusNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** TLS on the Raft ports of real nodes, each of which is reached through a recording proxy. */
@Tag("slow")
final class RaftTlsTest {
    @TempDir private Path dir;

    private final Vertx vertx =
            Vertx.vertx(
                    new VertxOptions()
                            .setAddressResolverOptions(
                                    new AddressResolverOptions()
                                            .setHostsValue(
                                                    Buffer.buffer(
                                                            "127.0.0.1 localhost elsewhere.test"))));
    private final Map<Integer, WalrusNode> nodes = new TreeMap<>();
    private final Map<Integer, RecordingProxy> proxies = new TreeMap<>();
    private final Map<Integer, Integer> clientPorts = new TreeMap<>();
    private final Logger raftLog = (Logger) LoggerFactory.getLogger("io.walrus.metadata.raft");
    private final List<String> warnings = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> appender =
            new AppenderBase<>() {
                @Override
                protected void append(ILoggingEvent event) {
                    warnings.add(event.getFormattedMessage());
                }
            };
    private PemFiles pem;

    @BeforeEach
    void open() {
        pem = new PemFiles(dir);
        pem.selfSigned("node");
        appender.start();
        raftLog.setLevel(Level.WARN);
        raftLog.addAppender(appender);
    }

    @AfterEach
    void close() {
        raftLog.detachAppender(appender);
        raftLog.setLevel(null);
        nodes.values().forEach(node -> NodeFixture.await(NodeFixture.stopAtOnce(node)));
        NodeFixture.await(vertx.close());
    }

    @Test
    void rollingSwitchKeepsEveryWriteAndLeavesNoPlainText() {
        List<Integer> ids = List.of(1, 2, 3);
        ids.forEach(id -> start(id, "off", "node"));
        WalrusClient client = client("node");
        NodeFixture.await(client.register("before-the-switch"));
        assertThat(takeTraffic()).contains("before-the-switch", "storeId");
        var writer = new Writer(client, "before-the-switch");

        start(1, "optional", "node");
        awaitEncryption(1, Map.of(2, false, 3, false));
        writer.awaitProgress();
        start(2, "optional", "node");
        awaitEncryption(1, Map.of(2, true, 3, false));
        writer.awaitProgress();
        start(3, "optional", "node");
        for (int id : ids) {
            awaitEncryption(id, allEncrypted(id));
        }
        takeTraffic();
        for (int id : ids) {
            start(id, "required", "node");
            awaitEncryption(id, allEncrypted(id));
            writer.awaitProgress();
        }
        NodeFixture.await(client.register("after-the-switch"));

        assertThat(takeTraffic())
                .contains("walrus.tls")
                .doesNotContain("-the-switch", "storeId", "walrus.hello", "AppendEntries");
        List<String> written =
                IntStream.range(0, writer.stop()).mapToObj(Integer::toString).toList();
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .ignoreExceptions()
                .untilAsserted(
                        () -> assertThat(readAll(client, "before-the-switch")).isEqualTo(written));
    }

    @Test
    void nodeWithoutTlsAndNodeThatRequiresItSayWhatToDo() {
        start(1, "required", "node");
        Future<WalrusNode> plain = launch(2, "off", "node", draft -> {});
        awaitWarning("accepts only TLS on its Raft port. Start the calling node with");
        assertThat(plain.isComplete()).isFalse();

        start(1, "off", "node");
        NodeFixture.await(plain);
        takeTraffic();
        Future<WalrusNode> strict = launch(3, "required", "node", draft -> {});
        awaitWarning("the other node does not offer it. Start that node with");
        assertThat(strict.isComplete()).isFalse();
        assertThat(takeTraffic()).doesNotContain("\"nodeId\":3");
    }

    @Test
    void wrongCertificateIsRefusedUntilItsFilesAreReplaced() throws IOException {
        pem.selfSigned("other");
        start(1, "required", "node");
        Future<WalrusNode> joining = launch(2, "optional", "other", draft -> {});
        awaitWarning("the TLS handshake failed");
        assertThat(joining.isComplete()).isFalse();
        assertThat(takeTraffic()).doesNotContain("storeId");

        replace("other", "node");

        NodeFixture.await(joining);
        awaitEncryption(1, Map.of(2, true));
    }

    @Test
    void optionalTlsFallsBackWhileTheCertificatesDiffer() throws IOException {
        pem.selfSigned("other");
        start(1, "optional", "node");
        start(2, "optional", "other");
        awaitWarning("is not encrypted, because the TLS handshake failed");
        awaitEncryption(1, Map.of(2, false));
        awaitColumn("no");

        replace("other", "node");

        awaitEncryption(1, Map.of(2, true));
        awaitColumn("yes");
    }

    @Test
    void authorityChecksTheRaftHostAndTheCallersCertificate() throws IOException {
        pem.authority("ca");
        pem.signed("shop", "ca");
        Consumer<NodeOptions.Draft> trust = draft -> draft.tlsCa = pem.crt("ca").toString();
        NodeFixture.await(launch(1, "optional", "shop", trust));
        NodeFixture.await(launch(2, "required", "shop", trust));
        awaitEncryption(1, Map.of(2, true));

        // It trusts node 1, but its own certificate is self-signed.
        Future<WalrusNode> untrusted = launch(3, "required", "node", trust);
        awaitWarning("Raft port at 127.0.0.1:" + proxy(1).port() + ": the TLS handshake failed");
        assertThat(untrusted.isComplete()).isFalse();

        // As after an upgrade, the certificate names the client host but not the Raft host.
        String unnamed = "localhost:" + proxy(4).port();
        NodeFixture.await(
                launch(4, "optional", "shop", trust.andThen(d -> d.raftAdvertiseHost = unnamed)));
        awaitWarning("Raft traffic to " + unnamed + " is not encrypted");
        assertThat(String.join("\n", warnings)).contains("matching localhost");
        awaitEncryption(1, Map.of(2, true, 4, false));
    }

    @Test
    void clusterWithUsersRefusesNewAndReturningNodesWithoutTls() {
        Consumer<NodeOptions.Draft> secret = draft -> draft.clusterSecret = "secret";
        Consumer<NodeOptions.Draft> remote =
                secret.andThen(
                        draft -> draft.raftAdvertiseHost = "elsewhere.test:" + proxy(2).port());
        WalrusNode first = NodeFixture.await(launch(1, "optional", "node", secret));
        Policies.createUser(first, "ada", "password");

        launch(2, "off", "node", remote);
        awaitWarning("the metadata contains password verifiers");
        assertThat(first.view().nodes()).containsOnlyKeys(1);

        WalrusNode second = NodeFixture.await(launch(2, "optional", "node", remote));
        assertThat(Policies.caughtUp(second).users()).containsKey("ada");
        assertThat(takeTraffic()).doesNotContain("SCRAM-SHA-256");

        assertThatThrownBy(() -> NodeFixture.await(launch(2, "off", "node", remote)))
                .hasMessageContainingAll("no TLS on its Raft port", "--raft-tls required");
        NodeFixture.await(launch(2, "optional", "node", remote));
    }

    @Test
    void callerWhoseCertificateIsNotListedCannotJoin() throws IOException {
        pem.authority("ca");
        pem.signed("shop", "ca");
        pem.signed("unrelated", "ca");
        start(1, "required", "shop");

        // It trusts node 1 and knows the secret, and the same authority issued its certificate.
        pem.joined("unrelated", "unrelated", "shop");
        Future<WalrusNode> stranger = launch(2, "required", "unrelated", draft -> {});

        awaitWarning("Raft port at 127.0.0.1:" + proxy(1).port() + ": the TLS handshake failed");
        assertThat(stranger.isComplete()).isFalse();
        assertThat(Objects.requireNonNull(nodes.get(1)).raftStatus().encrypted()).isEmpty();
    }

    @Test
    void rollingRenewalKeepsEveryWrite() throws IOException {
        pem.selfSigned("next");
        pem.joined("both", "node", "next");
        List<Integer> ids = List.of(1, 2, 3);
        for (int id : ids) {
            replace("of" + id, "node");
            start(id, "required", "of" + id);
        }
        WalrusClient client = client("both");
        NodeFixture.await(client.register("orders"));
        var writer = new Writer(client, "orders");

        // Node 1 reloads its files, and the others restart, so all connections are made anew.
        for (List<String> step :
                List.of(
                        List.of("both", "node"),
                        List.of("both", "next"),
                        List.of("next", "next"))) {
            for (int id : ids) {
                Files.write(pem.crt("of" + id), Files.readAllBytes(pem.crt(step.get(0))));
                Files.write(pem.key("of" + id), Files.readAllBytes(pem.key(step.get(1))));
                if (id > 1) {
                    start(id, "required", "of" + id);
                }
                awaitEncryption(id, allEncrypted(id));
                writer.awaitProgress();
            }
        }

        List<String> written =
                IntStream.range(0, writer.stop()).mapToObj(Integer::toString).toList();
        WalrusClient renewed = client("next");
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(readAll(renewed, "orders")).isEqualTo(written));
    }

    /** Starts a node, or restarts it with these settings, and waits until it is ready. */
    private void start(int id, String mode, String certificate) {
        NodeFixture.await(launch(id, mode, certificate, draft -> {}));
    }

    private Future<WalrusNode> launch(
            int id, String mode, String certificate, Consumer<NodeOptions.Draft> change) {
        if (nodes.containsKey(id)) {
            NodeFixture.await(nodes.get(id).stop());
        }
        NodeOptions options =
                NodeOptions.DEFAULTS.with(
                        draft -> {
                            draft.nodeId = id;
                            draft.dataDir = dir.resolve("data" + id).toString();
                            draft.clientPort = clientPorts.computeIfAbsent(id, any -> freePort());
                            draft.raftPort = proxy(id).target();
                            draft.raftAdvertiseHost = "127.0.0.1:" + proxy(id).port();
                            draft.join =
                                    id == 1 ? List.of() : List.of("127.0.0.1:" + proxy(1).port());
                            draft.tlsCert = pem.crt(certificate).toString();
                            draft.tlsKey = pem.key(certificate).toString();
                            draft.raftTls = mode;
                            change.accept(draft);
                        });
        WalrusNode node = WalrusNode.create(vertx, options);
        nodes.put(id, node);
        return node.start();
    }

    private RecordingProxy proxy(int id) {
        return proxies.computeIfAbsent(id, any -> new RecordingProxy(vertx, freePort()));
    }

    private static int freePort() {
        try {
            return RaftMetadata.freePort("127.0.0.1");
        } catch (IOException none) {
            throw new UncheckedIOException(none);
        }
    }

    private void replace(String name, String by) throws IOException {
        Files.copy(pem.key(by), pem.key(name), StandardCopyOption.REPLACE_EXISTING);
        Files.copy(pem.crt(by), pem.crt(name), StandardCopyOption.REPLACE_EXISTING);
    }

    private WalrusClient client(String trusted) {
        var net =
                new NetClientOptions()
                        .setSsl(true)
                        .setHostnameVerificationAlgorithm("HTTPS")
                        .setTrustOptions(
                                new PemTrustOptions().addCertPath(pem.crt(trusted).toString()));
        List<String> addresses =
                clientPorts.values().stream().map(port -> "127.0.0.1:" + port).toList();
        return WalrusClient.create(
                vertx,
                new WalrusClientOptions()
                        .setAddresses(addresses)
                        .setNetClientOptions(net)
                        .setRequestTimeoutMillis(60_000));
    }

    private static List<String> readAll(WalrusClient client, String topic) {
        List<String> all = new ArrayList<>();
        Place at = Place.FIRST;
        while (true) {
            EntryBatch batch = NodeFixture.await(client.read(topic, at, 1 << 20));
            if (batch.next().equals(at)) {
                return all;
            }
            batch.entries().forEach(entry -> all.add(entry.payload().toString()));
            at = batch.next();
        }
    }

    private String takeTraffic() {
        return proxies.values().stream().map(RecordingProxy::take).collect(Collectors.joining());
    }

    private Map<Integer, Boolean> allEncrypted(int seenFrom) {
        return nodes.keySet().stream()
                .filter(id -> id != seenFrom)
                .collect(Collectors.toMap(id -> id, id -> true));
    }

    private void awaitEncryption(int id, Map<Integer, Boolean> expected) {
        WalrusNode node = Objects.requireNonNull(nodes.get(id));
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .until(() -> node.raftStatus().encrypted(), expected::equals);
    }

    /** Waits until node 1 shows this value for node 2 in {@code walrus cluster nodes}. */
    private void awaitColumn(String expected) {
        String address = "127.0.0.1:" + clientPorts.get(1);
        String line = "cluster nodes --tls-ca " + pem.crt("node");
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .untilAsserted(
                        () -> {
                            List<String> rows =
                                    CliResult.of(address, line, "")
                                            .out()
                                            .lines()
                                            .map(String::strip)
                                            .toList();
                            assertThat(rows).hasSize(3);
                            assertThat(rows.get(0)).endsWith("RAFT TLS");
                            assertThat(rows.get(1)).endsWith(" -");
                            assertThat(rows.get(2)).endsWith(" " + expected);
                        });
    }

    private void awaitWarning(String text) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(String.join("\n", warnings)).contains(text));
    }

    /** Appends consecutive numbers, one at a time, until it is stopped or an append fails. */
    private final class Writer {
        private final WalrusClient client;
        private final String topic;
        private final Promise<Integer> ended = Promise.promise();
        private volatile int written;
        private volatile boolean isStopped;

        Writer(WalrusClient client, String topic) {
            this.client = client;
            this.topic = topic;
            append(0);
        }

        private void append(int number) {
            written = number;
            if (isStopped) {
                ended.complete(number);
                return;
            }
            client.put(topic, Buffer.buffer(Integer.toString(number)))
                    .onSuccess(done -> vertx.setTimer(20, due -> append(number + 1)))
                    .onFailure(ended::fail);
        }

        void awaitProgress() {
            int before = written;
            Awaitility.await()
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> written > before + 1 || ended.future().failed());
        }

        /** Returns the number of acknowledged entries. */
        int stop() {
            isStopped = true;
            return NodeFixture.await(ended.future());
        }
    }
}
