package io.walrus.node.adapter.tcp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two clients on one event loop of a real node. */
@Tag("slow")
final class ConnectionTurnsTest {

    /**
     * Few enough that the node gets the requests in one read, and the replies fit into the socket.
     */
    private static final int PAIRS = 60;

    @Test
    void otherClientIsServedBetweenTheRequestsOfOneRead(@TempDir Path dir) {
        var isDone = new AtomicBoolean();
        try (NodeFixture node = NodeFixture.start(dir, draft -> draft.fsync = "none");
                RawClient noisy = node.connect()) {
            assertThat(noisy.ask("PARTS big 2000")).doesNotStartWith("ERR");
            assertThat(noisy.ask("REGISTER t")).isEqualTo("OK");
            var appends =
                    CompletableFuture.runAsync(
                            () -> appendUntil(isDone, node), task -> new Thread(task).start());
            try {
                // Without turns, only the one append that is already in flight can end during a
                // read.
                await().pollInSameThread()
                        .atMost(Duration.ofMinutes(1))
                        .until(() -> endsSeenInOneRead(noisy), ends -> ends > 2);
            } finally {
                isDone.set(true);
                appends.join();
            }
        }
    }

    private static int endsSeenInOneRead(RawClient noisy) {
        var requests = new String[2 * PAIRS];
        Arrays.setAll(requests, at -> at % 2 == 0 ? "STATE big" : "OFFSETS t");
        noisy.sendBytes(RawClient.frames(requests));
        var ends = new HashSet<String>();
        for (int pair = 0; pair < PAIRS; pair++) {
            assertThat(noisy.receive()).startsWith("{");
            ends.add(noisy.receive());
        }

        return ends.size();
    }

    private static void appendUntil(AtomicBoolean isDone, NodeFixture node) {
        // Connections are assigned to the event loops in rotation.
        for (int loop = 1; loop < Runtime.getRuntime().availableProcessors() / 2; loop++) {
            try (RawClient skipped = node.connect()) {
                skipped.ask("HELLO");
            }
        }
        try (RawClient quiet = node.connect()) {
            while (!isDone.get()) {
                assertThat(quiet.ask("PUT t x")).isEqualTo("OK");
            }
        }
    }
}
