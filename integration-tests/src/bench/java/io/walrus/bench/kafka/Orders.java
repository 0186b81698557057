package io.walrus.bench.kafka;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.List;
import java.util.Random;

/** The objects that the typed rows append. Each has 200 bytes as JSON, and its customer as key. */
final class Orders {
    static final int JSON_BYTES = 200;

    private static final int DISTINCT = 1 << 16;
    private static final int CUSTOMERS = 50_000;
    private static final List<String> STATES = List.of("created", "paid", "shipped", "returned");
    private static final List<String> COUNTRIES = List.of("DE", "FR", "US", "JP");

    public record Order(
            long id,
            long time,
            String customer,
            String state,
            String sku,
            int cents,
            String country,
            String note) {

        private Order withNote(String text) {
            return new Order(id, time, customer, state, sku, cents, country, text);
        }
    }

    private final Order[] orders = new Order[DISTINCT];

    Orders() throws IOException {
        var random = new Random(1);
        var mapper = new ObjectMapper();
        for (int i = 0; i < DISTINCT; i++) {
            var order =
                    new Order(
                            random.nextInt(1 << 30),
                            1_700_000_000_000L + random.nextInt(86_400_000),
                            "customer-" + random.nextInt(CUSTOMERS),
                            STATES.get(random.nextInt(STATES.size())),
                            "SKU-" + random.nextInt(1_000_000),
                            random.nextInt(20_000),
                            COUNTRIES.get(random.nextInt(COUNTRIES.size())),
                            "");
            var note = new StringBuilder();
            random.ints(JSON_BYTES - mapper.writeValueAsBytes(order).length, 'a', 'z' + 1)
                    .forEach(note::appendCodePoint);
            orders[i] = order.withNote(note.toString());
        }
    }

    Order get(int number) {
        return orders[number % DISTINCT];
    }

    /** Returns a record's part of a sum that does not depend on the order of the records. */
    static long checksum(String key, Order order) {
        return order.id() * key.length() + order.time() + order.note().length();
    }

    /** Returns that sum for the first orders. */
    long checksumOfFirst(int count) {
        long sum = 0;
        for (int i = 0; i < count; i++) {
            sum += checksum(get(i).customer(), get(i));
        }
        return sum;
    }
}
