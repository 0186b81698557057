package io.walrus.client.connection;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.common.Leaders;
import io.walrus.client.common.NodeConnection;
import io.walrus.client.common.RequestMeter;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.scripted.ScriptedServer;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The client closes its connection to a leader that has moved, while it stays open itself. */
final class MovedLeaderTest {

    private static final String METRICS =
            """
            {"membership_config": {"membership": {"nodes": {"2": {"client_addr": "%s"}}}}}
            """;
    private static final Buffer ENTRY = Buffer.buffer("tea");

    private final Vertx vertx = Vertx.vertx();
    private final Context eventLoop = vertx.getOrCreateContext();
    private final WalrusClientOptions options = new WalrusClientOptions().setAddresses(startNode());
    private volatile String leaderAddress = startNode();
    private volatile boolean answersLookups = true;

    @AfterEach
    void stop() {
        await(vertx.close());
    }

    @Test
    void requestForTheFormerAddressMayBeRetried() {
        var credentials = HomeConnection.credentialsOf(options);
        Leaders leaders =
                new Connections(eventLoop, options, credentials, RequestMeter.NONE)
                        .connectToLeaders();
        NodeConnection former = await(onEventLoop(() -> leaders.toLeaderOf("orders", 2)));

        leaderAddress = startNode();
        eventLoop.runOnContext(turn -> leaders.avoid(former));
        await(onEventLoop(() -> leaders.toLeaderOf("orders", 2)));

        assertMayBeRetried(onEventLoop(() -> former.sendTry(new Command.State("orders"))));
    }

    @Test
    void appendThatTimesOutBeforeTheLeaderIsFoundAgainMayBeRetried() {
        WalrusClient client = WalrusClient.create(vertx, options.setRequestTimeoutMillis(2_000));
        await(client.append("orders", ENTRY));
        leaderAddress = startNode();
        // This topic's leader is unknown, so the client asks for all addresses again.
        await(client.append("invoices", ENTRY));
        answersLookups = false;

        assertMayBeRetried(client.append("orders", ENTRY));
    }

    private static void assertMayBeRetried(Future<?> request) {
        await(request.otherwiseEmpty());
        assertThat(request.cause())
                .isInstanceOfSatisfying(
                        WalrusClientException.class,
                        failure -> assertThat(failure.mayRetry()).as("%s", failure).isTrue());
    }

    private String startNode() {
        return ScriptedServer.start(
                        vertx, (client, request) -> replyTo(request).ifPresent(client::reply))
                .address();
    }

    private Optional<Reply> replyTo(Request request) {
        return switch (request) {
            case Command.Metrics _ ->
                    Optional.of(new Reply.Json(METRICS.replace("%s", leaderAddress)));
            case Command.State _ when !answersLookups -> Optional.empty();
            case Command.State state -> Optional.of(ledBy(state.topic().equals("orders") ? 2 : 3));
            case Command.Hello _ -> Optional.of(ScriptedServer.OLD_HELLO);
            default -> Optional.of(new Reply.Place(1, 0));
        };
    }

    private static Reply ledBy(int node) {
        return new Reply.Json("{\"current_segment\": 1, \"leader_node\": %d}".formatted(node));
    }

    private <T> Future<T> onEventLoop(Supplier<Future<T>> call) {
        Promise<T> result = Promise.promise();
        eventLoop.runOnContext(turn -> call.get().onComplete(result));
        return result.future();
    }
}
