package io.walrus.it.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.client.Codec;
import io.walrus.client.Entry;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.RecordPlace;
import io.walrus.client.RetryPolicy;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.TopicOptions;
import io.walrus.client.TopicReader;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TopicTaker;
import io.walrus.client.TopicTakerOptions;
import io.walrus.client.TopicWriter;
import io.walrus.client.TopicWriterOptions;
import io.walrus.client.Transaction;
import io.walrus.client.TransactionOptions;
import io.walrus.client.TypedTable;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientOptions;
import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import io.walrus.protocol.TopicRecord;
import io.walrus.report.GroupReport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the Java client against a real node through a {@link FaultyTransport}. The topic has one
 * partition for an even seed and two for an odd one, and its segments roll over during each test.
 */
@Tag("slow")
@Tag("seeds")
@ParameterizedClass(name = "-Dwalrus.seed={0}")
@MethodSource("seeds")
class ClientFaultsTest {

    private static final int SECONDS_MAX = 60;

    private static Vertx nodeVertx;
    private static WalrusNode node;

    private final Vertx vertx = Vertx.vertx();
    private final String topic = "t-" + UUID.randomUUID();
    private final String results = topic + "-results";
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private final int partitions;
    private final FaultyTransport transport;
    private final WalrusClient client;

    /** Prepares and checks each test, without faults. */
    private final WalrusClient direct;

    ClientFaultsTest(long seed) {
        partitions = 1 + Math.floorMod(seed, 2);
        direct = node.client();
        transport = new FaultyTransport(vertx, node.client(), seed);
        var options =
                new WalrusClientOptions()
                        .setReconnectPauseMillisMin(1)
                        .setReconnectPauseMillisMax(5);
        client = WalrusClient.over(vertx, transport, options);
        await(direct.setPartitions(topic, partitions));
        await(direct.register(results));
    }

    static LongStream seeds() {
        return Seeds.of(2);
    }

    @BeforeAll
    static void startNode(@TempDir Path dir) {
        NodeOptions options =
                NodeOptions.DEFAULTS.with(
                        draft -> {
                            draft.dataDir = dir.toString();
                            draft.clientPort = 0;
                            draft.raftPort = 0;
                            draft.segmentEntriesMax = 15;
                        });
        nodeVertx = Vertx.vertx();
        node = WalrusNode.create(nodeVertx, options);
        node.start().await();
    }

    @AfterAll
    static void stopNode() {
        await(node.stop());
        await(nodeVertx.close());
    }

    @AfterEach
    void closeApplication() {
        await(direct.delete(topic));
        await(direct.delete(results));
        await(client.close());
        await(direct.close());
        await(vertx.close());
    }

    @Test
    void producerStoresEachRecordOnceAndInOrder() {
        List<String> values = numbers(50);
        var places = new ArrayList<Future<RecordPlace>>();
        for (String value : values) {
            places.add(client.appendRecord(topic, TopicRecord.of("key", value)));
        }
        await(Future.join(places));

        List<Entry> stored = stored(topic);
        assertThat(valuesOf(stored)).isEqualTo(values);
        assertThat(stored)
                .map(Entry::place)
                .isEqualTo(places.stream().map(place -> place.result().place()).toList());
    }

    @Test
    void writerStoresEachRecordOnceAndInOrder() {
        List<String> values = numbers(50);
        TopicWriter writer = client.writer(topic, new TopicWriterOptions().setBatchEntriesMax(4));
        values.forEach(value -> writer.writeRecord(TopicRecord.of("key", value)));
        await(writer.end());

        assertThat(valuesOf(stored(topic))).isEqualTo(values);
    }

    @Test
    void takerLosesOnlyWhatItReports() {
        List<String> values = numbers(10);
        store(values);
        var lost = new CopyOnWriteArrayList<Throwable>();
        var options = new TopicTakerOptions().setEntriesMax(1).setEndingAtEnd(true);
        TopicTaker taker = client.taker(topic, options).lostReplyHandler(lost::add);

        assertThat(await(taker.collect(Collectors.toList())))
                .doesNotHaveDuplicates()
                .hasSizeGreaterThanOrEqualTo(values.size() - lost.size());
        assertThat(await(direct.get(topic))).isEmpty();
    }

    @Test
    void readerDeliversEachEntryOnceAndCommitsItsCursor() {
        var seen = new CopyOnWriteArrayList<Entry>();
        TopicReader reader =
                client.reader(topic, new TopicReaderOptions().setCursor("c").setPollMillisMax(5))
                        .exceptionHandler(failures::add)
                        .handler(seen::add);

        List<String> values = numbers(20);
        for (String value : values) {
            await(direct.appendRecord(topic, TopicRecord.of(value, value)));
            awaitUnlessFailed(() -> valuesOf(seen).contains(value));
            await(reader.commit().otherwiseEmpty());
        }
        await(RetryPolicy.REPEATABLE.retry(vertx, reader::commit));
        await(transport.deliverLateRequests());

        assertThat(failures).isEmpty();
        assertThat(valuesOf(seen)).isEqualTo(values);
        assertThat(read(topic, new TopicReaderOptions().setCursor("c"))).isEmpty();
        reader.handler(null);
    }

    @Test
    void workerHandlesAndAcknowledgesEveryEntry() {
        List<String> jobs = numbers(12);
        var seen = new CopyOnWriteArrayList<String>();
        groupWith(jobs)
                .work(
                        workerOptions(),
                        job -> Future.succeededFuture(seen.add(job.payload().toString())))
                .exceptionHandler(retried -> {});

        awaitAcknowledgements();
        assertThat(seen).hasSameElementsAs(jobs);
    }

    @Test
    void atomicWorkerStoresOneResultForEachEntry() {
        List<String> jobs = numbers(8);
        groupWith(jobs)
                .workAtomically(
                        workerOptions(), (job, changes) -> changes.append(results, job.payload()))
                .exceptionHandler(retried -> {});

        awaitAcknowledgements();
        assertThat(valuesOf(stored(results))).containsExactlyInAnyOrderElementsOf(jobs);
    }

    @Test
    void competingTablesApplyEachUpdateOnce() {
        await(direct.configure(topic, new TopicOptions().setCompacted(true)));
        List<TypedTable<String, String>> tables = List.of(openTable(), openTable());
        var updates = new ArrayList<Future<?>>();
        for (int n = 0; n < 6; n++) {
            updates.add(tables.get(n % 2).update("key", old -> old == null ? "x" : old + "x"));
        }
        await(Future.join(updates));

        assertThat(stored(topic)).hasSameSizeAs(updates);
        for (TypedTable<String, String> table : tables) {
            await(table.catchUp());
            assertThat(table.get("key")).isEqualTo("x".repeat(updates.size()));
            await(table.close());
        }
    }

    @Test
    void anonymousTransactionsTakeEffectAsReported() {
        checkTransactions(new TransactionOptions());
    }

    @Test
    void namedTransactionsTakeEffectAsReported() {
        checkTransactions(new TransactionOptions().setTransactionalId(topic));
    }

    private void checkTransactions(TransactionOptions options) {
        var committed = new ArrayList<String>();
        for (int n = 0; committed.size() < 4; n++) {
            String value = Integer.toString(n);
            boolean commits = n % 3 != 1;
            Future<?> outcome =
                    client.transaction(options, changes -> appendToBoth(changes, value, commits));
            await(outcome.otherwiseEmpty());
            if (outcome.succeeded()) {
                committed.add(value);
            } else if (commits) {
                assertThat(outcome.cause())
                        .isInstanceOfSatisfying(
                                WalrusClientException.class,
                                failure ->
                                        assertThat(failure.mayRetry())
                                                .as("may retry after %s", failure)
                                                .isTrue());
            }
            assertThat(n).as("transactions, of which %s committed", committed).isLessThan(50);
        }

        assertThat(valuesOf(stored(topic))).isEqualTo(committed);
        assertThat(valuesOf(stored(results))).isEqualTo(committed);
    }

    private Future<Void> appendToBoth(Transaction changes, String value, boolean commits) {
        var record = TopicRecord.of("key", value);
        return Future.all(changes.append(topic, record), changes.append(results, record))
                .compose(
                        stored ->
                                commits ? Future.succeededFuture() : Future.failedFuture("abort"));
    }

    private TypedTable<String, String> openTable() {
        return await(client.topic(topic, Codec.string(), Codec.string()).table());
    }

    private TopicGroup groupWith(List<String> jobs) {
        await(direct.group(topic, "g").create(new TopicGroupOptions().setDeliveriesMax(1_000)));
        store(jobs);
        return client.group(topic, "g");
    }

    private void store(List<String> values) {
        await(
                direct.appendRecords(
                        topic,
                        values.stream().map(value -> TopicRecord.of(value, value)).toList()));
    }

    /** The hold is short, because the entries in a lost reply return only when it expires. */
    private static GroupWorkerOptions workerOptions() {
        return new GroupWorkerOptions()
                .setConcurrency(3)
                .setHoldMillis(200)
                .setDelayMillis(1)
                .setDelayMillisMax(5);
    }

    private void awaitAcknowledgements() {
        awaitUnlessFailed(() -> unacknowledged(await(direct.group(topic, "g").report())) == 0);
    }

    private static long unacknowledged(GroupReport group) {
        return group.waiting() + group.delayed() + group.taken() + group.overdue();
    }

    /** Reads a topic once all late requests have arrived, and no transaction holds readers back. */
    private List<Entry> stored(String name) {
        await(transport.deliverLateRequests());
        for (int index = await(direct.partitions(name)) - 1; index >= 0; index--) {
            String partition = name + "@" + index;
            awaitUnlessFailed(() -> await(direct.partitionStatus(partition)).open().isEmpty());
        }
        return read(name, new TopicReaderOptions());
    }

    private List<Entry> read(String name, TopicReaderOptions options) {
        return await(
                direct.reader(name, options.setEndingAtEnd(true)).collect(Collectors.toList()));
    }

    private void awaitUnlessFailed(Callable<Boolean> condition) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(SECONDS_MAX))
                .pollInterval(Duration.ofMillis(5))
                .until(() -> !failures.isEmpty() || condition.call());
        assertThat(failures).isEmpty();
    }

    private static List<String> valuesOf(List<Entry> entries) {
        return entries.stream().map(entry -> entry.payload().toString()).toList();
    }

    private static List<String> numbers(int count) {
        return IntStream.range(0, count).mapToObj(Integer::toString).toList();
    }

    private static <T> T await(Future<T> future) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(SECONDS_MAX, TimeUnit.SECONDS)
                .join();
    }
}
