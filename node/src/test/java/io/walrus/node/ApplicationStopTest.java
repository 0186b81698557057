package io.walrus.node;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.json.JsonObject;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TakeOptions;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.internal.VertxShutdown;
import io.walrus.node.WebApplication.Layout;
import io.walrus.node.WebApplication.Nodes;
import io.walrus.node.WebApplication.Owner;
import io.walrus.node.WebApplication.Transport;
import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** An application can use its client and its node until its verticles have stopped. */
@Tag("slow")
final class ApplicationStopTest {

    private static final int SLOW_REQUESTS = 4;
    private static final int BUSY_CONNECTIONS = 8;

    @TempDir private Path dir;
    private final Vertx vertx = Vertx.vertx();
    private final Vertx browsers = Vertx.vertx();
    private final HttpClient http =
            browsers.createHttpClient(
                    new PoolOptions().setHttp1MaxSize(SLOW_REQUESTS + BUSY_CONNECTIONS));
    private final Set<String> accepted = ConcurrentHashMap.newKeySet();
    private final Map<String, String> responses = new ConcurrentHashMap<>();
    private final AtomicInteger sent = new AtomicInteger();

    /** The limit would hide a deadlock. */
    @BeforeEach
    void waitWithoutLimit() {
        limitWait(Duration.ofHours(1));
    }

    @AfterEach
    void closeVertx() {
        await(browsers.close());
        await(vertx.close());
    }

    static Stream<Layout> layouts() {
        return Stream.of(
                new Layout(Nodes.DEPLOYED, Owner.OUTSIDE, Transport.IN_PROCESS, Owner.WEB),
                new Layout(Nodes.DEPLOYED, Owner.SIBLING, Transport.TCP, Owner.SIBLING),
                new Layout(Nodes.DEPLOYED, Owner.PARENT, Transport.TCP, Owner.PARENT),
                new Layout(Nodes.DEPLOYED, Owner.WEB, Transport.IN_PROCESS, Owner.OUTSIDE),
                new Layout(Nodes.STARTED, Owner.OUTSIDE, Transport.TCP, Owner.OUTSIDE),
                new Layout(Nodes.STARTED, Owner.SIBLING, Transport.IN_PROCESS, Owner.SIBLING),
                new Layout(Nodes.STARTED, Owner.PARENT, Transport.IN_PROCESS, Owner.PARENT),
                new Layout(Nodes.STARTED, Owner.WEB, Transport.TCP, Owner.WEB),
                new Layout(Nodes.CLUSTER, Owner.PARENT, Transport.TCP, Owner.SIBLING));
    }

    @ParameterizedTest
    @MethodSource("layouts")
    void closingVertxAnswersAndStoresEveryAcceptedRequest(Layout layout) throws IOException {
        int port = new WebApplication(vertx, accepted::add).start(layout, dir);
        Future<?> load = startLoad(port, () -> accepted);

        await(vertx.close());

        await(load);
        assertAnsweredAndStored(accepted, layout.nodes());
    }

    @ParameterizedTest
    @EnumSource(Transport.class)
    void undeployingAnswersAndStoresEveryAcceptedRequest(Transport transport) throws IOException {
        var application = new WebApplication(vertx, accepted::add);
        var layout = new Layout(Nodes.DEPLOYED, Owner.OUTSIDE, transport, Owner.WEB);
        Future<?> load = startLoad(application.start(layout, dir), () -> accepted);

        await(application.undeploy());

        await(load);
        await(vertx.close());
        assertAnsweredAndStored(accepted, layout.nodes());
    }

    @Test
    void sigtermAnswersAndStoresEveryAcceptedRequest(@TempDir Path logs) throws Exception {
        Path output = logs.resolve("output");
        Process child =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                System.getProperty("java.class.path"),
                                WebApplication.class.getName(),
                                dir.toString())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            String port =
                    Awaitility.await()
                            .atMost(Duration.ofMinutes(2))
                            .until(() -> linesOf(output, "\\d+"), ports -> !ports.isEmpty())
                            .get(0);
            Future<?> load = startLoad(Integer.parseInt(port), () -> linesOf(output, "/.*"));

            child.destroy();

            assertThat(child.waitFor(2, TimeUnit.MINUTES)).as("the process has ended").isTrue();
            await(load);
        } finally {
            child.destroyForcibly();
        }
        assertAnsweredAndStored(linesOf(output, "/.*"), Nodes.DEPLOYED);
    }

    @Test
    void nodeStopsAtTheLimitAlthoughAVerticleIsStillStopping() {
        WalrusNode node = await(newNode().start());
        limitWait(Duration.ofMillis(1));
        deploy(ThreadingModel.EVENT_LOOP, Future::succeededFuture, node::stopped);

        await(vertx.close());

        assertDirectoryIsFree();
    }

    @ParameterizedTest
    @EnumSource(
            value = ThreadingModel.class,
            names = {"EVENT_LOOP", "WORKER"})
    void verticleCanWaitForItsNodeToStopWhileVertxCloses(ThreadingModel model) {
        WalrusNode node = newNode();
        var stopped = new CompletableFuture<Boolean>();
        Supplier<Future<?>> stop =
                () -> {
                    Context own = vertx.getOrCreateContext();
                    Future<Void> stopping = node.stop();
                    if (model == ThreadingModel.WORKER) {
                        await(stopping);
                    }
                    return stopping.onSuccess(
                            done -> stopped.complete(own.equals(Vertx.currentContext())));
                };
        deploy(model, node::start, stop);

        await(vertx.close());

        assertThat(stopped).as("continued on its own context").isCompletedWithValue(true);
        assertDirectoryIsFree();
    }

    @Test
    void undeployingTheVerticleThatStartedTheNodeStopsTheNodeFirst() {
        WalrusNode node = newNode();
        String id =
                deploy(
                        ThreadingModel.WORKER,
                        node::start,
                        () -> {
                            assertDirectoryIsFree();
                            return Future.succeededFuture();
                        });

        await(vertx.undeploy(id));

        assertThat(vertx.deploymentIDs()).isEmpty();
    }

    @Test
    void nodeStartsOnItsVerticlesContextAndLeavesNoDeploymentBehind() {
        WalrusNode node = newNode();
        Supplier<Future<?>> start =
                () -> {
                    Context own = vertx.getOrCreateContext();
                    return node.start().expecting(started -> own.equals(Vertx.currentContext()));
                };
        String id = deploy(ThreadingModel.WORKER, start, Future::succeededFuture);

        await(node.stop());

        assertThat(vertx.deploymentIDs()).containsExactly(id);
    }

    @Test
    void verticleThatFailsToStartStopsItsNode() {
        Supplier<Future<?>> start =
                () -> newNode().start().compose(started -> Future.failedFuture("no port"));

        assertThatThrownBy(() -> deploy(ThreadingModel.EVENT_LOOP, start, Future::succeededFuture))
                .hasMessageContaining("no port");

        assertDirectoryIsFree();
    }

    @Test
    void deployedNodeCanBeLookedUpUntilItHasStopped() {
        var found = new CompletableFuture<Boolean>();
        var config =
                new JsonObject()
                        .put("dataDir", dir.toString())
                        .put("clientPort", -1)
                        .put("raftPort", 0);
        deploy(
                ThreadingModel.EVENT_LOOP,
                () ->
                        vertx.deployVerticle(
                                "walrus:node", new DeploymentOptions().setConfig(config)),
                () ->
                        WalrusNode.deployed(vertx, 1)
                                .orElseThrow()
                                .client()
                                .register("late")
                                .onSuccess(registered -> found.complete(true)));

        await(vertx.close());

        assertThat(found).isCompleted();
        assertThat(WalrusNode.deployed(vertx, 1)).isEmpty();
    }

    @Test
    void viewOutsideAnyVerticleFollowsItsTopicUntilTheVerticlesHaveStopped() {
        var requests = WebApplication.requestsOf(await(newNode().start()).client());
        await(requests.create());
        var view = await(requests.table());
        var seen = new CompletableFuture<String>();
        deploy(
                ThreadingModel.EVENT_LOOP,
                Future::succeededFuture,
                () ->
                        requests.append("last", "stored")
                                .compose(stored -> view.catchUp())
                                .onSuccess(current -> seen.complete(view.get("last"))));

        await(vertx.close());

        assertThat(seen).isCompletedWithValue("stored");
    }

    /** Vert.x closes what handlers use, so every job that a worker took then could fail. */
    @Test
    void groupsStopReceivingEntriesBeforeTheVerticlesStop() {
        WalrusNode node = await(newNode().start());
        await(node.client().register("jobs"));
        await(node.client().group("jobs", "mailers").create(new TopicGroupOptions()));
        Promise<Void> ended = Promise.promise();
        Supplier<Future<?>> start =
                () -> {
                    node.client().group("jobs", "mailers").stream(new TakeOptions())
                            .exceptionHandler(failure -> ended.tryComplete())
                            .handler(entry -> {});
                    return Future.succeededFuture();
                };
        deploy(ThreadingModel.EVENT_LOOP, start, ended::future);

        await(vertx.close());
    }

    @Test
    void nodeThatAVerticleStopsWhileVertxClosesWaitsForWorkersOverTcp() {
        WalrusNode node = await(newNode().start());
        WalrusClient client =
                WalrusClient.create(
                        vertx,
                        new WalrusClientOptions().setAddresses("127.0.0.1:" + node.clientPort()));
        await(client.register("jobs"));
        await(client.put("jobs", Buffer.buffer("endless")));
        await(client.group("jobs", "mailers").create(new TopicGroupOptions()));
        Promise<Void> running = Promise.promise();
        var reported = new CopyOnWriteArrayList<String>();
        Supplier<Future<?>> start =
                () -> {
                    client.group("jobs", "mailers")
                            .work(new GroupWorkerOptions(), job -> runForever(running))
                            .exceptionHandler(
                                    failure -> reported.add(String.valueOf(failure.getMessage())));
                    return Future.succeededFuture();
                };
        deploy(ThreadingModel.EVENT_LOOP, start, node::stop);
        await(running.future());

        await(vertx.close());

        assertThat(reported).noneMatch(message -> message.contains("got no reply"));
    }

    private static Future<Void> runForever(Promise<Void> running) {
        running.tryComplete();
        return Promise.<Void>promise().future();
    }

    private void limitWait(Duration limit) {
        VertxShutdown.of(vertx.getOrCreateContext()).setWaitMillisMax(limit.toMillis());
    }

    private WalrusNode newNode() {
        return WalrusNode.create(vertx, options());
    }

    private NodeOptions options() {
        return NodeOptions.DEFAULTS.with(
                draft -> {
                    draft.dataDir = dir.toString();
                    draft.clientPort = 0;
                    draft.raftPort = 0;
                });
    }

    private String deploy(
            ThreadingModel model, Supplier<Future<?>> start, Supplier<Future<?>> stop) {
        var verticle =
                new Deployable() {
                    @Override
                    public Future<?> deploy(Context context) {
                        return start.get();
                    }

                    @Override
                    public Future<?> undeploy(Context context) {
                        return stop.get();
                    }
                };
        return await(
                vertx.deployVerticle(verticle, new DeploymentOptions().setThreadingModel(model)));
    }

    private void assertDirectoryIsFree() {
        Wal.open(WalOptions.in(dir.resolve("log"))).close();
    }

    /** Returns once the server is busy. The future completes when it refuses every sender. */
    private Future<?> startLoad(int port, Callable<Collection<String>> acceptedPaths) {
        var senders = new ArrayList<Future<?>>();
        for (int i = 0; i < SLOW_REQUESTS; i++) {
            senders.add(send(port, WebApplication.SLOW + i));
        }
        Awaitility.await().until(() -> acceptedPaths.call().size() == SLOW_REQUESTS);
        for (int i = 0; i < BUSY_CONNECTIONS; i++) {
            Promise<Void> refused = Promise.promise();
            keepSending(port, refused);
            senders.add(refused.future());
        }
        Awaitility.await().until(() -> responses.size() > 100);
        return Future.join(senders).otherwiseEmpty();
    }

    private void keepSending(int port, Promise<Void> refused) {
        send(port, "/fast" + sent.incrementAndGet())
                .onComplete(answered -> keepSending(port, refused), failure -> refused.complete());
    }

    private Future<?> send(int port, String path) {
        return http.request(HttpMethod.POST, port, "127.0.0.1", path)
                .compose(request -> request.send().compose(ApplicationStopTest::describe))
                .onSuccess(response -> responses.put(path, response));
    }

    private static Future<String> describe(HttpClientResponse response) {
        return response.body().map(body -> response.statusCode() + body.toString());
    }

    private void assertAnsweredAndStored(Collection<String> paths, Nodes nodes) throws IOException {
        assertThat(Set.copyOf(responses.values())).containsExactly("200");
        assertThat(responses.keySet()).containsExactlyInAnyOrderElementsOf(paths);
        WalrusNode reopened =
                nodes == Nodes.CLUSTER
                        ? await(LocalCluster.create(browsers, dir, 3, 0, draft -> {}).start())
                                .nodes()
                                .get(0)
                        : await(WalrusNode.create(browsers, options()).start());
        assertThat(await(WebApplication.requestsOf(reopened.client()).table()).asMap().keySet())
                .containsExactlyInAnyOrderElementsOf(paths);
    }

    private static List<String> linesOf(Path file, String pattern) throws IOException {
        return Files.readAllLines(file).stream().filter(line -> line.matches(pattern)).toList();
    }
}
