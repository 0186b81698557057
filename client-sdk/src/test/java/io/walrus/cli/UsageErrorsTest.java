package io.walrus.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.output.ExitCode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "topic create t --retention 7d | --keep-age",
                "topic retention t --retention.ms=1 | --keep-age",
                "cluster retention --ttl 7d | --keep-age",
                "topic create t --retention-bytes 1 | --keep-bytes",
                "topic create t --max-msgs 1 | --keep-entries",
                "topic create t --keep-aeg 7d | --keep-age",
                "topic create t --replication-factor 3 | --replicas",
                "snapshot prune d --retention 7d | --keep-within",
                "topic delete t --force | --yes",
                "REGISTER logs | register",
                "topic List | list",
                "register t --retention 7d | 'walrus topic retention TOPIC --keep-age'"
            })
    void guessedOptionLeadsToTheRealOne(String line, String meant) {
        assertThat(firstLine(line)).endsWith("; did you mean " + meant + "?");
    }

    @Test
    void optionThatOnlyStartsAlikeIsNotSuggested() {
        assertThat(firstLine("topic create t --region eu")).doesNotContain("did you mean");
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
