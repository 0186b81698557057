package shop;

import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.walrus.client.BlockingClient;
import io.walrus.client.Codec;
import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import java.time.LocalDate;

public final class Main {
    record Order(LocalDate due) {}

    public static void main(String[] args) {
        Vertx vertx = Vertx.vertx();
        var config = JsonObject.of("dataDir", args[0], "clientPort", -1, "raftPort", 0);
        try {
            WalrusNode node = WalrusNode.create(vertx, NodeOptions.fromJson(config.encode()));
            BlockingClient client = node.start().await().client().blocking();
            var orders = client.topic("orders", Codec.string(), Codec.json(Order.class));
            orders.create();
            orders.append("ada", new Order(LocalDate.of(2030, 5, 17)));
            System.out.println(orders.readKey("ada").entries().get(0).value());
        } finally {
            vertx.close().await();
        }
    }
}
