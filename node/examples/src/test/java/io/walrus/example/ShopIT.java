package io.walrus.example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Takes the packaged shop through the steps of the tutorial. */
@Timeout(600)
class ShopIT {

    private static final int REPLICAS = 3;
    private static final int ORDERS_PER_STEP = 40;

    private final List<Replica> started = new ArrayList<>();

    /** After a failure, this keeps the logs and the data. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path dir;

    @AfterEach
    void killAll() throws InterruptedException {
        for (Replica replica : started) {
            replica.kill();
        }
    }

    @Test
    void singleShopCountsOnlyValidShipmentsAcrossACrash() throws Exception {
        Replica shop = start().awaitReady();
        for (String invalid : List.of("", "{", "[]", "{}", order("tea", 0))) {
            shop.expect(400, "PUT", "/orders/1", invalid);
        }
        shop.expect(404, "POST", "/orders/1/ship", "");
        shop.expect(200, "PUT", "/orders/1", order("tea", 1));
        shop.expect(200, "PUT", "/orders/2", order("tea", 20));
        shop.expect(200, "PUT", "/orders/3", order("tea", 300));
        shop.expect(200, "POST", "/orders/2/cancel", "");
        shop.expect(200, "POST", "/orders/1/ship", "");
        shop.awaitSales("tea", 1);

        shop.kill();
        shop = start().awaitReady();

        shop.expect(409, "PUT", "/orders/1", order("tea", 1));
        assertEquals("order 1 is already SHIPPED", shop.expect(409, "POST", "/orders/1/ship", ""));
        assertEquals(
                "order 2 is already CANCELLED", shop.expect(409, "POST", "/orders/2/ship", ""));
        shop.expect(200, "POST", "/orders/3/ship", "");
        shop.awaitSales("tea", 301);
        shop.awaitSales("coffee", 0);
        shop.stop();
    }

    @Test
    void shopGrowsToThreeReplicasAndIsRedeployedUnderLoad() throws Exception {
        Replica single = start().awaitReady();
        single.expect(200, "PUT", "/orders/17", order("tea", 2));
        single.expect(200, "POST", "/orders/17/ship", "");
        single.stop();

        writeOptionsWithFreePorts();
        List<Replica> replicas = startAllReplicas();
        try (var customers = new Customers(replicas)) {
            for (int at = 0; at < REPLICAS; at++) {
                customers.awaitOrders(ORDERS_PER_STEP);
                replicas.get(at).stop();
                replicas.set(at, start(optionsOf(at)).awaitReady());
            }
            customers.awaitOrders(ORDERS_PER_STEP);
            customers.finishAndVerify();
        }

        // The first order was stored before the other two replicas existed.
        replicas.get(0).kill();
        replicas.get(1).expect(409, "POST", "/orders/17/cancel", "");
        replicas.get(2).awaitSales("tea", 2);
        replicas.get(1).stop();
        replicas.get(2).stop();
    }

    static String order(String product, int quantity) {
        return JsonObject.of("product", product, "quantity", quantity).encode();
    }

    private Replica start(String... args) throws IOException {
        var replica = new Replica(dir, args);
        started.add(replica);
        return replica;
    }

    private List<Replica> startAllReplicas() throws IOException {
        var replicas = new CopyOnWriteArrayList<Replica>();
        for (int at = 0; at < REPLICAS; at++) {
            replicas.add(start(optionsOf(at)));
        }
        for (Replica replica : replicas) {
            replica.awaitReady();
        }
        return replicas;
    }

    private static String optionsOf(int index) {
        return "replicas/" + (index + 1) + ".json";
    }

    /** Copies the tutorial's files, and changes only their ports. */
    private void writeOptionsWithFreePorts() throws IOException {
        int first = freePorts(2 * REPLICAS);
        Files.createDirectory(dir.resolve("replicas"));
        for (int at = 0; at < REPLICAS; at++) {
            String options = Files.readString(Path.of(optionsOf(at)));
            for (int node = 0; node < REPLICAS; node++) {
                options = withPort(options, 6000 + node, first + node);
                options = withPort(options, 8080 + node, first + REPLICAS + node);
            }
            Files.writeString(dir.resolve(optionsOf(at)), options);
        }
    }

    private static String withPort(String options, int printed, int free) {
        return options.replaceAll("\\b" + printed + "\\b", Integer.toString(free));
    }

    /**
     * Returns the first of several free ports. They are below the range from which the system picks
     * ports, so no outgoing connection takes one while its replica restarts.
     */
    private static int freePorts(int count) throws IOException {
        for (int attempt = 1; ; attempt++) {
            int first = ThreadLocalRandom.current().nextInt(8_200, 9_000);
            try {
                for (int port = first; port < first + count; port++) {
                    new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
                }
                return first;
            } catch (IOException taken) {
                if (attempt == 100) {
                    throw taken;
                }
            }
        }
    }
}
