package io.walrus.node.segment.read;

import static io.walrus.node.NodeFixture.await;
import static io.walrus.node.operation.transaction.HeldTransaction.committed;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.ClientMetrics;
import io.walrus.client.TableView;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TopicTakerOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.bus.DurableEventBus;
import io.walrus.client.bus.DurableEventBusOptions;
import io.walrus.node.NodeFixture;
import io.walrus.node.client.ConsumerFixture;
import io.walrus.node.operation.transaction.HeldTransaction;
import io.walrus.protocol.Command;
import io.walrus.protocol.Verb;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the Java client's consumers make of markers, aborted records and open transactions. */
@Tag("slow")
class CommittedReadsTest {
    private static NodeFixture node;

    @SuppressWarnings("NullAway") // The node starts before JUnit creates an instance.
    private final ConsumerFixture app = new ConsumerFixture(node);

    private final WalrusClient client = app.client;
    private final String topic = app.topic;

    @BeforeAll
    static void startNode(@TempDir Path dir) {
        node = NodeFixture.start(dir, draft -> draft.segmentEntriesMax = 200);
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @AfterEach
    void closeApplication() {
        app.close();
    }

    @ParameterizedTest
    @CsvSource({"1, false", "1, true", "6, false", "6, true"})
    void followersGetOnlyCommittedEntriesAndWaitWithoutSpinning(int partitions, boolean rolls) {
        await(client.setPartitions(topic, partitions));
        String first = topic + "@0";
        var requests = new AtomicInteger();
        WalrusClient counted =
                WalrusClient.create(
                        app.vertx,
                        new WalrusClientOptions()
                                .setAddresses("127.0.0.1:" + node.node().clientPort())
                                .setMetrics(
                                        new ClientMetrics() {
                                            @Override
                                            public void requestCompleted(
                                                    Verb verb,
                                                    boolean isLongPoll,
                                                    long nanos,
                                                    @Nullable String error) {
                                                requests.incrementAndGet();
                                            }
                                        }));
        var read = new CopyOnWriteArrayList<String>();
        var taken = new CopyOnWriteArrayList<String>();
        var messages = new CopyOnWriteArrayList<String>();
        var missed = new AtomicLong();
        counted.reader(topic, new TopicReaderOptions().setCursor("c").setCommitMillis(0))
                .missedHandler(missed::addAndGet)
                .exceptionHandler(closed -> {})
                .handler(entry -> read.add(entry.payload().toString()));
        counted.taker(topic, new TopicTakerOptions())
                .missedHandler(missed::addAndGet)
                .exceptionHandler(closed -> {})
                .handler(payload -> taken.add(payload.toString()));
        // A worker polls the partitions of a larger topic in any case.
        await(
                DurableEventBus.create(
                                app.vertx,
                                partitions == 1 ? counted : client,
                                new DurableEventBusOptions())
                        .<Buffer>consumer(
                                topic,
                                message ->
                                        Future.succeededFuture(
                                                messages.add(String.valueOf(message.body())))));
        List<List<String>> consumers = List.of(read, taken, messages);

        await(new HeldTransaction(client).with(first, "a").commit());
        new HeldTransaction(client).with(first, "x").abort();
        var open = new HeldTransaction(client).with(first, "b");
        if (rolls) {
            await(client.send(new Command.Roll(first)));
        }
        await(client.put(first, Buffer.buffer("c")));
        Awaitility.await().until(() -> consumers.stream().allMatch(List.of("a")::equals));

        // A consumer that spins would keep pace with these round trips.
        requests.set(0);
        for (int n = 0; n < 400; n++) {
            await(client.offsets(first));
        }
        assertThat(requests).hasValueLessThan(60);
        assertThat(consumers).containsOnly(List.of("a"));

        await(open.commit());
        Awaitility.await().until(() -> consumers.stream().allMatch(List.of("a", "b", "c")::equals));
        assertThat(missed).hasValue(0);
        assertThat(app.state("missed")).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "commit, false",
        "abort, false",
        "open, false",
        "commit, true",
        "abort, true",
        "open, true"
    })
    void readsToTheEndFinishWhateverComesLast(String ending, boolean rolls) {
        app.fill();
        await(new HeldTransaction(client).with(topic, "a").commit());
        TableView running = await(client.table(topic));
        var last = new HeldTransaction(client).with(topic, "b");
        if (rolls) {
            await(client.send(new Command.Roll(topic)));
        }
        if (ending.equals("commit")) {
            await(last.commit());
        } else if (ending.equals("abort")) {
            last.abort();
        }
        List<String> expected = ending.equals("commit") ? List.of("a", "b") : List.of("a");

        assertThat(committed(client, topic)).isEqualTo(expected);
        var range = new TopicReaderOptions().setEnds(Map.of(0, await(client.end(topic))));
        assertThat(await(client.reader(topic, range).collect(Collectors.toList())))
                .hasSameSizeAs(expected);
        assertThat(
                        await(
                                client.taker(topic, new TopicTakerOptions().setEndingAtEnd(true))
                                        .collect(Collectors.toList())))
                .map(Buffer::toString)
                .isEqualTo(expected);
        assertThat(await(client.table(topic)).asMap()).hasSameSizeAs(expected);
        // The end of the reader's 20-second wait must not be what completes this.
        await(running.catchUp().timeout(15, TimeUnit.SECONDS));
        assertThat(running.asMap()).hasSameSizeAs(expected);
    }

    @Test
    void cursorOfAReaderPassesTrailingMarkers() {
        app.fill();
        await(new HeldTransaction(client).with(topic, "a").commit());
        var options = new TopicReaderOptions().setCursor("c").setEndingAtEnd(true);
        assertThat(await(client.reader(topic, options).collect(Collectors.toList()))).hasSize(1);
        assertThat(await(client.cursorOffset(topic, "c"))).isEqualTo(2);

        new HeldTransaction(client).with(topic, "x").abort();
        assertThat(await(client.reader(topic, options).collect(Collectors.toList()))).isEmpty();
        assertThat(await(client.cursorOffset(topic, "c"))).isEqualTo(4);
    }

    @Test
    void groupRedeliversAroundHolesAndReportsNothingWaitingWhenDrained() {
        app.fill();
        for (String value : List.of("a", "b")) {
            await(new HeldTransaction(client).with(topic, value).commit());
            new HeldTransaction(client).with(topic, "x").abort();
        }
        await(app.group.giveBack(await(app.group.take(new TakeOptions().setEntriesMax(2))), 0, ""));
        List<TakenEntry> again = await(app.group.take(new TakeOptions().setEntriesMax(2)));
        assertThat(again).map(entry -> entry.payload().toString()).containsExactly("a", "b");
        await(app.group.acknowledge(again));

        assertThat(List.of("waiting", "oldest_millis", "missed")).map(app::state).containsOnly(0L);
    }
}
