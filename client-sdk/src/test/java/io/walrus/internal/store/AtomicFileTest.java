package io.walrus.internal.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replacing a file. */
final class AtomicFileTest {

    @Test
    void leftoverOfACrashIsReplaced(@TempDir Path dir) throws IOException {
        Files.writeString(dir.resolve("f.new"), "longer than the new contents");

        AtomicFile.write(dir.resolve("f"), ".new", out -> out.write('x'));

        assertThat(dir.resolve("f")).hasContent("x");
        assertThat(dir.resolve("f.new")).doesNotExist();
    }

    @Test
    void failedWriteLeavesOnlyTheOldFile(@TempDir Path dir) throws IOException {
        Path file = Files.writeString(dir.resolve("f"), "old");
        AtomicFile.Contents failing =
                out -> {
                    out.write(new byte[100_000]);
                    throw new IOException("No space left on device");
                };

        assertThatIOException().isThrownBy(() -> AtomicFile.write(file, ".new", failing));

        assertThat(file).hasContent("old");
        assertThat(dir.resolve("f.new")).doesNotExist();
    }
}
