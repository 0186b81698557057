package io.walrus.it.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A node and a client command whose temporary directory cannot hold native libraries. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
final class UnusableTempDirectoryTest {
    @Test
    void nodeLoadsFromItsDataDirectoryAndClientCompressesInJava(@TempDir Path dir)
            throws IOException {
        var environment =
                Map.of(
                        "JAVA_TOOL_OPTIONS",
                        "-Djava.io.tmpdir=" + Files.createFile(dir.resolve("file")));
        Path data = dir.resolve("data");
        Path leftover =
                Files.createFile(
                        Files.createDirectories(data.resolve("native.tmp")).resolve("snappy-old"));
        String entry =
                IntStream.range(0, 15_000).mapToObj(i -> "entry" + i).collect(Collectors.joining());

        try (var node = NodeUnderTest.start(data, environment);
                var wire = new Wire(node.clientPort())) {
            wire.ask("REGISTER t");
            for (String codec : List.of("snappy", "lz4", "zstd")) {
                String line =
                        "put t - --batch 2 --compress %s --addr %s"
                                .formatted(codec, node.address());
                WalrusJar.Result put =
                        WalrusJar.run(
                                entry.getBytes(StandardCharsets.UTF_8),
                                environment,
                                line.split(" ", -1));

                assertThat(put.exitCode()).as(put.err()).isZero();
                assertThat(put.err()).doesNotContain("Exception");
                assertThat(wire.ask("GET t")).isEqualTo("OK " + entry);
            }
            assertThat(Files.readAllLines(Path.of("/proc/" + node.pid() + "/maps")))
                    .filteredOn(mapping -> mapping.contains("native.tmp"))
                    .asString()
                    .contains("snappy", "zstd", "epoll");
            assertThat(leftover).doesNotExist();
        }
    }

    @Test
    void checkOfTheSettingsFindsIoUringAndLeavesNothingBehind(@TempDir Path dir) {
        String[] check = {"node", "--print-config", "--storage=io-uring", "--data-dir=" + dir};
        // Netty ignores a path that is not a directory, and not even root can create a file here.
        var environment = Map.of("JAVA_TOOL_OPTIONS", "-Djava.io.tmpdir=/proc");

        WalrusJar.Result result = WalrusJar.run(new byte[0], environment, check);
        assumeTrue(
                result.exitCode() == 0 || WalrusJar.run(check).exitCode() == 0,
                "io_uring is not available");

        assertThat(result.exitCode()).as(result.err()).isZero();
        assertThat(dir).isEmptyDirectory();
    }
}
