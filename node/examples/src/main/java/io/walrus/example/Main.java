package io.walrus.example;

import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.walrus.node.WalrusNode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the shop with an embedded node. */
public final class Main {

    private static final Logger LOG = LoggerFactory.getLogger(Main.class);

    private Main() {}

    public static void main(String[] args) {
        var config =
                new JsonObject()
                        .put("dataDir", System.getProperty("shop.data", "data"))
                        .put("clientPort", -1)
                        .put("raftPort", 0);
        Vertx vertx = Vertx.vertx();
        vertx.deployVerticle("walrus:node", new DeploymentOptions().setConfig(config))
                .compose(id -> serve(vertx, WalrusNode.deployed(vertx, 1).orElseThrow()))
                .onFailure(Main::exit);
    }

    /** The future fails if the shop cannot start, or if the node can no longer work. */
    private static Future<Void> serve(Vertx vertx, WalrusNode node) {
        int port = Integer.getInteger("shop.port", 8000);
        return vertx.deployVerticle(new ShopVerticle(node.client(), port))
                .onSuccess(shop -> stopAtShutdown(vertx, shop))
                .compose(shop -> node.failure());
    }

    /** The shop stops first, because it needs the node to finish its work. */
    private static void stopAtShutdown(Vertx vertx, String shop) {
        Runnable stop =
                () -> {
                    try {
                        vertx.undeploy(shop).await();
                    } finally {
                        vertx.close().await();
                    }
                };
        Runtime.getRuntime().addShutdownHook(new Thread(stop));
    }

    private static void exit(Throwable failure) {
        LOG.error("The shop cannot run", failure);
        // System.exit waits for the shutdown hook, so it must not run on an event loop.
        new Thread(() -> System.exit(1)).start();
    }
}
