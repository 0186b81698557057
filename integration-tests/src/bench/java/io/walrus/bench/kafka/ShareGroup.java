package io.walrus.bench.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/**
 * One run of a new share group on one topic. Its consumers have Kafka's default acknowledgement
 * mode, so each poll accepts the records of the previous one. A run fails unless every record is
 * delivered once, and the server confirms its acknowledgement.
 */
final class ShareGroup implements AutoCloseable {
    /** Enough for every consumer to get a full poll within the first tenth, which is not timed. */
    static final long BACKLOG_RECORDS_MIN = 50_000;

    private static final int CONSUMERS = 8;
    private static final int SKEWED_RECORDS = 1_000;

    /** Lets Kafka spread the partitions over consumers that have just joined. */
    private static final long SETTLING_MILLIS = 3_000;

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);
    private static final long TIMEOUT_SECONDS = 120;

    /** The time that a consumer gets to send its next fetch, before the next record is produced. */
    private static final long PAUSE_MILLIS = 2;

    /** What a consumer does after each poll that returned records. */
    private interface Handler {
        void onRecords() throws InterruptedException;
    }

    /** Completes with the time at which this many records were acknowledged. */
    private record Milestone(long records, CompletableFuture<Long> nanos) {}

    private final Brokers brokers;
    private final String topic;
    private final int partitions;
    private final KafkaOptions options;
    private final AtomicLong receivedBytes = new AtomicLong();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> consumers = new ArrayList<>();
    private final AtomicLong deliveries = new AtomicLong();
    private volatile boolean isStopping;

    // The lock of this object guards the following fields, which all consumers update.
    private final Map<Integer, BitSet> acknowledgedByPartition = new HashMap<>();
    private final List<Milestone> milestones = new ArrayList<>();
    private long acknowledgedCount;
    private @Nullable Exception failure;

    /** The group has the name of the topic, and starts at its first record. */
    ShareGroup(Brokers brokers, String topic, int partitions, KafkaOptions options)
            throws ExecutionException, InterruptedException {
        this.brokers = brokers;
        this.topic = topic;
        this.partitions = partitions;
        this.options = options;
        brokers.configureGroup(topic, Map.of("share.auto.offset.reset", "earliest"));
    }

    /**
     * Has eight consumers process the topic, and returns the acknowledged records per second.
     *
     * <p>The first tenth is not timed, because the consumers are joining. Nor is the last, because
     * the final acknowledgements are confirmed by fetches that wait for more records.
     */
    double recordsPerSecond(long records) throws Exception {
        CountDownLatch joined = new CountDownLatch(CONSUMERS);
        Callable<Double> rate = rateOf(records);
        for (int i = 0; i < CONSUMERS; i++) {
            startConsumer(awaitingOthers(joined), Map.of());
        }
        return rate.call();
    }

    /**
     * Likewise, for consumers that take one record at a time, and a backlog that then arrives in
     * one partition. There is a consumer for each partition, because Kafka delivers only two
     * records a second to one that has partitions on several brokers.
     */
    double skewedRecordsPerSecond() throws Exception {
        Callable<Double> rate = rateOf(partitions + SKEWED_RECORDS);
        for (int i = 0; i < partitions; i++) {
            startConsumer(
                    () -> {},
                    Map.of("share.acquire.mode", "record_limit", "max.poll.records", "1"));
        }
        timeOf(partitions).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        Thread.sleep(SETTLING_MILLIS);
        try (var producer = newProducer("5")) {
            for (int i = 0; i < SKEWED_RECORDS; i++) {
                var _ = producer.send(new ProducerRecord<>(topic, 0, null, event()));
            }
        }
        return rate.call();
    }

    /** Returns what waits for all records, and then gives the rate without the outer tenths. */
    private Callable<Double> rateOf(long records) {
        long tenth = records / 10;
        Future<Long> start = timeOf(tenth);
        Future<Long> end = timeOf(records - tenth);
        return () -> {
            finish(records);
            return (records - 2 * tenth) * 1e9 / (end.get() - start.get());
        };
    }

    /** Returns the bytes that the consumers have received, once they have stopped. */
    long receivedBytes() {
        return receivedBytes.get();
    }

    private byte[] event() {
        return PerfTools.orderEvent(new Random(1), options.recordBytes).getBytes(UTF_8);
    }

    private KafkaProducer<byte[], byte[]> newProducer(String lingerMillis) {
        return new KafkaProducer<>(
                brokers.clientConfig("linger.ms", lingerMillis, options.producerProperties),
                new ByteArraySerializer(),
                new ByteArraySerializer());
    }

    /** Keeps the first consumers from draining the topic before the last one has any records. */
    private static Handler awaitingOthers(CountDownLatch joined) {
        return () -> {
            joined.countDown();
            if (!joined.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new IllegalStateException(joined.getCount() + " consumers got no records");
            }
        };
    }

    /** Sends one record at a time, and returns the times until a waiting consumer has each. */
    Histogram deliveryMicros() throws Exception {
        BlockingQueue<Long> arrivals = new LinkedBlockingQueue<>();
        startConsumer(() -> arrivals.add(System.nanoTime()), Map.of());
        var record = new ProducerRecord<byte[], byte[]>(topic, event());
        Histogram micros = new Histogram(3);
        // Brokers.createTopic has written the first record, and the second connects the producer.
        long untimed = 2;
        next(arrivals);
        try (var producer = newProducer("0")) {
            producer.send(record).get();
            next(arrivals);
            long start = System.nanoTime();
            do {
                Thread.sleep(PAUSE_MILLIS);
                long sent = System.nanoTime();
                producer.send(record).get();
                micros.recordValue((next(arrivals) - sent) / 1000);
            } while (System.nanoTime() - start < options.seconds * 1e9);
        }
        finish(untimed + micros.getTotalCount());
        return micros;
    }

    private long next(BlockingQueue<Long> arrivals) throws IOException, InterruptedException {
        Long nanos = arrivals.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        if (nanos == null) {
            throw incomplete(deliveries.get() + 1);
        }
        return nanos;
    }

    private void startConsumer(Handler handler, Map<String, String> settings) {
        Map<String, Object> config =
                brokers.clientConfig("group.id", topic, options.consumerProperties);
        config.putAll(settings);
        consumers.add(threads.submit(() -> consume(handler, config)));
    }

    private void consume(Handler handler, Map<String, Object> config) {
        try (var consumer =
                new KafkaShareConsumer<>(
                        config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.setAcknowledgementCommitCallback(this::onAcknowledged);
            consumer.subscribe(List.of(topic));
            while (!isStopping) {
                int count = consumer.poll(POLL_TIMEOUT).count();
                if (count > 0) {
                    deliveries.addAndGet(count);
                    handler.onRecords();
                }
            }
            consumer.metrics().forEach(this::countBytes);
        } catch (InterruptedException | RuntimeException stopped) {
            fail(stopped);
        }
    }

    private void countBytes(MetricName name, Metric metric) {
        if (name.name().equals("incoming-byte-total") && !name.tags().containsKey("node-id")) {
            receivedBytes.addAndGet(((Number) metric.metricValue()).longValue());
        }
    }

    private synchronized void onAcknowledged(
            Map<TopicIdPartition, Set<Long>> offsets, @Nullable Exception refusal) {
        if (refusal != null) {
            fail(refusal);
            return;
        }
        offsets.forEach(
                (partition, all) -> {
                    BitSet acknowledged =
                            acknowledgedByPartition.computeIfAbsent(
                                    partition.partition(), first -> new BitSet());
                    all.forEach(offset -> acknowledged.set(Math.toIntExact(offset)));
                    acknowledgedCount += all.size();
                });
        completeMilestones();
    }

    private synchronized void fail(Exception cause) {
        if (failure == null) {
            failure = cause;
        }
        completeMilestones();
    }

    private synchronized Future<Long> timeOf(long records) {
        var milestone = new Milestone(records, new CompletableFuture<>());
        milestones.add(milestone);
        completeMilestones();
        return milestone.nanos();
    }

    private synchronized void completeMilestones() {
        for (Milestone milestone : milestones) {
            if (failure != null) {
                milestone.nanos().completeExceptionally(failure);
            } else if (acknowledgedCount >= milestone.records()) {
                milestone.nanos().complete(System.nanoTime());
            }
        }
    }

    /** Waits for the last acknowledgement, stops the consumers, and checks every offset. */
    private void finish(long records) throws IOException, ExecutionException, InterruptedException {
        try {
            timeOf(records).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException stalled) {
            throw incomplete(records);
        }
        isStopping = true;
        for (Future<?> consumer : consumers) {
            consumer.get();
        }
        if (!isComplete(records)) {
            throw incomplete(records);
        }
    }

    private synchronized boolean isComplete(long records) {
        return failure == null && deliveries.get() == records && gaplessCount() == records;
    }

    /** Counts the acknowledged offsets before the first gap in each partition. */
    private synchronized long gaplessCount() {
        return acknowledgedByPartition.values().stream()
                .mapToLong(offsets -> offsets.nextClearBit(0))
                .sum();
    }

    private synchronized IOException incomplete(long records) {
        return new IOException(
                "expected %s to deliver and acknowledge %d records, got %d deliveries and %d acknowledged offsets"
                        .formatted(brokers.kind.label(), records, deliveries.get(), gaplessCount()),
                failure);
    }

    @Override
    public void close() {
        isStopping = true;
        threads.shutdownNow();
    }
}
