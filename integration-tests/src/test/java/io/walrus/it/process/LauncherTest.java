package io.walrus.it.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The script beside the jar: the same command line, sooner. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a POSIX shell")
@Tag("slow")
class LauncherTest {

    private static final Path STRACE = Path.of("/usr/bin/strace");
    private static final Path BUSYBOX = Path.of("/usr/bin/busybox");

    @TempDir private Path cache;
    private Path jdk = Path.of(System.getProperty("java.home"));

    @Test
    void theFirstCommandMakesAnArchiveThatLaterOnesUse() throws IOException {
        WalrusJar.Result first = walrus("--version");
        assertThat(first.exitCode()).as(first.err()).isZero();
        assertThat(first.out()).startsWith("walrus ").hasLineCount(1);

        awaitOneArchive();

        WalrusJar.Result usage = walrus("put");
        assertThat(usage.exitCode()).isEqualTo(2);
        assertThat(usage.out()).isEmpty();
        assertThat(usage.err()).startsWith("walrus: ").hasLineCount(2);
        assertThat(walrus("doctor", "--millis", "0").exitCode()).isEqualTo(2);
        assertThat(cached()).hasSize(1);
    }

    @Test
    void archiveIsMadeWithoutAConnection() throws IOException {
        assumeTrue(Files.isExecutable(STRACE), "needs strace");
        Path trace = cache.resolve("trace");

        // strace ends with the last child, which is the one that makes the archive.
        WalrusJar.Result traced =
                run(
                        List.of(
                                STRACE.toString(),
                                "-f",
                                "--seccomp-bpf",
                                "-e",
                                "trace=connect,execve",
                                "-s",
                                "200",
                                "-o",
                                trace.toString()),
                        "--version");
        assumeTrue(traced.exitCode() == 0, "needs permission to trace");

        assertThat(cached()).singleElement().asString().endsWith(".jsa");
        assertThat(Files.readString(trace))
                .contains("ArchiveClassesAtExit")
                .doesNotContain("AF_INET");
    }

    @Test
    void newJarGetsANewArchiveWithBusyBox(@TempDir Path installed) throws IOException {
        assumeTrue(Files.isExecutable(BUSYBOX), "needs BusyBox");
        for (String tool :
                List.of(
                        "cksum",
                        "cut",
                        "dirname",
                        "find",
                        "ls",
                        "mkdir",
                        "mv",
                        "readlink",
                        "rm",
                        "rmdir",
                        "stat")) {
            // Debian's BusyBox has no cksum.
            Files.createSymbolicLink(
                    installed.resolve(tool),
                    tool.equals("cksum") ? Path.of("/usr/bin/cksum") : BUSYBOX);
        }
        Path script =
                Files.copy(WalrusJar.path().resolveSibling("walrus"), installed.resolve("walrus"));
        Path jar = Files.createFile(installed.resolve("walrus.jar"));
        StubJdk.writeJava(installed);
        var builder = new ProcessBuilder(BUSYBOX.toString(), "sh", script.toString(), "--version");
        builder.environment().clear();
        builder.environment()
                .putAll(Map.of("PATH", installed.toString(), "XDG_CACHE_HOME", cache.toString()));

        assertThat(WalrusJar.await(builder.start(), new byte[0]).err()).isEmpty();
        awaitOneArchive();
        Files.writeString(jar, "another version");
        WalrusJar.await(builder.start(), new byte[0]);

        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .until(
                        () ->
                                cached().stream().filter(name -> name.endsWith(".jsa")).count() == 2
                                        && cached().size() == 2);
    }

    @Test
    void profileNamedLikeACommandDoesNotSelectTheOptionsOfANode(@TempDir Path home)
            throws IOException {

        for (String line :
                List.of("--profile dev get t", "--profile=dev get t", "profile use dev")) {
            assertThat(javaArguments(home, line)).contains("TieredStopAtLevel=1").endsWith(line);
        }
        assertThat(javaArguments(home, "--profile topic bench put t")).contains("MaxInlineLevel");
    }

    @ParameterizedTest
    @CsvSource({
        "get, -XX:+UseG1GC, UseSerialGC",
        "get, \"-XX:+UseZGC\", UseSerialGC",
        "get, -XX:-TieredCompilation, TieredStopAtLevel",
        "get, -XX:+UsePerfData, UsePerfData",
        "get, -verbose:gc, Xlog",
        "get, -Dio.netty.jfr.enabled=true, jfr.enabled",
        "node, -XX:MaxInlineLevel=9, MaxInlineLevel",
        "node, -XX:MinHeapFreeRatio=95, MaxHeapFreeRatio",
        "node, -XX:InitialTenuringThreshold=7, MaxTenuringThreshold"
    })
    void optionOfTheUserReplacesOnlyTheOneThatConflicts(
            String command, String own, String omitted, @TempDir Path home) throws IOException {
        var expected = new ArrayList<>(List.of(javaArguments(home, command).split(" ")));
        assertThat(expected.removeIf(option -> option.contains(omitted))).isTrue();
        Path file = Files.writeString(home.resolve("options"), "-ea\n" + own + "\n");

        for (Map<String, String> environment :
                List.of(
                        Map.of("JDK_JAVA_OPTIONS", "-Dmail=a@b " + own),
                        Map.of("JAVA_TOOL_OPTIONS", own),
                        Map.of("_JAVA_OPTIONS", own),
                        Map.of("JDK_JAVA_OPTIONS", "@" + file),
                        Map.of("JAVA_TOOL_OPTIONS", "-XX:VMOptionsFile=" + file))) {
            assertThat(javaArguments(home, command, environment))
                    .as("%s", environment)
                    .isEqualTo(String.join(" ", expected));
        }
        assertThat(javaArguments(home, command, Map.of("JDK_JAVA_OPTIONS", "\"@my file\"")))
                .startsWith("-jar ");
    }

    private static String javaArguments(Path javaHome, String line) throws IOException {
        return javaArguments(javaHome, line, Map.of());
    }

    private static String javaArguments(Path javaHome, String line, Map<String, String> environment)
            throws IOException {
        StubJdk.writeJava(javaHome.resolve("bin"));
        // No directory can be created here, so no archive is written in the background.
        ProcessBuilder builder = StubJdk.launcher(javaHome, Path.of("/dev/null"), line);
        builder.environment().putAll(environment);
        return WalrusJar.await(builder.start(), new byte[0]).out().strip();
    }

    @Test
    void leftoversOfAnInterruptedArchiveAreRemoved(@TempDir Path home) throws IOException {
        StubJdk.writeJava(home.resolve("bin"));
        jdk = home;
        walrus("--version");
        awaitOneArchive();
        Path archive = cache.resolve("walrus").resolve(cached().get(0));
        Files.delete(archive);
        leave(name(archive) + ".lock", Duration.ofHours(1));
        leave("1.jsa.lock", Duration.ofDays(90));
        leave("2.jsa", Duration.ofDays(90));
        leave("3.jsa", Duration.ofDays(2));

        walrus("--version");

        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .until(() -> Set.copyOf(cached()).equals(Set.of(name(archive), "3.jsa")));
    }

    private void leave(String name, Duration ago) throws IOException {
        Path left = Files.createDirectory(cache.resolve("walrus").resolve(name));
        Files.setLastModifiedTime(left, FileTime.from(Instant.now().minus(ago)));
    }

    private static String name(Path file) {
        return file.getFileName().toString();
    }

    private void awaitOneArchive() {
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .until(() -> cached().size() == 1 && cached().get(0).endsWith(".jsa"));
    }

    private WalrusJar.Result walrus(String... args) throws IOException {
        return run(List.of(), args);
    }

    private WalrusJar.Result run(List<String> wrapper, String... args) throws IOException {
        var command = new ArrayList<>(wrapper);
        command.add(WalrusJar.path().resolveSibling("walrus").toString());
        command.addAll(List.of(args));
        var builder = new ProcessBuilder(command);
        builder.environment().put("XDG_CACHE_HOME", cache.toString());
        builder.environment().put("JAVA_HOME", jdk.toString());
        return WalrusJar.await(builder.start(), new byte[0]);
    }

    private List<String> cached() throws IOException {
        try (Stream<Path> files = Files.list(cache.resolve("walrus"))) {
            return files.map(file -> file.getFileName().toString()).toList();
        }
    }
}
