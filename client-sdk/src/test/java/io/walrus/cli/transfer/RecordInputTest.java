package io.walrus.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.CliRun;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.fastpath.FastPathRequest;
import io.walrus.cli.output.EntryLine;
import io.walrus.cli.output.ExitCode;
import io.walrus.protocol.CommandWriter;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Options and export lines that describe records, and what a node without records makes of them.
 */
class RecordInputTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "put t x --null | omit DATA",
                "put t x --key-separator : | use --record-key for a single entry",
                "put t - --key 1 | use --record-key or --key-separator",
                "put t - --key-separator : --record-key k | cannot be combined",
                "put t x --delay 1s --not-before today | cannot be combined",
                "put t x --header =v | must be NAME=VALUE",
                "put t x --timestamp 1969-12-31T00:00:00Z | in 1970 or later",
                "put t@1 x --partition 2 | select different partitions",
                "get t --partition -1 | between 0 and 9999",
                "tail t --show keys | some of partition, offset",
                "tail t --show key -o json | cannot be combined",
                "tail t --from 42 | write offset:42",
                "fetch t 1 | fetch requires a topic offset",
                "fetch t 1 0 --offset 0 | --offset cannot be combined with SEGMENT and OFFSET",
                "topic create t --partitions 0 | between 1 and 10000",
                "topic trim t 1900000000 --yes | write offset:1900000000",
                "topic trim t -7d | add --yes"
            })
    void wrongUsageIsExplained(String line, String words) {
        CliRun run = CliRun.of(line.split(" ", -1));

        assertThat(run.err()).contains(words);
        assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "'key':'a','key_base64':'YQ==','text':'' | found two",
                "'key_base64':'%','text':'' | \"key_base64\" must be in Base64",
                "'text':null | for a null value, write",
                "'null_value':true,'text':'' | found both",
                "'not_before':4000000000,'not_before':1000000000,'text':'' | found two",
                "'headers':[{'name':'a'}],'headers':[],'text':'' | found two",
                "'null_value':'yes' | true or false",
                "'partition':-1,'text':'' | from 0 to 9999, found -1",
                "'timestamp':'2026-03-01 12:30','text':'' | with its zone",
                "'not_before':'-1h','text':'' | with its zone",
                "'timestamp':'1969-12-31T00:00:00Z','text':'' | in 1970 or later",
                "'headers':{'a':'b'},'text':'' | must be an array",
                "'headers':[{'text':'b'}],'text':'' | without \"name\"",
                "'headers':[{'name':'a','value':'b'}],'text':'' | the extra field \"value\"",
                "'headers':[{'name':'a' | the line ends"
            },
            quoteCharacter = '`')
    void invalidRecordIsExplained(String fields, String words) {
        String end = words.equals("the line ends") ? "" : "}";

        assertThatIllegalArgumentException()
                .isThrownBy(() -> parse("{'walrus_format':2," + fields + end))
                .withMessageContaining(words);
    }

    @Test
    void laterFormatIsRefused() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> parse("{'walrus_format':3,'text':''}"))
                .withMessageContaining("must be 1 or 2, found 3");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'2026-03-01T12:30:00Z'",
                "'2026-03-01 13:30:00+01:00'",
                "1772368200000",
                "1772368200"
            })
    void recordIsReadAfterToolsHaveRewrittenIt(String time) {
        EntryLine line =
                parse(
                        "{'headers':[{'base64':null,'name':'a','text':'b'}],'key':'k','partition':2.0,'text':'v','timestamp':"
                                + time
                                + ",'walrus_format':2.0}");

        assertThat(line.partition()).isEqualTo(2);
        assertThat(line.record())
                .isEqualTo(
                        TopicRecord.of("k", "v")
                                .withHeader("a", "b")
                                .withTimestamp(Instant.parse("2026-03-01T12:30:00Z")));
    }

    @Test
    void timesAreKeptWithoutAFormatMarker() {
        Instant due = Instant.parse("2099-01-01T00:00:00Z");

        EntryLine line = parse("{'text':'v','not_before':'" + due + "','timestamp':1772368200000}");

        assertThat(line.record())
                .isEqualTo(
                        TopicRecord.of(null, "v")
                                .withNotBefore(due)
                                .withTimestamp(Instant.parse("2026-03-01T12:30:00Z")));
    }

    @Test
    void formatOneIgnoresTheFieldsOfFormatTwo() {
        EntryLine line =
                parse(
                        "{'partition':7,'timestamp':'x','null_value':true,'o':{'walrus_format':2},'text':'walrus_format'}");

        assertThat(line.partition()).isNull();
        assertThat(line.record()).isEqualTo(TopicRecord.of(null, "walrus_format"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 127})
    void fastPathEncodesAKeyAsTheClientDoes(int keyBytes) {
        String key = "k".repeat(keyBytes);
        Buffer expected = Buffer.buffer();
        CommandWriter.append(
                expected,
                new RecordCommand.Append(
                        "t", 0, 0, 0, List.of(RecordFormat.encode(TopicRecord.of(key, "é")))));

        assertThat(
                        FastPathRequest.of(
                                        new String[] {"put", "t", "--record-key", key, "é"}, UTF_8)
                                .frame())
                .isEqualTo(expected.getBytes());
        assertThat(
                        FastPathRequest.of(
                                new String[] {"put", "t", "--record-key", "k".repeat(128), "é"},
                                UTF_8))
                .isNull();
    }

    @Test
    void refusalOfAnEarlierReleaseAsksForAnUpgrade() {
        for (Reply.Err err :
                List.of(
                        new Reply.Err(ErrorCode.NO_COMMAND, "no such command: 'PARTS'"),
                        new Reply.Err(
                                ErrorCode.BAD_TOPIC,
                                "a name is 1-128 characters from A-Z a-z 0-9 . _ - (but not . or ..); came: 'orders@2'"))) {
            assertThat(ServerConnection.refused(err)).hasMessageContaining("upgrade all nodes");
        }
    }

    private static EntryLine parse(String line) {
        return EntryLineParser.parse(line.replace('\'', '"').getBytes(UTF_8));
    }
}
