package io.walrus.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.CommandTransport;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.WalrusClient;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordCommand.WaitAny;
import io.walrus.protocol.Reply;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One request waits in many partitions, so that a reader does not poll them. */
class WaitAnyTest {

    @SuppressWarnings("NullAway.Init")
    private static NodeFixture node;

    private final WalrusClient client = node.node().client();

    @BeforeAll
    static void startNode(@TempDir Path dir) {
        node = NodeFixture.start(dir);
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    private Reply send(Command command) {
        return NodeFixture.await(client.send(command));
    }

    @Test
    void reportsThePartitionsThatHaveEntries() {
        send(new RecordCommand.Partitions("some", 3));
        List<Buffer> places = List.of(WaitAny.place(0, 1, 0), WaitAny.place(2, 1, 0));
        send(new Command.Put("some@1", Buffer.buffer("not awaited")));
        assertThat(send(new WaitAny("some", 1, places))).isEqualTo(new Reply.Json("[]"));

        send(new Command.Put("some@2", Buffer.buffer("x")));

        assertThat(send(new WaitAny("some", 60_000, places))).isEqualTo(new Reply.Json("[2]"));
    }

    @Test
    void refusesWhatItCannotWaitFor() {
        send(new RecordCommand.Partitions("two", 2));
        List<Buffer> third = List.of(WaitAny.place(2, 1, 0));

        assertThat(((Reply.Err) send(new WaitAny("two", 0, third))).code())
                .isEqualTo(ErrorCode.NO_TOPIC);
        assertThat(((Reply.Err) send(new WaitAny("two@1", 0, third))).message())
                .contains("use WAIT");
        assertThatThrownBy(() -> new WaitAny("two", 0, List.of(Buffer.buffer("short"))))
                .hasMessageContaining("16 bytes, got 5");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void readerGetsTheEntriesOfIdlePartitions(boolean isSupported) {
        String topic = "wide-" + isSupported;
        send(new RecordCommand.Partitions(topic, 12));
        var waits = new CopyOnWriteArrayList<Future<Reply>>();
        var partitions = new CopyOnWriteArrayList<Integer>();
        var transport =
                new CommandTransport() {
                    @Override
                    public Future<Reply> send(Command command) {
                        return client.send(command);
                    }

                    @Override
                    public Future<Reply> sendApart(PinnedCommand command) {
                        boolean isShared = command.request() instanceof WaitAny;
                        Future<Reply> reply =
                                isShared && !isSupported
                                        ? CommandTransport.super.sendApart(command)
                                        : node.node().client().send(command);
                        if (isShared) {
                            waits.add(reply);
                        }
                        return reply;
                    }

                    @Override
                    public Future<Void> close() {
                        return Future.succeededFuture();
                    }
                };
        Vertx vertx = Vertx.vertx();
        try {
            WalrusClient.over(vertx, transport)
                    .reader(topic, new TopicReaderOptions().setPollMillisMax(10))
                    .handler(entry -> partitions.add(entry.partition()));
            await().until(() -> !waits.isEmpty());

            for (int partition = 0; partition < 12; partition++) {
                send(new Command.Put(topic + "@" + partition, Buffer.buffer("x")));
            }

            await().until(() -> partitions.size() == 12);
            assertThat(partitions).doesNotHaveDuplicates();
            assertThat(waits.stream().anyMatch(wait -> wait.result() instanceof Reply.Json))
                    .isEqualTo(isSupported);
        } finally {
            NodeFixture.await(vertx.close());
        }
    }
}
