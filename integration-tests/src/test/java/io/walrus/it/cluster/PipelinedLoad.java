package io.walrus.it.cluster;

import static io.walrus.it.kafka.KafkaClients.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.it.kafka.KafkaClients;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka producer without idempotence, which has many requests in flight and refreshes its
 * metadata often. It resends nothing, so only a fault can explain a record that is out of order.
 */
final class PipelinedLoad implements AutoCloseable {
    private static final String TOPIC = "logs";
    private static final int PARTITIONS = 3;
    private static final int IN_FLIGHT_MAX = 300;
    private static final long PAUSE_NANOS = 2_000_000;

    private final KafkaClients kafka;
    private final KafkaProducer<String, String> producer;
    private final Semaphore room = new Semaphore(IN_FLIGHT_MAX);
    private final AtomicLong sent = new AtomicLong();

    /** The offsets of the acknowledged records, by their numbers. */
    private final NavigableMap<Long, Long> offsets = new ConcurrentSkipListMap<>();

    private final CompletableFuture<Void> producing;
    private volatile boolean isProducing = true;

    PipelinedLoad(KafkaClients kafka, int nodes) throws Exception {
        this.kafka = kafka;
        kafka.createTopic(TOPIC, PARTITIONS, nodes);
        this.producer =
                kafka.producer(
                        Map.of(
                                "enable.idempotence", false,
                                "retries", 0,
                                "max.in.flight.requests.per.connection", IN_FLIGHT_MAX,
                                "linger.ms", 0,
                                "metadata.max.age.ms", 50));
        this.producing =
                CompletableFuture.runAsync(this::produce, task -> new Thread(task).start());
    }

    private void produce() {
        while (isProducing) {
            if (room.tryAcquire()) {
                long number = sent.getAndIncrement();
                int partition = (int) (number % PARTITIONS);
                var record = new ProducerRecord<>(TOPIC, partition, "", Long.toString(number));
                var _ = producer.send(record, (ack, failure) -> onReply(number, ack, failure));
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    private void onReply(long number, RecordMetadata ack, @Nullable Exception failure) {
        if (failure == null) {
            offsets.put(number, ack.offset());
        }
        room.release();
    }

    /** Waits until this many new records have been acknowledged. */
    void awaitProgress(int records) {
        long first = sent.get();
        await().atMost(TIMEOUT).until(() -> offsets.tailMap(first).size() >= records);
    }

    /** Checks the order of the records that have been acknowledged, before the first fault. */
    void assertInOrder() {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            assertThat(acknowledgedIn(partition).stream().map(Map.Entry::getValue).toList())
                    .as("offsets in partition %d, in the order of sending", partition)
                    .isNotEmpty()
                    .isSorted();
        }
    }

    private List<Map.Entry<Long, Long>> acknowledgedIn(int partition) {
        return offsets.entrySet().stream()
                .filter(one -> one.getKey() % PARTITIONS == partition)
                .toList();
    }

    /**
     * Stops, and checks that no record is stored twice, or missing from its acknowledged offset.
     */
    void finish() {
        isProducing = false;
        producing.join();
        producer.flush();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            List<Long> stored =
                    kafka.readAll(TOPIC, partition).stream()
                            .map(record -> Long.parseLong(record.value()))
                            .toList();
            assertThat(stored).doesNotHaveDuplicates();
            assertThat(acknowledgedIn(partition))
                    .allMatch(one -> stored.get(one.getValue().intValue()).equals(one.getKey()));
        }
    }

    @Override
    public void close() {
        isProducing = false;
        producer.close(Duration.ZERO);
    }
}
