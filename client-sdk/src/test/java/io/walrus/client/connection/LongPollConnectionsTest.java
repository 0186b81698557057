package io.walrus.client.connection;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.Entry;
import io.walrus.client.Place;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.common.NodeConnection;
import io.walrus.protocol.Command;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.Verb;
import io.walrus.scripted.ScriptedServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LongPollConnectionsTest {

    private static final int WAITING = 40;

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void closeVertx() {
        await(vertx.close());
    }

    @Test
    void readerAtTheEndSendsItsReadBeforeTheWaitIsAnswered() {
        List<Verb> verbs = new CopyOnWriteArrayList<>();
        ScriptedServer server =
                ScriptedServer.start(
                        vertx,
                        (conversation, request) -> {
                            verbs.add(((Command) request).verb());
                            if (verbs.size() == 1) {
                                conversation.reply(Reply.empty());
                            } else if (verbs.size() == 3) {
                                // Later than an ordinary request may take.
                                vertx.setTimer(
                                        3_000,
                                        due -> {
                                            conversation.reply(Reply.ok());
                                            conversation.reply(newEntry());
                                        });
                            }
                        });
        WalrusClient client =
                WalrusClient.create(
                        vertx,
                        new WalrusClientOptions()
                                .setAddresses(server.address())
                                .setRequestTimeoutMillis(2_500));
        Promise<Entry> first = Promise.promise();

        client.reader("t", new TopicReaderOptions().setTopicId(1))
                .exceptionHandler(first::tryFail)
                .handler(first::tryComplete);

        assertThat(await(first.future()).payload()).hasToString("new");
        Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> verbs.size() == 5);
        assertThat(verbs).containsExactly(Verb.READX, Verb.WAIT, Verb.READX, Verb.WAIT, Verb.READX);
        await(client.close());
    }

    @Test
    void resentRequestsShareAConnectionOfTheirOwn() {
        ScriptedServer server = ScriptedServer.answering(vertx, request -> Reply.ok());
        var options = new WalrusClientOptions().setAddresses(server.address());
        var transport = HomeConnection.open(vertx.getOrCreateContext(), options);
        var command = new Command.Register("t");

        await(
                Future.all(
                        transport.send(command),
                        transport.resend(command),
                        transport.resend(command)));

        assertThat(server.connections()).isEqualTo(2);
        await(transport.close());
        Awaitility.await().until(() -> server.openConnections() == 0);
    }

    @Test
    void readerFollowsWithRoomForOneRequestOnly() {
        var hasWaited = new AtomicBoolean();
        ScriptedServer server =
                ScriptedServer.start(
                        vertx,
                        (conversation, request) -> {
                            if (((Command) request).verb() == Verb.READX) {
                                conversation.reply(hasWaited.get() ? newEntry() : Reply.empty());
                            } else if (!hasWaited.getAndSet(true)) {
                                conversation.reply(Reply.ok());
                            }
                        });
        WalrusClient client =
                WalrusClient.create(
                        vertx,
                        new WalrusClientOptions().setAddresses(server.address()).setPendingMax(1));
        Promise<Entry> first = Promise.promise();

        client.reader("t", new TopicReaderOptions().setTopicId(1).setRetriesMax(1))
                .exceptionHandler(first::tryFail)
                .handler(first::tryComplete);

        assertThat(await(first.future()).payload()).hasToString("new");
        await(client.close());
    }

    @Test
    void connectionsOfRequestsThatWaitedAreClosedWhenFewerWait() {
        List<ScriptedServer.Conversation> waiting = new ArrayList<>();
        ScriptedServer server =
                ScriptedServer.start(
                        vertx,
                        (conversation, request) -> {
                            waiting.add(conversation);
                            if (waiting.size() >= WAITING) {
                                waiting.forEach(one -> one.reply(Reply.ok()));
                                waiting.clear();
                            }
                        });
        WalrusClient client =
                WalrusClient.create(
                        vertx, new WalrusClientOptions().setAddresses(server.address()));
        List<Future<Boolean>> waits = new ArrayList<>();
        for (int i = 0; i < WAITING; i++) {
            waits.add(client.waitFor("t", Place.FIRST, 60_000));
        }
        await(Future.all(waits));

        assertThat(server.connections()).isEqualTo(WAITING);
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .until(() -> server.openConnections() <= NodeConnection.IDLE_MAX);
        await(client.close());
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .until(() -> server.openConnections() == 0);
    }

    private static Reply newEntry() {
        Buffer record =
                new StoredRecord(
                                TopicRecord.NO_TIME,
                                StoredRecord.NO_OFFSET,
                                TopicRecord.of(Buffer.buffer("new")))
                        .encode();
        return PlacedRead.reply(
                1, 1, 0, List.of(Buffer.buffer().appendLong(0).appendBuffer(record)));
    }
}
