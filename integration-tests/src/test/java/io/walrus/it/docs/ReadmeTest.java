package io.walrus.it.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.it.example.EmbeddedLog;
import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The programs in the README and on the embedded log's page are the ones that the build compiles.
 */
class ReadmeTest {

    private static final Path ROOT = Path.of(System.getProperty("walrus.root", ".."));
    private static final Path EXAMPLES =
            ROOT.resolve("integration-tests/src/test/java/io/walrus/it/example");
    private static final Pattern JAVA_BLOCK = Pattern.compile("```java\\R(.*?)```", Pattern.DOTALL);

    @ParameterizedTest
    @CsvSource({"README.md, Mailer.java", "node/docs/embedded-log.md, EmbeddedLog.java"})
    void pageShowsTheCompiledProgramWithItsImports(String page, String example) throws IOException {
        String program =
                Files.readString(EXAMPLES.resolve(example)).replaceFirst("package .*;", "");

        assertThat(JAVA_BLOCK.matcher(Files.readString(ROOT.resolve(page))).results())
                .singleElement()
                .satisfies(
                        block -> assertThat(block.group(1)).isEqualToIgnoringWhitespace(program));
    }

    @Test
    void embeddedExampleAppendsAndConsumesOneEntryPerRun(@TempDir Path dir) {
        EmbeddedLog.main(new String[] {dir.toString()});
        EmbeddedLog.main(new String[] {dir.toString()});

        try (Wal wal = Wal.open(WalOptions.in(dir))) {
            assertThat(wal.readAt("events", 0, 1024))
                    .extracting(entry -> new String(entry.bytes(), UTF_8))
                    .containsExactly("hello", "hello");
            assertThat(wal.readNext("events", false)).isEmpty();
        }
    }
}
