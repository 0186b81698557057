package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.BlockingClient;
import io.walrus.client.DeadLetter;
import io.walrus.client.Entry;
import io.walrus.client.Place;
import io.walrus.client.RecordEntry;
import io.walrus.client.RecordPlace;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TopicWriter;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.bus.DurableDeliveryOptions;
import io.walrus.client.bus.DurableEventBus;
import io.walrus.client.bus.DurableEventBusOptions;
import io.walrus.client.bus.DurableMessage;
import io.walrus.client.bus.EventBusBridgeOptions;
import io.walrus.node.HangUpProxy;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Records through the Java client, on a topic with one partition. */
@Tag("slow")
class ClientRecordsTest {

    private static final TopicRecord ORDER =
            TopicRecord.of("order-17", "two eggs")
                    .withHeader("tenant", "north")
                    .withHeader("tenant", (Buffer) null)
                    .withTimestamp(Instant.ofEpochMilli(1_000));
    private static final TopicRecord TOMBSTONE = TopicRecord.of("order-17", null);

    private static NodeFixture node;

    @SuppressWarnings("NullAway") // The node starts before JUnit creates an instance.
    private final ConsumerFixture app = new ConsumerFixture(node);

    private final WalrusClient client = app.client;
    private final String topic = app.topic;

    @BeforeAll
    static void startNode(@TempDir Path dir) {
        node = NodeFixture.start(dir);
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
    @ValueSource(booleans = {false, true})
    void recordsAndPlainEntriesKeepTheOrderOfTheCalls(boolean isInProcess) {
        WalrusClient sender = isInProcess ? node.node().client() : client;
        await(sender.register(topic));
        var records = new ArrayList<TopicRecord>();
        var sent = new ArrayList<Future<?>>();
        for (int i = 0; i < 200; i++) {
            TopicRecord record = TopicRecord.of(i % 2 == 0 ? null : "key", "value " + i);
            records.add(record);
            sent.add(
                    record.isPlain()
                            ? sender.put(topic, record.payload())
                            : sender.appendRecord(topic, record));
        }
        await(Future.all(sent));

        assertThat(readAll(new TopicReaderOptions())).extracting(Entry::record).isEqualTo(records);
    }

    @Test
    void cursorsMoveByTopicOffset() {
        BlockingClient blocking = client.blocking();
        fillTwoSegments();
        // This place has offset 2, and so has the start of the second segment.
        blocking.commit(topic, "audit", new Place(1, 2));

        blocking.seek(topic, "audit", 2, 1);
        assertThat(blocking.cursorOffset(topic, "audit")).isOne();
        blocking.seek(topic, "audit", 2, 1);
        blocking.commit(topic, "audit", 3);

        assertThat(blocking.cursor(topic, "audit")).isEqualTo(new Place(2, 1));
        assertThatThrownBy(() -> blocking.seek(topic, "audit", 1, 0))
                .hasMessageContainingAll("CURSOR_MOVED", "it is at 3");
        assertThatThrownBy(() -> blocking.commit(topic, "audit", 2))
                .hasMessageContaining("CURSOR_BACK");
        assertThatThrownBy(() -> blocking.commit(topic, "audit", 5))
                .hasMessageContaining("BAD_REQUEST");
    }

    @Test
    void groupsStartAndMoveByTopicOffset() {
        fillTwoSegments();
        TopicGroup group = client.group(topic, "late");
        var fromOne = new TopicGroupOptions().setStartOffset(1);

        await(group.create(fromOne));
        assertThat(await(group.take(new TakeOptions())).get(0).topicOffset()).isOne();
        await(group.moveTo(3));
        await(client.trim(topic, 2));
        await(group.create(fromOne));

        assertThat(await(group.take(new TakeOptions())))
                .extracting(TakenEntry::topicOffset)
                .containsExactly(3L);
        assertThatThrownBy(() -> await(client.group(topic, "new").create(fromOne)))
                .hasMessageContaining("GONE");
    }

    private void fillTwoSegments() {
        await(client.register(topic));
        await(client.appendRecords(topic, List.of(ORDER, ORDER)));
        await(client.send(new Command.Roll(topic)));
        await(client.appendRecords(topic, List.of(ORDER, ORDER)));
    }

    @Test
    void readersAndGroupsReturnWhatWasAppended() {
        app.fill();
        BlockingClient blocking = client.blocking();
        List<RecordPlace> places = blocking.appendRecords(topic, List.of(ORDER, TOMBSTONE));

        List<Entry> read = readAll(new TopicReaderOptions());
        List<TakenEntry> taken = await(app.group.take(new TakeOptions()));

        assertThat(blocking.topicOffset(places.get(1))).isOne();
        for (List<? extends RecordEntry> entries :
                List.of(read, taken, blocking.readRecords(topic, Place.FIRST, 1_000).entries())) {
            assertThat(entries).extracting(RecordEntry::record).containsExactly(ORDER, TOMBSTONE);
            assertThat(entries).extracting(RecordEntry::topicOffset).containsExactly(0L, 1L);
            assertThat(entries.get(0).timestampMillis()).isEqualTo(1_000);
            assertThat(entries.get(1).timestampMillis()).isGreaterThan(1_000);
        }
        assertThat(read)
                .containsExactly(
                        new Entry(1, 0, 1, ORDER.payload()), new Entry(1, 1, 2, Buffer.buffer()));
        assertThat(taken.get(0)).isEqualTo(new TakenEntry(Place.FIRST, 1, ORDER.payload()));
        assertThat(blocking.get(topic)).contains(ORDER.payload());
    }

    @Test
    void recordsWithLostRepliesAreStoredOnce() {
        app.fill();
        List<TopicRecord> records =
                IntStream.range(0, 400)
                        .mapToObj(i -> TopicRecord.of(i % 3 == 0 ? null : "key", "v" + i))
                        .toList();
        try (var proxy = new HangUpProxy(node.node().clientPort(), 2_000)) {
            WalrusClient flaky =
                    WalrusClient.create(
                            app.vertx,
                            new WalrusClientOptions()
                                    .setAddresses(proxy.address())
                                    .setStraightToLeaders(false)
                                    .setRequestTimeoutMillis(60_000));

            await(
                    Future.all(
                            records.stream()
                                    .map(record -> flaky.appendRecord(topic, record))
                                    .toList()));

            assertThat(proxy.hangUps()).isPositive();
        }
        assertThat(readAll(new TopicReaderOptions())).extracting(Entry::record).isEqualTo(records);
    }

    @Test
    void deadLetterPreservesTheRecord() {
        var letter =
                new DeadLetter(topic, 1, "workers", 2, 1, 0, 10, "failed", TOMBSTONE.payload());

        assertThat(DeadLetter.originalOf(letter.write(TOMBSTONE))).contains(TOMBSTONE);
        assertThat(DeadLetter.read(letter.write(TOMBSTONE).payload())).contains(letter);
        assertThat(DeadLetter.originalOf(ORDER)).isEmpty();
    }

    @Test
    void batchOfTenThousandGetsConsecutiveOffsets() {
        app.fill("first");
        List<TopicRecord> records =
                IntStream.range(0, 10_000).mapToObj(i -> TopicRecord.of(null, "v" + i)).toList();

        List<RecordPlace> places = await(client.appendRecords(topic, records));

        assertThat(await(client.topicOffset(places.get(9_999)))).isEqualTo(10_000);
        assertThat(readAll(new TopicReaderOptions().setStartOffset(1)))
                .extracting(Entry::record)
                .isEqualTo(records);
    }

    @Test
    void writerMixesRecordsAndPayloads() {
        app.fill();
        TopicWriter writer = client.writer(topic);

        writer.write(Buffer.buffer("plain"));
        writer.records().write(ORDER);
        writer.writeRecord(TOMBSTONE);
        await(writer.end());

        assertThat(readAll(new TopicReaderOptions()))
                .extracting(Entry::record)
                .containsExactly(TopicRecord.of(null, "plain"), ORDER, TOMBSTONE);
    }

    @Test
    void nodeWithoutRecordsServesPayloadsAndRefusesTheRestClearly() {
        app.fill();
        WalrusClient released =
                app.intercepted(
                        command ->
                                command instanceof Command.OnRecords
                                                || command instanceof GroupCommand.TakeRecords
                                        ? new Reply.Err(ErrorCode.NO_COMMAND, "unknown command")
                                        : null);

        await(released.appendRecord(topic, TopicRecord.of(null, "plain")));

        assertThatThrownBy(() -> await(released.appendRecord(topic, ORDER)))
                .hasMessageContainingAll("UNSUPPORTED", "upgrade every node");
        assertThat(
                        await(
                                released.reader(
                                                topic,
                                                new TopicReaderOptions().setEndingAtEnd(true))
                                        .collect(Collectors.toList())))
                .singleElement()
                .satisfies(entry -> assertThat(entry.topicOffset()).isEqualTo(-1));
        assertThat(await(released.group(topic, "workers").take(new TakeOptions())))
                .extracting(TakenEntry::value)
                .containsExactly(Buffer.buffer("plain"));
    }

    @Test
    void readAndFetchReturnTopicOffsets() {
        app.fill("trimmed", "kept");
        await(app.client.send(new Command.Roll(topic)));
        await(app.client.transaction(transaction -> transaction.append(topic, ORDER)));
        Awaitility.await().until(() -> await(app.client.stableEnd(topic)).offset() == 2);
        app.put("after the marker");
        await(app.client.trim(topic, 1));

        assertThat(await(app.client.read(topic, Place.FIRST, 1_000)).entries())
                .extracting(Entry::topicOffset)
                .containsExactly(1L);
        assertThat(await(app.client.fetch(topic, 2, 0)).map(Entry::topicOffset)).contains(2L);
        assertThat(await(app.client.fetch(topic, 2, 1)).map(Entry::topicOffset)).contains(4L);
        assertThat(await(app.client.fetch(topic, 1, 2))).isEmpty();
        assertThatThrownBy(() -> await(app.client.fetch(topic, 1, 0)))
                .hasMessageContaining("trimmed");
    }

    @Test
    void readerReportsTrimmedEntriesAsMissed() {
        app.fill("a", "b", "c", "d");
        await(client.trim(topic, 3));
        var missed = new AtomicLong();

        List<Entry> rest =
                await(
                        client.reader(
                                        topic,
                                        new TopicReaderOptions()
                                                .setStart(new Place(1, 1))
                                                .setEndingAtEnd(true))
                                .missedHandler(missed::addAndGet)
                                .collect(Collectors.toList()));

        assertThat(rest).extracting(Entry::topicOffset).containsExactly(3L);
        assertThat(missed).hasValue(2);
    }

    @Test
    void emptyAndOversizedBatchesAreRefused() {
        app.fill();

        assertThatThrownBy(() -> client.appendRecords(topic, List.of()))
                .hasMessageContaining("1 to 200000 records, got 0");
        assertThatThrownBy(
                        () ->
                                await(
                                        client.appendRecord(
                                                topic,
                                                ORDER.withValue(Buffer.buffer(new byte[1 << 20])))))
                .hasMessageContaining("frameBytesMax");
    }

    @Test
    void foreignRecordsArriveOnTheBusWithKeyAndHeaders() {
        DurableEventBus bus =
                DurableEventBus.create(app.vertx, client, new DurableEventBusOptions());
        List<DurableMessage<Buffer>> received = consume(bus);

        await(
                client.appendRecords(
                        topic, List.of(ORDER.withHeader("a b:\u20ac", "x\ny"), TOMBSTONE)));

        Awaitility.await().until(() -> received.size() == 2);
        assertThat(received)
                .extracting(DurableMessage::body)
                .containsExactly(ORDER.payload(), null);
        assertThat(received.get(0).headers().get(DurableEventBus.KEY)).isEqualTo("order-17");
        assertThat(received.get(0).headers().getAll("tenant")).containsExactly("north", "");
        assertThat(received.get(0).headers().get("a b:\u20ac")).isEqualTo("x\ny");
    }

    @Test
    void delayedMessageIsOvertakenAndLosesItsDelayHeader() {
        DurableEventBus bus =
                DurableEventBus.create(app.vertx, client, new DurableEventBusOptions());
        List<DurableMessage<String>> received = consume(bus);
        await(
                bus.bridge(
                        new EventBusBridgeOptions(
                                JsonObject.of("toTopics", JsonObject.of("in", topic)))));

        await(
                app.vertx
                        .eventBus()
                        .request(
                                "in",
                                "tomorrow",
                                new DurableDeliveryOptions().setDelay(Duration.ofDays(1))));
        await(
                bus.send(
                        topic,
                        "due",
                        new DurableDeliveryOptions()
                                .setKey("k")
                                .setNotBefore(Instant.ofEpochMilli(5))));

        Awaitility.await().until(() -> !received.isEmpty());
        assertThat(received).extracting(DurableMessage::body).containsExactly("due");
        assertThat(received.get(0).headers().names()).containsExactly("key");
        assertThat(received.get(0).stored().record().notBeforeMillis()).isEqualTo(5);
        assertThat(app.state("delayed")).isOne();
        assertThatThrownBy(
                        () ->
                                bus.send(
                                        topic,
                                        "x",
                                        new DurableDeliveryOptions()
                                                .addHeader(DurableEventBus.DELAY, "soon")))
                .hasMessageContainingAll("milliseconds", "got soon");
    }

    private <T> List<DurableMessage<T>> consume(DurableEventBus bus) {
        List<DurableMessage<T>> received = new CopyOnWriteArrayList<>();
        await(bus.<T>consumer(topic, message -> Future.succeededFuture(received.add(message))));
        return received;
    }

    private List<Entry> readAll(TopicReaderOptions options) {
        return await(
                client.reader(topic, options.setEndingAtEnd(true)).collect(Collectors.toList()));
    }
}
