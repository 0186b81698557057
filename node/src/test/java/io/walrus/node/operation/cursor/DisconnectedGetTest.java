package io.walrus.node.operation.cursor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A consumer that gives up while a node is away, and comes again: it misses no entry for it. */
@Tag("slow")
class DisconnectedGetTest {

    @TempDir private Path dir;

    @Test
    void getOfAClosedConnectionTakesNoEntry() {
        try (ThreeNodes three =
                ThreeNodes.start(
                        dir,
                        draft -> {
                            draft.replicas = 1;
                            draft.rpcTimeoutMillis = 60_000;
                        })) {
            int leader;
            try (RawClient client = three.connect(1)) {
                client.ask("REGISTER events");
                for (int i = 1; i <= 4; i++) {
                    assertThat(client.ask("PUT events e" + i)).isEqualTo("OK");
                }
                leader = leaderOf(client);
            }
            three.stopAtOnce(leader);
            int other = leader % 3 + 1;
            try (RawClient client = three.connect(other)) {
                await().until(() -> leaderOf(client) != leader);
                for (int id : new int[] {other, other % 3 + 1}) {
                    for (int i = 0; i < 3; i++) {
                        three.connect(id).send("GET events").disconnect();
                    }
                }
                // Answered behind them, on the loop and by the topic's next leader.
                assertThat(client.ask("PUT events e5")).isEqualTo("OK");
                three.startAgain(leader);
                for (int i = 1; i <= 5; i++) {
                    assertThat(client.ask("GET events")).isEqualTo("OK e" + i);
                }
            }
        }
    }

    private static int leaderOf(RawClient client) {
        String state = client.ask("STATE events");
        return Integer.parseInt(state.replaceAll(".*\"leader_node\":(\\d+).*", "$1"));
    }
}
