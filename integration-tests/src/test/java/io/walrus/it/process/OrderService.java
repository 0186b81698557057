package io.walrus.it.process;

import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.bus.DurableEventBus;
import io.walrus.client.bus.DurableEventBusOptions;
import io.walrus.client.bus.DurableMessage;
import io.walrus.node.WalrusNode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A service that finishes every order, however often its process is killed: orders are messages of
 * a durable event bus, and each is acknowledged when it is packed.
 *
 * <p>Its arguments are a data directory and the number of new orders.
 */
public final class OrderService extends VerticleBase {

    private static final String ORDERS = "orders";
    private static final int PACKING_MILLIS = 200;

    private final String dataDir;
    private final int newOrders;

    /** A service with its own node, which keeps everything in a directory. */
    public OrderService(String dataDir, int newOrders) {
        this.dataDir = dataDir;
        this.newOrders = newOrders;
    }

    /** Starts the service; it runs until it is killed. */
    public static void main(String[] args) {
        if (args.length != 2) {
            System.err.println("usage: OrderService DIRECTORY NEW_ORDERS");
            System.exit(2);
        }
        Vertx vertx = Vertx.vertx();
        vertx.deployVerticle(new OrderService(args[0], Integer.parseInt(args[1])))
                .onFailure(
                        failure -> {
                            System.err.println("order service: " + failure.getMessage());
                            vertx.close();
                        });
    }

    @Override
    public Future<?> start() {
        JsonObject node =
                new JsonObject().put("dataDir", dataDir).put("clientPort", -1).put("raftPort", 0);
        return vertx.deployVerticle("walrus:node", new DeploymentOptions().setConfig(node))
                .compose(id -> accept(eventBus()))
                .compose(bus -> bus.consumer(ORDERS, this::pack));
    }

    /** Two orders at a time; those of a killed process come again after two seconds. */
    private DurableEventBus eventBus() {
        var worker = new GroupWorkerOptions().setConcurrency(2).setHoldMillis(2_000);
        return DurableEventBus.create(
                vertx,
                WalrusNode.deployed(vertx, 1).orElseThrow().client(),
                new DurableEventBusOptions().setWorker(worker));
    }

    /** From here on no order can be lost. */
    private Future<DurableEventBus> accept(DurableEventBus bus) {
        List<Future<Void>> accepted = new ArrayList<>();
        for (int number = 1; number <= newOrders; number++) {
            accepted.add(bus.send(ORDERS, new JsonObject().put("number", number)));
        }
        return Future.all(accepted)
                .map(
                        all -> {
                            System.out.println("accepted " + newOrders);
                            return bus;
                        });
    }

    /** The order is done when the future is; if the process is killed before, it comes again. */
    private Future<Void> pack(DurableMessage<JsonObject> order) {
        return vertx.timer(PACKING_MILLIS, TimeUnit.MILLISECONDS)
                .onSuccess(
                        packed ->
                                System.out.println("packed " + order.body().getInteger("number")));
    }
}
