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
import org.junit.jupiter.api.io.TempDir;

/** The launcher creates a class archive while a node runs, and later starts use it. */
@Tag("slow")
class NodeArchiveTest {

    private static final String FROM_ARCHIVE =
            "io.walrus.node.WalrusNode source: shared objects file";

    @TempDir Path dir;

    /**
     * Replaces the command with which the launcher waits ten seconds before it creates the archive.
     */
    @BeforeEach
    void skipTheDelay() throws IOException {
        Path command = Files.createDirectory(dir.resolve("bin")).resolve("sleep");
        assertThat(Files.writeString(command, "#!/bin/sh\n").toFile().setExecutable(true)).isTrue();
    }

    @Test
    void laterStartsUseTheArchiveUnlessTheUserChoosesOtherwise() throws Exception {
        Process first = start("");
        try {
            Awaitility.await()
                    .atMost(Duration.ofMinutes(5))
                    .until(() -> cached().size() == 1 && cached().get(0).endsWith("-node.jsa"));
        } finally {
            first.destroyForcibly().waitFor();
        }

        assertThat(classesLoadedWith("")).contains(FROM_ARCHIVE);
        assertThat(classesLoadedWith("-Xshare:auto"))
                .contains("io.walrus.node.WalrusNode source: file")
                .doesNotContain(FROM_ARCHIVE);
    }

    private String classesLoadedWith(String jvmOption) throws IOException, InterruptedException {
        Process node = start("-verbose:class " + jvmOption);
        try {
            Awaitility.await()
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> output().contains("stop it with"));
            return output();
        } finally {
            node.destroyForcibly().waitFor();
        }
    }

    private Process start(String jvmOptions) throws IOException {
        var builder =
                new ProcessBuilder(
                        WalrusJar.path().resolveSibling("walrus").toString(),
                        "node",
                        "--data-dir",
                        Files.createTempDirectory(dir, "data").toString(),
                        "--client-port=0",
                        "--raft-port=0",
                        "--warm-up=0");
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1 " + jvmOptions);
        builder.environment().put("PATH", dir.resolve("bin") + ":" + System.getenv("PATH"));
        builder.environment().put("XDG_CACHE_HOME", dir.toString());
        Files.createDirectories(dir.resolve("walrus"));
        return builder.redirectErrorStream(true)
                .redirectOutput(dir.resolve("out").toFile())
                .start();
    }

    private String output() throws IOException {
        return Files.readString(dir.resolve("out"));
    }

    private List<String> cached() throws IOException {
        try (Stream<Path> files = Files.list(dir.resolve("walrus"))) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> !name.endsWith(".sum"))
                    .toList();
        }
    }
}
