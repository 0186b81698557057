package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.common.Leaders;
import io.walrus.client.common.NodeConnection;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The client closes its connection to a leader that has moved, while it stays open itself. */
final class MovedLeaderTest {

    private final Vertx vertx = Vertx.vertx();
    private boolean hasMoved;

    @AfterEach
    void stop() {
        await(vertx.close());
    }

    @Test
    void appendThatTimesOutBeforeTheLeaderIsFoundAgainMayBeRetried() {
        var appends =
                new IdempotentAppends(
                        vertx,
                        vertx.getOrCreateContext(),
                        new MovingLeader(),
                        new WalrusClientOptions().setRequestTimeoutMillis(1_000),
                        System::nanoTime);

        Future<?> append = appends.append(new Command.Append("orders", Buffer.buffer("tea")));
        await(append.otherwiseEmpty());

        assertThat(append.cause())
                .isInstanceOfSatisfying(
                        WalrusClientException.class,
                        failure -> assertThat(failure.mayRetry()).as("%s", failure).isTrue());
    }

    /** Names a leader whose connection is closed, and then answers no further lookup. */
    private final class MovingLeader implements Leaders {
        private final NodeConnection any = new Connection(this::lookUp);

        private Future<Reply> lookUp() {
            return hasMoved
                    ? Promise.<Reply>promise().future()
                    : Future.succeededFuture(new Reply.Json("{\"current_segment\":1}"));
        }

        @Override
        public NodeConnection any() {
            return any;
        }

        @Override
        public Future<NodeConnection> toLeaderOf(String partition, int node) {
            hasMoved = true;
            return Future.succeededFuture(
                    new Connection(() -> Future.failedFuture(WalrusClientException.closed())));
        }
    }

    private final class Connection implements NodeConnection {
        private final Supplier<Future<Reply>> answers;

        Connection(Supplier<Future<Reply>> answers) {
            this.answers = answers;
        }

        @Override
        public Future<Reply> sendTry(Command command) {
            return vertx.timer(1).compose(due -> answers.get());
        }

        @Override
        public void closeIfSilent(long millis) {}

        @Override
        public Future<Void> close() {
            return Future.succeededFuture();
        }
    }
}
