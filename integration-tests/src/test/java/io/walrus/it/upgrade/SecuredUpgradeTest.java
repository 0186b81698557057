package io.walrus.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.PemTrustOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.it.process.NodeUnderTest;
import io.walrus.it.process.WalrusJar;
import io.walrus.it.released.Release;
import io.walrus.metadata.raft.RaftMetadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Renews the shared certificate of a cluster while it is upgraded from 0.2.0, with a tokens file
 * that has a SCRAM user. The cluster has two nodes, so every write needs both.
 */
@Tag("slow")
@Tag("upgrades")
final class SecuredUpgradeTest {

    private static final String PASSWORD = "password";

    @TempDir private Path dir;

    private final Vertx vertx = Vertx.vertx();
    private final Map<Integer, NodeUnderTest> nodes = new HashMap<>();
    private final Map<String, Integer> ports = new HashMap<>();
    private final Map<String, String> pem = new HashMap<>();
    private String token = "";

    @AfterEach
    void stop() {
        nodes.values().forEach(NodeUnderTest::close);
        vertx.close().await();
    }

    @Test
    void certificateIsRenewedDuringTheUpgrade() throws Exception {
        Path released = ReleasedJar.path(Release.V0_2_0);
        createCertificate("old");
        createCertificate("new");
        createTokensFile();
        start(1, released, "old");
        start(2, released, "old");
        writeTo("before");

        start(2, WalrusJar.path(), "old", "new");
        writeTo("one-upgraded");
        start(1, released, "old", "new");
        start(2, WalrusJar.path(), "new", "old");
        writeTo("one-renewed");
        start(1, WalrusJar.path(), "new");
        writeTo("after");
    }

    /** Starts or restarts a node with these certificates, and the key of the first. */
    private void start(int id, Path jar, String... certificates) throws IOException {
        NodeUnderTest before = nodes.get(id);
        if (before != null) {
            before.kill();
        }
        var listed = new StringBuilder();
        for (String name : certificates) {
            listed.append(pem.get(name + ".pem"));
        }
        Path certificate = Files.writeString(dir.resolve(id + ".pem"), listed);
        Path key = Files.writeString(dir.resolve(id + ".key"), pem.get(certificates[0] + ".key"));
        var flags =
                new ArrayList<>(
                        List.of(
                                "--node-id=" + id,
                                "--data-dir=" + dir.resolve("node" + id),
                                "--client-port=" + port("client" + id),
                                "--raft-port=" + port("raft" + id),
                                "--tls-cert=" + certificate,
                                "--tls-key=" + key,
                                "--raft-tls=required",
                                "--tokens=" + dir.resolve("tokens.json")));
        if (id > 1) {
            flags.add("--join=127.0.0.1:" + port("raft1"));
        }
        var node = NodeUnderTest.launch(jar, Map.of("WALRUS_CLUSTER_SECRET", "secret"), flags);
        nodes.put(id, node);
        node.awaitReady();
    }

    /** Writes through each node, so that both have to connect to the other. */
    private void writeTo(String topic) throws IOException {
        var trust =
                new PemTrustOptions()
                        .addCertValue(Buffer.buffer(pem.get("old.pem") + pem.get("new.pem")));
        var net =
                new NetClientOptions()
                        .setSsl(true)
                        .setHostnameVerificationAlgorithm("HTTPS")
                        .setTrustOptions(trust);
        for (int id : nodes.keySet()) {
            var options =
                    new WalrusClientOptions()
                            .setAddresses("127.0.0.1:" + port("client" + id))
                            .setToken(token)
                            .setNetClientOptions(net);
            WalrusClient client = WalrusClient.create(vertx, options);
            await().atMost(Duration.ofSeconds(90))
                    .ignoreExceptions()
                    .untilAsserted(
                            () -> {
                                client.register(topic).await();
                                client.put(topic, Buffer.buffer("entry")).await();
                            });
            client.close().await();
        }
    }

    private int port(String name) throws IOException {
        Integer port = ports.get(name);
        if (port == null) {
            port = RaftMetadata.freePort("127.0.0.1");
            ports.put(name, port);
        }
        return port;
    }

    private void createTokensFile() throws IOException {
        WalrusJar.Result made =
                WalrusJar.run(WalrusJar.path(), "token", "all", "--write=*", "--admin=*");
        token = made.out().strip();
        List<String> entries = made.err().lines().filter(line -> line.endsWith("}")).toList();
        Files.writeString(
                dir.resolve("tokens.json"),
                "{\"scram\": {%s}, \"tokens\": [%s]}".formatted(entries.get(0), entries.get(1)));
    }

    private void createCertificate(String name) throws Exception {
        Path file = dir.resolve(name + ".p12");
        String keytool = Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
        var command = new ArrayList<>(List.of(keytool, "-genkeypair", "-keyalg", "EC"));
        command.addAll(List.of("-alias", name, "-dname", "CN=walrus", "-ext", "san=ip:127.0.0.1"));
        command.addAll(List.of("-keystore", file.toString(), "-storepass", PASSWORD));
        WalrusJar.Result made = WalrusJar.await(new ProcessBuilder(command).start(), new byte[0]);
        assertThat(made.exitCode()).as(made.err()).isZero();
        KeyStore store = KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray());
        byte[] key = store.getKey(name, PASSWORD.toCharArray()).getEncoded();
        pem.put(name + ".pem", block("CERTIFICATE", store.getCertificate(name).getEncoded()));
        pem.put(name + ".key", block("PRIVATE KEY", key));
    }

    private static String block(String type, byte[] bytes) {
        return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
                .formatted(type, Base64.getMimeEncoder().encodeToString(bytes));
    }
}
