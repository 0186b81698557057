package io.walrus.bench.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Kafka's producer sends keyed events at a fixed rate, and its consumer follows the end of all
 * partitions. Both have their default settings, apart from those of the command line.
 */
final class SteadyTraffic implements AutoCloseable {
    private static final int KEYS = 50_000;
    private static final long CATCH_UP_NANOS_MAX = TimeUnit.MINUTES.toNanos(2);

    private final String topic;
    private final KafkaProducer<byte[], byte[]> producer;
    private final KafkaConsumer<byte[], byte[]> consumer;

    /** Returns once the consumer is at the end of the topic. */
    SteadyTraffic(Brokers brokers, String topic, KafkaOptions options) {
        this.topic = topic;
        Map<String, Object> producing =
                brokers.clientConfig("client.id", "steady", options.producerProperties);
        Map<String, Object> consuming =
                brokers.clientConfig("client.id", "steady", options.consumerProperties);
        producer =
                new KafkaProducer<>(
                        producing, new ByteArraySerializer(), new ByteArraySerializer());
        consumer =
                new KafkaConsumer<>(
                        consuming, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        List<TopicPartition> partitions =
                producer.partitionsFor(topic).stream()
                        .map(partition -> new TopicPartition(topic, partition.partition()))
                        .toList();
        consumer.assign(partitions);
        consumer.seekToEnd(partitions);
        partitions.forEach(consumer::position);
    }

    /** Sends random ones of the events, and returns their bytes once the consumer has them all. */
    long run(List<byte[]> events, int records, int recordsPerSecond) throws Exception {
        long intervalNanos = TimeUnit.SECONDS.toNanos(1) / recordsPerSecond;
        Future<Long> sent = inBackground(events, records, intervalNanos);
        try {
            long receivedBytes = consume(records, records * intervalNanos + CATCH_UP_NANOS_MAX);
            long sentBytes = sent.get();
            if (receivedBytes != sentBytes) {
                throw new IOException(
                        "expected to consume %s bytes, got %s".formatted(sentBytes, receivedBytes));
            }
            return sentBytes;
        } finally {
            sent.cancel(true);
        }
    }

    /** A slow cluster gets larger batches, which cost it less for each record. */
    String batchNote() {
        double bytes =
                producer.metrics().values().stream()
                        .filter(metric -> metric.metricName().name().equals("batch-size-avg"))
                        .mapToDouble(metric -> ((Number) metric.metricValue()).doubleValue())
                        .sum();
        return String.format(Locale.ROOT, ", in batches of %,.0f bytes", bytes);
    }

    private Future<Long> inBackground(List<byte[]> events, int records, long intervalNanos) {
        var task = new FutureTask<>(() -> produce(events, records, intervalNanos));
        new Thread(task, "steady-producer").start();
        return task;
    }

    /** A record that fails is missed by the consumer. */
    private long produce(List<byte[]> events, int records, long intervalNanos) {
        var random = new Random(1);
        long bytes = 0;
        long startNanos = System.nanoTime();
        for (int i = 0; i < records; i++) {
            if (startNanos + i * intervalNanos - System.nanoTime() > 0) {
                // A wake-up for each record would take processors from the servers.
                LockSupport.parkNanos(Math.max(intervalNanos, TimeUnit.MILLISECONDS.toNanos(1)));
            }
            byte[] key = ("customer-" + random.nextInt(KEYS)).getBytes(UTF_8);
            byte[] event = events.get(random.nextInt(events.size()));
            var _ = producer.send(new ProducerRecord<>(topic, key, event));
            bytes += event.length;
        }
        producer.flush();
        return bytes;
    }

    private long consume(int records, long nanosMax) throws IOException {
        long startNanos = System.nanoTime();
        long bytes = 0;
        int received = 0;
        while (received < records) {
            if (System.nanoTime() - startNanos > nanosMax) {
                throw new IOException(
                        "expected to consume %s records, got %s".formatted(records, received));
            }
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofSeconds(1))) {
                bytes += record.value().length;
                received++;
            }
        }
        return bytes;
    }

    @Override
    public void close() {
        producer.close(Duration.ZERO);
        consumer.close();
    }
}
