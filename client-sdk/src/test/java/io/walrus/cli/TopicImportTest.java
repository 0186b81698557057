package io.walrus.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
        assertThat(run.err()).isEqualTo("entries imported: 2,500\n");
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
        assertThat(broken.err())
                .contains("t.jsonl, line 1201 is no entry", "entries imported: 1,200");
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
        assertThat(importFile().err()).contains("was it cut?");
        Files.writeString(file, "{\"text\":\"new\"}\n" + lines(0, 1_200));
        CliRun changed = importFile();
        assertThat(changed.exitCode()).isEqualTo(ExitCode.USAGE);
        assertThat(changed.err()).contains("have changed since; remove " + file);
        assertStored(1_200);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "two eggs | a value is expected here",
                "[] | a { is expected",
                "{} | is missing",
                "{\"text\":\"a\",\"base64\":\"YQ==\"} | one of them is the entry",
                "{\"base64\":\"%\"} | no base64",
                "{\"text\":\"a\",\"headers\":{}} | in the first line of the entry",
                "{\"text\":\"\\ud800\"} | half a character",
                "{\"text\":\"a\"} {} | behind the closing }",
                "{\"time\":\"yesterday\",\"text\":\"a\"} | is written as",
            })
    void aWrongLineIsToldInWords(String line, String words) throws IOException {
        Files.writeString(file, line + "\n");
        CliRun run = importFile();
        assertThat(run.exitCode()).isEqualTo(ExitCode.REFUSED);
        assertThat(run.err()).contains("line 1 is no entry").contains(words);
    }
}
