package io.walrus.node.storage.read;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.AppendId;
import io.walrus.client.Place;
import io.walrus.client.TakeOptions;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.TopicOptions;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import io.walrus.node.adapter.kafka.RawKafkaClient;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A request that waits for the store delays no other. If it did, it would have failed by the time
 * that the other is answered, because the store is held until then.
 */
@Tag("slow")
final class ReplyOrderTest {

    private static final TakeOptions AT_ONCE = new TakeOptions().setWaitMillis(0);
    private static final String TOPIC = "orders";

    private ColdNode node;

    private final CompletableFuture<Void> gate = new CompletableFuture<>();
    private long middleMillis;

    @BeforeEach
    void start(@TempDir Path dir) throws IOException {
        node = new ColdNode(dir, 256);
    }

    @AfterEach
    void stop() {
        release();
        node.close();
    }

    private void release() {
        gate.complete(null);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyKindOfReadLetsAppendsAndRecentReadsPass(boolean isInProcess) {
        WalrusClient client = isInProcess ? node.fixture.node().client() : node.connect();
        seal(node.client);
        TopicGroup fresh = client.group(TOPIC, "fresh");
        await(fresh.create(new TopicGroupOptions()));
        TopicGroup late = overdueGroup(client);
        List<Command> questions =
                List.of(
                        new Command.Read(TOPIC, 1, 0, 1_000),
                        new Command.Fetch(TOPIC, 1, 1),
                        new Command.Peek(TOPIC),
                        new Command.PlaceAt(TOPIC, middleMillis),
                        new Command.PlaceIn(TOPIC, 1, middleMillis),
                        new Command.Find(TOPIC, 1, 7, 1),
                        new BackupCommand.Dump(TOPIC, 1, 0, 1_000),
                        new BackupCommand.Digest(TOPIC, 1, 0, 0, 2));
        List<Reply> local = questions.stream().map(one -> await(client.send(one))).toList();
        assertThat(local).noneMatch(Reply.Err.class::isInstance);
        offloadAndHold();

        assertThat(await(client.waitForShared(TOPIC, 1))).isTrue();
        var table = client.table(TOPIC);
        var read =
                client.reader(
                                TOPIC,
                                new TopicReaderOptions()
                                        .setTopicId(node.topic(TOPIC).id())
                                        .setEndingAtEnd(true))
                        .collect(Collectors.toList());
        var answers = questions.stream().map(client::send).toList();
        var takes = List.of(fresh.take(AT_ONCE), late.take(AT_ONCE));
        appendAndRead(client);
        assertThat(answers).noneMatch(Future::isComplete);
        release();

        assertThat(answers.stream().map(NodeFixture::await)).isEqualTo(local);
        assertThat(takes)
                .allSatisfy(take -> assertThat(await(take).get(0).payload()).hasToString("a"));
        assertThat(await(read))
                .extracting(entry -> entry.payload().toString())
                .startsWith("a", "b", "c");
        assertThat(await(table).get("b")).hasToString("b");
        await(await(table).close());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void getsKeepTheirOrder(boolean isInProcess) {
        WalrusClient client = isInProcess ? node.fixture.node().client() : node.connect();
        seal(node.client);
        offloadAndHold();

        var gets = new ArrayList<>(List.of(client.get(TOPIC), client.peek(TOPIC)));
        appendAndRead(client);
        gets.add(client.get(TOPIC));
        var skip = client.send(new Command.Skip(TOPIC, 2, 0));
        appendAndRead(client);
        release();
        gets.add(client.get(TOPIC));

        assertThat(gets)
                .extracting(get -> await(get).orElseThrow().toString())
                .containsExactly("a", "b", "b", "recent");
        assertThat(await(skip)).isEqualTo(new Reply.Place(2, 0));
    }

    @Test
    void clientWithOneConnectionMakesProgressByRetrying() {
        seal(node.client);
        offloadAndHold();
        try (RawClient raw = node.fixture.connect()) {
            raw.sendBytes(
                    RawClient.frames(
                            "PUT " + TOPIC + " x",
                            "FETCH " + TOPIC + " 1 0",
                            "FETCH " + TOPIC + " 2 0"));
            assertThat(raw.receive()).isEqualTo("OK");
            assertThat(raw.receive())
                    .contains("NO_LEADER")
                    .endsWith(" (gave way to later requests)");
            assertThat(raw.receive()).endsWith("x");
            release();

            var taken = new ArrayList<String>();
            Awaitility.await()
                    .until(
                            () -> {
                                String reply =
                                        raw.sendBytes(
                                                        RawClient.frames(
                                                                "GET " + TOPIC,
                                                                "PUT " + TOPIC + " x"))
                                                .receive();
                                assertThat(raw.receive()).isEqualTo("OK");
                                return !reply.contains("NO_LEADER")
                                        && taken.add(reply)
                                        && taken.size() == 4;
                            });
            assertThat(taken).containsExactly("OK a", "OK b", "OK c", "OK x");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {TOPIC, TOPIC + "@0"})
    void waitingTakeGivesWayAndTakesNothing(String name) {
        seal(node.client);
        TopicGroup group = node.client.group(TOPIC, "fresh");
        await(group.create(new TopicGroupOptions()));
        offloadAndHold();
        try (RawClient raw = node.fixture.connect()) {
            raw.sendBytes(
                    RawClient.frames(
                            "TAKE " + name + " fresh 1 1000 60000 1", "PUT " + TOPIC + " x"));
            assertThat(raw.receive()).endsWith(" (gave way to later requests)");
            assertThat(raw.receive()).isEqualTo("OK");
            release();

            assertThat(await(group.take(AT_ONCE)).get(0).payload()).hasToString("a");
        }
    }

    @Test
    void closingWaitsForAReadThatGaveWay() {
        WalrusClient client = node.connect();
        seal(node.client);
        offloadAndHold();
        var get = client.get(TOPIC);
        appendAndRead(client);

        Future<Void> closed = client.close();
        release();

        assertThat(await(get)).contains(Buffer.buffer("a"));
        await(closed);
    }

    @Test
    void kafkaFetchAndSearchGiveWay() throws IOException {
        seal(node.client);
        offloadAndHold();
        var hello =
                new ApiVersionsRequestData()
                        .setClientSoftwareName("apache-kafka-java")
                        .setClientSoftwareVersion("4");
        var fetch = new FetchRequestData().setMaxWaitMs(30_000).setMinBytes(1);
        fetch.topics()
                .add(
                        new FetchTopic()
                                .setTopic(TOPIC)
                                .setPartitions(
                                        List.of(new FetchPartition().setPartitionMaxBytes(1_000))));
        var search = new ListOffsetsRequestData();
        search.topics()
                .add(
                        new ListOffsetsTopic()
                                .setName(TOPIC)
                                .setPartitions(
                                        List.of(
                                                new ListOffsetsPartition()
                                                        .setTimestamp(
                                                                ListOffsetsRequest
                                                                        .MAX_TIMESTAMP))));
        try (var kafka = new RawKafkaClient(node.fixture.node().kafkaPort())) {
            kafka.call(hello, 3, ApiVersionsResponseData.class);
            kafka.send(search, 7);
            kafka.send(fetch, 12);
            kafka.send(search, 7);

            assertThat(offsetFrom(kafka).errorCode()).isEqualTo(Errors.KAFKA_STORAGE_ERROR.code());
            assertThat(
                            kafka.receive(FetchResponseData.class)
                                    .responses()
                                    .get(0)
                                    .partitions()
                                    .get(0)
                                    .errorCode())
                    .isZero();
            release();
            assertThat(offsetFrom(kafka).offset()).isEqualTo(2);
        }
    }

    @Test
    void forwardedRequestsHoldUpNeitherConnection(@TempDir Path dir) throws IOException {
        Path objects = Files.createDirectory(dir.resolve("objects"));
        Vertx vertx = Vertx.vertx();
        try (var three =
                ThreeNodes.start(
                        dir.resolve("nodes"), draft -> draft.objectStore = objects.toString())) {
            var nodes = List.of(three.node(1), three.node(2), three.node(3));
            var clients =
                    nodes.stream()
                            .map(
                                    one ->
                                            WalrusClient.create(
                                                    vertx,
                                                    new WalrusClientOptions()
                                                            .setAddresses(
                                                                    "127.0.0.1:"
                                                                            + one.clientPort())))
                            .toList();
            seal(clients.get(0));
            overdueGroup(clients.get(0));
            await(
                    clients.get(0)
                            .configure(
                                    TOPIC,
                                    new TopicOptions().setTiered(true).setLocalRetentionBytes(0)));
            for (var one : nodes) {
                Awaitility.await()
                        .until(
                                () ->
                                        NodeFixture.metadataOf(one)
                                                .view()
                                                .topic(TOPIC)
                                                .filter(known -> known.firstSegment().isOffloaded())
                                                .isPresent());
            }
            nodes.forEach(
                    one ->
                            NodeFixture.remoteOf(one)
                                    .wrap(
                                            store ->
                                                    new ColdNode.Watched(
                                                            store,
                                                            new AtomicInteger(),
                                                            this::held)));

            var gets = clients.stream().map(client -> client.get(TOPIC)).toList();
            var takes =
                    clients.stream()
                            .map(client -> client.group(TOPIC, "late").take(AT_ONCE))
                            .toList();
            for (WalrusClient client : clients) {
                await(client.group(TOPIC, "late").report());
                appendAndRead(client);
            }
            assertThat(takes).noneMatch(Future::isComplete);
            release();

            assertThat(gets)
                    .extracting(get -> await(get).orElseThrow().toString())
                    .containsExactlyInAnyOrder("a", "b", "c");
            assertThat(takes.stream().flatMap(take -> await(take).stream()))
                    .extracting(entry -> entry.payload().toString())
                    .containsOnlyOnce("a", "b", "c");
        } finally {
            await(vertx.close());
        }
    }

    private static ListOffsetsPartitionResponse offsetFrom(RawKafkaClient kafka)
            throws IOException {
        return kafka.receive(ListOffsetsResponseData.class).topics().get(0).partitions().get(0);
    }

    /** Seals three records with different times, so that a search needs the object. */
    private void seal(WalrusClient client) {
        await(client.register(TOPIC));
        int sequence = 0;
        for (String value : List.of("a", "b", "c")) {
            middleMillis = System.currentTimeMillis() + 1;
            Awaitility.await().until(() -> System.currentTimeMillis() >= middleMillis);
            await(
                    client.appendOnce(
                            TOPIC,
                            new AppendId(0, 7, sequence++, 1),
                            List.of(TopicRecord.of(value, value))));
        }
        await(client.send(new Command.Roll(TOPIC)));
    }

    private TopicGroup overdueGroup(WalrusClient client) {
        TopicGroup group = client.group(TOPIC, "late");
        await(group.create(new TopicGroupOptions()));
        int taken = await(group.take(new TakeOptions().setHoldMillis(1))).size();
        Awaitility.await().until(() -> await(group.report()).overdue() == taken);
        return group;
    }

    private void offloadAndHold() {
        Awaitility.await().until(() -> !node.sealed(TOPIC).isEmpty());
        node.offload(TOPIC);
        node.fault = this::held;
    }

    private byte[] held(byte[] bytes) {
        gate.join();
        return bytes;
    }

    private void appendAndRead(WalrusClient client) {
        Place recent = await(client.append(TOPIC, Buffer.buffer("recent")));
        assertThat(await(client.read(TOPIC, recent, 100)).entries()).hasSize(1);
    }
}
