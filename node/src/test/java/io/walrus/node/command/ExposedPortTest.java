package io.walrus.node.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.NodeOptions;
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

    private static void withTls(NodeOptions.Draft draft) {
        draft.tlsCert = "node.crt";
        draft.tlsKey = "node.key";
    }

    private static void withTokens(NodeOptions.Draft draft) {
        draft.tokensFile = "tokens.json";
        draft.clusterSecret = "a secret of some length";
    }

    @Test
    void openKafkaPortIsReportedToo() {
        assertThat(ExposedPort.kafkaWarning(open(draft -> {}))).isEmpty();
        assertThat(ExposedPort.kafkaWarning(open(draft -> draft.kafkaPort = 9092)))
                .hasValueSatisfying(
                        line -> assertThat(line).contains("Kafka port is open on 0.0.0.0"));
        NodeOptions local =
                open(
                        draft -> {
                            draft.kafkaPort = 9092;
                            draft.kafkaHost = "127.0.0.1";
                        });
        assertThat(ExposedPort.kafkaWarning(local)).isEmpty();
    }

    @Test
    void openPortIsReportedWithBothWaysToProtectIt() {
        assertThat(ExposedPort.warning(open(draft -> {})))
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
        assertThat(ExposedPort.warning(open(ExposedPortTest::withTls)))
                .hasValueSatisfying(
                        line -> assertThat(line).contains("--tokens").doesNotContain("--tls"));
    }

    @Test
    void tokensWithoutTlsAreReportedAsReadable() {
        assertThat(ExposedPort.warning(open(ExposedPortTest::withTokens)))
                .hasValueSatisfying(
                        line -> assertThat(line).contains("--tls-cert").doesNotContain("--tokens"));
    }

    @Test
    void protectedOrMissingPortIsNotReported() {
        assertThat(
                        ExposedPort.warning(
                                open(
                                        draft -> {
                                            withTls(draft);
                                            withTokens(draft);
                                        })))
                .isEmpty();
        assertThat(ExposedPort.warning(open(draft -> draft.clientPort = NodeOptions.NO_PORT)))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "localhost", "::1"})
    void loopbackPortIsNotReported(String host) {
        assertThat(ExposedPort.warning(open(draft -> draft.clientHost = host))).isEmpty();
    }
}
