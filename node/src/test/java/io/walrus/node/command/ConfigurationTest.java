package io.walrus.node.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Configuration files as people write them, and what they read when one is wrong. */
class ConfigurationTest {

    private static final String COMMENTED =
            """
            // the first node
            {
              "nodeId": 7, /* its number */
              "clientPort": 8181, # for clients
              "join": ["127.0.0.1:6001",],
            }
            """;

    @TempDir private Path directory;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private Map<String, String> environment = Map.of();

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void commentsTrailingCommasAndWindowsFilesAreUnderstood(String charset) throws IOException {
        Path file = saved("\ufeff" + COMMENTED.replace("\n", "\r\n"), Charset.forName(charset));

        assertThat(run("--config", file.toString())).isZero();

        NodeOptions options = NodeOptions.fromJson(out.toString(UTF_8));
        assertThat(options.nodeId()).isEqualTo(7);
        assertThat(options.clientPort()).isEqualTo(8181);
        assertThat(options.join()).containsExactly("127.0.0.1:6001");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    "clientport": 1            | unknown option 'clientport'; did you mean 'clientPort'?
                    "client-port": 1           | did you mean 'clientPort'?
                    "tokens": "x"              | did you mean 'tokensFile'?
                    clientPort: 1              | column 1: expected a key in "double quotes"
                    "clientPort" 1             | expected a colon between the key and its value
                    "clientPort": yes          | expected a value
                    "clientPort": NaN          | expected a value
                    "clientPort": 1 "nodeId":2 | expected a comma before this element
                    "dataDir": "C:\\walrus"    | a backslash in a string must be doubled
                    "dataDir": "C:\\temp"      | 'dataDir' contains a tab or a line break; in a path, write each backslash twice
                    "dataDir": "data           | the string on this line has no closing
                    "clientPort": "many"       | expected a whole number up to 2147483647 for 'clientPort'
                    "clientPort": 80.5         | expected a whole number up to 2147483647 for 'clientPort'
                    "clientPort": 99999999999  | expected a whole number up to 2147483647 for 'clientPort'
                    "clientPort": 70000        | client port: expected 0 to 65535, or -1 for none, got 70000
                    "allowInsecure": "yes"     | expected true or false for 'allowInsecure'
                    "join": {}                 | expected a list of strings
                    "fsync": "often"           | expected each, none
                    "reads": "at-most-once"    | 'reads' was already set to another value on line 2
                    } {"nodeId": 2             | expected the end of the text
                    }, "nodeId": 2             | expected the end of the text
                    "clusterSecret":"(hidden)" | got the placeholder
                    "nodeId": null             | omit the option to use its default
                    """)
    void mistakesAreReportedWithFileLineAndCorrection(String line, String told) throws IOException {
        Path file = saved("{\n  \"reads\": \"at-least-once\",\n" + line + "\n}\n", UTF_8);

        assertThat(run("--config", file.toString())).isEqualTo(2);

        assertThat(err.toString(UTF_8))
                .startsWith("walrus node: " + file + ", line 3")
                .contains(told)
                .doesNotContain("com.fasterxml", "java.lang");
    }

    @Test
    void environmentVariablesCountWhenTheFileIsChecked() throws IOException {
        Files.writeString(directory.resolve("tokens.json"), "{\"tokens\": []}");
        Path file = saved("{\"tokensFile\": \"~/tokens.json\"}", UTF_8);

        environment = Map.of("HOME", directory.toString());
        assertThat(run("--config", file.toString())).isEqualTo(2);
        assertThat(err.toString(UTF_8)).contains("WALRUS_CLUSTER_SECRET");

        environment = Map.of("WALRUS_CLUSTER_SECRET", "secret", "HOME", directory.toString());
        assertThat(run("--config", file.toString())).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"at-most-once", "strictly-at-once"})
    void bothNamesOfAtMostOnceAreAcceptedAndPrintedAsReleased(String name) throws IOException {
        Path file = saved("{\"reads\": \"" + name + "\"}", UTF_8);

        assertThat(run("--config", file.toString())).isZero();
        assertThat(out.toString(UTF_8)).contains("\"strictly-at-once\"");

        assertThat(run("--reads", name)).isZero();
        assertThat(out.toString(UTF_8)).contains("\"strictly-at-once\"");
    }

    @Test
    void mistakeInAFlagIsNotReportedAsOneOfTheFile() throws IOException {
        Path file = saved("{\"clientPort\": 1}", UTF_8);

        assertThat(run("--config", file.toString(), "--client-port", "70000")).isEqualTo(2);

        assertThat(err.toString(UTF_8)).startsWith("walrus node: client port: expected");
    }

    @Test
    void keyThatIsRepeatedWithTheSameValueIsAccepted() throws IOException {
        Path file = saved("{\"join\": [\"a:1\"], \"join\": [ \"a:1\" ]} // end", UTF_8);

        assertThat(run("--config", file.toString())).isZero();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    --http-port=8080                              | --client-port and --http-port are both 8080
                    --kafka-port=6000 --kafka-host=0.0.0.0        | --raft-port and --kafka-port are both 6000
                    --tls-cert=~/no.pem --tls-key=~/walrus.json   | no.pem: no such file
                    --tls-cert=~ --tls-key=~                      | it is a directory
                    --tls-cert=~/walrus.json --tls-key=~/walrus.json | in PEM format
                    --raft-host=0.0.0.0                           | set a shared secret
                    --data-dir=~/walrus.json/data                 | it is not a directory
                    --config=HOME/walrus.json                     | a frame limit of 1 byte
                    --config=HOME                                 | it is a directory
                    --log-file=HOME                               | --log-file: cannot write
                    --warm-up=soon                                | --warm-up must be
                    --data-dir=$HOME_DIR/data                     | variables are not expanded
                    --data-dir=                                   | expected a path
                    """)
    void configurationThatCannotStartFails(String flags, String told) throws IOException {
        saved("{\"frameBytesMax\": 0}", UTF_8);
        environment = Map.of("HOME", directory.toString());

        assertThat(run(flags.replace("=HOME", "=" + directory).split(" "))).isEqualTo(2);

        assertThat(err.toString(UTF_8)).contains(told);
    }

    @Test
    void tokensFileWithASecondObjectIsRefused() throws IOException {
        Path tokens = saved("{\"tokens\": []}\n{\"tokens\": []}\n", UTF_8);
        environment = Map.of("WALRUS_CLUSTER_SECRET", "secret");

        assertThat(run("--tokens", tokens.toString())).isEqualTo(2);

        assertThat(err.toString(UTF_8)).contains(tokens.toString(), "expected the end of the text");
    }

    @Test
    void tildeIsAProblemForAnEmbeddedNode() {
        NodeOptions options = NodeOptions.DEFAULTS.with(draft -> draft.dataDir = "~/data");

        assertThat(WalrusNode.startProblems(options, warning -> {}))
                .singleElement()
                .asString()
                .contains("write the full path");
    }

    @Test
    void portMayBeUsedOnTwoAddresses() {
        assertThat(run("--http-port=8080", "--http-host=127.0.0.2")).isZero();
    }

    @Test
    void nodeWithAProblemDoesNotCreateItsDataDirectory() {
        var errors = new PrintStream(err, true, UTF_8);
        var node = new NodeCommand(Map.of(), errors, errors, (failure, options) -> "started");
        Path data = directory.resolve("data");

        assertThat(new CommandLine(node).execute("--data-dir=" + data, "--raft-port=8080"))
                .isEqualTo(1);

        assertThat(err.toString(UTF_8)).contains("are both 8080");
        assertThat(data).doesNotExist();
    }

    @Test
    void relativePathInAFileElsewhereGetsAWarningUnlessItIsOverridden() throws IOException {
        Path file = saved("{\"dataDir\": \"state/\"}", UTF_8);

        assertThat(run("--config", file.toString())).isZero();
        assertThat(err.toString(UTF_8))
                .contains("so it means " + Path.of("state").toAbsolutePath());

        assertThat(run("--config", file.toString(), "--data-dir", "other")).isZero();
        assertThat(err.toString(UTF_8)).isEmpty();
    }

    @Test
    void secretIsPrintedNowhereButSurvivesARoundTrip() {
        environment = Map.of("WALRUS_CLUSTER_SECRET", "swordfish");
        NodeOptions options = NodeOptions.DEFAULTS.with(draft -> draft.clusterSecret = "swordfish");

        assertThat(run()).isZero();

        assertThat(out.toString(UTF_8)).contains("(hidden)").doesNotContain("swordfish");
        assertThat(options.toString()).doesNotContain("swordfish");
        assertThat(NodeOptions.fromJson(options.toJson())).isEqualTo(options);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> NodeOptions.fromJson("{\"clusterSecret\": swordfish}"))
                .withNoCause()
                .withMessageNotContaining("swordfish");
    }

    private int run(String... flags) {
        out.reset();
        err.reset();
        var command =
                new NodeCommand(
                        environment,
                        new PrintStream(out, true, UTF_8),
                        new PrintStream(err, true, UTF_8),
                        (failure, options) -> failure.getMessage());
        String[] all = java.util.Arrays.copyOf(flags, flags.length + 1);
        all[flags.length] = "--print-config";
        return new CommandLine(command).execute(all);
    }

    private Path saved(String text, Charset charset) throws IOException {
        return Files.write(directory.resolve("walrus.json"), text.getBytes(charset));
    }
}
