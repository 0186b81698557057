package io.walrus.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.Place;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.TopicOptions;
import io.walrus.client.Transaction;
import io.walrus.client.TransactionOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.it.kafka.KafkaClients;
import io.walrus.protocol.Retention;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Clients of both protocols that connect, do one job and leave. No topic, group, cursor, producer
 * or transactional id is used twice. Each step is called by one thread at a time.
 */
final class ShortLivedClients {

    /**
     * The most heap that a node may spend on a client that has left. It remembers a producer for a
     * day, and a transactional id or a Kafka group for a week, so that state grows throughout a
     * run.
     */
    private static final int REMEMBERED_BYTES_MAX = 2 << 10;

    private static final String SHARED = "visits";
    private static final String KEPT = "kept";
    private static final int KEPT_ENTRIES = 20;
    private static final int SEGMENT_MILLIS = 10_000;
    private static final Duration WAIT = Duration.ofSeconds(20);

    private final Vertx vertx;
    private final WalrusClientOptions options;
    private final KafkaClients kafka;
    private final AtomicInteger names = new AtomicInteger();
    private final AtomicInteger nativeClients = new AtomicInteger();
    private final AtomicInteger producers = new AtomicInteger();
    private final AtomicInteger consumers = new AtomicInteger();

    ShortLivedClients(Vertx vertx, WalrusClientOptions options, KafkaClients kafka) {
        this.vertx = vertx;
        this.options = options;
        this.kafka = kafka;
        WalrusClient client = WalrusClient.create(vertx, options);
        client.register(SHARED, new TopicOptions().setSegmentMillis(SEGMENT_MILLIS)).await();
        client.setRetention(SHARED, new Retention(0, 0, KEPT_ENTRIES, false)).await();
        client.close().await();
    }

    /**
     * Moves an entry from a new topic to the shared one in a transaction, and deletes that topic.
     */
    void useOwnTopic() {
        String name = newName();
        WalrusClient client = WalrusClient.create(vertx, options);
        try {
            client.register(name).await();
            client.append(name, Buffer.buffer(name)).await();
            client.commit(name, name, Place.FIRST).await();
            TopicGroup group = client.group(name, name);
            group.create(new TopicGroupOptions().setStart(Place.FIRST)).await();
            List<TakenEntry> taken =
                    group.take(new TakeOptions().setWaitMillis((int) WAIT.toMillis())).await();
            if (!taken.isEmpty()) {
                assertThat(taken).map(entry -> entry.payload().toString()).containsExactly(name);
                Function<Transaction, Future<Void>> move =
                        transaction ->
                                transaction
                                        .append(SHARED, Buffer.buffer(KEPT))
                                        .compose(place -> transaction.acknowledge(group, taken));
                client.transaction(new TransactionOptions().setTransactionalId(name), move).await();
                nativeClients.incrementAndGet();
            }
        } finally {
            client.delete(name).eventually(client::close).await();
        }
    }

    /** Every second producer is transactional, and aborts a record before it commits one. */
    void produce() throws ExecutionException, InterruptedException {
        String name = newName();
        boolean isTransactional = producers.get() % 2 == 1;
        try (var producer =
                kafka.producer(Map.of(isTransactional ? "transactional.id" : "client.id", name))) {
            if (isTransactional) {
                producer.initTransactions();
                producer.beginTransaction();
                producer.send(new ProducerRecord<>(SHARED, "aborted")).get();
                producer.abortTransaction();
                producer.beginTransaction();
            }
            producer.send(new ProducerRecord<>(SHARED, KEPT)).get();
            if (isTransactional) {
                producer.commitTransaction();
            }
        }
        producers.incrementAndGet();
    }

    /** Joins a new group, with each of Kafka's two protocols in turn, commits, and abandons it. */
    void consume() {
        String protocol = consumers.get() % 2 == 0 ? "classic" : "consumer";
        try (var consumer =
                kafka.consumer(
                        Map.of(
                                "group.id",
                                newName(),
                                "group.protocol",
                                protocol,
                                "isolation.level",
                                "read_committed"))) {
            consumer.subscribe(List.of(SHARED));
            var records = consumer.poll(WAIT);
            assertThat(records).map(ConsumerRecord::value).allMatch(KEPT::equals);
            consumer.commitSync();
            if (!records.isEmpty()) {
                consumers.incrementAndGet();
            }
        }
    }

    Map<String, Integer> progress() {
        return Map.of(
                "native clients",
                nativeClients.get(),
                "Kafka producers",
                producers.get(),
                "Kafka groups",
                consumers.get());
    }

    /** Returns the most heap that a node may spend on all clients so far. */
    long rememberedBytesMax() {
        return (long) names.get() * REMEMBERED_BYTES_MAX;
    }

    private String newName() {
        return "visitor-" + names.incrementAndGet();
    }
}
