package io.walrus.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.lang.reflect.Method;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MethodWordingTest {

    private static final Command PUT = new Command.Put("t", Buffer.buffer("hello"));

    @Test
    void refusalRecommendsAMethodAndKeepsTheTextOfTheNode() {
        var refusal =
                WalrusClientException.refused(PUT, Reply.Err.unknownTopic("GET"))
                        .withCallersStack();

        assertThat(refusal)
                .hasMessage("NO_TOPIC unknown topic GET; create it with register(\"GET\")");
        assertThat(refusal.protocolMessage())
                .isEqualTo("NO_TOPIC unknown topic GET; create it with REGISTER GET");
    }

    @Test
    void refusalNamesTheMethodThatWasCalledWhicheverVerbWasSent() {
        var refusal = WalrusClientException.refused(PUT, Partition.refusal(Verb.APPENDP, "t", 3));

        assertThat(refusal).hasMessageStartingWith("BAD_REQUEST PARTITIONED 3: put() serves one");
        assertThat(WalrusClientException.partitionsIn(refusal)).hasValue(3);
    }

    @Test
    void nestedFailureIsRewordedToo() {
        var last =
                WalrusClientException.sent(
                        Kind.CONNECTION_LOST,
                        new Command.State("t"),
                        "lost",
                        new RuntimeException());
        var open = WalrusClientException.partlyStored(WalrusClientException.open(PUT, last));

        assertThat(open.getMessage())
                .startsWith("put() on topic t (5 bytes): ")
                .doesNotContain("STATE");
        assertThat(open.protocolMessage()).startsWith("PUT t (5 bytes): ").doesNotContain("()");
    }

    @Test
    void outcomeSurvivesTheRewording() {
        var old =
                new Reply.Err(
                        ErrorCode.NO_COMMAND,
                        "no such command: 'PUT'; commands are upper-case words such as PUT, GET");

        assertThat(WalrusClientException.uncommitted(WalrusClientException.refused(PUT, old)))
                .hasMessageEndingWith(
                        "put(), so upgrade all nodes (the transaction was not committed)");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
"""
APPENDR t@1 0 7 0 (5 records): late | appendRecords() on topic t@1 (5 records): late
TXEND: late | transaction(): late
ROLL t: late | ROLL t: late
not allowed to run TAKER on topic TAKE | not allowed to call TopicGroup.take() on topic TAKE
it is safe to repeat CURSDEL | it is safe to repeat deleteCursor()
KEEP applies to all partitions | setRetention() applies to all partitions
no group g; create it with 'walrus group create' or GROUPSET | no group g; create it with TopicGroup.create()
by a commit (SEEK moves it back) | by a commit (seek() moves it back)
unknown; STATE t reports the number | unknown; partitions("t") reports the number
the server refused AUTH: costs $1 | the server refused the login: costs $1
send AUTH <token> first | use setToken() or setLogin() of WalrusClientOptions
too large; usage: GETB <topic> <entries> | too large
""")
    void methodsReplaceVerbs(String message, String expected) {
        assertThat(MethodWording.of(message, null)).isEqualTo(expected);
    }

    @Test
    void everyNamedMethodExists() throws ClassNotFoundException {
        for (Verb verb : Verb.values()) {
            String method = MethodWording.methodOf(verb);
            if (method != null) {
                String[] name =
                        (method.contains(".") ? method : "WalrusClient." + method).split("\\.");
                assertThat(Class.forName("io.walrus.client." + name[0]).getMethods())
                        .extracting(Method::getName)
                        .contains(name[1]);
            }
        }
    }
}
