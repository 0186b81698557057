package io.walrus.example;

import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.walrus.node.WalrusNode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the shop with an embedded node. Without an argument, that node is the only one. The argument
 * names a JSON file with the options of a node in a cluster.
 */
public final class Main {

    private static final Logger LOG = LoggerFactory.getLogger(Main.class);

    private Main() {}

    public static void main(String[] args) {
        Vertx vertx = Vertx.vertx();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> vertx.close().await()));

        Future<JsonObject> options =
                args.length == 0
                        ? Future.succeededFuture(singleNode())
                        : vertx.fileSystem().readFile(args[0]).map(JsonObject::new);
        options.compose(json -> startNode(vertx, json))
                .compose(node -> serve(vertx, node))
                .onFailure(Main::exit);
    }

    private static JsonObject singleNode() {
        return new JsonObject()
                .put("dataDir", System.getProperty("shop.data", "data"))
                .put("clientPort", -1)
                .put("raftPort", 0);
    }

    private static Future<WalrusNode> startNode(Vertx vertx, JsonObject options) {
        return vertx.deployVerticle("walrus:node", new DeploymentOptions().setConfig(options))
                .map(
                        id ->
                                WalrusNode.deployed(vertx, options.getInteger("nodeId", 1))
                                        .orElseThrow());
    }

    /** The future fails if the shop cannot start, or if the node can no longer work. */
    private static Future<Void> serve(Vertx vertx, WalrusNode node) {
        String host = System.getProperty("shop.host", "127.0.0.1");
        int port = Integer.getInteger("shop.port", 8000);
        return vertx.deployVerticle(new ShopVerticle(node, host, port))
                .compose(id -> node.failure());
    }

    private static void exit(Throwable failure) {
        LOG.error("The shop cannot run", failure);
        // System.exit waits for the shutdown hook, so it must not run on an event loop.
        new Thread(() -> System.exit(1)).start();
    }
}
