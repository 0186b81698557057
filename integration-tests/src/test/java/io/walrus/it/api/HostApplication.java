package io.walrus.it.api;

import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.bus.DurableEventBus;
import io.walrus.client.bus.DurableEventBusOptions;
import io.walrus.metadata.raft.RaftMetadata;
import io.walrus.metadata.raft.RaftMetadataOptions;
import io.walrus.node.LocalCluster;
import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import org.slf4j.LoggerFactory;

/**
 * An application that embeds Walrus, run in its own process by {@link HostClassPathTest}. The
 * arguments are a data directory and the steps to run. It prints one line for each step.
 */
final class HostApplication {

    private final Vertx vertx = Vertx.vertx();
    private final Path dir;

    private HostApplication(Path dir) {
        this.dir = dir;
    }

    public static void main(String[] args) {
        var application = new HostApplication(Path.of(args[0]));
        for (int i = 1; i < args.length; i++) {
            try {
                System.out.println(args[i] + ": " + application.run(args[i]));
            } catch (ExecutionException failed) {
                System.out.println(args[i] + ": " + failed.getCause());
            } catch (Exception | LinkageError failed) {
                System.out.println(args[i] + ": " + failed);
            }
        }
        System.exit(0);
    }

    private Object run(String step) throws Exception {
        return switch (step) {
            case "deploy" -> deploy();
            case "create" -> WalrusNode.create(vertx, NodeOptions.fromJson(config().encode()));
            case "cluster" -> LocalCluster.create(vertx, dir, 1, 0, draft -> {});
            case "metadata" ->
                    RaftMetadata.start(
                                    vertx,
                                    new RaftMetadataOptions().nodeId(1).dataDir(dir).raftPort(0))
                            .toCompletableFuture()
                            .get();
            case "client" -> WalrusClient.create(vertx, new WalrusClientOptions());
            case "restart" -> sendAndReceiveAfterRestart();
            case "log" -> LoggerFactory.getLogger("com.example").isInfoEnabled();
            default -> throw new IllegalArgumentException("unknown step " + step);
        };
    }

    private JsonObject config() {
        return new JsonObject()
                .put("dataDir", dir.toString())
                .put("clientPort", 0)
                .put("raftPort", 0)
                .put("httpPort", 0);
    }

    private String deploy() throws Exception {
        return await(
                vertx.deployVerticle("walrus:node", new DeploymentOptions().setConfig(config())));
    }

    private String sendAndReceiveAfterRestart() throws Exception {
        String deployment = deploy();
        await(bus().send("orders", "two eggs"));
        await(vertx.undeploy(deployment));
        deploy();
        Promise<String> received = Promise.promise();
        await(
                bus().<String>consumer(
                                "orders",
                                message -> {
                                    received.tryComplete(message.body());
                                    return Future.succeededFuture();
                                }));
        return await(received.future());
    }

    private DurableEventBus bus() {
        int port = WalrusNode.deployed(vertx, 1).orElseThrow().clientPort();
        var options = new WalrusClientOptions().setAddresses("127.0.0.1:" + port);
        return DurableEventBus.create(
                vertx, WalrusClient.create(vertx, options), new DurableEventBusOptions());
    }

    private static <T> T await(Future<T> future) throws Exception {
        return future.toCompletionStage().toCompletableFuture().get();
    }
}
