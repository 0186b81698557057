package io.walrus.node.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.NodeOptions;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExposedPortTest {

    private static NodeOptions open(Consumer<NodeOptions.Draft> change) {
        return NodeOptions.DEFAULTS.with(
                draft -> {
                    draft.clientHost = "0.0.0.0";
                    change.accept(draft);
                });
    }

    private static Optional<String> warning(String port, NodeOptions options) {
        return ExposedPort.warnings(options).stream()
                .filter(line -> line.startsWith("the " + port))
                .findFirst();
    }

    private static void withTls(NodeOptions.Draft draft) {
        draft.tlsCert = "node.crt";
        draft.tlsKey = "node.key";
    }

    private static void withTokens(NodeOptions.Draft draft) {
        draft.tokensFile = "tokens.json";
        draft.clusterSecret = "a secret of some length";
    }

    @Test
    void eachListenerIsJudgedByItsOwnSettings() {
        List<String> listeners =
                List.of(
                        "open host=192.0.2.1 kafka-port=1 logins=anonymous",
                        "plain host=192.0.2.1 client-port=2",
                        "safe host=192.0.2.1 client-port=3 tls-cert=a tls-key=b",
                        "local client-port=4 logins=anonymous");

        assertThat(
                        ExposedPort.warnings(
                                NodeOptions.DEFAULTS.with(draft -> draft.listeners = listeners)))
                .satisfiesExactly(
                        line ->
                                assertThat(line)
                                        .contains("Kafka port of listener 'open'", "anyone"),
                        line ->
                                assertThat(line)
                                        .contains(
                                                "client port of listener 'plain'", "unencrypted"));
    }

    @Test
    void enforcedLoginsProtectAPortLikeTokens() {
        NodeOptions encrypted = open(ExposedPortTest::withTls);

        assertThat(ExposedPort.listenerWarnings(encrypted, true)).isEmpty();
        assertThat(ExposedPort.listenerWarnings(open(draft -> {}), true))
                .singleElement()
                .asString()
                .contains("unencrypted")
                .doesNotContain("anyone");
        assertThat(warning("client", encrypted).orElseThrow()).contains("this assumes");
    }

    @Test
    void openKafkaPortIsReportedToo() {
        assertThat(warning("Kafka", open(draft -> {}))).isEmpty();
        assertThat(warning("Kafka", open(draft -> draft.kafkaPort = 9092)))
                .hasValueSatisfying(
                        line -> assertThat(line).contains("Kafka port is open on 0.0.0.0"));
        NodeOptions local =
                open(
                        draft -> {
                            draft.kafkaPort = 9092;
                            draft.kafkaHost = "127.0.0.1";
                        });
        assertThat(warning("Kafka", local)).isEmpty();
    }

    @Test
    void openPortIsReportedWithBothWaysToProtectIt() {
        assertThat(warning("client", open(draft -> {})))
                .hasValueSatisfying(
                        line ->
                                assertThat(line)
                                        .contains("0.0.0.0", "read, write and delete")
                                        .contains("--tokens", "--tls-cert"));
    }

    @Test
    void openRaftPortIsReportedUntilItRequiresTls() {
        NodeOptions plain =
                NodeOptions.DEFAULTS.with(
                        draft -> {
                            draft.raftHost = "0.0.0.0";
                            draft.raftAdvertiseHost = "node1";
                            draft.clusterSecret = "a secret of some length";
                        });
        NodeOptions optional = plain.with(ExposedPortTest::withTls);

        assertThat(ExposedPort.raftWarning(NodeOptions.DEFAULTS)).isEmpty();
        assertThat(ExposedPort.raftWarning(plain).orElseThrow()).contains("0.0.0.0", "--tls-cert");
        assertThat(
                        ExposedPort.raftWarning(optional.with(draft -> draft.raftTls = "off"))
                                .orElseThrow())
                .contains("--raft-tls optional");
        assertThat(ExposedPort.raftWarning(optional).orElseThrow()).contains("--raft-tls required");
        assertThat(ExposedPort.raftWarning(optional.with(draft -> draft.raftTls = "required")))
                .isEmpty();
    }

    @Test
    void tlsWithoutTokensIsReportedAsOpen() {
        assertThat(warning("client", open(ExposedPortTest::withTls)))
                .hasValueSatisfying(
                        line -> assertThat(line).contains("--tokens").doesNotContain("--tls"));
    }

    @Test
    void tokensWithoutTlsAreReportedAsReadable() {
        assertThat(warning("client", open(ExposedPortTest::withTokens)))
                .hasValueSatisfying(
                        line -> assertThat(line).contains("--tls-cert").doesNotContain("--tokens"));
    }

    @Test
    void protectedOrMissingPortIsNotReported() {
        assertThat(
                        warning(
                                "client",
                                open(
                                        draft -> {
                                            withTls(draft);
                                            withTokens(draft);
                                        })))
                .isEmpty();
        assertThat(warning("client", open(draft -> draft.clientPort = NodeOptions.NO_PORT)))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "localhost", "::1"})
    void loopbackPortIsNotReported(String host) {
        assertThat(warning("client", open(draft -> draft.clientHost = host))).isEmpty();
    }
}
