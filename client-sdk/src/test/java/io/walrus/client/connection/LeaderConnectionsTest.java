package io.walrus.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.walrus.client.common.NodeConnection;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The client's connections to leaders that move. */
final class LeaderConnectionsTest {

    private static final String METRICS =
            """
            {"membership_config": {"membership": {"nodes": {
                "1": {"client_addr": "stays:1"}, "2": {"client_addr": "%s"}}}}}
            """;

    private final List<String> closed = new ArrayList<>();
    private final List<String> asked = new ArrayList<>();
    private String unreachable = "";
    private long nanos;
    private String secondAddress = "before:1";
    private final LeaderConnections leaders =
            new LeaderConnections(
                    new Connection("any"),
                    Connection::new,
                    new ClusterMembers(List.of(), () -> nanos),
                    () -> nanos,
                    (millis, work) -> {});

    @Test
    void connectionToAFormerAddressIsClosed() {
        NodeConnection stays = leaders.to(1).result();
        NodeConnection before = leaders.to(2).result();

        secondAddress = "after:1";
        leaders.avoid(before);

        assertThat(leaders.to(2).result()).isNotSameAs(before);
        assertThat(leaders.to(1).result()).isSameAs(stays);
        assertThat(closed).containsExactly("before:1");
    }

    @Test
    void lookupsReturnToTheMainConnectionAlthoughAnotherKeepsAnswering() {
        leaders.to(1);
        unreachable = "any";
        leaders.ask(new Command.State("t"));
        unreachable = "";
        asked.clear();

        for (int i = 0; i < 3; i++) {
            nanos += 2_000_000_000L;
            leaders.ask(new Command.State("t"));
        }

        assertThat(asked).containsExactly("stays:1", "stays:1", "any");
    }

    private final class Connection implements NodeConnection {
        private final String address;

        Connection(String address) {
            this.address = address;
        }

        private Future<Reply> metrics() {
            return Future.succeededFuture(new Reply.Json(METRICS.replace("%s", secondAddress)));
        }

        @Override
        public Future<Reply> sendTry(Command command) {
            asked.add(address);
            return unreachable.contains(address) ? Future.failedFuture("down") : metrics();
        }

        @Override
        public void closeIfSilent(long millis) {}

        @Override
        public Future<Void> close() {
            closed.add(address);
            return Future.succeededFuture();
        }
    }
}
