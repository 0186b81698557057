package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.Verb;
import io.walrus.scripted.ScriptedLog;
import io.walrus.scripted.ScriptedServer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Appends under an id that the caller keeps. */
class AppendOnceTest {
    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() {
        await(vertx.close());
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void anotherClientRepeatsAppendsWithoutStoringThemTwice(long seed) {
        var log = new FaultyLog(seed, 4, 12);
        ScriptedServer server = ScriptedServer.start(vertx, log::play);
        WalrusClient first = client(server);
        var ids = new ArrayList<>(List.of(AppendId.first(1, 1)));
        var values = new ArrayList<String>();
        for (int i = 0; i < 30; i++) {
            values.add("" + i);
            ids.add(ids.get(i).next(1, await(append(first, ids.get(i), "" + i))));
        }

        WalrusClient second = client(server);
        for (int i = 0; i < 30; i++) {
            var fromTheStart = new AppendId(1, ids.get(i).producer(), i, 1);
            assertThat(log.at(await(append(second, fromTheStart, "" + i)))).isEqualTo("" + i);
        }
        assertThat(log.entries()).isEqualTo(values);
    }

    @Test
    void recreatedTopicGetsNothing() {

        ScriptedServer server =
                ScriptedServer.answering(
                        vertx, request -> new Reply.Json("{\"topic_id\":2,\"current_segment\":1}"));

        assertThatThrownBy(() -> await(append(client(server), AppendId.first(1, 1), "a")))
                .hasMessageContaining("NO_TOPIC");
        assertThat(server.received()).allMatch(request -> ((Command) request).entries().isEmpty());
    }

    @Test
    void topicThatHasGainedPartitionsRefusesItsPlainName() {
        ScriptedServer server =
                ScriptedServer.answering(
                        vertx,
                        request ->
                                new Reply.Json(
                                        "{\"topic_id\":1,\"current_segment\":1,\"partitions\":2}"));

        assertThatThrownBy(() -> await(append(client(server), AppendId.first(1, 1), "a")))
                .hasMessageContaining("BAD_REQUEST");
    }

    @Test
    void serverWithoutNumberedAppendsIsNotSentPlainOnes() {
        var log = new ScriptedLog().with("t");
        ScriptedServer server =
                ScriptedServer.answering(
                        vertx,
                        request ->
                                request instanceof Command.AppendNumbered
                                        ? new Reply.Err(ErrorCode.NO_COMMAND, "no such command")
                                        : log.apply(request));

        assertThatThrownBy(() -> await(append(client(server), AppendId.first(0, 1), "a")))
                .hasMessageContaining("NO_COMMAND");
        assertThat(log.entries("t")).isEmpty();
    }

    @Test
    void serverWithoutConditionalAppendsIsSentNoOtherAppend() {
        ScriptedServer server =
                ScriptedServer.answering(
                        vertx,
                        request ->
                                request instanceof Command.State
                                        ? new Reply.Json("{\"topic_id\":1,\"current_segment\":1}")
                                        : new Reply.Err(ErrorCode.NO_COMMAND, "no such command"));
        List<TopicRecord> plain = List.of(TopicRecord.of(Buffer.buffer("a")));

        assertThatThrownBy(() -> await(client(server).appendIfAt("t", 0, plain)))
                .hasMessageContainingAll("UNSUPPORTED", "conditional appends", "upgrade");
        assertThat(server.received())
                .map(request -> ((Command) request).verb())
                .filteredOn(verb -> verb.group() == Verb.Group.APPEND)
                .containsExactly(Verb.APPENDIF);
    }

    private static Future<Place> append(WalrusClient client, AppendId id, String value) {
        return client.appendOnce("t", id, List.of(TopicRecord.of(Buffer.buffer(value))));
    }

    private WalrusClient client(ScriptedServer server) {
        return WalrusClient.create(
                vertx,
                new WalrusClientOptions()
                        .setAddresses(server.address())
                        .setReconnectPauseMillisMin(1)
                        .setReconnectPauseMillisMax(1));
    }
}
