package io.walrus.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.cli.CliStreams;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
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

    private void show(boolean isTyped, long sizeBytes) {
        var streams =
                new CliStreams(
                        InputStream.nullInputStream(),
                        OutputStream.nullOutputStream(),
                        new PrintStream(err, true, StandardCharsets.UTF_8),
                        isTyped,
                        false,
                        true,
                        false,
                        StandardCharsets.UTF_8,
                        Path.of("never-written"));
        try (Progress progress = Progress.ofInput(streams, "put", sizeBytes)) {
            progress.step(2 << 20);
        }
    }
}
