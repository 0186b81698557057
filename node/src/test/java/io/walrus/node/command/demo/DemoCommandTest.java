package io.walrus.node.command.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class DemoCommandTest {
    private static final Duration WAIT_MAX = Duration.ofMinutes(2);

    @Test
    void terminatedDemoLeavesNeitherNodesNorFiles(@TempDir Path dir) throws IOException {
        Process demo = startIn(dir);
        var nodes = new ArrayList<ProcessHandle>();
        try {
            await().atMost(WAIT_MAX).until(() -> demo.children().count() == DemoNodes.COUNT);
            demo.children().forEach(nodes::add);

            demo.destroy();
            await().atMost(WAIT_MAX).until(() -> !demo.isAlive());

            assertThat(dir).isDirectoryNotContaining("glob:**/walrus-demo-*");
            assertThat(nodes).noneMatch(ProcessHandle::isAlive);
        } finally {
            demo.destroyForcibly();
            nodes.forEach(ProcessHandle::destroyForcibly);
        }
    }

    private static Process startIn(Path dir) throws IOException {
        Path text = Files.writeString(dir.resolve("text"), "a line\n".repeat(100));
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Djava.io.tmpdir=" + dir,
                        "-cp",
                        System.getProperty("java.class.path"),
                        "io.walrus.node.NodeMain",
                        "demo",
                        text.toString())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
    }
}
