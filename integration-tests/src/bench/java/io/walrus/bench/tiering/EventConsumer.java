package io.walrus.bench.tiering;

import io.vertx.core.Vertx;
import io.walrus.bench.BenchCluster;
import io.walrus.bench.Comparison;
import io.walrus.bench.Comparison.Figure;
import io.walrus.bench.Comparison.Side;
import io.walrus.client.EntryBatch;
import io.walrus.client.Place;
import io.walrus.client.WalrusClient;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** One consumer with its own connection and threads. It compares each event with the original. */
final class EventConsumer implements AutoCloseable {
    private static final int READ_BYTES = 1 << 20;

    private final Duration limit;
    private final Vertx vertx = Vertx.vertx();
    private final WalrusClient client;
    private final Optional<KafkaConsumer<byte[], byte[]>> kafka;

    EventConsumer(BenchCluster cluster, TieringBench options) {
        this(cluster.clientAddresses(), kafkaServers(cluster, options), options.limit);
    }

    /** Uses the Java client if there are no Kafka servers. */
    EventConsumer(List<String> addresses, String kafkaServers, Duration limit) {
        this.limit = limit;
        this.client = BenchCluster.connect(vertx, addresses);
        this.kafka =
                !kafkaServers.isEmpty()
                        ? Optional.of(
                                new KafkaConsumer<>(
                                        Map.<String, Object>of(
                                                "bootstrap.servers",
                                                kafkaServers,
                                                "fetch.max.wait.ms",
                                                50),
                                        new ByteArrayDeserializer(),
                                        new ByteArrayDeserializer()))
                        : Optional.empty();
    }

    static String kafkaServers(BenchCluster cluster, TieringBench options) {
        return options.usesKafka ? cluster.kafka().bootstrapServers() : "";
    }

    /** Reads a whole topic, and returns the MiB per second. */
    double readAll(EventTopic topic) {
        long startNanos = System.nanoTime();
        return mibPerSecond(read(topic.name, topic.count(), 0, () -> true), startNanos);
    }

    /** Reads a topic again and again for some time, and returns the MiB per second. */
    double readFor(EventTopic topic, Duration time) {
        return readFor(topic.name, topic.count(), time);
    }

    double readFor(String topic, long count, Duration time) {
        long startNanos = System.nanoTime();
        BooleanSupplier hasTime = () -> !BenchCluster.hasPassed(time, startNanos);
        long events = 0;
        while (hasTime.getAsBoolean()) {
            events += read(topic, count, 0, hasTime);
        }
        return mibPerSecond(events, startNanos);
    }

    /**
     * Records what the first event at an offset costs. Read-ahead counts if it has begun by then.
     */
    void seek(EventTopic topic, long offset, DelayedStore store, Comparison results)
            throws Exception {

        long before = store.reads();
        long startNanos = System.nanoTime();
        read(topic.name, topic.count(), offset, () -> false);
        double millis = (System.nanoTime() - startNanos) / 1e6;
        results.add(
                new Figure("first record at a random offset: requests", Figure.ANY, 3),
                Side.SUBJECT,
                (double) (store.reads() - before));
        results.add(new Figure("first record at a random offset: ms"), Side.SUBJECT, millis);
    }

    /** Reads at least one event, and returns how many it has read. */
    private long read(String topic, long count, long from, BooleanSupplier continues) {
        Supplier<List<byte[]>> batches =
                kafka.map(consumer -> fetches(consumer, topic, from))
                        .orElseGet(() -> reads(topic, from));
        long startNanos = System.nanoTime();
        long offset = from;
        while (offset == from || (offset < count && continues.getAsBoolean())) {
            if (BenchCluster.hasPassed(limit, startNanos)) {
                throw new IllegalStateException(
                        "reading %s took more than %d s, up to offset %d"
                                .formatted(topic, limit.toSeconds(), offset));
            }
            for (byte[] event : batches.get()) {
                EventTopic.check(topic, offset++, event);
            }
        }
        return offset - from;
    }

    private Supplier<List<byte[]>> reads(String topic, long from) {
        var place = new AtomicReference<Place>(client.locate(topic, from).await());
        return () -> {
            EntryBatch batch =
                    client.readRecords(topic, Objects.requireNonNull(place.get()), READ_BYTES)
                            .await();
            place.set(batch.next());
            return batch.entries().stream().map(entry -> entry.payload().getBytes()).toList();
        };
    }

    private static Supplier<List<byte[]>> fetches(
            KafkaConsumer<byte[], byte[]> consumer, String topic, long from) {
        var partition = new TopicPartition(topic, 0);
        consumer.assign(List.of(partition));
        consumer.seek(partition, from);
        return () ->
                consumer.poll(Duration.ofSeconds(1)).records(partition).stream()
                        .map(ConsumerRecord::value)
                        .toList();
    }

    private static double mibPerSecond(long events, long startNanos) {
        return events * 1e9 / EventTopic.EVENTS_PER_MIB / (System.nanoTime() - startNanos);
    }

    @Override
    public void close() {
        kafka.ifPresent(KafkaConsumer::close);
        client.close().await();
        vertx.close().await();
    }
}
