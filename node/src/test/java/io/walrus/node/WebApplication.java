package io.walrus.node;

import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import io.walrus.client.Codec;
import io.walrus.client.Place;
import io.walrus.client.TypedTopic;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * An application whose web verticle stores the path of each request, and shuts its server down
 * gracefully. That verticle has a parent, and there is a second top-level verticle.
 */
final class WebApplication {

    /** A request with this prefix continues only when nothing but the web verticle is left. */
    static final String SLOW = "/slow";

    /** Where a node or a client is created. */
    enum Owner {
        OUTSIDE,
        SIBLING,
        PARENT,
        WEB
    }

    enum Nodes {
        DEPLOYED,
        STARTED,
        CLUSTER
    }

    enum Transport {
        TCP,
        IN_PROCESS
    }

    record Layout(Nodes nodes, Owner nodeOwner, Transport transport, Owner clientOwner) {}

    private final Vertx vertx;
    private final Consumer<String> onAccepted;
    private final Map<Owner, Context> contexts = new EnumMap<>(Owner.class);
    private final Promise<HttpServer> listening = Promise.promise();
    private final Promise<Void> alone = Promise.promise();
    private volatile boolean isUndeployed;

    WebApplication(Vertx vertx, Consumer<String> onAccepted) {
        this.vertx = vertx;
        this.onAccepted = onAccepted;
    }

    /** Prints the port and each accepted path, and closes Vert.x from a shutdown hook. */
    public static void main(String[] arguments) throws IOException {
        Vertx vertx = Vertx.vertx();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> vertx.close().await()));
        var layout = new Layout(Nodes.DEPLOYED, Owner.SIBLING, Transport.TCP, Owner.OUTSIDE);
        var application = new WebApplication(vertx, System.out::println);
        System.out.println(application.start(layout, Path.of(arguments[0])));
    }

    static TypedTopic<String, String> requestsOf(WalrusClient client) {
        return client.topic("requests", Codec.string(), Codec.string());
    }

    /** Returns the port of the web server. */
    int start(Layout layout, Path dir) throws IOException {
        contexts.put(Owner.OUTSIDE, vertx.getOrCreateContext());
        deploy(Owner.SIBLING, Owner.OUTSIDE, Future::succeededFuture);
        deploy(Owner.PARENT, Owner.OUTSIDE, Future::succeededFuture);
        deploy(Owner.WEB, Owner.PARENT, this::shutDownServer);
        WalrusNode node = call(layout.nodeOwner(), startOf(layout.nodes(), dir));
        WalrusClient client =
                call(layout.clientOwner(), () -> Future.succeededFuture(connect(layout, node)));
        NodeFixture.await(requestsOf(client).create());
        NodeFixture.await(client.register("other"));
        NodeFixture.await(client.put("other", Buffer.buffer("entry")));
        return call(Owner.WEB, () -> listen(client)).actualPort();
    }

    /** Undeploys the web verticle and its parent. */
    Future<Void> undeploy() {
        isUndeployed = true;
        return vertx.undeploy(contextOf(Owner.PARENT).deploymentID());
    }

    private Supplier<Future<WalrusNode>> startOf(Nodes nodes, Path dir) throws IOException {
        var config = JsonObject.of("dataDir", dir.toString(), "clientPort", 0, "raftPort", 0);
        return switch (nodes) {
            case DEPLOYED ->
                    () ->
                            vertx.deployVerticle(
                                            "walrus:node",
                                            new DeploymentOptions().setConfig(config))
                                    .map(id -> WalrusNode.deployed(vertx, 1).orElseThrow());
            case STARTED -> WalrusNode.create(vertx, NodeOptions.fromJson(config.encode()))::start;
            case CLUSTER -> {
                LocalCluster cluster = LocalCluster.create(vertx, dir, 3, 0, draft -> {});
                yield () -> cluster.start().map(started -> started.nodes().get(0));
            }
        };
    }

    private WalrusClient connect(Layout layout, WalrusNode node) {
        var options = new WalrusClientOptions().setAddresses("127.0.0.1:" + node.clientPort());
        return layout.transport() == Transport.TCP
                ? WalrusClient.create(vertx, options)
                : node.client();
    }

    private Future<HttpServer> listen(WalrusClient client) {
        return vertx.createHttpServer()
                .requestHandler(request -> handle(client, request))
                .listen(0, "127.0.0.1")
                .andThen(listening);
    }

    private void handle(WalrusClient client, HttpServerRequest request) {
        String path = request.path();
        onAccepted.accept(path);
        Future<?> prepared =
                path.startsWith(SLOW)
                        ? alone.future().compose(now -> workSlowly(client))
                        : Future.succeededFuture();
        prepared.compose(ok -> requestsOf(client).append(path, "stored"))
                .onComplete(
                        stored -> request.response().end(),
                        failure -> request.response().setStatusCode(500).end(failure.toString()));
    }

    /** Makes enough requests to outlast a node that has begun to stop. */
    private static Future<?> workSlowly(WalrusClient client) {
        // The client's first long poll needs a new connection.
        Future<?> work = client.waitFor("other", Place.FIRST, 1_000);
        for (int i = 0; i < 100; i++) {
            work = work.compose(done -> client.put("other", Buffer.buffer("entry")));
        }
        return work;
    }

    private Future<?> shutDownServer() {
        String sibling = contextOf(Owner.SIBLING).deploymentID();
        vertx.setPeriodic(
                1,
                timer -> {
                    if (isUndeployed || !vertx.deploymentIDs().contains(sibling)) {
                        alone.tryComplete();
                    }
                });
        return listening.future().succeeded()
                ? listening.future().result().shutdown(1, TimeUnit.MINUTES)
                : Future.succeededFuture();
    }

    private void deploy(Owner owner, Owner parent, Supplier<Future<?>> stop) {
        Promise<Context> started = Promise.promise();
        var verticle =
                new Deployable() {
                    @Override
                    public Future<?> deploy(Context context) {
                        started.complete(context);
                        return Future.succeededFuture();
                    }

                    @Override
                    public Future<?> undeploy(Context context) {
                        return stop.get();
                    }
                };
        call(parent, () -> vertx.deployVerticle(verticle));
        contexts.put(owner, NodeFixture.await(started.future()));
    }

    private <T> T call(Owner owner, Supplier<Future<T>> call) {
        Promise<T> result = Promise.promise();
        contextOf(owner).runOnContext(turn -> call.get().onComplete(result));
        return NodeFixture.await(result.future());
    }

    private Context contextOf(Owner owner) {
        return Objects.requireNonNull(contexts.get(owner));
    }
}
