package io.walrus.bench.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Small transactions of one producer on one partition, which Kafka's tools cannot measure. */
final class Transactions implements AutoCloseable {
    private static final int RECORDS_PER_COMMIT = 10;
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(60);

    private final KafkaProducer<byte[], byte[]> producer;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private final ExecutorService reader = Executors.newSingleThreadExecutor();
    private final ProducerRecord<byte[], byte[]> record;
    private final long runNanos;

    /** Connects to a new topic, and commits once so that no run includes the setup. */
    Transactions(Brokers brokers, String topic, KafkaOptions options) {
        runNanos = (long) (options.seconds * 1e9);
        String event = PerfTools.orderEvent(new Random(1), options.recordBytes);
        record = new ProducerRecord<>(topic, event.getBytes(UTF_8));
        producer =
                new KafkaProducer<>(
                        brokers.clientConfig("transactional.id", topic, options.producerProperties),
                        new ByteArraySerializer(),
                        new ByteArraySerializer());
        consumer =
                new KafkaConsumer<>(
                        brokers.clientConfig(
                                "isolation.level", "read_committed", options.consumerProperties),
                        new ByteArrayDeserializer(),
                        new ByteArrayDeserializer());
        TopicPartition partition = new TopicPartition(topic, 0);
        consumer.assign(List.of(partition));
        // Brokers.createTopic has written the first record.
        consumer.seek(partition, 1);
        producer.initTransactions();
        beginAndSend();
        producer.commitTransaction();
        read(RECORDS_PER_COMMIT);
    }

    /** Commits one transaction after another, and then checks that their records are readable. */
    double commitsPerSecond() {
        long start = System.nanoTime();
        long commits = 0;
        do {
            beginAndSend();
            producer.commitTransaction();
            commits++;
        } while (System.nanoTime() - start < runNanos);
        double rate = commits * 1e9 / (System.nanoTime() - start);
        read(commits * RECORDS_PER_COMMIT);
        return rate;
    }

    /** Returns the times from the call that commits stored records until a consumer has them. */
    Histogram visibilityMicros() throws ExecutionException, InterruptedException {
        Histogram micros = new Histogram(3);
        long start = System.nanoTime();
        do {
            Future<Long> arrival =
                    reader.submit(
                            () -> {
                                read(RECORDS_PER_COMMIT);
                                return System.nanoTime();
                            });
            beginAndSend();
            producer.flush();
            long commit = System.nanoTime();
            producer.commitTransaction();
            micros.recordValue((arrival.get() - commit) / 1000);
        } while (System.nanoTime() - start < runNanos);
        return micros;
    }

    // The commit fails if a send has failed.
    @SuppressWarnings("FutureReturnValueIgnored")
    private void beginAndSend() {
        producer.beginTransaction();
        for (int i = 0; i < RECORDS_PER_COMMIT; i++) {
            producer.send(record);
        }
    }

    private void read(long expected) {
        long deadline = System.nanoTime() + READ_TIMEOUT.toNanos();
        long count = 0;
        while (count < expected && System.nanoTime() - deadline < 0) {
            count += consumer.poll(READ_TIMEOUT).count();
        }
        if (count != expected) {
            throw new IllegalStateException(
                    "expected " + expected + " committed records, got " + count);
        }
    }

    @Override
    public void close() {
        reader.shutdownNow();
        producer.close();
        consumer.close();
    }
}
