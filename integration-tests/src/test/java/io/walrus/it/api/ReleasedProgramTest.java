package io.walrus.it.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A program that was written and compiled against the released version, on today's modules. */
@Tag("slow")
class ReleasedProgramTest {

    private static final long MINUTES_MAX = 3;
    private static final String NAME = "ReleasedProgram";

    @TempDir private Path dir;

    @Test
    void releasedClassesRunUnchanged() throws Exception {
        Path program = program().getParent();
        Path out = dir.resolve("out.txt");
        Path err = dir.resolve("err.txt");
        Process process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx256m",
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                program + File.pathSeparator + today(),
                                NAME,
                                dir.resolve("data").toString())
                        .redirectOutput(out.toFile())
                        .redirectError(err.toFile())
                        .start();
        try {
            boolean ended = process.waitFor(MINUTES_MAX, TimeUnit.MINUTES);
            assertThat(ended).as("the program ended; errors: " + Files.readString(err)).isTrue();
        } finally {
            process.destroyForcibly();
        }
        assertThat(Files.readString(out))
                .as("what the program says; errors: " + Files.readString(err))
                .isEqualTo(
                        """
                        log: every 50 ms, 2 appended, {audit=1}
                        log: 0 first
                        log: 1 second
                        log: too large, may have happened false
                        tool: true
                        wire: PUT events hello
                        wire: Fetch[topic=events, segment=1, offset=7]
                        wire: 2:40
                        wire: NO_TOPIC, retry false
                        transport: 1:0
                        transport: REFUSED NO_TOPIC
                        metadata: applied, version 1
                        metadata: refused, CLUSTER_EXISTS
                        node: 15 read, the last is entry 14
                        node: entry 0, [events]
                        node: 10 entries in a segment
                        command line: 0 entry 1
                        verticle: stored
                        """);
        assertThat(process.exitValue()).isZero();
    }

    @Test
    void releasedSourceCompilesUnchanged() throws Exception {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        var said = new StringWriter();
        try (var files = compiler.getStandardFileManager(null, null, null)) {
            List<String> options =
                    List.of("--release", "17", "-proc:none", "-d", "" + dir, "-cp", today());
            boolean compiled =
                    compiler.getTask(
                                    said,
                                    files,
                                    null,
                                    options,
                                    null,
                                    files.getJavaFileObjects(program()))
                            .call();
            assertThat(compiled).as(said.toString()).isTrue();
        }
    }

    private static Path program() throws Exception {
        return Path.of(
                ReleasedProgramTest.class
                        .getResource("released-program/" + NAME + ".java")
                        .toURI());
    }

    /**
     * The class path without the tests' classes and logging backend, which a program does not get.
     */
    private static String today() {
        return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> !entry.endsWith("test-classes"))
                .filter(
                        entry ->
                                !entry.matches(
                                        ".*(logback-|slf4j-jdk-platform-logging)[\\w.-]*\\.jar"))
                .collect(Collectors.joining(File.pathSeparator));
    }
}
