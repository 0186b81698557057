package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a {@link FullNode} in the smallest heap that the sizing guide recommends. */
@Tag("slow")
class FullMemoryTest {

    @Test
    void nodeSurvivesWithAllLimitsFullAndThenServesAgain(@TempDir Path dir) throws Exception {
        Path output = dir.resolve("output");
        Process child =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx256m",
                                "-XX:+UseSerialGC",
                                "-XX:MarkSweepDeadRatio=0",
                                "-XX:+ExitOnOutOfMemoryError",
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                System.getProperty("java.class.path"),
                                FullNode.class.getName(),
                                dir.resolve("data").toString())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            child.waitFor(10, TimeUnit.MINUTES);
        } finally {
            child.destroyForcibly().waitFor();
        }

        assertThat(Files.readString(output)).contains(FullNode.SURVIVED);
    }
}
