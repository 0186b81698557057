package io.walrus.node.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.NodeOptions;
import io.walrus.node.options.NodeOption;
import io.walrus.node.options.OptionValues;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The environment variables of {@code walrus node}. */
class EnvironmentTest {

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @Test
    void everyOptionHasAVariableNamedAfterItsKey() {
        for (NodeOption option : NodeOption.values()) {
            String name =
                    "WALRUS_" + option.key().replaceAll("[A-Z]", "_$0").toUpperCase(Locale.ROOT);
            String value = option.kind() == NodeOption.Kind.MILLIS ? "10" : "1";

            assertThat(OptionValues.ofEnvironment(Map.of(name, value)).values())
                    .containsOnlyKeys(option);
        }
    }

    @Test
    void valuesOfEveryKindReachTheOptions() {
        NodeOptions options =
                printed(
                        Map.of(
                                "WALRUS_NODE_ID", "3",
                                "WALRUS_JOIN", "a:1, b:2,",
                                "WALRUS_BOOTSTRAP", "True",
                                "WALRUS_KAFKA_AUTO_CREATE", "false",
                                "WALRUS_HTTP_PORT", "9100",
                                "WALRUS_ZONE", "eu-west-1a",
                                "WALRUS_FRAME_BYTES_MAX", "4MiB",
                                "WALRUS_IDLE_MILLIS", "2m"));

        assertThat(options.nodeId()).isEqualTo(3);
        assertThat(options.join()).containsExactly("a:1", "b:2");
        assertThat(options.bootstrap()).isTrue();
        assertThat(options.kafkaAutoCreate()).isFalse();
        assertThat(options.httpPort()).isEqualTo(9100);
        assertThat(options.zone()).isEqualTo("eu-west-1a");
        assertThat(options.frameBytesMax()).isEqualTo(4 << 20);
        assertThat(options.idleMillis()).isEqualTo(120_000);
    }

    @Test
    void flagOverridesVariableWhichOverridesFile(@TempDir Path directory) throws IOException {
        Path file =
                Files.writeString(
                        directory.resolve("walrus.json"),
                        "{\"nodeId\": 2, \"zone\": \"file\", \"rebalanceRate\": 1}");

        NodeOptions options =
                printed(
                        Map.of(
                                "WALRUS_CONFIG",
                                file.toString(),
                                "WALRUS_ZONE",
                                "variable",
                                "WALRUS_REBALANCE_RATE",
                                "2"),
                        "--rebalance-rate=3KiB");

        assertThat(options.nodeId()).isEqualTo(2);
        assertThat(options.zone()).isEqualTo("variable");
        assertThat(options.rebalanceRate()).isEqualTo(3_072);
    }

    @Test
    void releasedNameOverridesTheDerivedName() {
        NodeOptions options =
                printed(
                        Map.of(
                                "WALRUS_MAX_SEGMENT_ENTRIES",
                                "5",
                                "WALRUS_SEGMENT_ENTRIES_MAX",
                                "6"));

        assertThat(options.segmentEntriesMax()).isEqualTo(5);
        assertThat(err.toString(UTF_8)).contains("ignoring WALRUS_SEGMENT_ENTRIES_MAX");
    }

    @Test
    void variablesThatKubernetesInjectsAreIgnoredSilently() {
        NodeOptions options =
                printed(
                        Map.of(
                                "WALRUS_PORT", "tcp://10.96.0.7:8080",
                                "WALRUS_PORT_8080_TCP_ADDR", "10.96.0.7",
                                "WALRUS_SERVICE_HOST", "10.96.0.7",
                                "WALRUS_SERVICE_PORT", "8080",
                                "WALRUS_CLIENT_PORT", "tcp://10.96.0.8:8080",
                                "WALRUS_KAFKA_PORT", "tcp://[fd00::9]:9092",
                                "WALRUS_KAFKA_SERVICE_HOST", "fd00::9"));

        assertThat(options).isEqualTo(NodeOptions.DEFAULTS);
        assertThat(err.toString(UTF_8)).isEmpty();
    }

    @Test
    void misspelledVariableGetsAWarning() {
        printed(Map.of("WALRUS_NODEID", "2"));

        assertThat(err.toString(UTF_8)).contains("WALRUS_NODEID; did you mean 'WALRUS_NODE_ID'?");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    WALRUS_NODE_ID         | walrus-0 | WALRUS_NODE_ID must be a number that is at least 1, got 'walrus-0'
                    WALRUS_HTTP_PORT       | 70000    | WALRUS_HTTP_PORT must be a number that is at most 65535
                    WALRUS_FRAME_BYTES_MAX | 3GiB     | WALRUS_FRAME_BYTES_MAX must be a number that is at most 2147483647
                    WALRUS_HTTP_TLS        | maybe    | WALRUS_HTTP_TLS must be true or false, got 'maybe'
                    WALRUS_CONFIG          | missing  | WALRUS_CONFIG: cannot read missing
                    WALRUS_ZONE            | rack 1   | zone: expected up to 63 letters
                    WALRUS_RAFT_TLS        | on       | expected off, optional or required, got 'on'
                    WALRUS_RAFT_TLS        | required | set --tls-cert and --tls-key
                    WALRUS_BOOTSTRAP       | true     | --bootstrap requires --join
                    """)
    void invalidValueIsRefused(String name, String value, String message) {
        assertThat(run(Map.of(name, value))).isEqualTo(2);
        assertThat(err.toString(UTF_8)).contains(message);
    }

    private NodeOptions printed(Map<String, String> environment, String... flags) {
        assertThat(run(environment, flags)).as(err.toString(UTF_8)).isZero();
        return NodeOptions.fromJson(out.toString(UTF_8));
    }

    private int run(Map<String, String> environment, String... flags) {
        return NodeCommands.node(
                        environment,
                        new PrintStream(out, true, UTF_8),
                        new PrintStream(err, true, UTF_8),
                        (failure, options) -> failure.toString())
                .execute(
                        Stream.concat(Stream.of("--print-config"), Stream.of(flags))
                                .toArray(String[]::new));
    }
}
