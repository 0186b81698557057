package io.walrus.bench.kafka;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.walrus.bench.kafka.Orders.Order;
import io.walrus.client.Codec;
import io.walrus.client.RecordPlace;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TypedEntry;
import io.walrus.client.TypedReader;
import io.walrus.client.TypedTopic;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import java.util.Objects;

/** Uses {@link TypedTopic} with its default options on one event loop, as a verticle does. */
final class WalrusOrderClient implements OrderClient {
    private static final Codec<Order> JSON = Codec.json(Order.class);

    private final Context loop;
    private final WalrusClient client;
    private final TypedTopic<String, Order> topic;

    WalrusOrderClient(Context loop, String address, String topic) {
        this.loop = loop;
        Promise<WalrusClient> created = Promise.promise();
        var options = new WalrusClientOptions().setAddresses(address);
        loop.runOnContext(start -> created.complete(WalrusClient.create(loop.owner(), options)));
        this.client = created.future().await();
        this.topic = client.topic(topic, Codec.string(), JSON);
    }

    @Override
    public void append(Orders orders, int count) {
        var appends = new Appends(orders, count);
        loop.runOnContext(start -> appends.fillWindow());
        appends.done.future().await();
    }

    @Override
    public long read(int count) {
        var reads = new Reads(count);
        loop.runOnContext(start -> reads.start());
        return reads.done.future().await();
    }

    @Override
    public void close() {
        client.close().await();
    }

    private final class Appends implements Handler<AsyncResult<RecordPlace>> {
        private final Promise<Void> done = Promise.promise();
        private final Orders orders;
        private final int count;
        private int sent;
        private int acknowledged;

        Appends(Orders orders, int count) {
            this.orders = orders;
            this.count = count;
        }

        void fillWindow() {
            while (sent < count && sent - acknowledged < IN_FLIGHT_MAX) {
                Order order = orders.get(sent++);
                topic.append(order.customer(), order).onComplete(this);
            }
        }

        @Override
        public void handle(AsyncResult<RecordPlace> result) {
            if (result.failed()) {
                done.tryFail(result.cause());
            } else if (++acknowledged == count) {
                done.complete();
            } else {
                fillWindow();
            }
        }
    }

    private final class Reads {
        private final Promise<Long> done = Promise.promise();
        private int remaining;
        private long checksum;

        Reads(int count) {
            this.remaining = count;
        }

        void start() {
            TypedReader<String, Order> reader = topic.reader(new TopicReaderOptions());
            reader.exceptionHandler(done::tryFail).handler(entry -> add(entry, reader));
        }

        private void add(TypedEntry<String, Order> entry, TypedReader<String, Order> reader) {
            String key = entry.key();
            if (key == null) {
                return;
            }
            checksum += Orders.checksum(key, Objects.requireNonNull(entry.value()));
            if (--remaining == 0) {
                reader.handler(null);
                done.complete(checksum);
            }
        }
    }
}
