package io.walrus.it.upgrade;

import static io.walrus.it.kafka.KafkaClients.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.it.kafka.KafkaClients;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;

/** Sends compressed Kafka batches to a cluster of any versions, with each codec in turn. */
final class BatchesAfterUpgrade {
    static final String TOPIC = "documents";

    private static final List<String> CODECS = List.of("lz4", "zstd", "snappy", "gzip");
    private static final int RECORDS = 10;
    private static final String PADDING = " text".repeat(2_000);

    private final KafkaClients kafka;
    private final List<String> values = new ArrayList<>();

    BatchesAfterUpgrade(KafkaClients kafka) {
        this.kafka = kafka;
    }

    /** All values that have been produced. */
    List<String> values() {
        return List.copyOf(values);
    }

    /**
     * Produces one batch, and accepts it as a new member of the share group, which must not receive
     * any earlier one again.
     */
    void roundTripThrough(String shareGroup) {
        List<String> batch = produce();
        try (var consumer = kafka.shareConsumer(TOPIC, shareGroup)) {
            assertThat(KafkaClients.take(consumer, RECORDS, value -> AcknowledgeType.ACCEPT))
                    .isEqualTo(batch);
        }
    }

    /** Produces and consumes one batch, and returns whether it reached the consumer compressed. */
    boolean roundTripStaysCompressed() {
        int first = values.size();
        List<String> batch = produce();
        try (var consumer = kafka.consumer(Map.of())) {
            var partition = new TopicPartition(TOPIC, 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, first);
            List<String> read = new ArrayList<>();
            Awaitility.await()
                    .atMost(TIMEOUT)
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(1))
                    .until(
                            () -> {
                                consumer.poll(Duration.ofMillis(100))
                                        .forEach(record -> read.add(record.value()));
                                return read.size() >= RECORDS;
                            });
            assertThat(read).isEqualTo(batch);
            return bytesReceivedBy(consumer) < RECORDS * PADDING.length();
        }
    }

    private List<String> produce() {
        int first = values.size();
        List<String> batch =
                IntStream.range(first, first + RECORDS)
                        .mapToObj(number -> number + PADDING)
                        .toList();
        String codec = CODECS.get(first / RECORDS % CODECS.size());
        try (var producer =
                kafka.producer(
                        Map.of(
                                "compression.type",
                                codec,
                                "linger.ms",
                                10_000,
                                "batch.size",
                                1 << 18))) {
            var sent =
                    batch.stream()
                            .map(value -> producer.send(new ProducerRecord<>(TOPIC, value)))
                            .toList();
            producer.flush();
            sent.forEach(result -> assertThat(result).succeedsWithin(TIMEOUT));
        }
        values.addAll(batch);
        return batch;
    }

    private static double bytesReceivedBy(KafkaConsumer<?, ?> consumer) {
        return consumer.metrics().values().stream()
                .filter(metric -> metric.metricName().name().equals("incoming-byte-total"))
                .mapToDouble(metric -> (double) metric.metricValue())
                .max()
                .orElseThrow();
    }
}
