package io.walrus.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.CliStreams;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ProgressTest {

    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @Test
    void typedLinesShowNoProgressBar() {
        show(true, Progress.UNKNOWN_BYTES);
        assertThat(err.size()).isZero();
    }

    @Test
    void filesAndPipesShowAProgressBar() {
        show(true, 2 << 20);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("put").contains("2/2 MiB");
        err.reset();
        show(false, Progress.UNKNOWN_BYTES);
        assertThat(err.size()).isPositive();
    }

    @Test
    void pipeGetsALineEveryTenSecondsAndOneAtTheEnd() {
        assertThat(linesOfARun(25))
                .containsExactly(
                        "verify: 40% (10,000 of 25,000 entries)",
                        "verify: 80% (20,000 of 25,000 entries)",
                        "verify: 100% (25,000 of 25,000 entries)");
    }

    @Test
    void shortRunPrintsNothingIntoAPipe() {
        assertThat(linesOfARun(9)).isEmpty();
    }

    @Test
    void lastLineIsNotRepeated() {
        assertThat(linesOfARun(10)).hasSize(1);
    }

    @Test
    void barEndsAtTheCorrectedTotalAndFitsALine() {
        try (var progress =
                Progress.ofEntries(streams(true, true), "copy topics", 30_000_000_000L)) {
            progress.step(20_000_000_000L);
            progress.addToTotal(-10_000_000_000L);
        }
        String shown = err.toString(StandardCharsets.UTF_8);
        assertThat(shown).contains("100%", "20000000000/20000000000 entries").endsWith("\n");
        assertThat(shown.lines()).allMatch(line -> line.length() < 80);
    }

    private List<String> linesOfARun(int seconds) {
        var nanos = new AtomicLong();
        try (var progress =
                new Progress(
                        streams(false, false),
                        "verify",
                        1_000L * seconds,
                        Progress.Unit.ENTRIES,
                        nanos::get)) {
            for (int i = 0; i < seconds; i++) {
                nanos.addAndGet(1_000_000_000);
                progress.step(1_000);
            }
        }
        return err.toString(StandardCharsets.UTF_8).lines().toList();
    }

    private void show(boolean isTyped, long sizeBytes) {
        try (Progress progress = Progress.ofInput(streams(isTyped, true), "put", sizeBytes)) {
            progress.step(2 << 20);
        }
    }

    private CliStreams streams(boolean isTyped, boolean errIsTerminal) {
        return new CliStreams(
                InputStream.nullInputStream(),
                OutputStream.nullOutputStream(),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                isTyped,
                false,
                errIsTerminal,
                false,
                StandardCharsets.UTF_8,
                Path.of("never-written"));
    }
}
