package io.walrus.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The archive runs from wherever it is unpacked. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a POSIX shell")
@Tag("slow")
class ArchiveTest {

    private static final Path JAVA_HOME = Path.of(System.getProperty("java.home"));

    @TempDir private static Path dir;
    private static Path home;

    @BeforeAll
    static void unpack() throws IOException {
        String name = "walrus-" + System.getProperty("walrus.version");
        Path archive = WalrusJar.path().resolveSibling(name + ".tar.gz");
        Path folder = Files.createDirectories(dir.resolve("some where"));
        WalrusJar.Result unpacked =
                run(Map.of(), "tar", "-xzf", archive.toString(), "-C", folder.toString());
        assertThat(unpacked.exitCode()).as(unpacked.err()).isZero();
        home = folder.resolve(name);
    }

    private static Process start(Map<String, String> environment, List<String> command)
            throws IOException {
        var builder = new ProcessBuilder(command).redirectErrorStream(command.contains("node"));
        builder.environment().keySet().removeIf(name -> name.startsWith("WALRUS_"));
        // No class archive: making one takes longer than these few commands.
        builder.environment().put("XDG_CACHE_HOME", "/dev/null");
        builder.environment().put("JAVA_HOME", JAVA_HOME.toString());
        builder.environment().putAll(environment);
        builder.environment().values().removeIf(String::isEmpty);
        return builder.start();
    }

    private static WalrusJar.Result run(Map<String, String> environment, String... command)
            throws IOException {
        return WalrusJar.await(start(environment, List.of(command)), new byte[0]);
    }

    private static WalrusJar.Result walrus(String... args) throws IOException {
        var command = new ArrayList<>(List.of(home.resolve("walrus").toString()));
        command.addAll(List.of(args));
        return run(Map.of(), command.toArray(String[]::new));
    }

    @Test
    void aNodeWithTheSampleConfigurationTakesAnEntryAndGivesItBack() throws IOException {
        List<String> command =
                List.of(
                        home.resolve("walrus").toString(),
                        "node",
                        "--config",
                        home.resolve("walrus.json").toString(),
                        "--data-dir",
                        dir.resolve("data").toString(),
                        "--client-port=0",
                        "--raft-port=0",
                        "--http-port=0");
        try (NodeUnderTest node = NodeUnderTest.of(start(Map.of(), command))) {
            node.awaitReady();
            String server = "--addr=" + node.address();
            try (var wire = new Wire(node.clientPort())) {
                assertThat(wire.ask("REGISTER orders")).isEqualTo("OK");
                assertThat(wire.ask("PUT orders two eggs")).isEqualTo("OK");
            }
            assertThat(walrus(server, "get", "orders").out()).isEqualTo("two eggs\n");
        }
    }

    @Test
    void theScriptRunsThroughALinkWithTheJavaOfThePath() throws IOException {
        Path link = Files.createSymbolicLink(dir.resolve("link"), home.resolve("walrus"));
        String path = JAVA_HOME.resolve("bin") + ":" + System.getenv("PATH");
        WalrusJar.Result version =
                run(Map.of("JAVA_HOME", "", "PATH", path), link.toString(), "--version");
        assertThat(version.exitCode()).as(version.err()).isZero();
        assertThat(version.out()).startsWith("walrus " + System.getProperty("walrus.version"));
    }

    @Test
    void withoutAJavaThatIsNewEnoughItSaysWhatToDo() throws IOException {
        Path old = Files.createDirectories(dir.resolve("old java/bin")).getParent();
        String walrus = home.resolve("walrus").toString();
        WalrusJar.Result none = run(Map.of("JAVA_HOME", old.toString()), walrus, "--version");
        assertThat(none.exitCode()).isEqualTo(1);
        assertThat(none.err())
                .isEqualTo(
                        "walrus: Java 25 or newer is required, but %s/bin/java was not found; install Java, or set JAVA_HOME to its directory\n"
                                .formatted(old));

        Path java = Files.writeString(old.resolve("bin/java"), "#!/bin/sh\n");
        assertThat(java.toFile().setExecutable(true)).isTrue();
        Files.writeString(old.resolve("release"), "X=\"1\"\nJAVA_VERSION=\"11.0.2\"\nY=\"99\"\n");
        WalrusJar.Result older = run(Map.of("JAVA_HOME", old.toString()), walrus, "--version");
        assertThat(older.exitCode()).isEqualTo(1);
        assertThat(older.err()).contains("Java 25 or newer is required", "is older");
    }

    @Test
    void readmeHasCommandsForTheArchive() throws IOException {
        String readme = Files.readString(home.resolve("README.md"));
        assertThat(readme)
                .contains("\n./walrus demo\n", "java -cp walrus.jar Mailer.java")
                .contains("walrus-client-" + System.getProperty("walrus.version") + "-javadoc.jar")
                .doesNotContain("mvn ", "node/target");

        String setPath =
                readme.lines()
                        .filter(line -> line.startsWith("export PATH"))
                        .findFirst()
                        .orElseThrow();
        WalrusJar.Result found =
                run(
                        Map.of(),
                        "sh",
                        "-c",
                        "cd \"$0\"; " + setPath + "; cd /; walrus --version",
                        home.toString());
        assertThat(found.out()).as(found.err()).startsWith("walrus ");
    }

    @Test
    void whatAServerNeedsIsInside() throws IOException {
        assertThat(home.resolve("LICENSE")).isNotEmptyFile();
        assertThat(home.resolve("deploy/compose/compose.yaml")).isNotEmptyFile();
        assertThat(home.resolve("licenses/THIRD-PARTY.txt")).isNotEmptyFile();
        assertThat(home.resolve("walrus.service")).content().contains("/walrus node --config");
        String containerFile = Files.readString(WalrusJar.path().resolveSibling("Containerfile"));
        assertThat(containerFile)
                .contains("ADD " + home.getFileName() + ".tar.gz /opt/")
                .contains("\"/opt/" + home.getFileName() + "/walrus\"");
        try (Stream<Path> files = Files.list(home)) {
            assertThat(files.filter(Files::isExecutable).filter(Files::isRegularFile))
                    .containsExactly(home.resolve("walrus"));
        }
    }
}
