package io.walrus.node.client.bus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonObject;
import io.walrus.client.GroupWorker;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.bus.DurableDeliveryOptions;
import io.walrus.client.bus.DurableEventBus;
import io.walrus.client.bus.DurableEventBusOptions;
import io.walrus.client.bus.DurableMessage;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.TopicRecord;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Messages wait for their consumers, and come until one is done with them. */
@Tag("slow")
class DurableEventBusTest {

    @TempDir private Path dir;
    private final Vertx vertx = Vertx.vertx();
    private final Queue<String> seen = new ConcurrentLinkedQueue<>();
    private NodeFixture node;
    private WalrusClient client;
    private DurableEventBus bus;

    @BeforeEach
    void startNode() {
        node = NodeFixture.start(dir);
        client = node.node().client();
        bus =
                DurableEventBus.create(
                        vertx,
                        client,
                        new DurableEventBusOptions()
                                .setWorker(new GroupWorkerOptions().setDelayMillis(1))
                                .setGroup(new TopicGroupOptions().setDeliveriesMax(3)));
    }

    @AfterEach
    void stopNode() {
        node.close();
        NodeFixture.await(vertx.close());
    }

    @Test
    void whatWasSentWaitsForItsWorker() {
        var options = new DeliveryOptions().addHeader("tenant", "north");
        NodeFixture.await(bus.send("orders/new", new JsonObject().put("eggs", 2), options));

        Queue<DurableMessage<JsonObject>> messages = new ConcurrentLinkedQueue<>();
        this.<JsonObject>consume(
                "orders/new",
                message -> {
                    messages.add(message);
                    return Future.succeededFuture();
                });

        await().until(() -> messages.size() == 1);
        DurableMessage<JsonObject> message = messages.remove();
        assertThat(message.body()).isEqualTo(new JsonObject().put("eggs", 2));
        assertThat(message.headers().get("tenant")).isEqualTo("north");
        assertThat(message.address()).isEqualTo("orders/new");
        assertThat(message.isSend()).isTrue();
        assertThat(message.replyAddress()).isNull();
        assertThat(message.deliveries()).isEqualTo(1);
    }

    @Test
    void eachMessageGoesToOneWorkerAlsoAfterARestart() {
        GroupWorker first = consume("orders", this::note);
        GroupWorker second = consume("orders", this::note);
        for (int i = 0; i < 20; i++) {
            NodeFixture.await(bus.send("orders", i));
        }
        await().until(() -> seen.size() >= 20);
        NodeFixture.await(Future.all(first.close(), second.close()));
        NodeFixture.await(bus.send("orders", "while nobody works"));

        consume("orders", this::note);

        await().until(() -> seen.contains("while nobody works"));
        assertThat(seen).hasSize(21).doesNotHaveDuplicates();
    }

    @Test
    void failureBringsTheMessageAgainAndReplyEndsIt() {
        NodeFixture.await(bus.send("orders", "eggs"));

        consume(
                "orders",
                message -> {
                    seen.add("delivery " + message.deliveries());
                    if (message.deliveries() == 1) {
                        message.fail(3, "no eggs");
                    } else {
                        message.reply("bought");
                    }
                    return null;
                });

        await().until(() -> seen.contains("delivery 2"));
        await().until(() -> state("orders", DurableEventBus.WORKERS, "taken") == 0);
        assertThat(state("orders", DurableEventBus.WORKERS, "waiting")).isZero();
        assertThat(seen).containsExactly("delivery 1", "delivery 2");
    }

    @Test
    void whatNobodyCanDoBecomesADeadLetter() {
        NodeFixture.await(bus.send("orders", "eggs"));
        put("orders", "{\"codec\":\"unheard-of\"}\neggs");

        consume("orders", message -> Future.failedFuture("no eggs"));

        await().until(() -> state("orders", DurableEventBus.WORKERS, "dead_letters") == 2);
        String dead = NodeFixture.await(client.get("orders.workers.dead")).orElseThrow().toString();
        String next = NodeFixture.await(client.get("orders.workers.dead")).orElseThrow().toString();
        assertThat(dead + next).contains("no eggs").contains("no codec named unheard-of");
    }

    @Test
    void plainEntriesArriveAsBuffersAndWrittenOnesAsMessages() {
        consume("orders", this::note);
        put("orders", "eggs");
        put("orders", "{\"codec\":\"int\"}\n7");

        await().until(() -> seen.size() == 2);
        assertThat(seen).containsExactly("eggs", "7");
    }

    @Test
    void eachSubscriberGetsWhatIsPublishedAndNothingThatIsSent() {
        NodeFixture.await(bus.publish("orders", "published"));
        NodeFixture.await(bus.send("orders", "sent"));
        NodeFixture.await(bus.publish("orders", "last"));

        Queue<String> billing = new ConcurrentLinkedQueue<>();
        Queue<String> stock = new ConcurrentLinkedQueue<>();
        subscribe("billing", billing);
        subscribe("stock", stock);
        consume("orders", this::note);

        await().until(() -> billing.size() == 2 && stock.size() == 2 && seen.size() == 1);
        assertThat(billing).containsExactly("published", "last");
        assertThat(stock).containsExactly("published", "last");
        assertThat(seen).containsExactly("sent");
        assertThatThrownBy(() -> subscribe(DurableEventBus.WORKERS, billing))
                .hasMessageContaining("choose another");
    }

    @Test
    void messagesComeInTheOrderOfTheCalls() {
        List<Future<Void>> sent = new ArrayList<>();
        List<String> numbers = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            sent.add(bus.send("orders", i));
            numbers.add(String.valueOf(i));
        }
        NodeFixture.await(Future.all(sent));

        consume("orders", this::note);

        await().until(() -> seen.size() == numbers.size());
        assertThat(seen).containsExactlyElementsOf(numbers);
    }

    @Test
    void addressOfADeletedTopicBeginsAgain() {
        NodeFixture.await(bus.send("orders", "old"));
        NodeFixture.await(client.delete("orders"));
        NodeFixture.await(bus.send("orders", "new"));

        consume("orders", this::note);

        await().until(() -> !seen.isEmpty());
        assertThat(seen).containsExactly("new");
    }

    @Test
    void oversizedMessageLeavesNoTopicAndALargeOneKeepsItsTurn() {
        var options =
                new WalrusClientOptions().setAddresses("127.0.0.1:" + node.node().clientPort());
        WalrusClient remote = WalrusClient.create(vertx, options);
        DurableEventBus other = DurableEventBus.create(vertx, remote, new DurableEventBusOptions());
        for (DurableEventBus sender : List.of(bus, other)) {
            assertThatThrownBy(() -> NodeFixture.await(sender.send("films", "x".repeat(2 << 20))))
                    .isInstanceOf(WalrusClientException.class);
            assertThat(NodeFixture.await(client.topics())).doesNotContain("films");
        }

        NodeFixture.await(
                Future.all(other.send("films", "x".repeat(100_000)), other.send("films", "short")));
        assertThat(NodeFixture.await(client.getBatch("films", 10, 1 << 20)))
                .map(entry -> entry.length() > 1_000)
                .containsExactly(true, false);
        NodeFixture.await(remote.close());
    }

    @Test
    void clientOfAnotherProcessSharesTheAddress() {
        var options =
                new WalrusClientOptions().setAddresses("127.0.0.1:" + node.node().clientPort());
        WalrusClient remote = WalrusClient.create(vertx, options);
        DurableEventBus other = DurableEventBus.create(vertx, remote, new DurableEventBusOptions());
        consume("orders", this::note);

        NodeFixture.await(other.send("orders", "from afar"));

        await().until(() -> seen.contains("from afar"));
        NodeFixture.await(remote.close());
    }

    @Test
    void consumerKeepsTheSettingsOfAGroupThatExists() {
        var group = client.group("orders", DurableEventBus.WORKERS);
        NodeFixture.await(client.register("orders"));
        NodeFixture.await(group.create(new TopicGroupOptions().setDeliveriesMax(77)));

        consume("orders", this::note);

        assertThat(NodeFixture.await(group.state()).getInteger("max_deliveries")).isEqualTo(77);
    }

    @Test
    void keyIsTheRecordKeyAndPositionIsTheTopicOffset() {
        // The first record enables records, if the cluster started without them.
        NodeFixture.await(
                client.register("orders")
                        .compose(
                                done ->
                                        client.appendRecord(
                                                "orders", TopicRecord.of("16", "from Kafka"))));
        put("orders", "{\"codec\":\"string\",\"key\":\"17\"}\nfrom a release");
        NodeFixture.await(
                bus.send("orders", "from the bus", new DurableDeliveryOptions().setKey("18")));
        NodeFixture.await(bus.send("orders", "without a key"));

        consume(
                "orders",
                message ->
                        Future.succeededFuture(
                                seen.add(
                                        "%d %s %s"
                                                .formatted(
                                                        message.topicOffset(),
                                                        message.key(),
                                                        message.stored().record().key()))));

        await().until(() -> seen.size() == 4);
        assertThat(seen)
                .containsExactlyInAnyOrder("0 16 16", "1 17 null", "2 18 18", "3 null null");
    }

    private Future<?> note(DurableMessage<Object> message) {
        seen.add(message.body().toString());
        return Future.succeededFuture();
    }

    private <T> GroupWorker consume(
            String address, Function<DurableMessage<T>, Future<?>> handler) {
        return NodeFixture.await(bus.consumer(address, handler));
    }

    private void subscribe(String subscriber, Queue<String> messages) {
        NodeFixture.await(
                bus.<String>consumer(
                        "orders",
                        subscriber,
                        message -> {
                            messages.add(message.body());
                            return Future.succeededFuture();
                        }));
    }

    private void put(String topic, String entry) {
        NodeFixture.await(
                client.register(topic).compose(x -> client.put(topic, Buffer.buffer(entry))));
    }

    private long state(String topic, String group, String key) {
        return NodeFixture.await(client.group(topic, group).state()).getLong(key);
    }
}
