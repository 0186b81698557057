package io.walrus.cli.transfer;

import static io.walrus.cli.transfer.GzipSamples.TORN_HEADER;
import static io.walrus.cli.transfer.GzipSamples.join;
import static io.walrus.cli.transfer.GzipSamples.member;
import static io.walrus.cli.transfer.GzipSamples.slowly;
import static io.walrus.cli.transfer.GzipSamples.withWrongChecksum;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.CliAtServer;
import io.walrus.cli.CliRun;
import io.walrus.cli.output.ExitCode;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandWriter;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class TopicImportTest extends CliAtServer {

    @TempDir private Path dir;
    private Path file;

    @BeforeEach
    void nameFile() {
        file = dir.resolve("t.jsonl");
        log.with("t");
    }

    private CliRun importFile() {
        return run("topic", "import", "t", file.toString());
    }

    private static String lines(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj("{\"text\":\"%d\"}\n"::formatted)
                .collect(Collectors.joining());
    }

    private void assertStored(int count) {
        assertThat(log.entries("t"))
                .isEqualTo(
                        IntStream.range(0, count)
                                .mapToObj(number -> Buffer.buffer("" + number))
                                .toList());
    }

    @Test
    void everyLineIsAnEntryAndNoProgressIsLeftBehind() throws IOException {
        Files.writeString(file, lines(0, 2_500) + "\n");
        CliRun run = importFile();
        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(run.err()).isEqualTo("Imported 2,500 entries.\n");
        assertStored(2_500);
        assertThat(dir)
                .isDirectoryContaining(file::equals)
                .isDirectoryNotContaining("glob:**progress*");
    }

    @Test
    void aBrokenLineIsNamedAndTheSameCommandGoesOnThere() throws IOException {
        Files.writeString(file, lines(0, 1_200) + "{\"text\":1200}\n" + lines(1_201, 1_300));
        CliRun broken = importFile();
        assertThat(broken.exitCode()).isEqualTo(ExitCode.REFUSED);
        assertThat(broken.err()).contains("t.jsonl, line 1201: ", "Imported 1,200 entries");
        assertStored(1_200);

        Files.writeString(file, lines(0, 1_300));
        assertThat(importFile().exitCode()).isZero();
        assertStored(1_300);
    }

    @Test
    void whatWasSentWithoutAnAnswerIsStoredOnce() throws IOException {
        Files.writeString(file, lines(0, 2_500));
        var batches = new AtomicInteger();
        useServer(
                request -> {
                    Reply reply = log.apply(request);
                    return request instanceof Command.AppendNumbered
                                    && batches.incrementAndGet() == 2
                            ? new Reply.Err(ErrorCode.INTERNAL, "the answer is lost")
                            : reply;
                });
        assertThat(importFile().exitCode()).isEqualTo(ExitCode.REFUSED);
        assertStored(2_000);

        Files.writeString(file, lines(0, 2_600));
        CliRun again = importFile();
        assertThat(again.exitCode()).as(again.err()).isZero();
        assertStored(2_600);
    }

    @Test
    void aFileThatChangedInItsStoredPartIsRefused() throws IOException {
        Files.writeString(file, lines(0, 1_200) + "{");
        assertThat(importFile().err()).contains("may be truncated");
        Files.writeString(file, "{\"text\":\"new\"}\n" + lines(0, 1_200));
        CliRun changed = importFile();
        assertThat(changed.exitCode()).isEqualTo(ExitCode.USAGE);
        assertThat(changed.err()).contains("have changed since they were sent; remove " + file);
        assertStored(1_200);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "two eggs | found \"two eggs\"",
                "[] | expected a JSON object",
                "{} | found neither",
                "{\"text\":\"a\",\"not_before\":\"soon\"} | \"not_before\" must be a time",
                "{\"key\":\"a\",\"key\":\"b\",\"text\":\"a\"} | one field \"key\", found two",
                "{\"Text\":\"a\"} | found only \"Text\"",
                "{\"text\":12} | \"text\" must be a string in double quotes, found 12",
                "{\"key\":[],\"text\":\"a\"} | \"key\" must be a string in double quotes, found an array",
                "{\"text\":\"a\",\"base64\":\"YQ==\"} | found two",
                "{\"base64\":\"%\"} | must be in Base64, found \"%\"",
                "{\"text\":\"a\",\"headers\":{}} | in the first line of the entry",
                "{\"text\":\"\\ud800\"} | the lone surrogate \\ud800",
                "{\"text\":\"a\"} {} | after the closing }, found \"{}\"",
                "{\"text\":\"a | the line ends in or after the field \"text\"",
                "{\"text\":\"a\" \"time\":1} | after the field \"text\" at column 13: expected a comma",
            })
    void aWrongLineIsToldInWords(String line, String words) throws IOException {
        Files.writeString(file, line + "\n");
        CliRun run = importFile();
        assertThat(run.exitCode()).isEqualTo(ExitCode.REFUSED);
        assertThat(run.err()).contains("line 1: ").contains(words);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\"1\"",
                "\"2026-03-01 12:30\"",
                "1772368200123",
                "99999999999999999999",
                "-1",
                "1.5e3",
                "007",
                "NaN",
                "null",
                "true",
                "[1,{\"text\":2}]",
                "{\"text\":\"b\"}",
                "\"\\ud800\""
            })
    void discardedFieldsMayHaveAnyValue(String value) throws IOException {
        String line = "{\"segment\":@,\"offset\":@,\"time\":@,\"other\":@,\"text\":\"0\"}\n";
        Files.writeString(file, line.replace("@", value));

        assertThat(importFile().errLines())
                .endsWith("Imported 1 entry.")
                .hasSize(value.equals("null") ? 1 : 2);
        assertStored(1);
    }

    @Test
    void eachIgnoredFieldIsReportedOnce() throws IOException {
        Files.writeString(
                file, lines(0, 1) + lines(1, 3).replace("{", "{\"notBefore\":1,\"partition\":7,"));

        assertThat(importFile().errLines())
                .satisfiesExactly(
                        line -> assertThat(line).contains("line 2: ", "did you mean 'not_before'?"),
                        line -> assertThat(line).contains("\"partition\"", "\"walrus_format\":2"),
                        line -> assertThat(line).isEqualTo("Imported 3 entries."));
        assertStored(3);
    }

    @Test
    void pathIsExpandedOrRefused() throws IOException {
        Files.writeString(file, lines(0, 1));
        var home = Map.of("HOME", dir.toString());

        new CliRun()
                .environment(home)
                .run(
                        "topic",
                        "import",
                        "t",
                        "~/t.jsonl",
                        "--progress=~/p",
                        "--addr",
                        server.address());

        assertStored(1);
        assertThat(run("topic", "export", "t", dir + "/new/").err()).contains("expected a file");
        assertThat(run("topic", "export", "t", "s3://bucket/t.jsonl").err())
                .contains("URLs are not supported");
    }

    @Test
    void nullFieldsAreAbsent() throws IOException {
        Files.writeString(file, "{\"key\":null,\"headers\":null,\"text\":null,\"base64\":\"MA\"}");

        assertThat(importFile().exitCode()).isZero();
        assertStored(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
    void unicodeEncodingsAreDetectedWithAndWithoutAMark(String encoding) throws IOException {
        for (String mark : List.of("", "\ufeff")) {
            Files.writeString(file, mark + "{\"text\":\"é\"}\r\n", Charset.forName(encoding));
            assertThat(importFile().err()).isEqualTo("Imported 1 entry.\n");
        }
        assertThat(log.entries("t")).containsExactly(Buffer.buffer("é"), Buffer.buffer("é"));
    }

    @Test
    void anotherEncodingMustBeNamedIfAnEntryDependsOnIt() throws IOException {
        Files.writeString(
                file,
                "{\"by\":\"é\",\"text\":\"0\"}\n{\"text\":\"é\"}\n",
                StandardCharsets.ISO_8859_1);
        assertThat(importFile().err()).contains("line 2: \"text\" must be UTF-8", "--encoding");
        assertStored(1);

        log.with("u");
        run("topic", "import", "u", file.toString(), "--encoding", "windows-1252");
        assertThat(log.entries("u")).containsExactly(Buffer.buffer("0"), Buffer.buffer("é"));
    }

    private CliRun importSlowly(byte[] bytes) {
        return new CliRun()
                .input(slowly(bytes))
                .run("topic", "import", "t", "-", "--addr", server.address());
    }

    @Test
    void allMembersOfASlowPipeAreImported() {
        CliRun run = importSlowly(join(member(lines(0, 10)), member(lines(10, 20))));

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertStored(20);
    }

    @Test
    void pipeThatEndsInATornHeaderFails() {
        CliRun run = importSlowly(join(member(lines(0, 10)), TORN_HEADER));

        assertThat(run.exitCode()).isEqualTo(ExitCode.REFUSED);
        assertThat(run.err()).contains("standard input, line 11: the gzip data is truncated");
        assertStored(10);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void namedPipeIsImported() throws Exception {
        assertThat(new ProcessBuilder("mkfifo", file.toString()).start().waitFor()).isZero();
        var writer = new FutureTask<>(() -> Files.write(file, member(lines(0, 10))));
        new Thread(writer).start();

        assertThat(importFile().err()).isEqualTo("Imported 10 entries.\n");
        writer.get();
    }

    @Test
    void nothingIsStoredFromAMemberWithAWrongChecksum() throws IOException {
        Files.write(file, join(member(lines(0, 10)), withWrongChecksum(lines(10, 10_000))));
        CliRun run = importFile();
        assertThat(run.exitCode()).isEqualTo(ExitCode.REFUSED);
        assertThat(run.err()).contains("line 11: the gzip data is damaged");
        assertStored(10);

        Files.write(file, member(lines(0, 20)));
        assertThat(importFile().exitCode()).isZero();
        assertStored(20);
    }

    @Test
    void failureNamesThePositionOfTheMemberAfterTheDamage() throws IOException {
        byte[] start = join(member(lines(0, 10)), TORN_HEADER);
        Files.write(file, join(start, member(lines(10, 20))));

        CliRun run = importFile();

        assertThat(run.exitCode()).isEqualTo(ExitCode.REFUSED);
        assertThat(run.err()).contains("tail -c +" + (start.length + 1) + " " + file);
        assertStored(10);
    }

    @Test
    void emptyGzFileIsTruncated() throws IOException {
        file = Files.createFile(dir.resolve("t.gz"));

        assertThat(importFile().err()).contains("truncated");
    }

    @Test
    void entryTooLargeForAnEarlierReleaseIsNamedWithTheCure() throws IOException {
        Files.writeString(file, lines(0, 1) + "{\"text\":\"" + "x".repeat((1 << 20) - 6) + "\"}\n");

        CliRun run = importFile();

        assertThat(run.exitCode()).isEqualTo(ExitCode.REFUSED);
        assertThat(run.err())
                .contains("line 2: the entry is 1048570 bytes long", "upgrade the nodes");
        assertStored(1);
    }

    @Test
    void batchesFitASmallFrameLimit() throws IOException {
        Files.writeString(file, lines(0, 2_500));
        useServer(
                request ->
                        request instanceof Command.Hello
                                ? new Reply.Json("{\"frame_bytes_max\":4000}")
                                : log.apply(request));

        assertThat(importFile().exitCode()).isZero();
        assertStored(2_500);
        assertThat(server.received())
                .allMatch(request -> CommandWriter.bodyBytesMax((Command) request) <= 4_000);
    }
}
