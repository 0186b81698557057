package io.walrus.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliRun;
import io.walrus.client.WalrusClientException;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FailureWordingTest extends CliAtServer {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "the token 'a' is not allowed to run %s on topic t; its rights are set elsewhere",
                "no such command: '%s'; commands are upper-case words such as PUT, GET",
                "this server does not support %s",
                "it is safe to repeat %s",
                "%s t: timed out",
                "%s: timed out",
                "line 3: %s t@1 0 7 0 (5 records): timed out",
                "PARTITIONED 3: %s serves one partition, but topic t has 3",
                "%s applies to all partitions of a topic",
                "the reply to %s should be OK",
                "too large; usage: %s <topic>",
                "create it with 'walrus group create' or %s",
                "use the 'walrus group' commands, or GROUP and %s"
            })
    void noVerbReachesTheUser(String message) {
        for (Verb verb : Verb.values()) {
            assertThat(reworded(message.formatted(verb)))
                    .doesNotContainPattern("\\b" + verb + "\\b");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "PUT t (5 bytes): timed out                  | topic t: timed out",
                "STATE t reports the number of partitions    | 'walrus topic partitions t' reports the number of partitions",
                "unknown topic GET; create it with REGISTER GET | unknown topic GET; create it with walrus topic create GET"
            },
            quoteCharacter = '`')
    void topicsKeepTheirNames(String message, String expected) {
        assertThat(reworded(message)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"CATALOG: no entries", "log, line 1: found 'a: GET index.html: 200'"})
    void namesAndInputThatLookLikeARequestAreKept(String message) {
        assertThat(new CliFailure(ExitCode.REFUSED, message)).hasMessage(message);
    }

    @Test
    void refusalNamesTheCommandThatWasTyped() {
        useServer(
                request ->
                        new Reply.Err(
                                ErrorCode.FORBIDDEN,
                                "the token 'a' is not allowed to run CATALOG"));

        assertThat(run("topic", "roll", "t").err()).contains("to run 'walrus topic roll'");
        assertThat(CliRun.plain("get", "t", "--addr", server.address()).err())
                .contains("to run 'walrus get'");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--token", "--token-file", "--timeout"})
    void tokenOnTheCommandLineIsNotRepeated(String option) {
        CliRun run = run("get", "t", option, "wt-" + "x".repeat(43));

        assertThat(run.err()).contains("(hidden)").doesNotContain("wt-");
    }

    private static String reworded(String error) {
        var failure =
                WalrusClientException.notSent(WalrusClientException.Kind.TIMED_OUT, error, null);
        return String.valueOf(CliFailure.of(failure).getMessage());
    }
}
