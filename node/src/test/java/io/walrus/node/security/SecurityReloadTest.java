package io.walrus.node.security;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.walrus.node.CliResult;
import io.walrus.node.NodeFixture;
import io.walrus.node.NodeMeters;
import io.walrus.node.security.access.NewToken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real node whose certificate and tokens are replaced by files that it cannot use. */
@Tag("slow")
final class SecurityReloadTest {

    private static final NewToken ADMIN = NewToken.of("admin", List.of(), List.of(), List.of("*"));
    private static final String TOKENS = "{\"tokens\": [" + ADMIN.entry() + "]}";

    @TempDir private Path dir;

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private PemFiles pem;

    @SuppressWarnings("NullAway.Init") // Each test starts it with the certificate that it needs.
    private NodeFixture node;

    @BeforeEach
    void writeFiles() throws IOException {
        pem = new PemFiles(dir);
        pem.selfSigned("node");
        pem.selfSigned("next");
        pem.expired("old");
        Files.writeString(dir.resolve("tokens.json"), TOKENS);
        Files.writeString(dir.resolve("token"), ADMIN.token());
    }

    @AfterEach
    void stop() {
        node.close();
    }

    @Test
    void keyThatDoesNotMatchIsReportedWhileTheOldPairServes() throws IOException {
        start("node");

        Files.copy(pem.key("next"), pem.key("used"), REPLACE_EXISTING);

        awaitReloadFailed("tls", 1);
        CliResult health = health("node");
        assertThat(health.out()).contains("tls_not_reloaded", "this key does not match");
        assertThat(health.exitCode()).isEqualTo(1);

        Files.copy(pem.crt("next"), pem.crt("used"), REPLACE_EXISTING);

        awaitReloadFailed("tls", 0);
        await().atMost(Duration.ofMinutes(1)).until(() -> health("next").exitCode() == 0);
    }

    @Test
    void missingTokensFileIsReportedWhileTheOldTokensWork() throws IOException {
        start("node");

        Files.delete(dir.resolve("tokens.json"));

        awaitReloadFailed("tokens", 1);
        assertThat(health("node").out()).contains("tokens_not_reloaded", "no such file");

        Files.writeString(dir.resolve("tokens.json"), TOKENS);

        awaitReloadFailed("tokens", 0);
        assertThat(health("node").out()).doesNotContain("tokens_not_reloaded");
    }

    @Test
    void expiredCertificateIsReportedUntilItIsReplaced() throws IOException {
        start("old");
        assertThat(secondsLeft()).isNegative();
        assertThat(health("old").out()).contains("certificate_invalid", "expired at");

        use("node");

        await().atMost(Duration.ofMinutes(1)).until(() -> secondsLeft() > 0);
    }

    private void start(String certificate) throws IOException {
        use(certificate);
        node =
                NodeFixture.start(
                        dir.resolve("data"),
                        draft -> {
                            draft.tlsCert = pem.crt("used").toString();
                            draft.tlsKey = pem.key("used").toString();
                            draft.tokensFile = dir.resolve("tokens.json").toString();
                            draft.clusterSecret = "secret";
                        });
        new NodeMeters(node.node()).bindTo(meters);
    }

    private void use(String certificate) throws IOException {
        Files.copy(pem.crt(certificate), pem.crt("used"), REPLACE_EXISTING);
        Files.copy(pem.key(certificate), pem.key("used"), REPLACE_EXISTING);
    }

    private CliResult health(String trusted) {
        return CliResult.of(
                "127.0.0.1:" + node.node().clientPort(),
                "cluster health -o json --tls-ca %s --token-file %s"
                        .formatted(pem.crt(trusted), dir.resolve("token")),
                "");
    }

    private double secondsLeft() {
        return meters.get("walrus.certificate.left").gauge().value();
    }

    private void awaitReloadFailed(String files, double expected) {
        await().atMost(Duration.ofMinutes(1))
                .until(
                        meters.get("walrus.reload.failed").tag("files", files).gauge()::value,
                        value -> value == expected);
    }
}
