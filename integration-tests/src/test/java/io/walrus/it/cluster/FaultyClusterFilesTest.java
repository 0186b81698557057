package io.walrus.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who looks into a failed test finds more than its message. */
@Tag("faults")
class FaultyClusterFilesTest {

    @TempDir private Path dir;

    @Test
    void failedTestKeepsLogsAndThreadDumps() throws IOException {
        try (FaultyCluster cluster = FaultyCluster.start(1, dir, Map.of())) {
            cluster.pause(1);
        }
        assertThat(dir.resolve("node1.out")).content().contains("clients", "Full thread dump");
        assertThat(dir.resolve("data1")).isNotEmptyDirectory();
    }

    @Test
    void passedTestKeepsNothing() throws IOException {
        try (FaultyCluster cluster = FaultyCluster.start(1, dir, Map.of())) {
            cluster.passed();
        }
        assertThat(dir.resolve("node1.out")).doesNotExist();
    }
}
