package io.walrus.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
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
    private String secondAddress = "before:1";

    @Test
    void connectionToAFormerAddressIsClosed() {
        var leaders =
                new LeaderConnections(
                        new Connection("any"), Connection::new, () -> 0, (millis, work) -> {});
        NodeConnection stays = leaders.to(1).result();
        NodeConnection before = leaders.to(2).result();

        secondAddress = "after:1";
        leaders.avoid(before);

        assertThat(leaders.to(2).result()).isNotSameAs(before);
        assertThat(leaders.to(1).result()).isSameAs(stays);
        assertThat(closed).containsExactly("before:1");
    }

    private final class Connection implements NodeConnection {
        private final String address;

        Connection(String address) {
            this.address = address;
        }

        @Override
        public Future<Reply> send(Command command) {
            return Future.succeededFuture(new Reply.Json(METRICS.replace("%s", secondAddress)));
        }

        @Override
        public Future<Reply> sendTry(Command command) {
            return send(command);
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
