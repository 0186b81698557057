package io.walrus.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who looks into a failed test of plain processes finds more than its message. */
@Tag("slow")
class NodesUnderTestTest {

    @TempDir private Path dir;

    private final NodesUnderTest nodes = new NodesUnderTest();

    @Test
    void failedTestKeepsTheLogOfEachRunAndAThreadDump() throws IOException {
        nodes.start(dir).kill();
        NodeUnderTest last = nodes.start(dir);
        nodes.end(true);
        assertThat(dir.resolve("life01.out")).content().contains("clients");
        assertThat(dir.resolve("life02.out")).content().contains("clients", "Full thread dump");
        assertThat(last.isAlive()).isFalse();
    }

    @Test
    void passedTestStopsItsNodesAndKeepsNothing() throws IOException {
        NodeUnderTest node = nodes.start(dir);
        nodes.end(false);
        assertThat(node.isAlive()).isFalse();
        assertThat(dir.resolve("life01.out")).doesNotExist();
    }
}
