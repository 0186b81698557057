package io.walrus.node.cli;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.Entry;
import io.walrus.client.KeyedEntry;
import io.walrus.client.TopicReaderOptions;
import io.walrus.node.CliResult;
import io.walrus.node.junit.WalrusExtension;
import io.walrus.protocol.TopicRecord;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Records and topic offsets on the command line, against a real node. */
@Tag("slow")
class CommandLineRecordsTest {

    private static final Instant TIME = Instant.parse("2026-03-01T12:30:00Z");

    @RegisterExtension
    private static final WalrusExtension WALRUS =
            WalrusExtension.nodes(1).with(draft -> draft.segmentEntriesMax = 4);

    @TempDir private Path dir;

    @Test
    void putStoresEveryPartOfARecordAndGetStillPrintsTheValue() {
        await(WALRUS.client().register("parts"));
        run("put parts eggs --record-key 17 --header a=b=c --header flag --header a= --timestamp "
                        + TIME
                        + " --not-before 1772368260")
                .succeeded();
        run("put parts --record-key 17 --null").succeeded();

        assertThat(records("parts"))
                .containsExactly(
                        TopicRecord.of("17", "eggs")
                                .withHeader("a", "b=c")
                                .withHeader("flag", (Buffer) null)
                                .withHeader("a", "")
                                .withTimestamp(TIME)
                                .withNotBefore(TIME.plusSeconds(60)),
                        TopicRecord.of("17", null));
        assertThat(run("get parts -n 2").out()).isEqualTo("eggs\n\n");
    }

    @Test
    void keyOptionStillWritesTheReleasedEnvelope() {
        await(WALRUS.client().register("envelope"));
        run("put envelope --key 17 eggs").succeeded();

        assertThat(records("envelope"))
                .containsExactly(
                        TopicRecord.of(null, "{\"codec\":\"buffer\",\"key\":\"17\"}\neggs"));
        assertThat(run("put envelope --key 17 --header a=b eggs").failedWith(2))
                .contains("use --record-key instead");
    }

    @Test
    void linesAreSplitIntoKeysAndValuesUntilOneHasNoSeparator() {
        await(WALRUS.client().register("lines"));

        CliResult run =
                run(
                        "put lines - --key-separator :: --null --batch 10",
                        "a::1::2\n::3\nb::\nc:4\nd::5\n");

        assertThat(run.failedWith(1))
                .contains("3 of 3 lines acknowledged; line 4: ", "has no separator");
        assertThat(records("lines"))
                .containsExactly(
                        TopicRecord.of("a", "1::2"),
                        TopicRecord.of("", "3"),
                        TopicRecord.of("b", null));
    }

    @Test
    void blankLinesAreSkippedWhereAKeyIsExpected() {
        await(WALRUS.client().register("blanks"));

        CliResult run = run("put blanks - --key-separator : --batch 10", "\na:1\r\n \r\nb:2\n\n");

        assertThat(run.succeeded().err())
                .contains("2 of 2 lines acknowledged, 3 blank lines skipped");
        assertThat(records("blanks"))
                .containsExactly(TopicRecord.of("a", "1"), TopicRecord.of("b", "2"));
    }

    @Test
    void delayBeyondTheRetentionGetsAWarning() {
        run("topic create brief --keep-age 1h").succeeded();
        String line = "{\"text\":\"x\",\"not_before\":\"2099-01-01T00:00:00Z\"}\n";

        for (CliResult late :
                List.of(
                        run("put brief --delay 2h x"),
                        run("put brief@0 - --not-before 2099-01-01", "x\ny\n"),
                        run("", "put brief --delay 2h x\n"),
                        run("topic import brief -", line + line))) {
            assertThat(late.succeeded().err()).containsOnlyOnce("may be removed before");
        }
        assertThat(run("put brief --delay 10m x").err()).isEqualTo("OK\n");
        run("topic retention brief --keep-age 1h --keep-unread").succeeded();
        assertThat(run("put brief --delay 2h x").err()).isEqualTo("OK\n");
    }

    @Test
    void delayInATopicWithASizeOrCountLimitGetsAWarning() {
        run("topic create few --keep-entries 10").succeeded();
        run("topic create small --keep-bytes 1GiB").succeeded();

        assertThat(run("put few --delay 1h x").err()).contains("keeps only 10 entries", "if newer");
        assertThat(run("put small --delay 1h x").err()).contains("if newer entries fill");
        assertThat(run("put few --not-before 2001-01-01 x").err()).isEqualTo("OK\n");
    }

    @Test
    void promptTakesOptionsBeforeTheData() {
        run(
                        "",
                        """
            register prompt
            put prompt --record-key 'é 1' --header a=b two --eggs
            put --record-key=k prompt --null
            """)
                .succeeded();

        assertThat(records("prompt"))
                .containsExactly(
                        TopicRecord.of("é 1", "two --eggs").withHeader("a", "b"),
                        TopicRecord.of("k", null));
        assertThat(run("", "put prompt --delay soon x\n").failedWith(2))
                .contains("--delay", "got 'soon'");
    }

    @Test
    void everyReadingCommandShowsTheSameFields() {
        await(WALRUS.client().register("shown"));
        run("group create shown g").succeeded();
        await(
                WALRUS.client()
                        .appendRecord(
                                "shown",
                                TopicRecord.of(null, "eggs")
                                        .withKey(Buffer.buffer(new byte[] {0, (byte) 0xff}))
                                        .withHeader("a", "x,\ty")
                                        .withHeader("n", (Buffer) null)
                                        .withTimestamp(TIME)));

        for (String command :
                List.of(
                        "tail shown",
                        "fetch shown 1 0",
                        "get shown",
                        "group take shown g --wait 30s")) {
            assertThat(
                            run(command
                                            + " --show partition,offset,place,timestamp,not-before,key,headers")
                                    .succeeded()
                                    .out())
                    .as(command)
                    .isEqualTo("0\t0\t1:0\t" + TIME + "\t-\t\\x00\\xff\ta=x\\x2c\\x09y,n\teggs\n");
        }
    }

    @Test
    void delayedEntryIsReadAtOnceButNotDelivered() {
        await(WALRUS.client().register("delayed"));
        run("group create delayed g").succeeded();
        run("put delayed later --delay 1h").succeeded();
        run("put delayed now").succeeded();

        assertThat(run("group take delayed g -n 2 --wait 30s").rows()).containsExactly("now");
        assertThat(run("tail delayed").rows()).containsExactly("later", "now");
        assertThat(run("group list delayed").rows().get(0)).endsWith("DELAYED");
    }

    @Test
    void topicOffsetsCountAcrossSegments() {
        fill("offsets", 10);

        assertThat(run("tail offsets --offset 7 -n 2 --show offset").rows())
                .containsExactly("7 7", "8 8");
        assertThat(
                        new JsonObject(run("fetch offsets --offset 5 -o json").succeeded().out())
                                .getMap())
                .containsEntry("topic_offset", 5)
                .containsEntry("text", "5");
        assertThat(run("fetch offsets --offset 10").succeeded().err()).startsWith("EMPTY");
        assertThat(run("fetch offsets --offset 11").failedWith(1)).contains("beyond the end");
        run("cursor skip offsets offset:6").succeeded();
        assertThat(run("get offsets -n 9 --show offset").rows())
                .containsExactly("6 6", "7 7", "8 8", "9 9");
    }

    @Test
    void trimNeedsConfirmationAndEveryCountFollowsIt() {
        fill("trimmed", 10);
        run("cursor commit trimmed audit offset:2").succeeded();

        assertThat(run("topic trim trimmed offset:6").failedWith(2)).contains("--yes");
        assertThat(run("topic trim trimmed offset:11 --yes").failedWith(1))
                .contains("nothing was removed");
        assertThat(run("topic trim trimmed 1:7 --yes").failedWith(1))
                .contains("segment 1 has 4 entries");
        assertThat(run("topic trim trimmed offset:6 --dry-run").rows())
                .containsExactly("would remove 6 entries before offset 6 of trimmed");
        assertThat(records("trimmed")).hasSize(10);

        run("topic trim trimmed offset:6 --yes").succeeded();

        assertThat(run("tail trimmed").rows()).containsExactly("6", "7", "8", "9");
        assertThat(run("topic export trimmed -").rows()).hasSize(4);
        assertThat(run("topic partitions trimmed").rows()).endsWith("0 1 6 10 4");
        assertThat(run("topic list").rows()).anyMatch(row -> row.matches("trimmed \\d+ 1 4 .*"));
        assertThat(run("cursor list trimmed").rows())
                .containsExactly("CURSOR SEGMENT OFFSET BEHIND MISSED", "audit 1 2 4 4");
        assertThat(run("fetch trimmed 2 1 -o json").failedWith(1)).contains("GONE");
    }

    @Test
    void plainEntriesAreExportedInFormatOne() {
        fill("plain", 1);

        assertThat(new JsonObject(run("topic export plain -").succeeded().out()).fieldNames())
                .containsExactly("segment", "offset", "time", "text");
    }

    /** Exports that users keep depend on this golden file, so it must never change. */
    @Test
    void goldenFileOfAGrownTopicIsImportedWithItsGrowth() throws IOException {
        String golden = golden("export-of-grown-topic.jsonl");
        run("topic create grown").succeeded();

        run("topic import grown - --keep-growth", golden).succeeded();

        assertThat(await(WALRUS.client().readKey("grown", Buffer.buffer("order-2"), 0)).entries())
                .map(entry -> entry.partition() + " " + entry.payload())
                .containsExactly("0 placed", "1 paid");
        String time = "\"time\":\"[^\"]*\"";
        assertThat(run("topic export grown -").succeeded().out().replaceAll(time, ""))
                .isEqualTo(golden.replaceAll(time, ""));
    }

    private String golden(String name) throws IOException {
        try (InputStream in = Objects.requireNonNull(getClass().getResourceAsStream(name))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    /** The golden file of format 2 must never change: exports that users keep depend on it. */
    @Test
    void goldenFileOfFormatTwoIsImportedAndExportedAgain() throws IOException {
        String golden = golden("export-format-2.jsonl");
        await(WALRUS.client().setPartitions("golden", 2));

        run("topic import golden -", golden).succeeded();

        assertThat(records("golden@0"))
                .containsExactly(
                        TopicRecord.of("17", "two eggs, Ä")
                                .withHeader("source", "web")
                                .withHeader("source", "")
                                .withHeader("flag", (Buffer) null)
                                .withTimestamp(TIME)
                                .withNotBefore(TIME.plusMillis(60_001)),
                        TopicRecord.of("17", null),
                        TopicRecord.of("", ""));
        Buffer binary = Buffer.buffer(new byte[] {(byte) 0xff, 0});
        assertThat(records("golden@1"))
                .containsExactly(
                        TopicRecord.of(binary)
                                .withKey(Buffer.buffer().appendInt(1))
                                .withHeader("id", binary),
                        TopicRecord.of(new KeyedEntry("18", Buffer.buffer("envelope")).write()));
        String appendTime = "\"time\":\"[^\"]+\"";
        assertThat(run("topic export golden -").succeeded().out().replaceAll(appendTime, ""))
                .isEqualTo(golden.replaceAll(appendTime, ""));
    }

    @Test
    void resumedExportReportsEntriesThatWereTrimmedMeanwhile() throws IOException {
        fill("resumed", 1);
        Path file = dir.resolve("resumed.jsonl");
        run("topic export resumed " + file).succeeded();
        fill("resumed", 2);
        await(WALRUS.client().trim("resumed", 2));

        assertThat(run("topic export resumed " + file).succeeded().err())
                .contains("are missing", "Exported 1 entry");
    }

    private static void fill(String topic, int count) {
        await(WALRUS.client().register(topic));
        for (int i = 0; i < count; i++) {
            await(WALRUS.client().put(topic, Buffer.buffer(Integer.toString(i))));
        }
    }

    private static CliResult run(String line) {
        return run(line, "");
    }

    private static CliResult run(String line, String input) {
        return CliResult.of(WALRUS.addresses().split(",", -1)[0], line, input);
    }

    private static List<TopicRecord> records(String name) {
        return await(
                WALRUS.client()
                        .reader(name, new TopicReaderOptions().setEndingAtEnd(true))
                        .collect(Collectors.mapping(Entry::record, Collectors.toList())));
    }
}
