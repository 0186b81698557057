package io.walrus.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks when the launcher creates and uses an ahead-of-time cache. A script replaces the JVM. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a POSIX shell")
@Tag("slow")
class AotCacheTest {

    @TempDir Path dir;

    @BeforeEach
    void install() throws IOException {
        Files.createDirectory(dir.resolve("walrus"));
        StubJdk.writeJava(dir.resolve("bin"));
        StubJdk.writeCommand(dir.resolve("bin"), "sleep", "");
    }

    @Test
    void nodeUsesTheCacheOfAnEarlierStart() throws IOException {
        assertThat(javaArguments("node", "")).doesNotContain("AOT");

        assertThat(javaArguments("node", "-Xmx1g -XX:+UseSerialGC"))
                .contains("-XX:AOTCache=" + archive(), "-Xlog:aot*=off")
                .doesNotContain("SharedArchiveFile");
        assertThat(archive()).content().contains("-XX:-AOTRecordTraining");
        assertThat(javaArguments("node", "-XX:AOTCache=own.aot")).doesNotContain("AOT");
    }

    @Test
    void damagedCacheIsReplaced() throws IOException {
        javaArguments("node", "");
        Files.writeString(archive(), Files.readString(archive()).replace('X', 'Y'));

        assertThat(javaArguments("node", "")).doesNotContain("AOT");
        assertThat(javaArguments("node", "")).contains("-XX:AOTCache=");
    }

    @ParameterizedTest
    @CsvSource({
        "get, -ea",
        "node, -javaagent:agent.jar",
        "node, --add-opens=java.base/java.lang=ALL-UNNAMED",
        "node, -XX:+UseZGC"
    })
    void classArchiveIsUsedWhereTheCacheDoesNotFit(String command, String option)
            throws IOException {
        javaArguments(command, option);

        assertThat(javaArguments(command, option))
                .contains("SharedArchiveFile")
                .doesNotContain("AOT");
    }

    /** Runs the command until there is an archive. */
    private String javaArguments(String command, String options) throws IOException {
        ProcessBuilder builder = StubJdk.launcher(dir, dir, command);
        builder.environment().put("JDK_JAVA_OPTIONS", options);
        builder.environment().put("PATH", dir.resolve("bin") + ":" + System.getenv("PATH"));
        Process process = builder.redirectErrorStream(true).start();
        try (var output = process.inputReader()) {
            String arguments = output.readLine();
            Awaitility.await()
                    .atMost(Duration.ofSeconds(60))
                    .until(() -> cached(".jsa").size() == 1 && cached(".lock").isEmpty());
            assertThat(arguments).endsWith("walrus.jar " + command);
            return arguments;
        } finally {
            process.destroyForcibly();
        }
    }

    private Path archive() throws IOException {
        return cached("-node.jsa").get(0);
    }

    private List<Path> cached(String suffix) throws IOException {
        try (Stream<Path> files = Files.list(dir.resolve("walrus"))) {
            return files.filter(file -> file.toString().endsWith(suffix)).toList();
        }
    }
}
