package io.walrus.node.routing.wait;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.CommandTransport;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordCommand.WaitAny;
import io.walrus.protocol.Reply;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One request waits in many partitions, so that a reader does not poll them. */
@Tag("slow")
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
        try (var reader = new Reader(topic, 12, isSupported)) {
            await().until(() -> !reader.waits.isEmpty());

            for (int partition = 0; partition < 12; partition++) {
                send(new Command.Put(topic + "@" + partition, Buffer.buffer("x")));
            }

            await().until(() -> reader.partitions.size() == 12);
            assertThat(reader.partitions).doesNotHaveDuplicates();
            assertThat(reader.waits.stream().anyMatch(wait -> wait.result() instanceof Reply.Json))
                    .isEqualTo(isSupported);
        }
    }

    @Test
    void readerPollsNoPartition() {
        try (var reader = new Reader("idle", 150, true)) {
            await().until(() -> reader.awaited.size() == 150);
            int readsBefore = reader.reads.get();

            for (int entries = 1; entries <= 20; entries++) {
                send(new Command.Put("idle@" + (150 - 7 * entries), Buffer.buffer("x")));
                int expected = entries;
                await().pollDelay(Duration.ZERO)
                        .pollInterval(Duration.ofMillis(5))
                        .until(() -> reader.partitions.size() == expected);
            }

            assertThat(reader.reads.get() - readsBefore).isBetween(20, 3 * 20);
        }
    }

    @Test
    void partitionThatDoesNotRespondHoldsUpNoOther() {
        try (var reader = new Reader("stuck", 12, true)) {
            await().until(() -> reader.awaited.size() == 12);
            reader.silent = "stuck@5";
            send(new Command.Put("stuck@5", Buffer.buffer("x")));
            await().until(reader.hasIgnoredARead::get);

            send(new Command.Put("stuck@6", Buffer.buffer("x")));

            await().until(() -> reader.partitions.contains(6));
        }
    }

    /** Reads a new topic through a transport that records the requests. */
    private final class Reader implements AutoCloseable {
        final List<Future<Reply>> waits = new CopyOnWriteArrayList<>();
        final List<Integer> partitions = new CopyOnWriteArrayList<>();
        final Set<Integer> awaited = ConcurrentHashMap.newKeySet();
        final AtomicInteger reads = new AtomicInteger();
        final AtomicBoolean hasIgnoredARead = new AtomicBoolean();
        volatile String silent = "";

        private final Vertx vertx = Vertx.vertx();
        private final boolean isSupported;

        Reader(String topic, int count, boolean isSupported) {
            this.isSupported = isSupported;
            send(new RecordCommand.Partitions(topic, count));
            WalrusClient.over(vertx, new Transport())
                    .reader(topic, new TopicReaderOptions().setPollMillisMax(10))
                    .handler(entry -> partitions.add(entry.partition()));
        }

        @Override
        public void close() {
            NodeFixture.await(vertx.close());
        }

        private final class Transport implements CommandTransport {
            @Override
            public Future<Reply> send(Command command) {
                if (command.verb().name().startsWith("READ")) {
                    reads.incrementAndGet();
                    if (((Command.OnTopic) command).topic().equals(silent)) {
                        hasIgnoredARead.set(true);
                        return Promise.<Reply>promise().future();
                    }
                }
                return client.send(command);
            }

            @Override
            public Future<Reply> sendApart(PinnedCommand command) {
                if (!(command.request() instanceof WaitAny any)) {
                    return node.node().client().send(command);
                }
                IntStream.range(0, any.entries().size()).map(any::partition).forEach(awaited::add);
                Future<Reply> reply =
                        isSupported
                                ? node.node().client().send(command)
                                : CommandTransport.super.sendApart(command);
                waits.add(reply);
                return reply;
            }

            @Override
            public Future<Void> close() {
                return Future.succeededFuture();
            }
        }
    }
}
