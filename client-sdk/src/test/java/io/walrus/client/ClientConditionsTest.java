package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordCommand.AppendIf;
import io.walrus.protocol.RecordCommand.AppendIfUnchanged;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.scripted.ScriptedServer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How the client sends conditional appends. */
final class ClientConditionsTest {

    private static final TopicRecord RECORD = TopicRecord.of("key", "value");
    private static final Reply STATE = new Reply.Json("{\"topic_id\":1,\"current_segment\":1}");

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() {
        await(vertx.close());
    }

    @Test
    void conditionalAppendSharesItsRequestWithNoOther() {
        List<Buffer> one = List.of(RecordFormat.encode(RECORD));
        PendingAppend ordinary = pending(new RecordCommand.Append("t", 0, 0, 0, one));
        PendingAppend conditional = pending(new AppendIf("t", 0, 0, 0, 5, one));

        assertThat(ordinary.canJoin(ordinary)).isTrue();
        assertThat(ordinary.canJoin(conditional)).isFalse();
        assertThat(conditional.canJoin(ordinary)).isFalse();
    }

    /** A segment keeps refusing the numbers of an append that was once beyond its end. */
    @ParameterizedTest
    @CsvSource({"6, 1", "4, 2"})
    void numbersAreReusedOnlyIfTheOffsetHasBeenPassed(long end, int distinctNumbers) {
        var refusal = new Reply.Err(ErrorCode.WRONG_OFFSET, AppendIf.refusal("t", 5, end));
        ScriptedServer server =
                ScriptedServer.answering(
                        vertx, request -> request instanceof AppendIf ? refusal : STATE);
        WalrusClient client =
                WalrusClient.create(
                        vertx, new WalrusClientOptions().setAddresses(server.address()));

        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> await(client.appendIfAt("t", 5, List.of(RECORD))))
                    .isInstanceOf(OffsetConflictException.class);
        }

        assertThat(
                        server.received().stream()
                                .filter(AppendIf.class::isInstance)
                                .map(AppendIf.class::cast)
                                .map(sent -> List.of(sent.producer(), sent.sequence()))
                                .distinct())
                .hasSize(distinctNumbers);
    }

    @Test
    void appendsToDifferentKeysOverlapAndReuseTheirProducers() {
        var producers = new CopyOnWriteArrayList<Long>();
        var held = new ArrayList<Runnable>();
        ScriptedServer server =
                ScriptedServer.start(
                        vertx,
                        (conversation, request) -> {
                            if (request instanceof AppendIfUnchanged append) {
                                producers.add(append.producer());
                                held.add(() -> conversation.reply(new Reply.Place(1, 0)));
                            } else {
                                held.add(() -> conversation.reply(STATE));
                            }
                            if (producers.size() % 32 == 0) {
                                held.forEach(Runnable::run);
                                held.clear();
                            }
                        });
        WalrusClient client = clientOf(server);
        for (int round = 0; round < 2; round++) {
            // One turn of the client's event loop makes all calls, so no lookup waits behind an
            // append.
            await(
                    vertx.timer(1)
                            .compose(
                                    turn ->
                                            Future.all(
                                                    IntStream.range(0, 32)
                                                            .mapToObj(
                                                                    key ->
                                                                            appendTo(
                                                                                    client,
                                                                                    "key-" + key))
                                                            .toList())));
        }
        assertThat(producers.stream().distinct()).hasSize(32);
    }

    @Test
    void appendThatIsFoundInAnEarlierSegmentReturnsItsTopicOffset() {
        var segment = new AtomicInteger(1);
        ScriptedServer server =
                ScriptedServer.answering(
                        vertx,
                        request ->
                                switch (((Command) request).verb()) {
                                    case APPENDK ->
                                            new Reply.Err(
                                                    ErrorCode.UNKNOWN, "the leader has failed");
                                    case FIND -> new Reply.Place(2, 3);
                                    case OFFSETOF -> new Reply.Json("{\"offset\":103}");
                                    case STATE ->
                                            new Reply.Json(
                                                    "{\"current_segment\":"
                                                            + segment.incrementAndGet()
                                                            + "}");
                                    default -> STATE;
                                });
        assertThat(await(appendTo(clientOf(server), "key"))).isEqualTo(104);
    }

    @Test
    void conditionOnAKeyNeedsThatKeyAndANewNode() {
        var unknown = new Reply.Err(ErrorCode.NO_COMMAND, "no such command");
        WalrusClient client =
                clientOf(
                        ScriptedServer.answering(
                                vertx,
                                request -> request instanceof AppendIfUnchanged ? unknown : STATE));
        assertThatThrownBy(() -> await(appendTo(client, "key")))
                .hasMessageContainingAll("UNSUPPORTED", "upgrade every node");
        assertThatThrownBy(
                        () ->
                                client.appendIfUnchanged(
                                        "t", Buffer.buffer("other"), 0, List.of(RECORD)))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void readOfAKeyDoesNotQueueBehindAConditionalAppend() {
        Promise<Integer> appendedOn = Promise.promise();
        Promise<Integer> readOn = Promise.promise();
        WalrusClient client =
                clientOf(
                        ScriptedServer.start(
                                vertx,
                                (conversation, request) -> {
                                    if (request instanceof AppendIfUnchanged) {
                                        appendedOn.tryComplete(conversation.number());
                                    } else if (request instanceof RecordCommand.ReadKey) {
                                        readOn.tryComplete(conversation.number());
                                    } else {
                                        conversation.reply(STATE);
                                    }
                                }));
        appendTo(client, "key");
        int connection = await(appendedOn.future());
        client.readKey("t", Buffer.buffer("other"), 0);
        assertThat(await(readOn.future())).isNotEqualTo(connection);
    }

    private WalrusClient clientOf(ScriptedServer server) {
        return WalrusClient.create(vertx, new WalrusClientOptions().setAddresses(server.address()));
    }

    private static Future<Long> appendTo(WalrusClient client, String key) {
        return client.appendIfUnchanged(
                "t", Buffer.buffer(key), 0, List.of(TopicRecord.of(Buffer.buffer("value"))));
    }

    private PendingAppend pending(Command.OnTopic append) {
        return new PendingAppend(append, 1, 0, 1, vertx.getOrCreateContext());
    }
}
