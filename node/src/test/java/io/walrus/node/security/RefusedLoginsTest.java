package io.walrus.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.walrus.internal.PasswordToken;
import io.walrus.node.AuditLines;
import io.walrus.node.NodeFixture;
import io.walrus.node.Policies;
import io.walrus.node.RawClient;
import io.walrus.node.adapter.kafka.RawKafkaClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The refusals that no check of a token or a password sees reach the audit log too. */
@Tag("slow")
final class RefusedLoginsTest {

    private final Vertx vertx = Vertx.vertx();
    private final AuditLines audit = new AuditLines();

    @AfterEach
    void close() {
        audit.close();
        vertx.close().await();
    }

    @Test
    void foreignAndMissingCertificatesAreRecordedOnEveryPort(@TempDir Path dir) {
        var pem = new PemFiles(dir);
        pem.authority("ca");
        pem.signed("node", "ca");
        // A Java client presents only a certificate whose issuer has the expected name.
        var forged = new PemFiles(dir.resolve("forged"));
        assertThat(dir.resolve("forged").toFile().mkdir()).isTrue();
        forged.selfSigned("ca");
        var without =
                new NetClientOptions()
                        .setSsl(true)
                        .setTrustAll(true)
                        .setHostnameVerificationAlgorithm("");
        var foreign =
                new NetClientOptions(without)
                        .setKeyCertOptions(
                                new PemKeyCertOptions()
                                        .setCertPath(forged.crt("ca").toString())
                                        .setKeyPath(forged.key("ca").toString()));

        try (NodeFixture node =
                NodeFixture.start(
                        dir.resolve("data"),
                        draft -> {
                            draft.tlsCert = pem.crt("node").toString();
                            draft.tlsKey = pem.key("node").toString();
                            draft.tlsCa = pem.crt("ca").toString();
                            draft.kafkaPort = 0;
                            draft.httpPort = 0;
                            draft.httpTls = true;
                        })) {
            int count = 0;
            for (NetClientOptions options : List.of(foreign, without)) {
                NetClient client = vertx.createNetClient(options);
                for (int port :
                        List.of(
                                node.node().clientPort(),
                                kafkaPortOf(node),
                                node.node().httpPort())) {
                    client.connect(port, "127.0.0.1").otherwiseEmpty().await();
                    awaitLines("log in with CERTIFICATE", ++count);
                }
                client.close().await();
            }
            awaitLines("CN=ca was refused", 3);
            assertThat(audit.text()).contains("\"host\":\"127.0.0.1\"");
        }
    }

    @Test
    void repeatedAndMalformedAttemptsAreRecorded(@TempDir Path dir) throws IOException {
        try (NodeFixture node =
                        NodeFixture.start(
                                dir,
                                draft -> {
                                    draft.kafkaPort = 0;
                                    draft.httpPort = 0;
                                });
                RawClient client = node.connect();
                RawClient kafka = RawClient.connect(kafkaPortOf(node))) {
            Policies.createUser(node.node(), "bob", "pencil");
            String wrong = "Bearer " + new PasswordToken("bob", "hunter2").text();
            for (String header : List.of(wrong, wrong, "Digest hunter2")) {
                try (RawClient http = RawClient.connect(node.node().httpPort())) {
                    http.sendBytes(
                            ("GET /metrics HTTP/1.1\r\nHost: localhost\r\nAuthorization: "
                                            + header
                                            + "\r\n\r\n")
                                    .getBytes(StandardCharsets.UTF_8));
                    assertThat(http.socket().getInputStream().readNBytes(12))
                            .asString()
                            .endsWith("401");
                }
            }
            client.ask("AUTH");
            kafka.sendBytes(
                    RawKafkaClient.frame(new SaslHandshakeRequestData().setMechanism("GSSAPI"), 1));

            awaitLines("bob: log in with PASSWORD", 2);
            awaitLines("log in = expected", 3);
            assertThat(audit.text()).doesNotContain("hunter2");
        }
    }

    private void awaitLines(String text, int count) {
        await().untilAsserted(
                        () ->
                                assertThat(audit.lines())
                                        .filteredOn(line -> line.contains(text))
                                        .hasSize(count));
    }

    private static int kafkaPortOf(NodeFixture node) {
        String address = node.node().kafkaBootstrapServers();
        return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
    }
}
