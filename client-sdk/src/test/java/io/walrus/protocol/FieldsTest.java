package io.walrus.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.internal.Field;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.KnownFields;
import io.walrus.testing.ManualPage;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The prefix WITH, in requests and replies. */
class FieldsTest {

    private static final Field<Long> COUNT = Field.number("count");
    private static final Field<byte[]> DIGEST = Field.bytes("node.digest");
    private static final Field<TimeUnit> UNIT = Field.choice("unit", TimeUnit.class);
    private static final Command.OnTopic FETCH = new Command.Fetch("t", 1, 2);

    @Test
    void fieldsFollowTheIdsAndKeepTheirTypes() {
        Fields fields =
                Fields.NONE
                        .with(COUNT, Long.MIN_VALUE)
                        .with(DIGEST, new byte[] {1, -1})
                        .with(UNIT, TimeUnit.DAYS);
        Command sent = fields.on(new PinnedCommand(7, 0, FETCH));

        assertThat(bodyOf(sent))
                .isEqualTo(
                        "FOR 7 0 WITH count=-9223372036854775808,node.digest=01ff,unit=DAYS FETCH t 1 2");
        var received = (Command) parse(bodyOf(sent));
        assertThat(received).isEqualTo(sent);
        assertThat(received.unpinned()).isEqualTo(FETCH);
        assertThat(Fields.of(received).get(COUNT)).contains(Long.MIN_VALUE);
        assertThat(Fields.of(received).get(DIGEST).orElseThrow()).containsExactly(1, -1);
        assertThat(Fields.of(received).get(UNIT)).contains(TimeUnit.DAYS);
        assertThat(Fields.of(received).firstOfNodes()).contains("node.digest");
    }

    @Test
    void nameMatchesOnlyAsAWhole() {
        Fields fields = Fields.of(parse("WITH recount=1,count_=2,x=count=3,anode.x=4 METRICS"));

        assertThat(fields.get(COUNT)).isEmpty();
        assertThat(fields.firstOfNodes()).isEmpty();
    }

    @Test
    void laterValueReplacesAnEarlierOne() {
        Fields fields = Fields.NONE.with(COUNT, 1L).with(UNIT, TimeUnit.DAYS).with(COUNT, 12L);

        assertThat(fields).hasToString("WITH unit=DAYS,count=12");
    }

    @Test
    void requestWithoutFieldsIsNotWrapped() {
        var pinned = new PinnedCommand(7, 0, FETCH);

        assertThat(Fields.of(FETCH)).isSameAs(Fields.NONE);
        assertThat(Fields.NONE.on(FETCH)).isSameAs(FETCH);
        assertThat(Fields.NONE.on(pinned)).isSameAs(pinned);
        assertThat(Fields.NONE.on(Fields.NONE.with(COUNT, 1L).on(pinned))).isEqualTo(pinned);
    }

    @Test
    void renamedRequestKeepsItsPrefixes() {
        var sent = (Command.OnTopic) parse("FOR 7 0 WITH a=1 FETCH t 1 2");

        assertThat(bodyOf(CommandParser.withTopic(sent, "t@1")))
                .isEqualTo("FOR 7 0 WITH a=1 FETCH t@1 1 2");
    }

    @Test
    void replyHasOnlyTheFieldsThatWereAskedFor() {
        Command sent = Fields.NONE.askingFor(COUNT).with(UNIT, TimeUnit.DAYS).on(FETCH);
        Fields received = Fields.of(parse(bodyOf(sent)));
        received.answer(COUNT, 3L);
        received.answer(UNIT, TimeUnit.HOURS);
        received.answer(DIGEST, new byte[] {1});
        var reply = new Reply.Fetched(3, Buffer.buffer("x y"));
        Buffer out = Buffer.buffer("earlier");
        received.writeReply(out, reply);

        assertThat(out.toString()).isEqualTo("earlier\25\0\0\0WITH count=3 OK 3 x y");
        assertThat(Fields.readReply(sent, out, 11, out.length())).isEqualTo(reply);
        assertThat(Fields.of(sent).answerTo(COUNT)).contains(3L);
        assertThat(Fields.of(sent).get(COUNT)).isEmpty();
    }

    @Test
    void replyToARepeatedRequestReplacesTheEarlierFields() {
        Command sent = Fields.NONE.askingFor(COUNT).on(FETCH);

        assertThat(readReply(sent, "WITH count=3,later=x ERR BUSY wait"))
                .isEqualTo(new Reply.Err(ErrorCode.BUSY, "wait"));
        assertThat(Fields.of(sent).answerTo(COUNT)).contains(3L);
        assertThat(readReply(sent, "EMPTY")).isEqualTo(Reply.empty());
        assertThat(Fields.of(sent).answerTo(COUNT)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "WITH                     | expected fields and a request",
                "WITH a=1                 | expected fields and a request",
                "WITH GET t               | expected name=value",
                "WITH A=1 GET t           | got 'A=1'",
                "WITH a=1, GET t          | expected name=value",
                "WITH a= GET t            | the field a must have a value of 1 to 256",
                "WITH a=1,a=2 GET t       | the field a occurs twice",
                "WITH a=é GET t           | visible ASCII",
                "WITH a=1 WITH b=1 GET t  | expected a verb after the fields, got WITH",
                "WITH a=1 FOR 1 0 GET t   | expected a verb after the fields, got FOR",
                "FOR 1 0 WITH a=1 PUT t x | PUT cannot be sent with this prefix",
                "FOR 1 0 WITH a=1 METRICS | METRICS does not name a topic",
                "WITH a=1 GET             | an argument is missing"
            })
    void malformedPrefixIsRefused(String body, String reason) {
        var refusal = (CommandRefused) parse(body);

        assertThat(refusal.code()).isEqualTo(ErrorCode.BAD_REQUEST);
        assertThat(refusal.message()).contains(reason, "usage: ");
    }

    @Test
    void limitsApplyToTheSenderAndTheReceiver() {
        String longest = list(16, 32, 256);
        var sent = (Command) parse("WITH " + longest + " PUT t x");

        assertThat(CommandWriter.bodyBytesMax(sent)).isEqualTo(bodyOf(sent).length());
        assertThat(parse("WITH " + list(17, 3, 1) + " GET t"))
                .asString()
                .contains("at most 16 fields, got 17");
        assertThat(parse("WITH " + list(1, 33, 1) + " GET t")).asString().contains("up to 32");
        assertThat(parse("WITH " + list(1, 3, 257) + " GET t")).asString().contains("got 257");
        assertThat(parse("WITH " + longest + "xx GET t")).asString().contains("at most 4640 bytes");
        assertThatIllegalArgumentException().isThrownBy(() -> Fields.of(sent).with(COUNT, 1L));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Fields.NONE.with(DIGEST, new byte[129]));
    }

    @Test
    void knownFieldsAreCheckedByTheParserAndDescribedInTheManual() throws IOException {
        for (Field<?> field : KnownFields.all()) {
            assertThat(parse("WITH " + field + "=~ METRICS"))
                    .asString()
                    .contains("the field " + field + " must be");
            String page =
                    field.name().startsWith("node.")
                            ? "node/docs/internals/peer-protocol.md"
                            : "node/docs/reference/protocol.md";
            assertThat(ManualPage.at(page).text()).contains("| `" + field + "` |");
        }
    }

    @Test
    void randomPrefixIsRefusedOrSurvivesARoundTrip() {
        List<String> parts =
                List.of(
                        "a",
                        "b=",
                        "c=1",
                        "=",
                        ",",
                        ",d=?",
                        " ",
                        "node.",
                        "WITH ",
                        "FOR 1 0 ",
                        "\n");
        var random = new Random(1);
        int accepted = 0;
        for (int run = 0; run < 5_000; run++) {
            var prefix = new StringBuilder("WITH ");
            random.ints(random.nextInt(5), 0, parts.size())
                    .mapToObj(parts::get)
                    .forEach(prefix::append);
            String body = prefix + " FETCH t 1 2";
            Request request = parse(body);
            if (request instanceof Command command) {
                accepted++;
                assertThat(bodyOf(command)).isEqualTo(body);
                assertThat(readReply(command, prefix + " EMPTY")).isEqualTo(Reply.empty());
            } else {
                assertThat(((CommandRefused) request).message()).matches("[ -~]+");
                assertIsMalformedReply(prefix + " EMPTY");
            }
        }
        assertThat(accepted).isGreaterThan(100);
    }

    private static void assertIsMalformedReply(String body) {
        Command sent = Fields.NONE.askingFor(COUNT).on(FETCH);

        assertThatThrownBy(() -> readReply(sent, body))
                .isInstanceOfAny(IllegalArgumentException.class, MalformedReplyException.class);
    }

    private static String list(int count, int nameLength, int valueLength) {
        return IntStream.range(0, count)
                .mapToObj(i -> Character.toString('a' + i).repeat(nameLength))
                .map(name -> name + "=" + "v".repeat(valueLength))
                .collect(Collectors.joining(","));
    }

    private static Request parse(String body) {
        Buffer bytes = Buffer.buffer(body);
        return new CommandParser().parse(bytes, 0, bytes.length());
    }

    private static Reply readReply(Command sent, String body) {
        return Fields.readReply(sent, Buffer.buffer(body), 0, body.length());
    }

    private static String bodyOf(Command command) {
        Buffer frame = Buffer.buffer();
        CommandWriter.append(frame, command);
        return frame.getString(Integer.BYTES, frame.length());
    }
}
