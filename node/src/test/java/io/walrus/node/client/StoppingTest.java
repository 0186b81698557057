package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.THROWABLE;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.smallrye.mutiny.helpers.test.AssertSubscriber;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.BlockingClient;
import io.walrus.client.BlockingGroup;
import io.walrus.client.Delivery;
import io.walrus.client.Entry;
import io.walrus.client.GroupStream;
import io.walrus.client.GroupWorker;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TopicWriter;
import io.walrus.client.TopicWriterOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.client.WalrusClientOptions;
import io.walrus.node.NodeFixture;
import io.walrus.node.WalrusNode;
import io.walrus.node.task.MemoryAudit;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.report.GroupReport;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Whatever an application closes, finished work is acknowledged, unfinished work is given back, and
 * the call ends. Each case runs every kind of stream at once.
 */
@Tag("slow")
final class StoppingTest {

    private static final int HOLD_MILLIS = 600_000;
    private static final TakeOptions TAKE = new TakeOptions().setHoldMillis(HOLD_MILLIS);
    private static final GroupWorkerOptions WORK =
            new GroupWorkerOptions().setHoldMillis(HOLD_MILLIS);

    enum Transport {
        TCP,
        IN_PROCESS
    }

    enum Closing {
        CLIENT,
        VERTICLE_WITH_ITS_CLIENT,
        VERTICLE_WITH_A_SHARED_CLIENT,
        NODE,
        VERTX
    }

    @TempDir private Path dir;
    private final Vertx vertx = Vertx.vertx();
    private final List<Throwable> reported = new CopyOnWriteArrayList<>();

    @AfterEach
    void closeVertx() {
        await(vertx.close());
    }

    /** A client over TCP outlives a node, so it has nothing to stop for. */
    static Stream<Arguments> transportsAndClosings() {
        return Stream.of(Transport.values())
                .flatMap(
                        transport ->
                                Stream.of(Closing.values())
                                        .filter(
                                                closing ->
                                                        transport != Transport.TCP
                                                                || closing != Closing.NODE)
                                        .map(closing -> arguments(transport, closing)));
    }

    @ParameterizedTest
    @MethodSource("transportsAndClosings")
    void streamsDrainFirst(Transport transport, Closing closing) {
        String nodeId = deployNode();
        fill(node().client().blocking(), "worker", "stream", "publisher");
        WalrusClient shared = connect(transport);
        var application =
                new Application(
                        () ->
                                closing == Closing.VERTICLE_WITH_ITS_CLIENT
                                        ? connect(transport)
                                        : shared);
        String applicationId = await(vertx.deployVerticle(application));
        Awaitility.await().until(application::isBusy);

        application.finishFirstEntries();
        Future<?> closed =
                switch (closing) {
                    case CLIENT -> shared.close();
                    case VERTICLE_WITH_ITS_CLIENT, VERTICLE_WITH_A_SHARED_CLIENT ->
                            vertx.undeploy(applicationId);
                    case NODE -> vertx.undeploy(nodeId);
                    case VERTX -> vertx.close();
                };
        application.finishSecondJob();
        await(closed);

        if (closing == Closing.VERTICLE_WITH_A_SHARED_CLIENT) {
            // The worker finishes after its verticle, because the client stays open.
            BlockingGroup group = shared.blocking().group("jobs", "worker");
            Awaitility.await().until(() -> group.report().taken() == 1);
            await(shared.close());
        }
        switch (closing) {
            case NODE, VERTX -> afterRestart(walrus -> assertDrained(walrus, "third"));
            case CLIENT -> assertDrained(node().client().blocking(), "third");
            // The third job may still be running, so no other worker gets it yet.
            case VERTICLE_WITH_ITS_CLIENT, VERTICLE_WITH_A_SHARED_CLIENT ->
                    assertDrained(node().client().blocking());
        }
        assertThat(reported)
                .singleElement(THROWABLE)
                .hasMessageContaining("gave back 1 entries whose handlers were still running");
    }

    private static void assertDrained(BlockingClient walrus, String... availableJobs) {
        assertThat(walrus.group("jobs", "worker").report().waiting()).isOne();
        assertThat(available(walrus, "worker")).containsExactly(availableJobs);
        assertThat(available(walrus, "stream")).containsExactly("second", "third");
        assertThat(available(walrus, "publisher")).containsExactly("second", "third");
        assertThat(walrus.cursorOffset("jobs", "reader")).isEqualTo(3);
        assertThat(walrus.cursorOffset("jobs", "deliveries")).isOne();
        assertThat(walrus.offsets("written").end()).isOne();
    }

    /** The handler outlasts the time that it would get if the application did not wait for it. */
    @ParameterizedTest
    @EnumSource(Transport.class)
    void vertxWaitsForAVerticleThatClosesItsWorker(Transport transport) {
        deployNode();
        fill(node().client().blocking(), "awaited", "marker");
        WalrusClient shared = connect(transport);
        var started = new AtomicInteger();
        Promise<Void> finished = Promise.promise();
        await(
                vertx.deployVerticle(
                        new VerticleBase() {
                            private final List<GroupWorker> workers = new ArrayList<>();

                            @Override
                            public Future<?> start() {
                                workers.add(
                                        shared.group("jobs", "awaited")
                                                .work(WORK, job -> counted(started, finished)));
                                shared.group("jobs", "marker")
                                        .work(WORK, job -> counted(started, Promise.promise()))
                                        .exceptionHandler(abandoned -> finished.tryComplete());
                                return Future.succeededFuture();
                            }

                            @Override
                            public Future<?> stop() {
                                return workers.get(0).close();
                            }
                        }));
        Awaitility.await().until(() -> started.get() == 6);

        await(vertx.close());

        afterRestart(
                walrus -> {
                    assertThat(walrus.group("jobs", "awaited").report())
                            .extracting(GroupReport::taken, GroupReport::waiting)
                            .containsExactly(0L, 0L);
                    assertThat(available(walrus, "marker")).hasSize(3);
                });
    }

    private static Future<Void> counted(AtomicInteger started, Promise<Void> outcome) {
        started.incrementAndGet();
        return outcome.future();
    }

    @Test
    void closingAWorkerFailsIfItsNodeStaysDown() {
        String nodeId = deployNode();
        fill(node().client().blocking(), "worker");
        var started = new AtomicInteger();
        Promise<Void> finished = Promise.promise();
        GroupWorker worker =
                connect(Transport.TCP)
                        .group("jobs", "worker")
                        .work(WORK, job -> counted(started, finished))
                        .exceptionHandler(reported::add);
        Awaitility.await().until(() -> started.get() == 3);
        await(vertx.undeploy(nodeId));

        finished.complete();

        assertThatThrownBy(() -> await(worker.close()))
                .isInstanceOfSatisfying(
                        WalrusClientException.class,
                        failure -> assertThat(failure.kind()).isEqualTo(Kind.TIMED_OUT))
                .hasMessageContaining("got no reply about 3 entries");
    }

    @Test
    void workerThatIsClosedWithAGraceGivesBackWhatIsStillRunning() {
        deployNode();
        BlockingClient walrus = node().client().blocking();
        fill(walrus, "worker");
        var started = new AtomicInteger();
        GroupWorker worker =
                connect(Transport.TCP)
                        .group("jobs", "worker")
                        .work(WORK, job -> counted(started, Promise.promise()))
                        .exceptionHandler(reported::add);
        Awaitility.await().until(() -> started.get() == 3);

        await(worker.close(Duration.ZERO));

        assertThat(available(walrus, "worker")).containsExactly("first", "second", "third");
    }

    @Test
    void confirmationsSurviveACancelThatIsFollowedByAClose() {
        deployNode();
        BlockingClient walrus = node().client().blocking();
        fill(walrus);
        WalrusClient client = connect(Transport.TCP);
        AssertSubscriber<Delivery<Entry>> subscriber = AssertSubscriber.create(Long.MAX_VALUE);
        client.deliveryPublisher("jobs", cursor("poller")).subscribe(subscriber);
        Awaitility.await().until(() -> subscriber.getItems().size() == 3);

        subscriber.getItems().forEach(delivery -> await(delivery.confirm()));
        subscriber.cancel();
        await(client.close());

        assertThat(walrus.cursorOffset("jobs", "poller")).isEqualTo(3);
    }

    @Test
    void redeployedNodesLeaveTheHeapAlthoughTheirClientsStayOpen(MemoryAudit audit) {
        var clients = new ArrayList<WalrusClient>();
        var former = new ArrayList<WeakReference<Object>>();
        for (int i = 0; i < 20; i++) {
            String nodeId = deployNode();
            clients.add(node().client());
            former.add(useNode(clients.get(i)));
            await(vertx.undeploy(nodeId));
        }

        audit.forgetNodes();
        Awaitility.await()
                .atMost(Duration.ofSeconds(20))
                .untilAsserted(
                        () -> {
                            System.gc();
                            assertThat(former).allMatch(node -> node.get() == null);
                        });
        assertThat(await(clients.get(0).send(new Command.Hello()))).isInstanceOf(Reply.Err.class);
    }

    private WeakReference<Object> useNode(WalrusClient client) {
        await(client.register("jobs"));
        await(client.put("jobs", Buffer.buffer("job")));
        await(client.group("jobs", "worker").create(new TopicGroupOptions()));
        client.group("jobs", "worker").work(WORK, job -> Future.succeededFuture()).close();
        return new WeakReference<>(NodeFixture.metadataOf(node()));
    }

    private String deployNode() {
        var config = JsonObject.of("dataDir", dir.toString(), "clientPort", 0, "raftPort", 0);
        return await(
                vertx.deployVerticle("walrus:node", new DeploymentOptions().setConfig(config)));
    }

    private WalrusNode node() {
        return WalrusNode.deployed(vertx, 1).orElseThrow();
    }

    private WalrusClient connect(Transport transport) {
        return transport == Transport.IN_PROCESS
                ? node().client()
                : WalrusClient.create(
                        vertx,
                        new WalrusClientOptions().setAddresses("127.0.0.1:" + node().clientPort()));
    }

    private void afterRestart(Consumer<BlockingClient> check) {
        try (NodeFixture restarted = NodeFixture.start(dir)) {
            check.accept(restarted.node().client().blocking());
        }
    }

    private static void fill(BlockingClient walrus, String... groups) {
        walrus.register("written");
        walrus.register("jobs");
        walrus.appendBatch(
                "jobs", Stream.of("first", "second", "third").map(Buffer::buffer).toList());
        Stream.of(groups)
                .forEach(group -> walrus.group("jobs", group).create(new TopicGroupOptions()));
    }

    private static List<String> available(BlockingClient walrus, String group) {
        return walrus.group("jobs", group).take(new TakeOptions().setWaitMillis(0)).stream()
                .map(entry -> entry.payload().toString())
                .toList();
    }

    /** Only stopping commits such a cursor. */
    private static TopicReaderOptions cursor(String name) {
        return new TopicReaderOptions().setCursor(name).setCommitMillis(HOLD_MILLIS);
    }

    /** Has one stream of each kind, and closes none of them. */
    private final class Application extends VerticleBase {
        private final Supplier<WalrusClient> clients;
        private final List<Promise<Void>> jobs = new CopyOnWriteArrayList<>();
        private final CompletableFuture<Runnable> acknowledgeStreamed = new CompletableFuture<>();
        private final CompletableFuture<TopicWriter> writer = new CompletableFuture<>();
        private final AtomicInteger read = new AtomicInteger();
        private final AssertSubscriber<Delivery<TakenEntry>> taken =
                AssertSubscriber.create(Long.MAX_VALUE);
        private final AssertSubscriber<Delivery<Entry>> delivered =
                AssertSubscriber.create(Long.MAX_VALUE);

        Application(Supplier<WalrusClient> clients) {
            this.clients = clients;
        }

        @Override
        public Future<?> start() {
            WalrusClient client = clients.get();
            client.group("jobs", "worker")
                    .work(WORK, job -> newJob())
                    .exceptionHandler(reported::add);
            TopicGroup streamed = client.group("jobs", "stream");
            GroupStream stream = streamed.stream(TAKE);
            stream.handler(
                    entry -> {
                        stream.pause();
                        acknowledgeStreamed.complete(() -> streamed.acknowledge(entry));
                    });
            client.group("jobs", "publisher").publisher(TAKE).subscribe(taken);
            client.reader("jobs", cursor("reader")).handler(entry -> read.incrementAndGet());
            client.deliveryPublisher("jobs", cursor("deliveries")).subscribe(delivered);
            writer.complete(
                    client.writer(
                            "written", new TopicWriterOptions().setLingerMillis(HOLD_MILLIS)));
            return Future.succeededFuture();
        }

        private Future<Void> newJob() {
            Promise<Void> job = Promise.promise();
            jobs.add(job);
            return job.future();
        }

        boolean isBusy() {
            return acknowledgeStreamed.isDone()
                    && Stream.of(
                                    jobs.size(),
                                    read.get(),
                                    taken.getItems().size(),
                                    delivered.getItems().size())
                            .allMatch(count -> count == 3);
        }

        /** Waits for none of the replies. */
        void finishFirstEntries() {
            jobs.get(0).complete();
            acknowledgeStreamed.join().run();
            taken.getItems().get(0).confirm();
            delivered.getItems().get(0).confirm();
            writer.join().write(Buffer.buffer("lingering"));
        }

        void finishSecondJob() {
            jobs.get(1).complete();
        }
    }
}
