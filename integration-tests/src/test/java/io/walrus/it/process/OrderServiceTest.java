package io.walrus.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The durable event bus loses no message when its process is killed. */
@Tag("exhaustive")
class OrderServiceTest {

    private static final String SOURCE =
            "integration-tests/src/test/java/io/walrus/it/process/OrderService.java";
    private static final int ORDERS = 12;

    @TempDir private Path dir;

    @Test
    void everyOrderIsPackedThoughTheProcessIsKilledHalfway() throws IOException {
        Set<String> packed = new TreeSet<>();

        run(ORDERS, packed, ORDERS / 2);
        assertThat(packed).hasSizeGreaterThanOrEqualTo(ORDERS / 2);
        run(0, packed, ORDERS);

        assertThat(packed).hasSize(ORDERS);
    }

    /** Kills the service as soon as so many orders are packed. */
    private void run(int newOrders, Set<String> packed, int enough) throws IOException {
        Path root = Path.of(System.getProperty("walrus.root", "..")).toAbsolutePath();
        Process service =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                // Most of its life it compiles and starts.
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                WalrusJar.path().toString(),
                                root.resolve(SOURCE).normalize().toString(),
                                dir.resolve("shop").toString(),
                                String.valueOf(newOrders))
                        .redirectError(dir.resolve("errors.txt").toFile())
                        .start();
        try (BufferedReader said = service.inputReader()) {
            assertThat(said.readLine()).isEqualTo("accepted " + newOrders);
            while (packed.size() < enough) {
                String line = said.readLine();
                assertThat(line).as("what the service says").startsWith("packed ");
                packed.add(line);
            }
            // This leaves its output open: what was packed meanwhile does not come again.
            service.toHandle().destroyForcibly();
            said.lines().forEach(packed::add);
        } finally {
            service.destroyForcibly().onExit().join();
        }
    }
}
