package io.walrus.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.output.ExitCode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** What somebody reads who typed something that no command takes. */
class UsageErrorsTest {

    @ParameterizedTest
    @ValueSource(strings = {"foo", "topic foo"})
    void unknownCommandIsReported(String line) {
        assertThat(firstLine(line)).isEqualTo("walrus: unknown command 'foo'");
    }

    @Test
    void similarCommandIsSuggested() {
        assertThat(firstLine("topic lisd"))
                .startsWith("walrus: unknown command 'lisd'; did you mean ")
                .contains("list");
    }

    @Test
    void dissimilarCommandHasNoSuggestion() {
        assertThat(firstLine("bogus")).isEqualTo("walrus: unknown command 'bogus'");
    }

    @Test
    void superfluousArgumentIsNamed() {
        assertThat(firstLine("topic list all of them"))
                .isEqualTo("walrus: too many arguments for 'topic list': all of them");
    }

    @ParameterizedTest
    @ValueSource(strings = {"node drain", "node leave"})
    void nodeGivenByNumberIsReportedWithTheOptionForIt(String line) {
        CliRun run =
                new CliRun()
                        .with(WalrusCommandLine.withMemberCommands(new NodeWord()))
                        .run((line + " 2").split(" "));

        assertThat(run.errLines().get(0)).endsWith("': 2; select the node with --addr HOST:PORT");
    }

    /** In the place of the command that starts a node, which this module does not know. */
    @CommandLine.Command(name = "node")
    private static final class NodeWord {}

    private static String firstLine(String line) {
        CliRun run = CliRun.of(line.split(" "));
        assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
        return run.errLines().get(0);
    }
}
