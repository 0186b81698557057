package io.walrus.node.operation.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.CliStreams;
import io.walrus.cli.WalrusCommandLine;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The bars that the backup commands leave on a terminal. */
final class BackupProgressTest extends BackupFixture {
    @Test
    void everyPhaseEndsWithAFullBar() {
        source.run("REGISTER old", "PUT old entry");
        assertThat(bars("backup %s")).containsExactly("copy topics 100% 3/3 entries");
        source.run("PUT old later");
        bars("backup %s");
        source.run("DELETE old");
        assertThat(bars("backup %s")).containsExactly("copy topics 100% 2/2 entries");
        assertThat(bars("backup %s --verify")).containsExactly("verify 100% 4/4 entries");
        assertThat(bars("snapshot prune %s --keep-last 1 --yes"))
                .containsExactly("delete 100% 1/1 files", "rewrite 100% 2/2 entries");
        assertThat(bars("restore %s --topic t --as u"))
                .containsExactly("verify 100% 2/2 entries", "restore 100% 2/2 entries");
    }

    /** Returns the last state of each bar, without its drawing and its times. */
    private List<String> bars(String line) {
        var err = new ByteArrayOutputStream();
        var streams =
                new CliStreams(
                        InputStream.nullInputStream(),
                        OutputStream.nullOutputStream(),
                        new PrintStream(err, true, UTF_8),
                        false,
                        false,
                        true,
                        false,
                        UTF_8,
                        Path.of("never-written"),
                        "127.0.0.1:" + source.node(1).clientPort());
        int code =
                WalrusCommandLine.run(
                        streams, line.formatted(backup).split(" ", -1), () -> new Object[0]);
        assertThat(code).as(err.toString(UTF_8)).isZero();
        return Stream.of(err.toString(UTF_8).split("\n", -1))
                .filter(row -> row.contains("% ["))
                .map(
                        row ->
                                row.substring(row.lastIndexOf('\r') + 1)
                                        .replaceAll(" \\[.*]| \\(.*", ""))
                .toList();
    }
}
