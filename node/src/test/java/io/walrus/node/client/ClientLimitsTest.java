package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.BlockingClient;
import io.walrus.client.BlockingGroup;
import io.walrus.client.ClientMetrics;
import io.walrus.client.Codec;
import io.walrus.client.GroupWorker;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TopicTakerOptions;
import io.walrus.client.TopicWriter;
import io.walrus.client.TopicWriterOptions;
import io.walrus.client.TransactionOptions;
import io.walrus.client.TypedTable;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.Command;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.Verb;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The client works with each option and limit at its maximum. {@code PublishersTest} and {@code
 * TransactionPoolTest} cover what happens beyond theirs.
 */
@Tag("slow")
final class ClientLimitsTest {

    private static final int ENTRIES_MAX = Command.BATCH_ENTRIES_MAX;
    private static final int HOLD_MILLIS_MAX = GroupCommand.HOLD_MILLIS_MAX;
    private static final TakeOptions LARGEST_TAKE =
            new TakeOptions()
                    .setEntriesMax(ENTRIES_MAX)
                    .setBytesMax(FrameParser.FRAME_BYTES_MAX_CEILING)
                    .setHoldMillis(HOLD_MILLIS_MAX)
                    .setWaitMillis(60_000);

    @TempDir private static Path dir;
    private static NodeFixture node;

    @SuppressWarnings("NullAway") // The node starts before JUnit creates an instance.
    private final ConsumerFixture jobs = new ConsumerFixture(node);

    private final BlockingClient walrus = jobs.client.blocking();

    @BeforeAll
    static void startNode() {
        node = NodeFixture.start(dir);
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @AfterEach
    void closeClient() {
        jobs.close();
    }

    @Test
    void workerExtendsTheHoldsOfItsHighestConcurrency() {
        jobs.fill(Collections.nCopies(ENTRIES_MAX, "job").toArray(String[]::new));
        var errors = new LinkedBlockingQueue<String>();
        var started = new AtomicInteger();
        ClientMetrics extensions =
                new ClientMetrics() {
                    @Override
                    public void requestCompleted(
                            Verb verb, boolean isLongPoll, long nanos, @Nullable String error) {
                        if (verb == Verb.EXTEND && started.get() == ENTRIES_MAX) {
                            errors.add(Objects.requireNonNullElse(error, "none"));
                        }
                    }
                };
        var options =
                new WalrusClientOptions()
                        .setAddresses("127.0.0.1:" + node.node().clientPort())
                        .setMetrics(extensions);
        Promise<Void> finished = Promise.promise();
        GroupWorker worker =
                WalrusClient.create(jobs.vertx, options)
                        .group(jobs.topic, "workers")
                        .work(
                                new GroupWorkerOptions()
                                        .setConcurrency(ENTRIES_MAX)
                                        .setHoldMillis(3_000),
                                job -> {
                                    started.incrementAndGet();
                                    return finished.future();
                                });

        Awaitility.await().until(() -> errors.size() >= 2);
        assertThat(errors).containsOnly("none");
        finished.complete();
        await(worker.close());
        assertThat(jobs.state("taken") + jobs.state("waiting")).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void largestTakesAreSettledWithTheLongestNamesAndReasons(int partitions) {
        String topic = partitions + "t".repeat(248);
        walrus.setPartitions(topic, partitions);
        BlockingGroup group = walrus.group(topic, "g".repeat(64));
        group.create(
                new TopicGroupOptions()
                        .setDeliveriesMax(GroupCommand.DELIVERIES_MAX)
                        .setDeadLetters("letters"));
        for (int i = 0; i < 2; i++) {
            walrus.appendBatch(
                    topic + "@0", Collections.nCopies(ENTRIES_MAX, Buffer.buffer("job")));
        }
        var held = new ArrayList<TakenEntry>();
        while (held.size() < 2 * ENTRIES_MAX) {
            held.addAll(group.take(LARGEST_TAKE));
        }

        assertThat(group.extend(held, HOLD_MILLIS_MAX)).isEmpty();
        assertThat(group.giveBack(held, HOLD_MILLIS_MAX, "€".repeat(Receipt.WHY_CHARS_MAX)))
                .isEmpty();
        assertThat(group.report().waiting()).isEqualTo(held.size());
        group.acknowledge(held);
        assertThat(group.report().waiting()).isZero();
    }

    @Test
    void longestTransactionAcknowledgesTheLargestTake() {
        jobs.fill(Collections.nCopies(ENTRIES_MAX, "job").toArray(String[]::new));
        List<TakenEntry> held = await(jobs.group.take(LARGEST_TAKE));
        var options =
                new TransactionOptions()
                        .setTransactionalId("ä".repeat(256))
                        .setTimeoutMillis(3_600_000);

        await(
                jobs.client.transaction(
                        options, transaction -> transaction.acknowledge(jobs.group, held)));

        assertThat(held).hasSize(ENTRIES_MAX);
        Awaitility.await().until(() -> jobs.state("taken") == 0);
    }

    @Test
    void largestBatchesOfAWriterReachATakerAndACursorWithTheLongestName() {
        walrus.register(jobs.topic);
        TopicWriter writer =
                jobs.client.writer(
                        jobs.topic,
                        new TopicWriterOptions()
                                .setBatchEntriesMax(ENTRIES_MAX)
                                .setBatchBytesMax(FrameParser.FRAME_BYTES_MAX_CEILING)
                                .setQueueBytesMax(Integer.MAX_VALUE)
                                .setLingerMillis(Integer.MAX_VALUE));
        IntStream.range(0, ENTRIES_MAX + 1)
                .forEach(i -> writer.write(Buffer.buffer(new byte[1_000])));
        await(writer.end());

        var taker = new TopicTakerOptions().setEntriesMax(ENTRIES_MAX).setEndingAtEnd(true);
        assertThat(await(jobs.client.taker(jobs.topic, taker).collect(Collectors.counting())))
                .isEqualTo(ENTRIES_MAX + 1);
        String cursor = "c".repeat(128);
        var reader =
                new TopicReaderOptions()
                        .setCursor(cursor)
                        .setReadBytesMax(Integer.MAX_VALUE)
                        .setEndingAtEnd(true);
        await(jobs.client.reader(jobs.topic, reader).collect(Collectors.counting()));
        assertThat(walrus.cursorOffset(jobs.topic, cursor)).isEqualTo(ENTRIES_MAX + 1);
    }

    @Test
    void allPendingRequestsAreAnswered() {
        walrus.register(jobs.topic);
        int count = new WalrusClientOptions().getPendingMax();

        await(
                Future.all(
                        IntStream.range(0, count)
                                .mapToObj(i -> jobs.client.append(jobs.topic, Buffer.buffer("x")))
                                .toList()));

        assertThat(walrus.offsets(jobs.topic).end()).isEqualTo(count);
    }

    @Test
    void transactionsAndConditionsBeyondTheirLimitsWait() {
        walrus.register(jobs.topic);

        await(Future.all(IntStream.range(0, 129).mapToObj(this::appendToNewKey).toList()));
        await(
                Future.all(
                        IntStream.range(0, 257)
                                .mapToObj(
                                        i ->
                                                jobs.client.transaction(
                                                        transaction ->
                                                                transaction.append(
                                                                        jobs.topic,
                                                                        Buffer.buffer("x"))))
                                .toList()));

        var all = new TopicReaderOptions().setEndingAtEnd(true);
        Awaitility.await()
                .until(
                        () ->
                                await(
                                                jobs.client
                                                        .reader(jobs.topic, all)
                                                        .collect(Collectors.counting()))
                                        == 129 + 257);
    }

    private Future<Long> appendToNewKey(int number) {
        String key = "key " + number;
        return jobs.client.appendIfUnchanged(
                jobs.topic, Buffer.buffer(key), 0, List.of(TopicRecord.of(key, "value")));
    }

    @Test
    void tableStoresAllTheUpdatesThatMayBePending() {
        walrus.register(jobs.topic);
        Context context = jobs.vertx.getOrCreateContext();
        var started = new CompletableFuture<List<Future<@Nullable String>>>();
        context.runOnContext(
                turn ->
                        jobs.client
                                .topic(jobs.topic, Codec.string(), Codec.string())
                                .table()
                                .onComplete(
                                        table -> started.complete(updateKeys(table, 10_001)),
                                        started::completeExceptionally));
        List<Future<@Nullable String>> updates = started.join();

        updates.subList(0, 10_000).forEach(update -> assertThat(await(update)).isEqualTo("value"));
        assertThat(updates.get(10_000).cause()).hasMessageContaining("already pending");
        assertThat(walrus.offsets(jobs.topic).end()).isEqualTo(10_000);
    }

    private static List<Future<@Nullable String>> updateKeys(
            TypedTable<String, String> table, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> table.update("key " + i, none -> "value"))
                .toList();
    }

    @Test
    void historyOfAKeyMayFillItsLimit() {
        walrus.register(jobs.topic);
        TopicRecord large = TopicRecord.of("key", "v".repeat(1_000_000));
        IntStream.range(0, 67).forEach(i -> walrus.appendRecord(jobs.topic, large));

        assertThat(await(jobs.client.readKey(jobs.topic, Buffer.buffer("key"), 0)).entries().size())
                .isEqualTo(67);
    }
}
