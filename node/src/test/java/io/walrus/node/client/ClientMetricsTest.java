package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.Timer;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.ClientMetrics.Outcome;
import io.walrus.client.GroupWorker;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.micrometer.MicrometerClientMetrics;
import io.walrus.node.HangUpProxy;
import io.walrus.node.NodeFixture;
import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import io.walrus.protocol.GroupCommand.GiveBack;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients of a real node report to a Prometheus registry, and work without Micrometer. */
@Tag("slow")
class ClientMetricsTest {

    private static final Buffer EGGS = Buffer.buffer("eggs");

    private static Vertx vertx;
    private static NodeFixture fixture;

    private final PrometheusMeterRegistry registry =
            new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

    @BeforeAll
    static void start(@TempDir Path dir) {
        vertx = Vertx.vertx();
        fixture = NodeFixture.start(dir);
    }

    @AfterAll
    static void stop() {
        await(vertx.close());
        fixture.close();
    }

    @Test
    void requestsAndEntriesAreCountedOverTcpAndInProcess() {
        for (String name : List.of("tcp", "local")) {
            var options = options().setMetrics(new MicrometerClientMetrics(registry, name));
            WalrusClient client =
                    name.equals("tcp")
                            ? WalrusClient.create(vertx, options)
                            : fixture.node().client(options);
            await(client.register(name));
            await(client.put(name, EGGS));
            await(client.appendBatch(name, List.of(EGGS, EGGS)));
            assertThat(await(client.getBatch(name, 2, 100))).hasSize(2);
            await(client.waitForShared(name, 100));
            assertThatThrownBy(() -> await(client.state("missing")))
                    .isInstanceOf(WalrusClientException.class);
            await(client.close());

            awaitValue(3, "appended.entries", "client", name);
            awaitValue(12, "appended", "client", name);
            awaitValue(2, "received.entries", "client", name);
            awaitValue(8, "received", "client", name);
            awaitValue(
                    1,
                    "requests",
                    "client",
                    name,
                    "verb",
                    "REGISTER",
                    "error",
                    "none",
                    "long.poll",
                    "false");
            awaitValue(1, "requests", "client", name, "verb", "WAIT", "long.poll", "true");
            awaitValue(1, "requests", "client", name, "verb", "STATE", "error", "NO_TOPIC");
        }
        assertThat(
                        registry.get("walrus.client.requests")
                                .tags("client", "tcp", "verb", "REGISTER")
                                .timer()
                                .totalTime(TimeUnit.NANOSECONDS))
                .isPositive();
        assertThat(registry.scrape())
                .contains("walrus_client_appended_bytes_total{client=\"local\"} 12.0");
    }

    @Test
    void clientsWithTheSameNameAddUpTheirConnections() {
        WalrusClient first = WalrusClient.create(vertx, options());
        WalrusClient second = WalrusClient.create(vertx, options());
        await(Future.all(first.topics(), second.topics()));
        awaitValue(2, "connections");

        await(first.close());
        awaitValue(1, "connections");
        await(second.close());
        awaitValue(0, "connections");
        awaitValue(2, "connections.opened");
    }

    @Test
    void failedConnectionsAreCounted() {
        try (var proxy = new HangUpProxy(fixture.node().clientPort(), 0)) {
            // The proxy hangs up during the TLS handshake.
            var options = options().setAddresses(proxy.address()).setConnectRoundsMax(1);
            options.getNetClientOptions().setSsl(true).setHostnameVerificationAlgorithm("HTTPS");
            WalrusClient client = WalrusClient.create(vertx, options);

            assertThatThrownBy(() -> await(client.topics()))
                    .isInstanceOf(WalrusClientException.class);

            awaitValue(1, "connections.failed");
            awaitValue(1, "requests", "error", "CANNOT_CONNECT");
            awaitValue(0, "connections");
        }
    }

    @Test
    void resentAppendsAreCountedAsRetriesAndTheirEntriesOnce() {
        await(fixture.node().client().register("resent"));
        try (var proxy = new HangUpProxy(fixture.node().clientPort(), 4_000)) {
            WalrusClient client =
                    WalrusClient.create(
                            vertx,
                            options()
                                    .setAddresses(proxy.address())
                                    .setStraightToLeaders(false)
                                    .setRequestTimeoutMillis(120_000));

            await(
                    Future.all(
                            IntStream.range(0, 600)
                                    .mapToObj(i -> client.put("resent", EGGS))
                                    .toList()));

            awaitValue(600, "appended.entries");
            assertThat(value("retries", "kind", "append")).isPositive();
            assertThat(value("requests", "error", "CONNECTION_LOST")).isPositive();
            await(client.close());
        }
    }

    @Test
    void workerReportsItsOutcomesAndRetries() {
        WalrusClient client = WalrusClient.create(vertx, options());
        TopicGroup group = client.group("work", "g");
        var calls = new AtomicInteger();
        GroupWorker worker =
                group.work(
                                new GroupWorkerOptions().setDelayMillis(1),
                                entry ->
                                        switch (calls.incrementAndGet()) {
                                            case 1 -> Future.failedFuture("card refused");
                                            case 2 -> Future.failedFuture(GiveBack.UNHANDLED);
                                            default -> Future.succeededFuture();
                                        })
                        .exceptionHandler(failure -> {});
        Awaitility.await().until(() -> value("retries", "kind", "read") > 0);

        await(client.register("work"));
        await(group.create(new TopicGroupOptions()));
        await(client.put("work", EGGS));

        for (String outcome : List.of("failed", "unhandled", "succeeded")) {
            awaitValue(1, "worker.entries", "topic", "work", "group", "g", "outcome", outcome);
        }
        awaitValue(3, "received.entries");
        await(worker.close().eventually(client::close));
    }

    @Test
    void generatedGroupNamesShareOneTagAboveTheLimit() {
        for (int i = 0; i < 150; i++) {
            new MicrometerClientMetrics(registry).entryHandled("t", "g" + i, Outcome.SUCCEEDED, 1);
        }

        assertThat(registry.get("walrus.client.worker.entries").timers()).hasSize(101);
        assertThat(value("worker.entries", "topic", "(other)", "group", "(other)")).isEqualTo(50);
    }

    @Test
    void clientAndNodeWorkWithoutMicrometerOnTheClassPath(@TempDir Path dir) throws Exception {
        String classPath =
                Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                        .filter(
                                entry ->
                                        !entry.matches(
                                                ".*(micrometer|prometheus|opentelemetry)[^/]*\\.jar"))
                        .collect(Collectors.joining(File.pathSeparator));
        Path output = dir.resolve("output.txt");
        Process java =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx256m",
                                "-XX:+UseSerialGC",
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                classPath,
                                WithoutMicrometer.class.getName(),
                                dir.resolve("data").toString())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            assertThat(java.waitFor(3, TimeUnit.MINUTES)).isTrue();
        } finally {
            java.destroyForcibly();
        }
        assertThat(Files.readString(output)).contains("has Micrometer: false", "handled: eggs");
    }

    /** Embeds a node without an HTTP port, and passes an entry to a worker. */
    static final class WithoutMicrometer {
        private WithoutMicrometer() {}

        public static void main(String[] args) {
            System.out.println(
                    "has Micrometer: "
                            + (ClassLoader.getSystemResource(
                                            "io/micrometer/core/instrument/Meter.class")
                                    != null));
            try (NodeFixture node =
                    NodeFixture.start(
                            Path.of(args[0]), draft -> draft.httpPort = NodeOptions.NO_PORT)) {
                // Frameworks inspect these classes, which loads every type in their signatures.
                for (Class<?> type :
                        List.of(WalrusNode.class, WalrusClient.class, WalrusClientOptions.class)) {
                    assertThat(type.getDeclaredMethods()).isNotEmpty();
                }
                WalrusClient client =
                        WalrusClient.create(
                                Vertx.vertx(),
                                new WalrusClientOptions()
                                        .setAddresses("127.0.0.1:" + node.node().clientPort()));
                await(client.register("t"));
                await(client.put("t", Buffer.buffer("eggs")));
                TopicGroup group = client.group("t", "g");
                await(group.create(new TopicGroupOptions()));
                Promise<Buffer> handled = Promise.promise();
                group.work(
                        new GroupWorkerOptions(),
                        entry -> Future.succeededFuture(handled.tryComplete(entry.payload())));
                System.out.println("handled: " + await(handled.future()));
            } catch (RuntimeException | LinkageError failure) {
                System.out.println("failed: " + failure);
            } finally {
                System.exit(0);
            }
        }
    }

    private WalrusClientOptions options() {
        return new WalrusClientOptions()
                .setAddresses("127.0.0.1:" + fixture.node().clientPort())
                .setMetrics(new MicrometerClientMetrics(registry));
    }

    /** Returns the sum of the matching counters or gauges, or the count of the matching timers. */
    private double value(String name, String... tags) {
        return registry.find("walrus.client." + name).tags(tags).meters().stream()
                .mapToDouble(
                        meter ->
                                meter instanceof Timer timer
                                        ? (double) timer.count()
                                        : meter.measure().iterator().next().getValue())
                .sum();
    }

    private void awaitValue(int expected, String name, String... tags) {
        Awaitility.await()
                .pollDelay(Duration.ZERO)
                .untilAsserted(
                        () ->
                                assertThat(value(name, tags))
                                        .as(name + List.of(tags))
                                        .isEqualTo(expected));
    }
}
