package io.walrus.node.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import io.walrus.node.junit.WalrusExtension;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A producer's bytes must not control a reader's terminal. */
@Tag("slow")
class TerminalOutputTest {

    @RegisterExtension static final WalrusExtension WALRUS = WalrusExtension.nodes(1);

    private static final String REVERSED = Character.toString(0x202e);
    private static final String VALUE = "café\033[2J\2332J\r" + REVERSED + "\nmilk\t0";

    @BeforeAll
    static void append() {
        run("topic create prices", false);
        run("put prices --record-key tea\033 " + VALUE, false);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "get prices",
                "fetch prices 1 0",
                "table prices",
                "table prices -o json",
                "topic export prices -"
            })
    void terminalGetsNoControlCharacters(String command) {
        assertThat(run(command, true))
                .contains("café")
                .doesNotContain("\033", "\233", "\r", REVERSED);
    }

    @Test
    void valueCannotAddARowToATable() {
        assertThat(run("table prices", true))
                .isEqualTo(
                        "tea\\x1b\tcafé\\x1b[2J\\xc2\\x9b2J\\x0d\\xe2\\x80\\xae\\x0amilk\\x090\n");
    }

    @Test
    void valueOnItsOwnKeepsItsLines() {
        assertThat(run("table prices tea\\x1b", true)).endsWith("\nmilk\t0\n");
    }

    @Test
    void pipeGetsTheExactBytes() {
        assertThat(run("table prices", false)).isEqualTo("tea\\x1b\t" + VALUE + "\n");
    }

    private static String run(String command, boolean isTerminal) {
        var out = new ByteArrayOutputStream();
        var err = new ByteArrayOutputStream();
        var streams =
                new CliStreams(
                        InputStream.nullInputStream(),
                        out,
                        new PrintStream(err, true, UTF_8),
                        false,
                        isTerminal,
                        false,
                        false,
                        UTF_8,
                        Path.of("never-written"),
                        WALRUS.addresses());
        int exitCode = WalrusCommandLine.run(streams, command.split(" "), () -> new Object[0]);
        assertThat(exitCode).as(err.toString(UTF_8)).isZero();
        return out.toString(UTF_8);
    }
}
