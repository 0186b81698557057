package io.walrus.client.connection;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.common.Leaders;
import io.walrus.client.common.NodeConnection;
import io.walrus.client.common.RequestMeter;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.scripted.ScriptedServer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The client closes its connection to a leader that has moved, while it stays open itself. */
final class MovedLeaderTest {

    private static final String METRICS =
            """
            {"membership_config": {"membership": {"nodes": {"2": {"client_addr": "%s"}}}}}
            """;

    private final Vertx vertx = Vertx.vertx();
    private final Context eventLoop = vertx.getOrCreateContext();
    private volatile String leaderAddress = startNode();

    @AfterEach
    void stop() {
        await(vertx.close());
    }

    @Test
    void requestForTheFormerAddressMayBeRetried() {
        var options = new WalrusClientOptions().setAddresses(startNode());
        var credentials = HomeConnection.credentialsOf(options);
        Leaders leaders =
                new Connections(eventLoop, options, credentials, RequestMeter.NONE)
                        .connectToLeaders();
        NodeConnection former = await(onEventLoop(() -> leaders.toLeaderOf("orders", 2)));

        leaderAddress = startNode();
        eventLoop.runOnContext(turn -> leaders.avoid(former));
        await(onEventLoop(() -> leaders.toLeaderOf("orders", 2)));
        Future<Reply> reply = onEventLoop(() -> former.sendTry(new Command.State("orders")));
        await(reply.otherwiseEmpty());

        assertThat(reply.cause())
                .isInstanceOfSatisfying(
                        WalrusClientException.class,
                        failure -> assertThat(failure.mayRetry()).as("%s", failure).isTrue());
    }

    private String startNode() {
        return ScriptedServer.answering(
                        vertx,
                        request ->
                                request instanceof Command.Metrics
                                        ? new Reply.Json(METRICS.replace("%s", leaderAddress))
                                        : ScriptedServer.OLD_HELLO)
                .address();
    }

    private <T> Future<T> onEventLoop(Supplier<Future<T>> call) {
        Promise<T> result = Promise.promise();
        eventLoop.runOnContext(turn -> call.get().onComplete(result));
        return result.future();
    }
}
