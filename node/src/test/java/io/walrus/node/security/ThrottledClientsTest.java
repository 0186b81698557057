package io.walrus.node.security;

import static io.walrus.metadata.AccessPolicy.CONSUME_RATE;
import static io.walrus.metadata.AccessPolicy.PRODUCE_RATE;
import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.GroupWorker;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.Place;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.metadata.ChangeAccess;
import io.walrus.node.CliResult;
import io.walrus.node.NodeFixture;
import io.walrus.node.Policies;
import io.walrus.node.RawClient;
import io.walrus.node.WalrusNode;
import io.walrus.node.adapter.kafka.KafkaCluster;
import io.walrus.node.task.NodeMemory;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Real clients under a quota. At one byte per second, a pause lasts until the test raises it. */
@Tag("slow")
class ThrottledClientsTest {
    @RegisterExtension
    static final KafkaCluster CLUSTER =
            KafkaCluster.nodes(1).with(draft -> draft.frameMillis = 2_000);

    private static final Buffer LARGE = Buffer.buffer("x".repeat(100_000));

    private final Vertx vertx = Vertx.vertx();
    private final WalrusNode node = CLUSTER.node(1);
    private final String address = "127.0.0.1:" + node.clientPort();
    private final WalrusClient client =
            WalrusClient.create(vertx, new WalrusClientOptions().setAddresses(address));

    @AfterEach
    void endAllPauses() {
        limit(PRODUCE_RATE, 1e12);
        limit(CONSUME_RATE, 1e12);
        Awaitility.await().until(() -> !isThrottled());
        await(vertx.close());
    }

    /** A client's timeouts use real time, so this test has to outlast them. */
    @Test
    void backlogOutlastsTheDefaultTimeoutsWhileAWorkerKeepsItsHold() throws Exception {
        await(client.register("backlog"));
        await(client.register("jobs"));
        await(client.put("jobs", Buffer.buffer("job")));
        TopicGroup group = client.group("jobs", "workers");
        await(group.create(new TopicGroupOptions()));
        var deliveries = new AtomicInteger();
        Promise<Void> handled = Promise.promise();
        GroupWorker worker =
                group.work(
                        new GroupWorkerOptions().setHoldMillis(6_000),
                        entry -> {
                            deliveries.incrementAndGet();
                            return handled.future();
                        });
        Awaitility.await().until(() -> deliveries.get() == 1);

        limit(PRODUCE_RATE, 1);
        await(client.append("backlog", LARGE));
        List<Future<Place>> appends =
                IntStream.range(0, 100).mapToObj(i -> client.append("backlog", LARGE)).toList();
        var command = new FutureTask<>(() -> CliResult.of(address, "put backlog last", ""));
        new Thread(command).start();
        try (RawClient raw = RawClient.connect(node.clientPort())) {
            raw.socket().setSoTimeout(12_000);
            assertThatThrownBy(() -> raw.ask("PUT backlog raw"))
                    .hasCauseInstanceOf(SocketTimeoutException.class);
            assertThat(appends).noneMatch(Future::isComplete);
            assertThat(NodeFixture.memoryOf(node).usedBytes())
                    .doesNotContainKey(NodeMemory.Use.REQUESTS);
            Future<?> transaction = client.transaction(open -> open.append("backlog", LARGE));
            handled.complete();
            await(worker.close());

            limit(PRODUCE_RATE, 20e6);
            assertThat(raw.receive()).isEqualTo("OK");
            await(transaction);
        }
        await(Future.all(appends));
        command.get().succeeded();
        assertThat(deliveries).hasValue(1);
        assertThat(CliResult.of(address, "get backlog -n 200", "").out().lines().count())
                .isEqualTo(104);
    }

    @Test
    void pipelinedEntriesKeepTheirOrderAndReadsAreShortened() {
        await(client.register("small"));
        limit(PRODUCE_RATE, 200_000);
        limit(CONSUME_RATE, 200_000);
        List<Buffer> sent =
                IntStream.range(0, 3_000)
                        .mapToObj(i -> Buffer.buffer("%0100d".formatted(i)))
                        .toList();
        await(Future.all(sent.stream().map(entry -> client.put("small", entry)).toList()));

        assertThat(await(client.readRecords("small", Place.FIRST, 1 << 20)).entries())
                .hasSizeBetween(1, 250);
        var gets = sent.stream().map(entry -> client.get("small")).toList();
        assertThat(gets).map(get -> await(get).orElseThrow()).isEqualTo(sent);
    }

    @Test
    void readOfOneKeyIsChargedForWhatItScans() {
        await(client.register("scanned"));
        await(client.put("scanned", Buffer.buffer(new byte[900_000])));
        limit(CONSUME_RATE, 10_000);

        assertThat(await(client.readKey("scanned", Buffer.buffer("absent"), 0)).entries())
                .isEmpty();
        Future<?> next = client.readKey("scanned", Buffer.buffer("absent"), 1);

        Awaitility.await().until(() -> next.isComplete() || isThrottled());
        assertThat(next.isComplete()).isFalse();
    }

    @Test
    void kafkaConsumerSharesTheQuotaOfNativeReadsAndStaysInItsGroup() {
        await(client.register("shared"));
        await(client.put("shared", LARGE));
        limit(CONSUME_RATE, 1);
        await(client.peek("shared"));
        var consumer = CLUSTER.consumer("group.id", "readers");
        consumer.subscribe(List.of("shared"));

        Awaitility.await()
                .pollInSameThread()
                .until(
                        () -> {
                            assertThat(consumer.poll(Duration.ofMillis(100)).count()).isZero();
                            return consumer.metrics().values().stream()
                                    .anyMatch(
                                            metric ->
                                                    metric.metricName()
                                                                    .name()
                                                                    .equals(
                                                                            "fetch-throttle-time-max")
                                                            && (double) metric.metricValue() > 0);
                        });
        consumer.commitSync();
        Future<?> peeked = client.peek("shared");

        limit(CONSUME_RATE, 1e6);
        assertThat(consumer.poll(Duration.ofMinutes(1)).count()).isOne();
        await(peeked);
    }

    @Test
    void newNativeConnectionWaitsForWhatAKafkaProducerHasSent() throws Exception {
        await(client.register("both"));
        limit(PRODUCE_RATE, 1);
        CLUSTER.producer().send(new ProducerRecord<>("both", LARGE.toString())).get();

        try (RawClient raw = RawClient.connect(node.clientPort())) {
            raw.send("PUT both second");
            Awaitility.await().until(this::isThrottled);
            assertThat(await(client.offsets("both")).end()).isOne();

            var removal = new ChangeAccess.Quota("ANONYMOUS", PRODUCE_RATE, Optional.empty());
            Policies.apply(node, ChangeAccess.ofQuotas(List.of(removal)));
            assertThat(raw.receive()).isEqualTo("OK");
        }
    }

    private boolean isThrottled() {
        try (RawClient raw = RawClient.connect(node.clientPort())) {
            return raw.ask("HELLO").contains("throttled");
        }
    }

    private void limit(String name, double rate) {
        Policies.apply(
                node,
                ChangeAccess.ofQuotas(
                        List.of(new ChangeAccess.Quota("ANONYMOUS", name, Optional.of(rate)))));
    }
}
