package io.walrus.protocol;

import static io.walrus.protocol.Wire.framed;
import static io.walrus.protocol.Wire.latin;
import static io.walrus.protocol.Wire.refused;
import static io.walrus.protocol.Wire.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.vertx.core.buffer.Buffer;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The prefix {@code FOR <topicId> <groupId>} on the wire. */
class PinnedCommandTest {

    static List<Command.OnTopic> requests() {
        String topic = "t".repeat(TopicName.TOPIC_LENGTH_MAX) + "@9999";
        String group = "g".repeat(GroupCommand.NAME_LENGTH_MAX);
        return List.of(
                new Command.Get("t"),
                new Command.Wait("t", 1, 2, 300),
                new Command.Seek(
                        topic,
                        "c".repeat(TopicName.LENGTH_MAX),
                        1,
                        Long.MAX_VALUE,
                        1,
                        Long.MAX_VALUE),
                new Command.AppendNumbered(
                        topic, 1, Long.MAX_VALUE, 1L << 61, List.of(latin("a \0b"))),
                new GroupCommand.Set(
                        topic, group, 1, Long.MAX_VALUE, 1, "d".repeat(TopicName.TOPIC_LENGTH_MAX)),
                new GroupCommand.GiveBack("t", "g", 0, List.of(new Receipt(1, 2, 3, "why"))));
    }

    @ParameterizedTest
    @MethodSource("requests")
    void requestIsReadBackWithItsIdsAndFitsItsAnnouncedSize(Command.OnTopic inner) {
        var pinned = new PinnedCommand(Long.MAX_VALUE, Long.MAX_VALUE, inner);

        Buffer frame = framed(pinned);

        assertThat(new CommandParser().parse(frame, 4, frame.length())).isEqualTo(pinned);
        assertThat(CommandWriter.bodyBytesMax(pinned)).isGreaterThanOrEqualTo(frame.length() - 4);
        assertThat(pinned.verb()).isEqualTo(inner.verb());
        assertThat(pinned.waitMillis()).isEqualTo(inner.waitMillis());
    }

    @Test
    void prefixPrecedesTheUnchangedRequest() {
        var pinned = new PinnedCommand(12, 0, new Command.Read("t", 1, 5, 99));

        assertThat(framed(pinned)).isEqualTo(framed("FOR 12 0 READ t 1 5 99"));
        assertThat(request("FOR 12 0 READ t 1 5 99")).isEqualTo(pinned);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "FOR",
                "FOR ",
                "FOR 1",
                "FOR 1 2",
                "FOR 1 2 ",
                "FOR 1 GET t",
                "FOR  1 2 GET t",
                "FOR -1 2 GET t",
                "FOR 1 x GET t",
                "FOR 9223372036854775808 0 GET t",
                "FOR 1 2 FOR 1 2 GET t",
                "FOR 1 2 METRICS",
                "FOR 1 2 AUTH secret",
                "FOR 1 2 REGISTER t",
                "FOR 1 2 STATE t",
                "FOR 1 2 PUT t x"
            })
    void badPrefixIsRefusedWithTheUsage(String body) {
        assertThat(refused(body).code()).isEqualTo(ErrorCode.BAD_REQUEST);
        assertThat(refused(body).message())
                .endsWith("usage: FOR <topicId> <groupId> <request>")
                .doesNotContain("secret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"NOPE t", "GET", "GET a/b", "READ t 0 0 1"})
    void badRequestIsRefusedAsWithoutThePrefix(String body) {
        assertThat(refused("FOR 1 2 " + body)).isEqualTo(refused(body));
    }

    @Test
    void manyPrefixesDoNotOverflowTheStack() {
        assertThat(refused("FOR 1 1 ".repeat(100_000)).code()).isEqualTo(ErrorCode.BAD_REQUEST);
    }

    @Test
    void negativeIdIsIllegal() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new PinnedCommand(-1, 0, new Command.Get("t")));
    }
}
