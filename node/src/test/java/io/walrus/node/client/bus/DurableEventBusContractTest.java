package io.walrus.node.client.bus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageCodec;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.MessageConsumerOptions;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.vertx.core.json.JsonObject;
import io.vertx.core.spi.context.storage.ContextLocal;
import io.walrus.client.GroupWorker;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.bus.DurableEventBus;
import io.walrus.client.bus.DurableEventBusOptions;
import io.walrus.client.bus.DurableMessage;
import io.walrus.client.bus.EventBusBridge;
import io.walrus.client.bus.EventBusBridgeOptions;
import io.walrus.node.NodeFixture;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The durable bus and its bridge follow the rules of the Vert.x event bus, and lose nothing. */
@Tag("slow")
class DurableEventBusContractTest {

    private static final String WORKERS = DurableEventBus.WORKERS;
    private static final String SUBSCRIBER = new EventBusBridgeOptions().getSubscriber();
    private static final int CONCURRENCY = 10;
    private static final int DELIVERIES_MAX = 2;

    private static final ContextLocal<Object> TENANT = ContextLocal.registerLocal(Object.class);

    private static NodeFixture node;

    private final Vertx vertx = Vertx.vertx();
    private final EventBus eventBus = vertx.eventBus();
    private final WalrusClient client =
            WalrusClient.create(vertx, new WalrusClientOptions().setAddresses(address()));
    private final DurableEventBus bus =
            DurableEventBus.create(
                    vertx,
                    client,
                    new DurableEventBusOptions()
                            .setWorker(
                                    new GroupWorkerOptions()
                                            .setConcurrency(CONCURRENCY)
                                            .setHoldMillis(600_000)
                                            .setDelayMillis(1))
                            .setGroup(new TopicGroupOptions().setDeliveriesMax(DELIVERIES_MAX)));
    private final String topic = "orders-" + UUID.randomUUID();
    private final Queue<Object> seen = new ConcurrentLinkedQueue<>();

    private static String address() {
        return "127.0.0.1:" + node.node().clientPort();
    }

    @BeforeAll
    static void startNode(@TempDir Path dir) {
        node = NodeFixture.start(dir);
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @AfterEach
    void closeVertx() {
        NodeFixture.await(vertx.close());
    }

    @ParameterizedTest
    @EnumSource(names = {"EVENT_LOOP", "WORKER"})
    void consumerStopsWhenItsVerticleIsUndeployed(ThreadingModel model) {
        String id =
                deploy(
                        model,
                        context -> bus.consumer(topic, message -> note("old " + message.body())));
        NodeFixture.await(bus.send(topic, "eggs"));
        await().until(() -> seen.size() == 1 && isDrained(WORKERS));

        NodeFixture.await(vertx.undeploy(id));
        NodeFixture.await(bus.send(topic, "milk"));
        consume(message -> note("new " + message.body()));

        await().until(() -> seen.size() == 2);
        assertThat(seen).containsExactly("old eggs", "new milk");
    }

    @ParameterizedTest
    @EnumSource(names = {"EVENT_LOOP", "WORKER"})
    void eachMessageHasItsOwnDuplicateOfTheVerticlesContext(ThreadingModel model) {
        NodeFixture.await(Future.all(bus.send(topic, "north"), bus.send(topic, "south")));

        deploy(
                model,
                verticle ->
                        bus.consumer(
                                topic,
                                message -> {
                                    Context own = Vertx.currentContext();
                                    seen.add(
                                            own.threadingModel() + " inherited " + TENANT.get(own));
                                    TENANT.put(own, message.body());
                                    return bus.send(topic + ".audit", "seen")
                                            .compose(
                                                    sent ->
                                                            note(
                                                                    "kept "
                                                                            + TENANT.get(
                                                                                    Vertx
                                                                                            .currentContext())));
                                }));

        await().until(() -> seen.size() == 4);
        assertThat(seen)
                .containsExactlyInAnyOrder(
                        model + " inherited null",
                        model + " inherited null",
                        "kept north",
                        "kept south");
    }

    @ParameterizedTest
    @EnumSource(names = {"EVENT_LOOP", "WORKER"})
    void undeployedBridgeGivesBackWhatIsWaitingForAConsumer(ThreadingModel model) {
        AtomicInteger attempts = countAttempts();
        pausedConsumer(1_000);
        NodeFixture.await(bus.publish(topic, "eggs"));
        String id =
                deploy(
                        model,
                        context ->
                                bus.bridge(new EventBusBridgeOptions().addFromTopic(topic, "out")));
        await().until(() -> attempts.get() > 0);

        NodeFixture.await(vertx.undeploy(id));

        await().until(() -> state(SUBSCRIBER, "waiting") == 1);
    }

    @Test
    void consumerBelongsToItsVerticleEvenIfTheClientUsesAnotherVertx() {
        var embedded =
                DurableEventBus.create(vertx, node.node().client(), new DurableEventBusOptions());
        String id =
                deploy(
                        ThreadingModel.EVENT_LOOP,
                        context ->
                                embedded.consumer(
                                        topic,
                                        message ->
                                                note(
                                                        "in "
                                                                + Vertx.currentContext()
                                                                        .deploymentID())));
        NodeFixture.await(bus.send(topic, "eggs"));
        await().until(() -> seen.size() == 1 && isDrained(WORKERS));

        NodeFixture.await(vertx.undeploy(id));
        NodeFixture.await(bus.send(topic, "milk"));
        consume(message -> note(message.body()));

        await().until(() -> seen.size() == 2);
        assertThat(seen).containsExactly("in " + id, "milk");
    }

    @Test
    void handlerThatThrowsIsReportedAndGetsTheMessageAgain() {
        GroupWorker worker =
                NodeFixture.await(
                        bus.consumer(
                                topic,
                                message -> {
                                    throw new IllegalStateException(
                                            "delivery " + message.deliveries());
                                }));
        worker.exceptionHandler(failure -> seen.add(failure.getMessage()));

        NodeFixture.await(bus.send(topic, "eggs"));

        await().until(() -> seen.size() == 2);
        assertThat(seen).containsExactly("delivery 1", "delivery 2");
    }

    @Test
    void replyExceptionFailsTheMessage() {
        NodeFixture.await(bus.send(topic, "eggs"));

        consume(
                message -> {
                    var failure = new ReplyException(ReplyFailure.RECIPIENT_FAILURE, 42, "no eggs");
                    if (message.deliveries() == 1) {
                        message.reply(failure);
                    } else {
                        message.replyAndRequest(failure);
                    }
                    return Future.succeededFuture();
                });

        assertThat(deadLetter(WORKERS)).contains("42").contains("no eggs");
    }

    @Test
    void replyStandsIfTheHandlerThrowsAfterwards() {
        Queue<Throwable> reported = new ConcurrentLinkedQueue<>();
        vertx.exceptionHandler(reported::add);
        NodeFixture.await(bus.send(topic, "eggs"));

        consume(
                message -> {
                    seen.add(message.deliveries());
                    message.reply("packed");
                    throw new IllegalStateException("after the reply");
                });

        await().until(() -> !seen.isEmpty() && isDrained(WORKERS));
        assertThat(seen).containsExactly(1);
        await().until(() -> !reported.isEmpty());
        assertThat(reported.remove()).hasMessage("after the reply");
    }

    @Test
    @SuppressWarnings("NullAway") // Passing null is the point of the test.
    void nullHandlerIsRejected() {
        assertThatThrownBy(() -> bus.consumer(topic, null)).hasMessage("handler");
    }

    @Test
    void codecThatWritesNothingFailsTheSend() {
        eventBus.registerDefaultCodec(
                Order.class, new Codec("local", (out, order) -> {}, in -> null));
        eventBus.registerCodec(new Codec("blank", (out, order) -> {}, in -> new Order("")));
        bridge(new EventBusBridgeOptions().addToTopic("in", topic));

        assertThatThrownBy(() -> bus.send(topic, new Order("eggs")))
                .hasMessageContainingAll("codec local", "wrote no bytes");
        assertThatThrownBy(() -> bus.publish(topic, new Order("eggs"), codec("blank")))
                .hasMessageContainingAll("codec blank", "wrote no bytes");
        assertThatThrownBy(() -> NodeFixture.await(eventBus.request("in", new Order("eggs"))))
                .hasMessageContainingAll("codec local", "wrote no bytes");
    }

    @Test
    void codecThatThrowsFailsTheBridgedRequest() {
        eventBus.registerDefaultCodec(
                Order.class,
                new Codec(
                        "local",
                        (out, order) -> {
                            throw new AssertionError("not implemented");
                        },
                        in -> null));
        bridge(new EventBusBridgeOptions().addToTopic("in", topic));

        assertThatThrownBy(() -> NodeFixture.await(eventBus.request("in", new Order("eggs"))))
                .hasMessageContainingAll("codec local", "not implemented");
    }

    @Test
    void bridgeRefusesASerializableBodyThatNoConsumerMayDecode() {
        bridge(new EventBusBridgeOptions().addToTopic("in", topic));

        assertThatThrownBy(() -> NodeFixture.await(eventBus.request("in", Duration.ZERO)))
                .hasMessageContaining("No message codec");
    }

    @Test
    void emptyAndNullBodiesArriveAsTheyWereSent() {
        eventBus.registerCodec(Codec.working());
        NodeFixture.await(bus.send(topic, new Order(""), codec("order")));
        NodeFixture.await(bus.send(topic, null, codec("order")));

        consume(message -> note(String.valueOf(message.body())));

        await().until(() -> seen.size() == 2);
        assertThat(seen).containsExactly("Order[item=]", "null");
    }

    @Test
    void bodyThatDecodesToNullIsNotAcknowledged() {
        eventBus.registerDefaultCodec(
                Order.class, new Codec("half", (out, order) -> out.appendString("x"), in -> null));
        NodeFixture.await(bus.send(topic, new Order("eggs")));

        consume(message -> Future.succeededFuture());

        assertThat(deadLetter(WORKERS)).contains("codec half").contains("returned null");
    }

    @Test
    void twoCodecsCannotShareAName() {
        bus.registerCodec(Order.class, Codec.working());
        bus.registerCodec(Order.class, Codec.working());

        assertThatThrownBy(() -> bus.registerCodec(Refund.class, new RefundCodec("order")))
                .hasMessageContaining("unique name");
    }

    @Test
    void namedCodecCrossesTheBridgeInBothDirections() {
        eventBus.registerCodec(Codec.working());
        eventBus.localConsumer("out", this::noteAndReply);
        bridge(new EventBusBridgeOptions().addToTopic("in", topic).addFromTopic(topic, "out"));

        NodeFixture.await(eventBus.request("in", new Order("eggs"), codec("order")));
        eventBus.publish("in", new Order("milk"), codec("order"));

        await().until(() -> seen.size() == 2);
        assertThat(seen).containsExactlyInAnyOrder(new Order("eggs"), new Order("milk"));
    }

    @Test
    void pausedConsumerReceivesEveryPublishedMessageOnceAndInOrder() {
        Queue<Object> running = new ConcurrentLinkedQueue<>();
        eventBus.consumer("out", message -> running.add(message.body()));
        MessageConsumer<Object> paused = pausedConsumer(1_000);
        List<Integer> numbers = IntStream.range(0, 1_200).boxed().toList();
        NodeFixture.await(Future.all(numbers.stream().map(i -> bus.publish(topic, i)).toList()));
        bridge(new EventBusBridgeOptions().addFromTopic(topic, "out"));
        await().until(() -> !running.isEmpty() && state(SUBSCRIBER, "taken") == CONCURRENCY);
        assertThat(state(SUBSCRIBER, "waiting")).isEqualTo(numbers.size() - CONCURRENCY);

        paused.resume();

        await().until(() -> isDrained(SUBSCRIBER));
        assertThat(List.copyOf(seen)).isEqualTo(numbers);
        assertThat(List.copyOf(running)).isEqualTo(numbers);
    }

    @Test
    void sendTimeoutDoesNotRunWhileAConsumerIsPaused() {
        AtomicInteger attempts = countAttempts();
        pausedConsumer(1_000);
        NodeFixture.await(bus.publish(topic, "eggs"));
        bridge(new EventBusBridgeOptions().addFromTopic(topic, "out").setSendTimeoutMillis(1));
        await().until(() -> attempts.get() > 0);

        // A second bridge with the same timeout serves as the clock.
        eventBus.addOutboundInterceptor(
                delivery -> {
                    if (!delivery.message().address().equals("dropped")) {
                        delivery.next();
                    }
                });
        bridge(
                new EventBusBridgeOptions()
                        .addFromTopic(topic, "dropped")
                        .setSubscriber("clock")
                        .setSendTimeoutMillis(1));

        assertThat(deadLetter("clock")).contains("reached 0 of 1 consumers");
        assertThat(attempts).hasValue(1);
    }

    @Test
    void publishedMessageSurvivesAConsumerThatUnregistersWithoutHandlingIt() {
        AtomicInteger attempts = countAttempts();
        MessageConsumer<Object> paused = pausedConsumer(1_000);
        NodeFixture.await(bus.publish(topic, "eggs"));
        bridge(new EventBusBridgeOptions().addFromTopic(topic, "out"));
        await().until(() -> attempts.get() > 0);

        NodeFixture.await(paused.unregister());
        eventBus.consumer("out", this::noteAndReply);

        await().until(() -> seen.contains("eggs"));
    }

    @Test
    void closingGivesBackWhatAPausedConsumerHasNotHandled() {
        AtomicInteger attempts = countAttempts();
        pausedConsumer(1_000);
        NodeFixture.await(Future.all(bus.publish(topic, "eggs"), bus.publish(topic, "milk")));
        EventBusBridge bridge = bridge(new EventBusBridgeOptions().addFromTopic(topic, "out"));
        await().until(() -> attempts.get() > 0);

        NodeFixture.await(bridge.close());

        assertThat(state(SUBSCRIBER, "waiting")).isEqualTo(2);
    }

    @Test
    void interceptorMayDropAPublishedMessageAndSeesOnlyItsHeaders() {
        Queue<String> headers = new ConcurrentLinkedQueue<>();
        eventBus.addInboundInterceptor(
                delivery -> {
                    headers.addAll(delivery.message().headers().names());
                    if (!"spam".equals(delivery.body())) {
                        delivery.next();
                    }
                });
        eventBus.consumer("out", this::noteAndReply);
        NodeFixture.await(bus.publish(topic, "spam"));
        NodeFixture.await(
                bus.publish(topic, "eggs", new DeliveryOptions().addHeader("tenant", "north")));

        bridge(new EventBusBridgeOptions().addFromTopic(topic, "out"));

        await().until(() -> isDrained(SUBSCRIBER));
        assertThat(seen).containsExactly("eggs");
        assertThat(headers).containsExactly("tenant");
        assertThat(state(SUBSCRIBER, "dead_letters")).isZero();
    }

    @Test
    void discardedRequestDoesNotCountAsADelivery() {
        NodeFixture.await(client.register(topic));
        NodeFixture.await(
                client.group(topic, WORKERS).create(new TopicGroupOptions().setDeliveriesMax(1)));
        AtomicInteger discarded = new AtomicInteger();
        eventBus.addOutboundInterceptor(
                delivery -> {
                    if (delivery.body() instanceof ReplyException) {
                        discarded.incrementAndGet();
                    }
                    delivery.next();
                });
        MessageConsumer<Object> paused = pausedConsumer(2);
        NodeFixture.await(
                Future.all(IntStream.range(0, 5).mapToObj(i -> bus.send(topic, i)).toList()));
        bridge(new EventBusBridgeOptions().addFromTopic(topic, "out"));
        await().until(() -> discarded.get() > 0);

        paused.resume();

        await().until(() -> isDrained(WORKERS));
        assertThat(seen).containsExactlyInAnyOrder(0, 1, 2, 3, 4);
    }

    @Test
    void messagesWaitForAConsumerInOrder() {
        AtomicInteger attempts = new AtomicInteger();
        eventBus.addOutboundInterceptor(
                delivery -> {
                    if (attempts.incrementAndGet() == 2) {
                        eventBus.consumer("out", this::noteAndReply);
                    }
                    delivery.next();
                });
        NodeFixture.await(
                Future.all(IntStream.range(0, 5).mapToObj(i -> bus.send(topic, i)).toList()));

        bridge(new EventBusBridgeOptions().addFromTopic(topic, "out"));

        await().until(() -> seen.size() == 5);
        assertThat(seen).containsExactly(0, 1, 2, 3, 4);
    }

    @Test
    void relayedNoHandlersFailureIsAFailureOfTheConsumer() {
        eventBus.consumer(
                "out", message -> eventBus.request("stock", "eggs").onFailure(message::reply));
        NodeFixture.await(bus.send(topic, "eggs"));

        bridge(new EventBusBridgeOptions().addFromTopic(topic, "out"));

        assertThat(deadLetter(WORKERS)).contains("No handlers for address stock");
    }

    @Test
    void sendTimeoutLimitsTheWaitForAReply() {
        eventBus.consumer("out", message -> {});
        NodeFixture.await(bus.send(topic, "eggs"));

        bridge(
                new EventBusBridgeOptions(JsonObject.of("sendTimeoutMillis", 7))
                        .addFromTopic(topic, "out"));

        assertThat(deadLetter(WORKERS)).contains("Timed out after waiting 7(ms)");
    }

    @Test
    void closingWaitsUntilEarlierMessagesAreStored() {
        var options = new EventBusBridgeOptions().addToTopic("in", topic);

        NodeFixture.await(
                bus.bridge(options)
                        .compose(
                                bridge -> {
                                    IntStream.range(0, 100).forEach(i -> eventBus.send("in", i));
                                    return bridge.close().compose(closed -> client.close());
                                }));

        assertThat(NodeFixture.await(node.node().client().end(topic)).offset()).isEqualTo(100);
    }

    @Test
    void invalidBridgeOptionsLeaveNoConsumerBehind() {
        var options =
                new EventBusBridgeOptions().addToTopic("in", topic).addFromTopic(topic, "out");

        assertThatThrownBy(() -> bus.bridge(options.setSubscriber(WORKERS)))
                .hasMessageContaining("reserved");
        assertThatThrownBy(() -> bus.bridge(options.setSubscriber("a b")))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> bus.bridge(new EventBusBridgeOptions().addToTopic("in", "")))
                .hasMessageContaining("at least one character");
        assertThatThrownBy(() -> options.setSendTimeoutMillis(0))
                .hasMessageContaining("at least 1");
        assertThatThrownBy(() -> NodeFixture.await(eventBus.request("in", "eggs")))
                .hasMessageContaining("No handlers");
    }

    private void consume(Function<DurableMessage<Object>, Future<?>> handler) {
        NodeFixture.await(bus.consumer(topic, handler));
    }

    private String deploy(ThreadingModel model, Deployable verticle) {
        return NodeFixture.await(
                vertx.deployVerticle(verticle, new DeploymentOptions().setThreadingModel(model)));
    }

    private EventBusBridge bridge(EventBusBridgeOptions options) {
        return NodeFixture.await(bus.bridge(options));
    }

    private MessageConsumer<Object> pausedConsumer(int bufferSize) {
        var options =
                new MessageConsumerOptions().setAddress("out").setMaxBufferedMessages(bufferSize);
        return eventBus.consumer(options).pause().handler(this::noteAndReply);
    }

    /** Counts the messages that have been passed on to the consumers of "out". */
    private AtomicInteger countAttempts() {
        var attempts = new AtomicInteger();
        eventBus.addOutboundInterceptor(
                delivery -> {
                    delivery.next();
                    if (delivery.message().address().equals("out")) {
                        attempts.incrementAndGet();
                    }
                });
        return attempts;
    }

    private Future<Void> note(Object value) {
        seen.add(value);
        return Future.succeededFuture();
    }

    private void noteAndReply(Message<Object> message) {
        seen.add(message.body());
        message.reply("packed");
    }

    private String deadLetter(String group) {
        await().until(() -> state(group, "dead_letters") == 1);
        return NodeFixture.await(client.get(topic + "." + group + ".dead"))
                .orElseThrow()
                .toString();
    }

    private boolean isDrained(String group) {
        JsonObject state = NodeFixture.await(client.group(topic, group).state());
        return state.getLong("taken") + state.getLong("waiting") == 0;
    }

    private long state(String group, String key) {
        return NodeFixture.await(client.group(topic, group).state()).getLong(key);
    }

    private static DeliveryOptions codec(String name) {
        return new DeliveryOptions().setCodecName(name);
    }

    private record Order(String item) {}

    private record Refund() {}

    private record Codec(
            String name,
            BiConsumer<Buffer, Order> encoder,
            Function<Buffer, @Nullable Order> decoder)
            implements MessageCodec<Order, Order> {

        static Codec working() {
            return new Codec(
                    "order",
                    (out, order) -> out.appendString(order.item()),
                    in -> new Order(in.toString()));
        }

        @Override
        public void encodeToWire(Buffer out, Order order) {
            encoder.accept(out, order);
        }

        @Override
        public @Nullable Order decodeFromWire(int position, Buffer in) {
            return decoder.apply(in);
        }

        @Override
        public Order transform(Order order) {
            return order;
        }

        @Override
        public byte systemCodecID() {
            return -1;
        }
    }

    private record RefundCodec(String name) implements MessageCodec<Refund, Refund> {

        @Override
        public void encodeToWire(Buffer out, Refund refund) {}

        @Override
        public Refund decodeFromWire(int position, Buffer in) {
            return new Refund();
        }

        @Override
        public Refund transform(Refund refund) {
            return refund;
        }

        @Override
        public byte systemCodecID() {
            return -1;
        }
    }
}
