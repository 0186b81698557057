package io.walrus.it.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.it.process.WalrusJar;
import io.walrus.node.NodeMain;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Walrus in an application that has its own logging, or other versions of our libraries. */
@Tag("slow")
class HostClassPathTest {

    private static final Path TARGET =
            Path.of(System.getProperty("walrus.root", ".."), "integration-tests/target");
    private static final String LOGGING_BACKEND = ".*(logback-|slf4j-jdk-platform-).*";

    @TempDir Path dir;
    @TempDir Path data;

    /** The application's class without the test resources, which would configure Logback. */
    @BeforeEach
    void copyTheApplication() throws IOException {
        String name = HostApplication.class.getName().replace('.', '/') + ".class";
        Files.createDirectories(dir.resolve(name).getParent());
        try (var in = HostApplication.class.getResourceAsStream("/" + name)) {
            Files.copy(in, dir.resolve(name));
        }
    }

    @Test
    void libraryLeavesTheApplicationsLogbackAlone() throws Exception {
        assertThat(application(libraries().toList(), "log")).containsExactly("log: true");
    }

    @Test
    void runnableJarLogsOnlyWarnings() throws Exception {
        assertThat(application(List.of(WalrusJar.path().toString()), "log"))
                .containsExactly("log: false");
    }

    @Test
    void commandLineRunsWithoutLogbackAndExplainsTheLogFileOption() throws Exception {
        // The runnable jar without Logback has the libraries that such a program adds.
        Path rest = dir.resolve("command-line.jar");
        Files.copy(WalrusJar.path(), rest);
        try (var jar = FileSystems.newFileSystem(rest)) {
            for (String name : List.of("ch", "META-INF/services")) {
                try (Stream<Path> files = Files.walk(jar.getPath(name))) {
                    for (Path file : files.filter(Files::isRegularFile).toList()) {
                        Files.delete(file);
                    }
                }
            }
        }
        String logFile = dir.resolve("node.log").toString();
        List<String> args = List.of("node", "--data-dir", data.toString(), "--log-file", logFile);
        assertThat(java(List.of(rest.toString()), NodeMain.class, args))
                .anyMatch(line -> line.contains("--log-file requires Logback"));
    }

    @Test
    void everyEntryPointRejectsVertx4() throws Exception {
        String[] steps = {"deploy", "create", "cluster", "metadata", "client"};
        assertThat(application(with("vertx-core-4.5.21"), steps))
                .hasSameSizeAs(steps)
                .allSatisfy(
                        line ->
                                assertThat(line)
                                        .contains(
                                                "IllegalStateException",
                                                "requires Vert.x 5, but found Vert.x 4.5.21",
                                                "--kafka-port"));
    }

    /** The first version throws from the method that JRaft calls, and the second one lacks it. */
    @ParameterizedTest
    @ValueSource(strings = {"protobuf-java-3.25.6", "protobuf-java-4.29.3"})
    void unusableProtobufFailsTheFirstStartBeforeAnythingIsWritten(String jar) throws Exception {
        assertThat(application(with(jar), "deploy", "metadata"))
                .hasSize(2)
                .allSatisfy(
                        line ->
                                assertThat(line)
                                        .contains(
                                                jar + ".jar",
                                                "Set com.google.protobuf:protobuf-java to"));
        assertThat(data).isEmptyDirectory();
    }

    @Test
    void oldMicrometerFailsTheStartWithAdvice() throws Exception {
        assertThat(application(with("micrometer-registry-prometheus-1.12.13"), "deploy"))
                .singleElement()
                .asString()
                .contains("micrometer-registry-prometheus 1.13 or later");
        assertThat(data).isEmptyDirectory();
    }

    @Test
    void nodeRestartsOnTheOldestVertxAndOnProtobuf4WithoutALoggingBackend() throws Exception {
        assertThat(application(with("vertx-core-5.0.0", "protobuf-java-4.33.1"), "restart"))
                .containsExactly("restart: two eggs");
    }

    /** Our libraries without a logging backend, some of them replaced by other versions. */
    private static List<String> with(String... jars) {
        var classPath =
                new ArrayList<>(
                        libraries().filter(entry -> !entry.matches(LOGGING_BACKEND)).toList());
        for (String jar : jars) {
            String artifact = jar.substring(0, jar.lastIndexOf('-'));
            assertThat(classPath.removeIf(entry -> entry.matches(".*" + artifact + "-[0-9.]+jar")))
                    .as("%s is one of our libraries", artifact)
                    .isTrue();
            Path other = TARGET.resolve("host-libraries").resolve(jar + ".jar");
            assertThat(other).exists();
            classPath.add(other.toString());
        }
        return classPath;
    }

    private static Stream<String> libraries() {
        return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> !entry.isEmpty() && !entry.contains("test-classes"));
    }

    /** Returns the line that each step printed. */
    private List<String> application(List<String> libraries, String... steps) throws Exception {
        var classPath = new ArrayList<>(libraries);
        classPath.add(dir.toString());
        var args = new ArrayList<>(List.of(data.toString()));
        args.addAll(List.of(steps));
        List<String> output = java(classPath, HostApplication.class, args);
        List<String> results =
                output.stream()
                        .filter(
                                line ->
                                        Arrays.stream(steps)
                                                .anyMatch(step -> line.startsWith(step + ": ")))
                        .toList();
        assertThat(results).as(String.join("\n", output)).hasSameSizeAs(steps);
        return results;
    }

    private List<String> java(List<String> classPath, Class<?> main, List<String> args)
            throws Exception {
        var command = new ArrayList<String>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
        command.addAll(List.of("-cp", String.join(File.pathSeparator, classPath), main.getName()));
        command.addAll(args);
        Path output = dir.resolve("output.txt");
        Process process =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            boolean hasEnded = process.waitFor(3, TimeUnit.MINUTES);
            assertThat(hasEnded).as(Files.readString(output)).isTrue();
        } finally {
            process.destroyForcibly();
        }
        return Files.readAllLines(output);
    }
}
