package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.CommandTransport;
import io.walrus.client.GroupWorker;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.Place;
import io.walrus.client.TableView;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.Transaction;
import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.node.operation.transaction.HeldTransaction;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.Verb;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Table views of a topic that has open transactions. */
@Tag("slow")
final class TableTransactionsTest {
    private static NodeFixture node;

    @SuppressWarnings("NullAway") // The node starts before JUnit creates an instance.
    private final ConsumerFixture app = new ConsumerFixture(node);

    private final WalrusClient client = app.client;
    private final String topic = app.topic;

    @BeforeAll
    static void startNode(@TempDir Path dir) {
        node = NodeFixture.start(dir, draft -> draft.segmentEntriesMax = 25);
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @BeforeEach
    void createTopic() {
        await(client.register(topic));
    }

    @AfterEach
    void closeApplication() {
        app.close();
    }

    @Test
    void counterIsExactWhileEveryHandlerHoldsThePartitionOpen() {
        String clicks = topic + "-clicks";
        await(client.register(clicks));
        TopicGroup group = client.group(clicks, "counter");
        await(group.create(new TopicGroupOptions().setOrderedByKey(true)));
        for (int n = 0; n < 24; n++) {
            await(client.appendRecord(clicks, TopicRecord.of("k" + n % 3, "click")));
        }
        TableView counts = await(client.table(topic));
        var open = new HeldTransaction(client).with(topic, "open");
        var handled = new AtomicInteger();

        GroupWorker worker =
                group.workAtomically(
                        new GroupWorkerOptions(),
                        (click, tx) ->
                                count(counts, String.valueOf(click.key()), tx)
                                        .onSuccess(stored -> handled.incrementAndGet()));

        Awaitility.await().until(() -> handled.get() >= 24);
        await(worker.close());
        assertThat(caughtUp(counts)).containsExactly("k0=8", "k1=8", "k2=8");
        open.abort();
    }

    private Future<?> count(TableView counts, String key, Transaction tx) {
        return tx.append(topic, Buffer.buffer("no key"))
                .compose(stored -> counts.catchUp())
                .map(current -> counts.get(key))
                .map(old -> old == null ? 1 : Integer.parseInt(old.toString()) + 1)
                .compose(count -> tx.append(topic, TopicRecord.of(key, count.toString())));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lateCommitUndoesNoLaterRecord(boolean rolls) {
        // The view then scans the topic after each hole.
        assertThat(await(client.send(new ConfigCommand(topic, Map.of("delete.retention.ms", "0")))))
                .isEqualTo(Reply.ok());
        TableView view = await(client.table(topic));
        var changes = new CopyOnWriteArrayList<String>();
        view.changeHandler(change -> changes.add(change.key() + "=" + change.value()));
        var hole = new HeldTransaction(client).with(topic, "aborted");
        var first = new HeldTransaction(client).with(topic, "a").with(topic, "deleted");
        var second = new HeldTransaction(client).with(topic, "b");
        await(client.appendRecord(topic, TopicRecord.of("a", "newer")));
        await(client.appendRecord(topic, TopicRecord.of(null).withKey(Buffer.buffer("deleted"))));
        if (rolls) {
            await(client.send(new Command.Roll(topic)));
        }

        assertThat(caughtUp(view)).containsExactly("a=newer");
        hole.abort();
        assertThat(caughtUp(view)).containsExactly("a=newer");
        await(second.commit());
        assertThat(caughtUp(view)).containsExactly("a=newer", "b=b");
        assertThat(await(client.table(topic)).asMap()).isEqualTo(view.asMap());
        await(first.commit());
        assertThat(caughtUp(view)).containsExactly("a=newer", "b=b");
        assertThat(changes).containsExactly("a=newer", "b=b");
    }

    @Test
    void pausedViewDoesNotReadAhead() {
        var reads = new AtomicInteger();
        TableView view =
                tableWith(
                                read -> {
                                    reads.incrementAndGet();
                                    return client.send(read);
                                })
                        .pause();
        new HeldTransaction(client).with(topic, "open");
        await(client.appendRecord(topic, TopicRecord.of("a", "1")));

        Future<Void> caughtUp = view.catchUp();
        Awaitility.await().until(() -> reads.get() > 2);
        assertThat(view.asMap()).isEmpty();
        view.resume();
        await(caughtUp);
        assertThat(view.asMap()).hasSize(1);
    }

    @Test
    void viewStopsAtTheOpenTransactionOnAnOlderNode() {
        await(client.appendRecord(topic, TopicRecord.of("a", "1")));
        new HeldTransaction(client).with(topic, "open");
        await(client.appendRecord(topic, TopicRecord.of("a", "2")));
        var unknown = new Reply.Err(ErrorCode.NO_COMMAND, "no such command");

        assertThat(caughtUp(tableWith(read -> Future.succeededFuture(unknown))))
                .containsExactly("a=1");
    }

    private TableView tableWith(Function<Command, Future<Reply>> readPast) {
        var transport =
                new CommandTransport() {
                    @Override
                    public Future<Reply> send(Command command) {
                        return command.verb() == Verb.TXREAD
                                ? readPast.apply(command)
                                : client.send(command);
                    }

                    @Override
                    public Future<Reply> sendApart(Command.Wait wait) {
                        return client.waitFor(
                                        wait.topic(),
                                        new Place(wait.segment(), wait.offset()),
                                        wait.waitMillis())
                                .map(found -> found ? Reply.ok() : Reply.empty());
                    }

                    @Override
                    public Future<Void> close() {
                        return Future.succeededFuture();
                    }
                };
        return await(WalrusClient.over(app.vertx, transport).table(topic));
    }

    private static List<String> caughtUp(TableView view) {
        await(view.catchUp());
        return view.asMap().entrySet().stream().map(Object::toString).sorted().toList();
    }
}
