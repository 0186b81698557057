package io.walrus.example;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Customers who each place and finish one order after another, as fast as the shop answers. Their
 * requests go to the replicas in turn, as with a load balancer, and every one must succeed.
 */
final class Customers implements AutoCloseable {

    private static final int COUNT = 4;

    /** The other orders are cancelled. */
    private static final int ORDERS_PER_SHIPMENT = 4;

    /** What a customer has done. */
    private record Purchases(String product, int orders, long shippedUnits) {}

    private final List<Replica> replicas;
    private final ExecutorService threads = Executors.newFixedThreadPool(COUNT);
    private final AtomicInteger turn = new AtomicInteger();
    private final AtomicInteger finishedOrders = new AtomicInteger();
    private final List<Future<Purchases>> customers;
    private volatile boolean isClosed;

    /**
     * @param replicas a thread-safe list, in which a deployment replaces each replica
     */
    Customers(List<Replica> replicas) {
        this.replicas = replicas;
        this.customers =
                IntStream.range(0, COUNT)
                        .mapToObj(number -> threads.submit(() -> buy("product-" + number)))
                        .toList();
    }

    /** Waits for further orders, and fails if a request has failed. */
    void awaitOrders(int count) throws ExecutionException, InterruptedException {
        int wanted = finishedOrders.get() + count;
        await().atMost(2, MINUTES)
                .until(
                        () ->
                                finishedOrders.get() >= wanted
                                        || customers.stream().anyMatch(Future::isDone));
        for (Future<Purchases> customer : customers) {
            if (customer.isDone()) {
                customer.get();
            }
        }
    }

    /** Stops ordering, and checks that every order is stored, and every shipment counted once. */
    void finishAndVerify() throws ExecutionException, InterruptedException, IOException {
        isClosed = true;
        for (Future<Purchases> customer : customers) {
            Purchases done = customer.get();
            for (int number = 0; number < done.orders(); number++) {
                send(409, "POST", pathOf(done.product(), number) + "/ship", "");
            }
            replicas.forEach(replica -> replica.awaitSales(done.product(), done.shippedUnits()));
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }

    private Purchases buy(String product) throws IOException, InterruptedException {
        int orders = 0;
        long shippedUnits = 0;
        for (; !isClosed; orders++) {
            String path = pathOf(product, orders);
            int quantity = orders + 1;
            boolean isShipped = orders % ORDERS_PER_SHIPMENT == 0;
            send(200, "PUT", path, ShopIT.order(product, quantity));
            send(200, "POST", path + (isShipped ? "/ship" : "/cancel"), "");
            shippedUnits += isShipped ? quantity : 0;
            finishedOrders.incrementAndGet();
        }
        return new Purchases(product, orders, shippedUnits);
    }

    private static String pathOf(String product, int number) {
        return "/orders/" + product + "-" + number;
    }

    /**
     * A replica that is stopping may refuse a connection, or close an idle one. The request then
     * goes to the next replica, which would answer 409 if the first had stored it after all.
     */
    private void send(int status, String method, String path, String body)
            throws IOException, InterruptedException {
        while (true) {
            Replica replica = replicas.get(turn.getAndIncrement() % replicas.size());
            try {
                replica.expect(status, method, path, body);
                return;
            } catch (IOException notAccepted) {
                if (!replica.isStopping()) {
                    throw notAccepted;
                }
            }
        }
    }
}
