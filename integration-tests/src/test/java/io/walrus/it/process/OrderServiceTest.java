package io.walrus.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The durable event bus loses no message when its process is killed. */
@Tag("slow")
class OrderServiceTest {

    private static final int ORDERS = 12;

    @TempDir private Path dir;

    /** The service gets its class without the test resources, which would configure Logback. */
    @BeforeEach
    void copyTheService() throws IOException {
        String name = OrderService.class.getName().replace('.', '/') + ".class";
        Files.createDirectories(dir.resolve(name).getParent());
        try (var in = OrderService.class.getResourceAsStream("/" + name)) {
            Files.copy(in, dir.resolve(name));
        }
    }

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
        List<String> command = WalrusJar.java(ClassArchive.options(WalrusJar.path()));
        command.addAll(
                List.of(
                        "-cp",
                        WalrusJar.path() + File.pathSeparator + dir,
                        OrderService.class.getName(),
                        dir.resolve("shop").toString(),
                        String.valueOf(newOrders)));
        Process service =
                new ProcessBuilder(command)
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
