package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.Codec;
import io.walrus.client.DeadLetter;
import io.walrus.client.GroupWorker;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.KeyHistory;
import io.walrus.client.OffsetConflictException;
import io.walrus.client.RecordDecodeException;
import io.walrus.client.RecordPlace;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TypedEntry;
import io.walrus.client.TypedTable;
import io.walrus.client.TypedTopic;
import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.TopicRecord;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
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

/** Typed appends, readers, workers, transactions and tables on a real node. */
@Tag("slow")
class TypedTopicTest {

    record Order(int cups) {}

    private static final Order ONE = new Order(1);
    private static final Order TWO = new Order(2);
    private static NodeFixture node;

    @SuppressWarnings("NullAway") // The node starts before JUnit creates an instance.
    private final ConsumerFixture app = new ConsumerFixture(node);

    private final WalrusClient client = app.client;
    private final TypedTopic<String, Order> orders =
            client.topic(app.topic, Codec.string(), Codec.json(Order.class));
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();

    @BeforeAll
    static void startNode(@TempDir Path dir) {
        node = NodeFixture.start(dir);
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @BeforeEach
    void createTopic() {
        await(client.register(app.topic));
    }

    @AfterEach
    void closeApplication() {
        app.close();
    }

    @Test
    void nullsStandForMissingKeysAndTombstones() {
        await(orders.append("tea", ONE));
        await(orders.append(null, TWO));
        await(orders.append("tea", null));

        assertThat(readAll(orders))
                .extracting(TypedEntry::key, TypedEntry::value, TypedEntry::topicOffset)
                .containsExactly(
                        tuple("tea", ONE, 0L), tuple(null, TWO, 1L), tuple("tea", null, 2L));
        assertThatThrownBy(() -> orders.append(null, null)).hasMessageContaining("got neither");
    }

    @Test
    void readKeyReturnsTheHistoryOfOneKeyOrSaysThatItIsIncomplete() {
        await(orders.append("tea", ONE));
        appendInvalid("milk");
        await(orders.append("tea", null));
        await(orders.append("", TWO));

        assertThat(await(orders.readKey("tea")).entries())
                .extracting(TypedEntry::value, TypedEntry::topicOffset)
                .containsExactly(tuple(ONE, 0L), tuple(null, 2L));
        assertThat(await(orders.readKey("tea", 3))).isEqualTo(new KeyHistory<>(List.of(), 4));
        assertThat(await(orders.readKey("")).entries()).hasSize(1);
        assertThatThrownBy(() -> await(orders.readKey("milk")))
                .isInstanceOf(RecordDecodeException.class);
        assertThatThrownBy(() -> await(orders.readKey("tea", 5)))
                .hasMessageContaining("beyond the end");

        await(client.trim(app.topic, 1));
        assertThatThrownBy(() -> await(orders.readKey("tea")))
                .hasMessageContaining("before offset 1");
        assertThat(await(orders.readKey("tea", KeyHistory.REMAINING)).entries()).hasSize(1);
    }

    @Test
    void partitionOfAKeyHasItsRecords() {
        await(client.setPartitions(app.topic, 5));
        for (String key : List.of("tea", "coffee", "milk")) {
            RecordPlace stored = await(orders.append(key, ONE));
            assertThat(await(orders.partitionOf(key)).name()).isEqualTo(stored.partition().name());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"{", "null"})
    void readerEndsAtAnUndecodableRecordAndKeepsItsCursorThere(String invalid) {
        await(client.setPartitions(app.topic, 2));
        String partition = app.topic + "@1";
        await(
                client.appendRecords(
                        partition,
                        List.of(
                                orders.record("a", ONE),
                                TopicRecord.of("b", invalid),
                                orders.record("c", TWO))));
        var seen = new CopyOnWriteArrayList<TypedEntry<String, Order>>();

        orders.reader(toEnd().setCursor("audit"))
                .exceptionHandler(failures::add)
                .handler(seen::add);

        Awaitility.await().until(() -> !failures.isEmpty());
        var failure = (RecordDecodeException) failures.get(0);
        assertThat(failure).hasMessageContaining("value at offset 1 of " + partition);
        assertThat(tuple(failure.topic(), failure.partition(), failure.topicOffset()))
                .isEqualTo(tuple(app.topic, 1, 1L));
        assertThat(seen).extracting(TypedEntry::key).containsExactly("a");
        assertThat(await(client.cursorOffset(partition, "audit"))).isEqualTo(1);
        assertThatThrownBy(() -> readAll(orders)).isInstanceOf(RecordDecodeException.class);
        assertThatThrownBy(() -> orders.reader(toEnd()).blockingStream().forEach(seen::add))
                .isInstanceOf(RecordDecodeException.class);
    }

    @Test
    void conditionalAppendsFollowEarlierCallsOfAnEmbeddedClient() {
        await(client.setPartitions(app.topic, 3));
        var embedded =
                node.node().client().topic(app.topic, Codec.string(), Codec.json(Order.class));
        var tea = await(embedded.partitionOf("tea"));

        embedded.append("tea", ONE);
        tea.partitionOf("tea"); // Any other request waits until the append has been routed.
        assertThat(await(tea.appendIfAt(1, "tea", TWO))).isEqualTo(2);

        assertThatThrownBy(() -> await(tea.appendIfAt(1, "tea", ONE)))
                .isInstanceOf(OffsetConflictException.class);
        assertThat(readAll(tea)).extracting(TypedEntry::value).containsExactly(ONE, TWO);
    }

    @Test
    void pipedReaderCommitsOnlyWhatWasProcessed() {
        await(client.appendRecords(app.topic, Collections.nCopies(5, orders.record("tea", ONE))));
        var reader = orders.reader(new TopicReaderOptions().setCursor("audit"));

        try (var stream = reader.blockingStream()) {
            assertThat(stream.limit(2).toList()).hasSize(2);
            Awaitility.await()
                    .until(
                            () ->
                                    await(
                                                    reader.commit()
                                                            .compose(
                                                                    ok ->
                                                                            client.cursorOffset(
                                                                                    app.topic,
                                                                                    "audit")))
                                            == 1);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void workerMakesAnUndecodableRecordADeadLetter(boolean isAtomic) {
        await(
                orders.group("workers")
                        .create(new TopicGroupOptions().setDeliveriesMax(2).setOrderedByKey(true)));
        var seen = new CopyOnWriteArrayList<TypedEntry<String, Order>>();
        var options = new GroupWorkerOptions().setDelayMillis(0);
        GroupWorker worker =
                isAtomic
                        ? orders.workAtomically(
                                "workers",
                                options,
                                (order, tx) -> Future.succeededFuture(seen.add(order)))
                        : orders.work(
                                "workers",
                                options,
                                order -> Future.succeededFuture(seen.add(order)));
        worker.exceptionHandler(failures::add);

        appendInvalid("tea");
        await(orders.append("tea", TWO));

        Awaitility.await().until(() -> !seen.isEmpty() && failures.size() == 2);
        assertThat(seen).extracting(TypedEntry::value).containsExactly(TWO);
        assertThat(failures).hasOnlyElementsOfType(RecordDecodeException.class);
        DeadLetter letter =
                await(client.get(app.topic + ".workers.dead"))
                        .flatMap(DeadLetter::read)
                        .orElseThrow();
        assertThat(letter.why()).contains("value at offset 0 of " + app.topic);
        assertThat(letter.payload()).hasToString("{");
    }

    @Test
    void groupWithoutDeliveryLimitKeepsAnUndecodableRecord() {
        await(app.group.create(new TopicGroupOptions().setDeliveriesMax(0)));
        GroupWorker worker =
                orders.work(
                                "workers",
                                new GroupWorkerOptions().setDelayMillis(0),
                                order -> Future.succeededFuture())
                        .exceptionHandler(failures::add);

        appendInvalid("tea");
        Awaitility.await().until(() -> failures.size() > 10);
        await(worker.close());

        Awaitility.await().until(() -> app.takeAvailable().equals(List.of("{")));
    }

    @Test
    void appendsAndCursorsTakePartInTransactions() {
        await(orders.append("first", ONE));
        TypedEntry<String, Order> first = readAll(orders).get(0);

        assertThatThrownBy(
                        () ->
                                await(
                                        client.transaction(
                                                tx ->
                                                        orders.append(tx, "aborted", ONE)
                                                                .compose(
                                                                        ok ->
                                                                                Future.failedFuture(
                                                                                        "no cups")))))
                .hasMessageContaining("no cups");
        await(
                client.transaction(
                        tx ->
                                Future.all(
                                        orders.append(tx, "committed", TWO),
                                        orders.commitCursor(tx, "audit", first))));

        assertThat(await(orders.table()).asMap()).isEqualTo(Map.of("first", ONE, "committed", TWO));
        Awaitility.await().until(() -> await(client.cursorOffset(app.topic, "audit")) == 1);
    }

    @Test
    void tableReportsAnUndecodableValueUntilItIsReplaced() {
        app.vertx.exceptionHandler(failures::add);
        var changes = new CopyOnWriteArrayList<TypedTable.Change<String, Order>>();
        TypedTable<String, Order> table = await(orders.table()).changeHandler(changes::add);
        appendInvalid("tea");
        await(orders.append("milk", ONE));
        await(table.catchUp());

        assertThat(failures).singleElement().isInstanceOf(RecordDecodeException.class);
        assertThatThrownBy(() -> table.get("tea")).hasMessageContaining("value at offset 0");
        assertThatThrownBy(() -> table.asMap().forEach((key, value) -> {}))
                .isInstanceOf(RecordDecodeException.class);
        assertThat(table.get("milk")).isEqualTo(ONE);

        await(orders.append("tea", TWO));
        await(orders.append("milk", null));
        await(table.catchUp());
        assertThat(table.asMap()).isEqualTo(Map.of("tea", TWO));
        await(client.trim(app.topic, 4));
        await(table.catchUp());

        assertThat(changes)
                .extracting(TypedTable.Change::key, TypedTable.Change::value)
                .containsExactly(
                        tuple("milk", ONE),
                        tuple("tea", TWO),
                        tuple("milk", null),
                        tuple("tea", null));
    }

    @Test
    void tableComparesKeysByTheirBytes() {
        var binary = client.topic(app.topic, Codec.bytes(), Codec.string());
        await(binary.append(new byte[] {-1}, "old"));
        await(binary.append(new byte[] {-1}, "new"));

        Map<byte[], String> map = await(binary.table()).asMap();

        assertThat(map.get(new byte[] {-1})).isEqualTo("new");
        assertThat(map.keySet().contains(new byte[] {-1})).isTrue();
        assertThat(map.values()).containsExactly("new");
        assertThatThrownBy(() -> await(orders.table()).asMap().keySet().forEach(key -> {}))
                .hasMessageContaining("key at offset 1");
    }

    @Test
    void untypedMapFindsAStringKey() {
        await(client.appendRecord(app.topic, TopicRecord.of("tea", "3")));

        Map<?, Buffer> map = await(client.table(app.topic)).asMap();

        assertThat(map.get("tea")).hasToString("3");
        assertThat(map.containsKey("tea")).isTrue();
        assertThat(map.get("milk")).isNull();
    }

    private void appendInvalid(String key) {
        await(client.appendRecord(app.topic, TopicRecord.of(key, "{")));
    }

    private static TopicReaderOptions toEnd() {
        return new TopicReaderOptions().setEndingAtEnd(true);
    }

    private static <K, V> List<TypedEntry<K, V>> readAll(TypedTopic<K, V> topic) {
        return await(topic.reader(toEnd()).collect(Collectors.toList()));
    }
}
