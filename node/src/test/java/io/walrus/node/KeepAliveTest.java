package io.walrus.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.vertx.core.Vertx;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Asks Linux when it will probe a connection. */
final class KeepAliveTest {
    private static final Path IPV4 = Path.of("/proc/net/tcp");
    private static final Path IPV6 = Path.of("/proc/net/tcp6");
    private static final String KEEPALIVE_TIMER = "02:";
    private static final String ESTABLISHED = "01";
    private static final int TICKS_PER_SECOND = 100;

    @Test
    void bothEndsProbeAnIdleConnection(@TempDir Path dir) {
        assumeTrue(Files.exists(IPV4), "only Linux lists the timers of sockets");
        Vertx vertx = Vertx.vertx();
        try (NodeFixture node = NodeFixture.start(dir, draft -> {})) {
            int port = node.node().clientPort();
            WalrusClient client =
                    WalrusClient.create(
                            vertx, new WalrusClientOptions().setAddresses("127.0.0.1:" + port));
            client.topics().await();

            await().untilAsserted(
                            () ->
                                    assertThat(secondsUntilProbes(port))
                                            .hasSize(2)
                                            .allMatch(seconds -> seconds <= 30));
            client.close().await();
        } finally {
            vertx.close().await();
        }
    }

    private static List<Long> secondsUntilProbes(int port) throws IOException {
        var sockets = new ArrayList<>(Files.readAllLines(IPV4));
        if (Files.exists(IPV6)) {
            sockets.addAll(Files.readAllLines(IPV6));
        }
        return sockets.stream()
                .filter(line -> line.contains("0100007F:%04X ".formatted(port)))
                .map(line -> line.strip().split(" +", -1))
                .filter(
                        columns ->
                                columns[3].equals(ESTABLISHED)
                                        && columns[5].startsWith(KEEPALIVE_TIMER))
                .map(columns -> Long.parseLong(columns[5].substring(3), 16) / TICKS_PER_SECOND)
                .toList();
    }
}
