package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.Entry;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.KeyedEntry;
import io.walrus.client.Place;
import io.walrus.client.RecordEntry;
import io.walrus.client.RecordPlace;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.TopicReader;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TopicTakerOptions;
import io.walrus.client.TopicWriter;
import io.walrus.client.WalrusClient;
import io.walrus.client.bus.DurableDeliveryOptions;
import io.walrus.client.bus.DurableEventBus;
import io.walrus.client.bus.DurableEventBusOptions;
import io.walrus.client.bus.DurableMessage;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.Partitioner;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.TopicRecord;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The Java client on topics with several partitions. */
@Tag("slow")
class ClientPartitionsTest {

    private static NodeFixture node;

    @SuppressWarnings("NullAway") // The node starts before JUnit creates an instance.
    private final ConsumerFixture app = new ConsumerFixture(node);

    private final WalrusClient client = app.client;
    private final String topic = app.topic;

    @BeforeAll
    static void startNode(@TempDir Path dir) {
        node = NodeFixture.start(dir, draft -> draft.kafkaPort = 0);
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @AfterEach
    void closeApplication() {
        app.close();
    }

    @Test
    void groupMovesInOnePartitionAndCursorIsDeletedInAll() {
        await(client.setPartitions(topic, 2));
        for (String partition : List.of(topic + "@0", topic + "@1")) {
            await(client.put(partition, Buffer.buffer(partition)));
            await(client.commit(partition, "typo", Place.FIRST));
        }
        await(client.group(topic, "g").create(new TopicGroupOptions()));

        await(client.group(topic + "@0", "g").moveTo(new Place(1, 1)));
        await(client.deleteCursor(topic, "typo"));

        assertThat(await(client.group(topic, "g").state()).getLong("waiting")).isEqualTo(1);
        assertThat(await(client.cursors(topic + "@0"))).isEmpty();
        assertThat(await(client.cursors(topic + "@1"))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void firstAppendsOfAClientAreRoutedByKeyInOrder(boolean isInProcess) {
        await(app.connect().setPartitions(topic, 5));
        WalrusClient sender = isInProcess ? node.node().client() : client;
        var sent = new ArrayList<Future<?>>();
        for (int i = 0; i < 300; i++) {
            sent.add(
                    i % 3 == 0
                            ? sender.put(
                                    topic, new KeyedEntry(key(i), Buffer.buffer("" + i)).write())
                            : sender.appendRecord(topic, record(i)));
        }
        await(Future.all(sent));

        List<Entry> entries = readAll(topic, new TopicReaderOptions());

        assertThat(entries)
                .hasSize(300)
                .allMatch(
                        entry ->
                                entry.partition()
                                        == Partitioner.ofKey(
                                                Objects.requireNonNull(
                                                        KeyedEntry.keyOf(entry.record())),
                                                5));
        entries.stream()
                .collect(Collectors.groupingBy(Entry::partition))
                .values()
                .forEach(some -> assertThat(numbers(some)).isSorted());
    }

    @Test
    void closingWaitsForAppendsThatHaveToBeRouted() {
        await(client.setPartitions(topic, 3));
        WalrusClient fresh = app.connect();

        Future<RecordPlace> stored = fresh.appendRecord(topic, record(1));
        await(fresh.close());

        assertThat(await(stored).partition().index())
                .isEqualTo(Partitioner.ofKey(Buffer.buffer(key(1)), 3));
    }

    @Test
    void batchReportsThePlaceOfEachRecord() {
        await(client.setPartitions(topic, 3));

        List<RecordPlace> places = append(0, 20);

        for (int i = 0; i < 20; i++) {
            RecordPlace at = places.get(i);
            assertThat(
                            await(client.readRecords(at.partition().name(), at.place(), 1))
                                    .entries()
                                    .get(0)
                                    .record())
                    .isEqualTo(record(i));
        }
    }

    @Test
    void writerSpreadsEntriesWithoutKeys() {
        await(app.connect().setPartitions(topic, 3));
        TopicWriter writer = client.writer(topic);

        IntStream.range(0, 60).forEach(i -> writer.write(Buffer.buffer(new byte[8_000])));
        await(writer.end());

        assertThat(readAll(topic, new TopicReaderOptions()))
                .hasSize(60)
                .extracting(Entry::partition)
                .containsOnly(0, 1, 2);
    }

    @Test
    void methodsWithOnePlaceNeedAPartition() {
        await(client.setPartitions(topic, 2));
        Buffer payload = Buffer.buffer("x");

        Stream.<Future<?>>of(
                        client.append(topic, payload),
                        client.appendBatch(topic, List.of(payload)),
                        client.read(topic, Place.FIRST, 1),
                        client.fetch(topic, 1, 0),
                        client.end(topic),
                        client.cursor(topic, "c"),
                        client.offsets(topic),
                        client.trim(topic, 0),
                        client.reader(topic, new TopicReaderOptions().setStart(new Place(1, 1)))
                                .collect(Collectors.toList()),
                        client.reader(topic, new TopicReaderOptions().setStartOffset(0))
                                .collect(Collectors.toList()))
                .forEach(
                        call ->
                                assertThatThrownBy(() -> await(call))
                                        .hasMessageContainingAll("PARTITIONED", topic + "@"));
        assertThat(await(client.append(topic + "@1", payload))).isEqualTo(Place.FIRST);
        assertThat(readAll(topic + "@1", new TopicReaderOptions()))
                .extracting(Entry::partition)
                .containsExactly(1);
        assertThat(readAll(topic + "@0", new TopicReaderOptions())).isEmpty();
    }

    @Test
    void partitionsTakeTurnsAndResumeAtTheirCursors() {
        await(client.setPartitions(topic, 2));
        append(0, 100);
        TopicReaderOptions options = new TopicReaderOptions().setCursor("audit").setReadBytesMax(1);

        List<Entry> first = readAll(topic, options);
        append(100, 120);

        assertThat(first).hasSize(100);
        assertThat(first.subList(0, 30)).extracting(Entry::partition).containsOnly(0, 1);
        assertThat(numbers(readAll(topic, options)))
                .containsExactlyInAnyOrderElementsOf(range(100, 120));
    }

    @Test
    void readerStartsEachPartitionAtItsOwnPlaceOrAtItsEnd() {
        await(client.setPartitions(topic, 2));
        Stream.of("@0", "@0", "@1", "@1")
                .forEach(at -> await(client.put(topic + at, Buffer.buffer("x"))));

        assertThat(readAll(topic, new TopicReaderOptions().setStarts(Map.of(1, new Place(1, 1)))))
                .extracting(entry -> entry.partition() + ":" + entry.topicOffset())
                .containsExactlyInAnyOrder("0:0", "0:1", "1:1");
        assertThat(readAll(topic, new TopicReaderOptions().setStartAtEnd())).isEmpty();
    }

    @Test
    void pausedReaderStopsReading() {
        await(client.setPartitions(topic, 2));
        append(0, 100);
        var reads = new AtomicInteger();
        WalrusClient counting =
                app.intercepted(
                        command -> {
                            reads.addAndGet(command instanceof PlacedRead ? 1 : 0);
                            return null;
                        });
        List<Entry> received = new CopyOnWriteArrayList<>();

        counting.reader(topic, new TopicReaderOptions().setReadBytesMax(1))
                .pause()
                .handler(received::add)
                .fetch(3);
        Awaitility.await().until(() -> received.size() == 3);
        readAll(topic, new TopicReaderOptions().setReadBytesMax(1));

        assertThat(received).hasSize(3);
        assertThat(reads).hasValueLessThanOrEqualTo(6);
    }

    @Test
    void runningConsumersFollowATopicThatGrowsTwice() {
        app.fill();
        List<Entry> read = new CopyOnWriteArrayList<>();
        List<TakenEntry> handled = new CopyOnWriteArrayList<>();
        List<Throwable> failures = new CopyOnWriteArrayList<>();
        TopicReader reader =
                app.connect()
                        .reader(topic, new TopicReaderOptions().setCursor("audit"))
                        .exceptionHandler(failures::add)
                        .handler(read::add);
        app.connect()
                .group(topic, "workers")
                .work(new GroupWorkerOptions(), entry -> Future.succeededFuture(handled.add(entry)))
                .exceptionHandler(failures::add);

        int sent = 0;
        for (int partitions : new int[] {1, 2, 7}) {
            await(client.setPartitions(topic, partitions));
            append(sent, sent + 40);
            int expected = sent += 40;
            Awaitility.await()
                    .until(
                            () ->
                                    !failures.isEmpty()
                                            || (read.size() >= expected
                                                    && handled.size() >= expected));
        }
        await(reader.commit());

        assertThat(failures).isEmpty();
        assertThat(numbers(read)).containsExactlyInAnyOrderElementsOf(range(0, 120));
        assertThat(numbers(handled)).containsExactlyInAnyOrderElementsOf(range(0, 120));
        assertThat(readAll(topic, new TopicReaderOptions().setCursor("audit"))).isEmpty();
        Awaitility.await().until(() -> app.state("taken") + app.state("waiting") == 0);
    }

    @Test
    void entriesAreSettledInTheirOwnPartition() {
        app.fill("before");
        List<TakenEntry> taken = new ArrayList<>(await(app.group.take(new TakeOptions())));
        await(app.connect().setPartitions(topic, 3));
        Stream.of("@1", "@2").forEach(at -> await(client.put(topic + at, Buffer.buffer(at))));

        await(app.group.acknowledge(taken.remove(0)));
        taken.addAll(await(app.group.take(new TakeOptions())));
        taken.addAll(await(app.group.take(new TakeOptions())));
        taken.sort(Comparator.comparingInt(TakenEntry::partition));
        assertThat(await(app.group.extend(taken, 60_000))).isEmpty();
        await(app.group.acknowledge(taken.get(0)));

        assertThat(await(app.group.giveBack(taken, 0, ""))).containsExactly(taken.get(0));
        assertThat(app.takeAvailable()).containsExactly("@2");
        assertThat(app.takeAvailable()).isEmpty();
        assertThatThrownBy(
                        () ->
                                await(
                                        app.group.acknowledge(
                                                new TakenEntry(Place.FIRST, 1, Buffer.buffer()))))
                .hasMessageContaining("PARTITIONED");
    }

    @Test
    void groupCanStartAtTheEndOfEveryPartition() {
        await(client.setPartitions(topic, 3));
        append(0, 20);

        await(app.group.create(new TopicGroupOptions().setStartAtEnd()));
        append(20, 21);

        assertThat(app.takeAvailable()).containsExactly("20");
        assertThat(app.takeAvailable()).isEmpty();
    }

    @Test
    void takerDrainsAllPartitions() {
        await(client.setPartitions(topic, 3));
        append(0, 30);

        assertThat(
                        await(
                                client.taker(topic, new TopicTakerOptions().setEndingAtEnd(true))
                                        .collect(Collectors.toList())))
                .extracting(payload -> Integer.valueOf(payload.toString()))
                .containsExactlyInAnyOrderElementsOf(range(0, 30));
    }

    @Test
    void recreatedTopicMayHaveFewerPartitions() {
        await(client.setPartitions(topic, 50));
        WalrusClient other = app.connect();
        await(other.delete(topic));
        await(other.register(topic));

        await(
                client.appendRecord(topic, record(1))
                        .recover(stale -> client.appendRecord(topic, record(1))));

        assertThat(numbers(readAll(topic, new TopicReaderOptions()))).containsExactly(1);
    }

    @Test
    void busAddressKeepsEachKeyInOnePartition() {
        DurableEventBus bus =
                DurableEventBus.create(
                        app.vertx, client, new DurableEventBusOptions().setPartitions(4));
        List<DurableMessage<Integer>> received = new CopyOnWriteArrayList<>();
        await(
                bus.<Integer>consumer(
                        topic, message -> Future.succeededFuture(received.add(message))));

        await(
                Future.all(
                        range(0, 40).stream()
                                .map(
                                        i ->
                                                bus.send(
                                                        topic,
                                                        i,
                                                        new DurableDeliveryOptions()
                                                                .setKey(key(i))))
                                .toList()));

        Awaitility.await().until(() -> received.size() == 40);
        assertThat(received)
                .allMatch(
                        message ->
                                message.partition()
                                        == Partitioner.ofKey(
                                                Buffer.buffer(key(message.body())), 4));
    }

    /** The bus writes either form, so one sender may switch between them at any message. */
    @Test
    void recordKeyAndEnvelopeKeyShareTheirPartitionAndKeepTheirOrder() {
        await(client.setPartitions(topic, 4));
        var sent = new ArrayList<Future<?>>();
        for (int number : range(0, 120)) {
            Buffer value =
                    new KeyedEntry("schlüssel-" + number % 5, Buffer.buffer("" + number)).write();
            sent.add(
                    number % 2 == 0
                            ? client.put(topic, value)
                            : client.appendRecord(
                                    topic,
                                    TopicRecord.of(value)
                                            .withKey(Buffer.buffer("schlüssel-" + number % 5))));
        }
        await(Future.all(sent));

        List<Entry> entries = readAll(topic, new TopicReaderOptions());
        for (int first : range(0, 5)) {
            String key = "schlüssel-" + first;
            assertThat(entries)
                    .filteredOn(
                            one -> KeyedEntry.read(one.payload()).orElseThrow().key().equals(key))
                    .allMatch(one -> one.partition() == Partitioner.ofKey(Buffer.buffer(key), 4))
                    .map(one -> KeyedEntry.read(one.payload()).orElseThrow().payload().toString())
                    .isEqualTo(range(0, 24).stream().map(i -> "" + (first + 5 * i)).toList());
        }
    }

    @Test
    void kafkaRecordArrivesOnTheBusInThePartitionOfItsKey() throws Exception {
        DurableEventBus bus =
                DurableEventBus.create(
                        app.vertx, client, new DurableEventBusOptions().setPartitions(7));
        List<DurableMessage<Buffer>> received = new CopyOnWriteArrayList<>();
        await(
                bus.<Buffer>consumer(
                        topic, message -> Future.succeededFuture(received.add(message))));
        var record = new ProducerRecord<>(topic, "order-17", "two eggs");
        record.headers().add("tenant", Buffer.buffer("north").getBytes());

        try (var producer =
                new KafkaProducer<>(
                        Map.<String, Object>of(
                                "bootstrap.servers", node.node().kafkaBootstrapServers()),
                        new StringSerializer(),
                        new StringSerializer())) {
            producer.send(record).get();
        }

        Awaitility.await().until(() -> !received.isEmpty());
        DurableMessage<Buffer> message = received.get(0);
        assertThat(message.body()).hasToString("two eggs");
        assertThat(message.headers().get(DurableEventBus.KEY)).isEqualTo("order-17");
        assertThat(message.headers().get("tenant")).isEqualTo("north");
        assertThat(message.partition())
                .isEqualTo(
                        await(client.appendRecord(topic, TopicRecord.of("order-17", "more")))
                                .partition()
                                .index());
    }

    private List<RecordPlace> append(int from, int to) {
        return await(
                client.appendRecords(
                        topic,
                        range(from, to).stream().map(ClientPartitionsTest::record).toList()));
    }

    private List<Entry> readAll(String name, TopicReaderOptions options) {
        return await(
                client.reader(name, options.setEndingAtEnd(true)).collect(Collectors.toList()));
    }

    private static TopicRecord record(int number) {
        return TopicRecord.of(key(number), "" + number);
    }

    private static String key(int number) {
        return "key-" + number % 20;
    }

    private static List<Integer> range(int from, int to) {
        return IntStream.range(from, to).boxed().toList();
    }

    private static List<Integer> numbers(List<? extends RecordEntry> entries) {
        return entries.stream()
                .map(entry -> entry.record().payload())
                .map(value -> KeyedEntry.read(value).map(KeyedEntry::payload).orElse(value))
                .map(value -> Integer.valueOf(value.toString()))
                .toList();
    }
}
