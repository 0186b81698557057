package io.walrus.it.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.testing.ManualPage;
import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compiles and runs the program on the embedded log's page. */
@Tag("slow")
class EmbeddedLogPageTest {

    private static final Pattern JAVA_BLOCK = Pattern.compile("```java\\R(.*?)```", Pattern.DOTALL);

    @Test
    void programAppendsAndConsumesOneEntryPerRun(@TempDir Path dir) throws Exception {
        Path log = dir.resolve("log");
        try (URLClassLoader loader = compileInto(dir)) {
            Method main = loader.loadClass("EmbeddedLog").getMethod("main", String[].class);
            Object arguments = new String[] {log.toString()};
            main.invoke(null, arguments);
            main.invoke(null, arguments);
        }

        try (Wal wal = Wal.open(WalOptions.in(log))) {
            assertThat(wal.readAt("events", 0, 1024))
                    .extracting(entry -> new String(entry.bytes(), UTF_8))
                    .containsExactly("hello", "hello");
            assertThat(wal.cursor("events", "printer")).hasValue(2);
        }
    }

    private URLClassLoader compileInto(Path dir) throws IOException {
        String page = ManualPage.at("node/docs/develop/embedded-log.md").text();
        List<MatchResult> blocks = JAVA_BLOCK.matcher(page).results().toList();
        assertThat(blocks).hasSize(1);
        Path source = Files.writeString(dir.resolve("EmbeddedLog.java"), blocks.get(0).group(1));

        var errors = new ByteArrayOutputStream();
        String classPath = "--class-path=" + System.getProperty("java.class.path");
        int exitCode =
                ToolProvider.getSystemJavaCompiler()
                        .run(null, errors, errors, "-proc:none", classPath, source.toString());
        assertThat(exitCode).as(errors.toString(UTF_8)).isZero();
        return new URLClassLoader(new URL[] {dir.toUri().toURL()}, getClass().getClassLoader());
    }
}
