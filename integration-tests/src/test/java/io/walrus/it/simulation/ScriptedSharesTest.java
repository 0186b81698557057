package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.task.Requester;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandParser;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A user's share of each limit is the same through every node, and after a power cut. */
final class ScriptedSharesTest {

    private final Timeline time = new Timeline(1, Optional.empty());
    private int turn;

    @Test
    void cursorsAndTransactionalIdsKeepTheirUsers() {
        Script.run(
                time,
                3,
                script -> {
                    script.cluster.levels.upgrade(FeatureLevel.NEWEST);
                    time.runFor(1_000);
                    for (int i = 0; i < 900; i++) {
                        assertThat(ask(script, "stats", "COMMIT orders c%d 1 0".formatted(i)))
                                .isEqualTo(Reply.ok());
                    }
                    List<String> ids =
                            IntStream.range(0, 5_000)
                                    .mapToObj(i -> "id" + i)
                                    .filter(id -> CoordinatorTopic.indexOf(id) == 0)
                                    .toList();
                    ids.subList(0, 900)
                            .forEach(
                                    id ->
                                            assertThat(begin(script, "stats", id, "c0"))
                                                    .isEqualTo(Reply.ok()));

                    script.cluster.machines.forEach(Machine::cutPower);
                    script.cluster.machines.forEach(Machine::start);
                    time.runFor(20_000);

                    for (int node = 0; node < 3; node++) {
                        assertRefused(
                                ErrorCode.AT_LIMIT, ask(script, "stats", "COMMIT orders more 1 0"));
                        assertRefused(
                                ErrorCode.AT_LIMIT, begin(script, "stats", ids.get(900), "c0"));
                        assertThat(begin(script, "shop", ids.get(901 + node), "own" + node))
                                .isEqualTo(Reply.ok());
                    }
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"WAIT orders 1 0 500", "TAKE orders workers 1 999 1000 500"})
    void waitingRequestsCountUntilTheyAreAnswered(String request) {
        Script.run(
                time,
                1,
                script -> {
                    ask(script, "stats", "GROUPSET orders workers 1 0 0 dead");
                    for (int i = 0; i < 18_000; i++) {
                        send(script, "stats", request, reply -> {});
                    }

                    assertRefused(ErrorCode.BUSY, ask(script, "stats", request));
                    assertThat(ask(script, "shop", request)).isEqualTo(Reply.empty());
                    time.runFor(1_000);
                    assertThat(ask(script, "stats", request)).isEqualTo(Reply.empty());
                });
    }

    private Reply begin(Script script, String user, String id, String cursor) {
        var producer =
                new JsonObject(
                        ((Reply.Json) ask(script, user, "TXINIT " + id + " 3600000")).text());
        return ask(
                script,
                user,
                "TXCURSOR orders %s 1 0 %s %d %d"
                        .formatted(
                                cursor,
                                id,
                                producer.getLong("producer"),
                                producer.getLong("epoch")));
    }

    private Reply ask(Script script, String user, String request) {
        var reply = new CompletableFuture<Reply>();
        send(script, user, request, reply::complete);
        assertThat(time.runUntil(reply::isDone, 30_000)).isTrue();
        return reply.join();
    }

    /** Uses the nodes in turn. */
    private void send(Script script, String user, String request, Consumer<Reply> answer) {
        List<Node> nodes = script.cluster.serving();
        var command =
                (Command) new CommandParser().parse(Buffer.buffer(request), 0, request.length());
        nodes.get(turn++ % nodes.size())
                .plane()
                .verbs()
                .answer(command, false, Requester.chargedTo(user), answer);
    }

    private static void assertRefused(ErrorCode code, Reply reply) {
        assertThat(reply)
                .isInstanceOfSatisfying(
                        Reply.Err.class, err -> assertThat(err.code()).isEqualTo(code));
    }
}
