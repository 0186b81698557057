package io.walrus.cli.transfer;

import static io.walrus.cli.transfer.GzipSamples.TORN_HEADER;
import static io.walrus.cli.transfer.GzipSamples.join;
import static io.walrus.cli.transfer.GzipSamples.member;
import static io.walrus.cli.transfer.GzipSamples.withWrongChecksum;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliRun;
import io.walrus.cli.output.EntryLine;
import io.walrus.cli.output.ExitCode;
import io.walrus.client.KeyedEntry;
import io.walrus.client.Place;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class TopicExportTest extends CliAtServer {

    private static final String TWO_LINES =
            """
            {"segment":1,"offset":0,"time":"1970-01-01T00:00:00Z","text":"a \\"b\\"\\n"}
            {"segment":1,"offset":1,"time":"1970-01-01T00:00:01Z","text":"c"}
            """;
    private static final String THIRD_LINE =
            "{\"segment\":1,\"offset\":2,\"time\":\"1970-01-01T00:00:02Z\",\"text\":\"d\"}\n";

    @TempDir private Path dir;

    private CliRun export(Path file) {
        return run("topic", "export", "t", file.toString());
    }

    private static Buffer text(String text) {
        return Buffer.buffer(text);
    }

    @Test
    void eachEntryIsALineWithItsPlaceAndTime() {
        log.with("t", "a \"b\"\n", "c");
        CliRun run = run("topic", "export", "t", "-");
        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(run.out()).isEqualTo(TWO_LINES);
        assertThat(run.err()).isEqualTo("Exported 2 entries.\n");
    }

    @Test
    void bytesThatAreNoTextComeBackAsTheyWere() {
        log.with("t").with("u").with("v");
        byte[] bytes = {(byte) 0xff, 0, '\n'};
        log.entries("t").add(Buffer.buffer(bytes));
        CliRun export = run("topic", "export", "t", "-");
        assertThat(export.out()).contains("\"base64\":\"/wAK\"");
        CliRun in =
                new CliRun()
                        .input(export.out())
                        .run("topic", "import", "u", "-", "--addr", server.address());
        assertThat(in.exitCode()).as(in.err()).isZero();
        assertThat(log.entries("u")).isEqualTo(log.entries("t"));
    }

    @Test
    void theSameCommandAddsWhatIsNew() throws IOException {
        log.with("t", "a \"b\"\n", "c");
        for (String name : List.of("t.jsonl", "t.jsonl.gz")) {
            Path file = dir.resolve(name);
            assertThat(export(file).exitCode()).isZero();
            assertThat(text(file)).isEqualTo(TWO_LINES);
        }
        log.entries("t").add(text("d"));
        for (String name : List.of("t.jsonl", "t.jsonl.gz")) {
            Path file = dir.resolve(name);
            CliRun more = export(file);
            assertThat(more.err())
                    .isEqualTo("resuming after entry 1:1 of " + file + "\nExported 1 entry.\n");
            assertThat(text(file)).isEqualTo(TWO_LINES + THIRD_LINE);
            assertThat(export(file).exitCode()).isZero();
            assertThat(text(file)).isEqualTo(TWO_LINES + THIRD_LINE);
        }
    }

    @Test
    void anExportThatWasCutGoesOnBehindItsLastWholeLine() throws IOException {
        log.with("t", "a \"b\"\n", "c", "d");
        Path plain = Files.writeString(dir.resolve("t"), TWO_LINES + "{\"segment\":1,\"off");
        assertThat(export(plain).exitCode()).isZero();
        assertThat(text(plain)).isEqualTo(TWO_LINES + THIRD_LINE);

        var zipped = new ByteArrayOutputStream();
        try (var out = new GZIPOutputStream(zipped, true)) {
            out.write((TWO_LINES + "{\"segment\":1,\"off").getBytes(ISO_8859_1));
            out.flush();
            Path cut = dir.resolve("t.gz");
            Files.write(cut, zipped.toByteArray());
            CliRun run = export(cut);
            assertThat(run.exitCode()).as(run.err()).isZero();
            assertThat(text(cut)).isEqualTo(TWO_LINES + THIRD_LINE);
        }
    }

    @Test
    void aFileOfSomethingElseIsLeftAlone() throws IOException {
        log.with("t", "other", "c");
        for (String content :
                List.of("notes\n", "notes", TWO_LINES.lines().findFirst().orElseThrow() + "\n")) {
            Path file = Files.writeString(dir.resolve("notes"), content);
            CliRun run = export(file);
            assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
            assertThat(run.err()).contains("nothing was written").contains("hoose another file");
            assertThat(file).hasContent(content);
        }
    }

    @Test
    void aServerThatDoesNotTellTimesIsExportedWithoutThem() {
        log.with("t", "c");
        useServer(
                request ->
                        request instanceof Command.ReadTimed
                                ? new Reply.Err(ErrorCode.UNSUPPORTED, "no READT")
                                : log.apply(request));
        CliRun run = run("topic", "export", "t", "-");
        assertThat(run.out()).isEqualTo("{\"segment\":1,\"offset\":0,\"text\":\"c\"}\n");
        assertThat(run.err()).contains("without their times");
    }

    /** Entry 1:0 is in the file, and the topic begins at 2:0 by now. */
    @Test
    void exportGoesOnBehindEntriesThatTheTopicKeepsNoMore() throws IOException {
        log.with("t", "a");
        Path file = dir.resolve("t.jsonl");
        assertThat(export(file).exitCode()).isZero();
        useServer(
                request -> {
                    if (request instanceof Command.ReadTimed read) {
                        return read.segment() == 1
                                ? new Reply.Err(ErrorCode.GONE, "it begins at 2:0")
                                : new Reply.Batch(
                                        2,
                                        1,
                                        List.of(Buffer.buffer(new byte[8]).appendString("b")));
                    }
                    if (request instanceof Command.Read) {
                        return new Reply.Batch(2, 1, List.of(text("b")));
                    }
                    return request instanceof Command.PlaceAt
                            ? new Reply.Place(2, 1)
                            : log.apply(request);
                });
        CliRun more = export(file);
        assertThat(more.exitCode()).as(more.err()).isZero();
        assertThat(more.err()).contains("entries after 1:1 are missing");
        assertThat(text(file))
                .isEqualTo(
                        """
                        {"segment":1,"offset":0,"time":"1970-01-01T00:00:00Z","text":"a"}
                        {"segment":2,"offset":0,"time":"1970-01-01T00:00:00Z","text":"b"}
                        """);
    }

    private static String text(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        if (!file.toString().endsWith(".gz")) {
            return new String(bytes, ISO_8859_1);
        }
        try (var in = new GZIPInputStream(Files.newInputStream(file))) {
            return new String(in.readAllBytes(), ISO_8859_1);
        }
    }

    @Test
    void aTopicIsExportedFromAPlaceOn() {
        log.with("t", "a", "b", "c");
        CliRun run = run("topic", "export", "t", "-", "--from", "1:2");
        assertThat(Arrays.asList(run.out().split("\n"))).hasSize(1);
    }

    @Test
    void keyIsExportedAndImported() throws IOException {
        log.with("t").with("u");
        Buffer keyed = new KeyedEntry("17", text("eggs")).write();
        log.entries("t").add(keyed);
        String line = run("topic", "export", "t", "-").out();
        assertThat(line).contains("\"key\":\"17\",\"text\":");

        String plain = "{\"key\":\"17\",\"text\":\"eggs\"}\n";
        String conflict = line.replace("\"key\":\"17\"", "\"key\":\"18\"");
        Path file = Files.writeString(dir.resolve("u.jsonl"), line + plain + conflict);
        assertThat(run("topic", "import", "u", file.toString()).err())
                .contains("line 3", "differs from the key");
        assertThat(log.entries("u")).containsExactly(keyed, keyed);
    }

    @ParameterizedTest
    @ValueSource(strings = {"t.jsonl", "t.jsonl.gz"})
    void fileThatIsCutAnywhereIsRepairedToItsLastCompleteEntry(String name) throws IOException {
        String all = TWO_LINES + THIRD_LINE;
        boolean isZipped = name.endsWith(".gz");
        byte[] whole = isZipped ? join(member(TWO_LINES), member(THIRD_LINE)) : all.getBytes(UTF_8);
        Path file = dir.resolve(name);
        for (int length = 0; length <= whole.length; length++) {
            Files.write(file, join(Arrays.copyOf(whole, length), new byte[length % 2 * 512]));

            ExportEnd end = ExportEnd.find(file, isZipped);
            EntryLine last = end.lasts().get(0);
            int lines = last == null ? 0 : (int) requireNonNull(last.place()).offset() + 1;
            try (ExportFile resumed = ExportFile.open(file, isZipped, end)) {
                for (String line : all.lines().skip(lines).toList()) {
                    resumed.out().write((line + "\n").getBytes(UTF_8));
                }
            }

            assertThat(text(file)).as("cut at %d", length).isEqualTo(all);
            assertThat(ExportEnd.find(file, isZipped).isTorn()).isFalse();
        }
    }

    @Test
    void exportResumesAfterATornHeaderOrZeros() throws IOException {
        log.with("t", "a \"b\"\n", "c", "d");
        for (byte[] tail : List.of(TORN_HEADER, new byte[512])) {
            Path file = Files.write(dir.resolve("t.gz"), join(member(TWO_LINES), tail));

            CliRun run = export(file);

            assertThat(run.exitCode()).as(run.err()).isZero();
            assertThat(run.err()).contains("removed the incomplete end", "Exported 1 entry");
            assertThat(text(file)).isEqualTo(TWO_LINES + THIRD_LINE);
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void repairKeepsTheEntriesAndThePermissionsOfATornFile() throws IOException {
        log.with("t", "a \"b\"\n", "c");
        byte[] member = member(TWO_LINES);
        Path file = Files.write(dir.resolve("t.gz"), Arrays.copyOf(member, member.length - 6));
        var ownerOnly = PosixFilePermissions.fromString("rw-------");
        Files.setPosixFilePermissions(file, ownerOnly);

        assertThat(export(file).err()).contains("Exported 0 entries");
        assertThat(text(file)).isEqualTo(TWO_LINES);
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(ownerOnly);
    }

    @Test
    void lastEntryWithoutANewlineIsKept() throws IOException {
        log.with("t", "a \"b\"\n", "c", "d");
        Path file = Files.writeString(dir.resolve("t"), TWO_LINES.strip());

        assertThat(export(file).err()).contains("Exported 1 entry");
        assertThat(text(file)).isEqualTo(TWO_LINES + THIRD_LINE);
    }

    @Test
    void damageThatIsNotATornEndIsRefusedWithTheCure() throws IOException {
        log.with("t", "a \"b\"\n", "c", "d");
        byte[] intact = member(TWO_LINES);
        for (byte[] rest :
                List.of(
                        join(TORN_HEADER, member(THIRD_LINE)),
                        join(new byte[512], member(THIRD_LINE)),
                        withWrongChecksum(THIRD_LINE),
                        THIRD_LINE.getBytes(UTF_8))) {
            assertRefused("t.gz", join(intact, rest), "truncate -s " + intact.length);
        }
        assertRefused("t", (TWO_LINES + "\0\0\0\0" + THIRD_LINE).getBytes(UTF_8), "line 3");
        byte[] repeating = member(TWO_LINES + TWO_LINES);
        assertRefused("t.gz", Arrays.copyOf(repeating, repeating.length - 4), "out of order");
    }

    @Test
    void tornFileOfAnotherTopicIsNotRepaired() throws IOException {
        log.with("t", "other", "entries");

        assertRefused("t", (TWO_LINES + "{\"seg").getBytes(UTF_8), "ends with entry 1:1");
    }

    private void assertRefused(String name, byte[] content, String words) throws IOException {
        Path file = Files.write(dir.resolve(name), content);
        CliRun run = export(file);
        assertThat(run.exitCode()).as(run.err()).isEqualTo(ExitCode.USAGE);
        assertThat(run.err()).contains(words, "nothing was written");
        assertThat(file).hasBinaryContent(content);
    }

    @Test
    void entryWhoseEscapesWouldExceedTheLongestLineIsWrittenInBase64() {
        Buffer zeros = Buffer.buffer(new byte[EntryLine.TEXT_BYTES_MAX / 5]);

        Buffer line =
                new EntryLine(
                                Place.FIRST,
                                null,
                                TopicRecord.of(zeros),
                                null,
                                StoredRecord.NO_OFFSET)
                        .write();

        assertThat(line.length()).isLessThan(2 * zeros.length());
        assertThat(EntryLineParser.parse(line.getBytes()).payload().equals(zeros)).isTrue();
    }
}
