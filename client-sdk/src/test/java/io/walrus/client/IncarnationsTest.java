package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Which requests name ids, and how many round trips that takes with new and old servers. */
class IncarnationsTest {

    private static final Reply NO_COMMAND = new Reply.Err(ErrorCode.NO_COMMAND, "no such command");
    private static final Buffer PAYLOAD = Buffer.buffer("a");

    private final Vertx vertx = Vertx.vertx();
    private final Server server = new Server();
    private final WalrusClient client = new VerbClient(vertx, server);
    private long nowNanos;

    @AfterEach
    void closeVertx() {
        await(vertx.close());
    }

    @Test
    void clientAsksForTheIdsOfAGroupOnce() {
        work();
        work();

        assertThat(server.received)
                .containsExactly("GROUP", "4 5 TAKER", "4 5 ACK", "4 5 TAKER", "4 5 ACK");
    }

    @Test
    void coordinatorThatReportsNoIdsGetsNoPrefix() {
        server.ids = "{}";

        work();
        work();

        assertThat(server.received).containsExactly("GROUP", "TAKE", "ACK", "TAKE", "ACK");
    }

    @Test
    void oldNodeIsNotOfferedThePrefixAgain() {
        server.knowsPrefix = false;

        work();
        read();

        assertThat(server.received)
                .containsExactly(
                        "GROUP",
                        "4 5 TAKER",
                        "0 0 TAKER",
                        "4 5 TAKE",
                        "TAKE",
                        "ACK",
                        "STATE",
                        "READX",
                        "READR",
                        "READ");
    }

    @Test
    void readerAsksForTheIdOnceAndFallsBackOnAnOldNode() {
        read();
        server.knowsPrefix = false;
        read();

        assertThat(server.received)
                .containsExactly(
                        "STATE",
                        "4 0 READX",
                        "STATE",
                        "4 0 READX",
                        "READX",
                        "4 0 READR",
                        "READR",
                        "4 0 READ",
                        "READ");
    }

    @Test
    void acknowledgementsOfDifferentIncarnationsNeverShareARequest() {
        TopicGroup group = client.group("t", "g");
        Promise<Reply> first = Promise.promise();
        server.ackReply = first.future();
        group.acknowledge(entry(5));
        Future<Void> rest = group.acknowledge(List.of(entry(5), entry(6), entry(5)));

        first.complete(Reply.ok());

        await(rest);
        assertThat(server.received).containsExactly("4 5 ACK", "4 5 ACK", "4 6 ACK");
    }

    @Test
    void serverIsTriedAgainAfterAnUpgrade() {
        var incarnations = new Incarnations(() -> nowNanos);
        var ids = new Incarnation(4, 5);
        var group = new GroupCommand.State("t", "g");
        Future<Reply> pinned = Future.succeededFuture(Reply.ok());
        Future<Reply> plain = Future.succeededFuture(Reply.empty());
        incarnations.remember(group, Incarnation.ANY);
        incarnations.send(ids, () -> Future.succeededFuture(NO_COMMAND), () -> plain);
        assertThat(await(incarnations.send(ids, () -> pinned, () -> plain)))
                .isEqualTo(Reply.empty());

        nowNanos += Incarnations.RECHECK_NANOS;

        assertThat(await(incarnations.send(ids, () -> pinned, () -> plain))).isEqualTo(Reply.ok());
        assertThat(incarnations.of(group)).isEmpty();
    }

    @Test
    void entryEqualsOneThatWasBuiltWithoutIds() {
        var released = new TakenEntry(Place.FIRST, 1, PAYLOAD);

        assertThat(entry(5)).isEqualTo(released).hasSameHashCodeAs(released);
    }

    private static TakenEntry entry(long groupId) {
        return new TakenEntry(Place.FIRST, 1, PAYLOAD, 4, groupId);
    }

    private void work() {
        TopicGroup group = client.group("t", "g");
        await(group.take(new TakeOptions()).compose(group::acknowledge));
    }

    private void read() {
        Promise<Void> ended = Promise.promise();
        client.reader("t", new TopicReaderOptions().setEndingAtEnd(true))
                .exceptionHandler(ended::tryFail)
                .endHandler(ended::tryComplete)
                .handler(entry -> {});
        await(ended.future());
    }

    private static final class Server implements CommandTransport {
        final List<String> received = new CopyOnWriteArrayList<>();
        String ids = "{\"topic_id\":4,\"group_id\":5}";
        boolean knowsPrefix = true;
        Future<Reply> ackReply = Future.succeededFuture(Reply.ok());

        @Override
        public Future<Reply> send(Command command) {
            if (command instanceof PinnedCommand pinned) {
                received.add(pinned.topicId() + " " + pinned.groupId() + " " + command.verb());
                if (!knowsPrefix) {
                    return Future.succeededFuture(NO_COMMAND);
                }
            } else {
                received.add(command.verb().name());
            }
            return switch (command.verb()) {
                case STATE -> Future.succeededFuture(new Reply.Json("{\"topic_id\":4}"));
                case GROUP -> Future.succeededFuture(new Reply.Json(ids));
                case TAKE ->
                        Future.succeededFuture(
                                new Reply.Entries(List.of(new Receipt(1, 0, 1).with(PAYLOAD))));
                case TAKER ->
                        Future.succeededFuture(
                                new Reply.Entries(
                                        List.of(
                                                new Receipt(1, 0, 1)
                                                        .with(Entry.plain(PAYLOAD).encode()))));
                case READX, READR ->
                        Future.succeededFuture(knowsPrefix ? Reply.empty() : NO_COMMAND);
                case ACK -> ackReply;
                default -> Future.succeededFuture(Reply.empty());
            };
        }

        @Override
        public Future<Void> close() {
            return Future.succeededFuture();
        }
    }
}
