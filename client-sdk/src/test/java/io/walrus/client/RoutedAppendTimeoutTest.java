package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.protocol.Command;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.protocol.TopicName;
import io.walrus.protocol.Verb;
import io.walrus.scripted.ScriptedServer;
import io.walrus.scripted.ScriptedServer.Conversation;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The time that an append spends on finding its partition counts toward its timeout. */
final class RoutedAppendTimeoutTest {

    private static final int TIMEOUT_MILLIS = 2_000;

    private final Vertx vertx = Vertx.vertx();
    private final ScriptedServer server = ScriptedServer.start(vertx, this::serve);
    private boolean hasAnswered;

    @AfterEach
    void stop() {
        await(vertx.close());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void appendTimesOutBeforeACallThatWasMadeLater(boolean isStoredOnce) {
        var options =
                new WalrusClientOptions()
                        .setAddresses(server.address())
                        .setRequestTimeoutMillis(TIMEOUT_MILLIS)
                        .setStoredOnce(isStoredOnce);
        Future<?> appended =
                WalrusClient.create(vertx, options)
                        .topic("orders", Codec.string(), Codec.string())
                        .append("ada", "tea");
        Future<?> later =
                vertx.timer(TIMEOUT_MILLIS / 5)
                        .compose(due -> WalrusClient.create(vertx, options).topics());

        // Both run on one event loop, which may need a few turns to deliver a failure.
        Future<Boolean> hadFailed =
                later.otherwiseEmpty()
                        .compose(ended -> vertx.timer(10))
                        .map(due -> appended.failed());
        assertThat(await(hadFailed)).isTrue();
    }

    /** Reveals the partitions late, answers further lookups at once, and stores nothing. */
    private void serve(Conversation from, Request request) {
        if (request instanceof Command.OnTopic command
                && (command.verb() == Verb.STATE || !TopicName.hasPartition(command.topic()))) {
            Reply reply =
                    command.verb() == Verb.STATE
                            ? new Reply.Json(
                                    "{\"current_segment\":1,\"leader_node\":1,\"partitions\":2}")
                            : Partition.refusal(command.verb(), command.topic(), 2);
            vertx.setTimer(hasAnswered ? 1 : TIMEOUT_MILLIS * 3 / 5, timer -> from.reply(reply));
            hasAnswered = true;
        } else if (request instanceof Command.Metrics) {
            from.reply(new Reply.Json("{}"));
        }
    }
}
