package io.walrus.bench.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.walrus.bench.machine.LimitedLink;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Measures what one system does with sealed segments: their size, a read from a cold cache, their
 * compaction, and the effect of that work on appends. Every topic has one partition.
 */
final class SealedTopics {
    private static final long EVENT_BYTES = 160_000_000;
    private static final int EVENT_BYTES_EACH = 1024;
    private static final int KEYED_BYTES_EACH = 100;
    private static final String SEGMENT_BYTES = Integer.toString(128 << 20);

    /** Longer than either system waits before it starts on a sealed segment. */
    private static final Duration QUIET = Duration.ofSeconds(4);

    private static final Duration TIMEOUT = Duration.ofMinutes(20);
    private static final Duration LATENCY_RUN = Duration.ofSeconds(8);
    private static final int WARM_UP_APPENDS = 150_000;
    private static final int APPENDS_PER_CHECK = 1_000;
    private static final long APPEND_INTERVAL_NANOS = 500_000;

    /** A topic, and the number and total size of the values that were written to it. */
    record History(String topic, long records, long payloadBytes) {}

    private final Brokers brokers;
    private final Random random = new Random(1);
    private final List<History> histories = new ArrayList<>();
    private int warmUpAppends;

    SealedTopics(Brokers brokers) {
        this.brokers = brokers;
    }

    /**
     * Writes distinct events, and returns the disk space that they take as a percentage of their
     * size. Kafka's producer always uses zstd, which is its best case.
     */
    double diskPercent(String codec) throws Exception {
        long before = brokers.diskBytes();
        History history = writeEvents(brokers.kind == Brokers.Kind.KAFKA ? "zstd" : codec);
        return 100.0 * (brokers.diskBytes() - before) / history.payloadBytes();
    }

    /** Writes distinct events to a new topic, and waits until Walrus has compressed them. */
    History writeEvents(String codec) throws Exception {
        History history =
                write(
                        Map.of(),
                        codec,
                        EVENT_BYTES / EVENT_BYTES_EACH,
                        number -> new byte[0],
                        number -> event(EVENT_BYTES_EACH));
        histories.add(history);
        awaitCompression(history.topic(), history.payloadBytes());
        return history;
    }

    /** Reads a topic, and returns the bytes on the limited link for each byte of its payload. */
    double networkBytesPerByte(History history) throws IOException, InterruptedException {
        long before = LimitedLink.bytesWhenIdle();
        read(history);
        return (double) (LimitedLink.bytesWhenIdle() - before) / history.payloadBytes();
    }

    /** The topics that {@link #writeEvents} has written. */
    List<History> histories() {
        return List.copyOf(histories);
    }

    /** Reads a topic from its start, and returns the records per second. */
    double read(History history) throws IOException {
        try (var consumer = consumerOf(history.topic())) {
            long start = System.nanoTime();
            long count = 0;
            while (count < history.records()) {
                count += consumer.poll(Duration.ofSeconds(1)).count();
                requireInTime(start, "read " + history.topic());
            }
            return count * 1e9 / (System.nanoTime() - start);
        }
    }

    /** Returns the milliseconds from turning compaction on until the last segment is compacted. */
    double compactionMillis(long records, int keys) throws Exception {
        History history = writeKeyed(records, keys);
        long start = System.nanoTime();
        startCompaction(history);
        try (var consumer = consumerOf(history.topic())) {
            await("compact " + history.topic(), () -> isCompacted(consumer, history));
        }
        double millis = (System.nanoTime() - start) / 1e6;
        requireEachKeyOnce(history, keys);
        brokers.deleteTopic(history.topic());
        return millis;
    }

    /** Returns the p99 of appends during a compaction, as a percentage of that before it. */
    double p99PercentWhileCompacting(long records, int keys) throws Exception {
        History history = writeKeyed(records, keys);
        try (var consumer = consumerOf(history.topic())) {
            return p99Percent(
                    history, () -> startCompaction(history), () -> isCompacted(consumer, history));
        }
    }

    /** Returns the p99 of appends while Walrus compresses, in % of the p99 before that. */
    double p99PercentWhileCompressing() throws Exception {
        List<byte[]> events = events(EVENT_BYTES_EACH);
        long records = EVENT_BYTES / EVENT_BYTES_EACH;
        History history =
                write(
                        Map.of("compression.type", "uncompressed"),
                        "none",
                        records,
                        number -> new byte[0],
                        number -> events.get((int) (number % events.size())));
        long bytes = brokers.storedBytes(history.topic());
        return p99Percent(
                history,
                () -> brokers.configure(history.topic(), Map.of("compression.type", "producer")),
                () -> brokers.storedBytes(history.topic()) < bytes / 4);
    }

    private interface Step {
        void run() throws Exception;
    }

    private double p99Percent(History history, Step start, Callable<Boolean> isDone)
            throws Exception {
        String topic = brokers.createTopic(1, Map.of("compression.type", "uncompressed"));
        brokers.syncDisk();
        try (var producer = producer(Map.of("linger.ms", 0))) {
            var record = new ProducerRecord<byte[], byte[]>(topic, event(KEYED_BYTES_EACH));
            // The JIT compiler would otherwise raise the baseline, and so lower the result.
            for (; warmUpAppends < WARM_UP_APPENDS; warmUpAppends++) {
                producer.send(record).get();
            }
            long end = System.nanoTime() + LATENCY_RUN.toNanos();
            double without =
                    p99Nanos(producer, record, () -> isDone.call() || System.nanoTime() - end > 0);
            start.run();
            double during = p99Nanos(producer, record, isDone);
            return 100 * during / without;
        } finally {
            brokers.deleteTopic(topic);
            brokers.deleteTopic(history.topic());
        }
    }

    /** Appends one record at a time, until the condition holds. */
    private double p99Nanos(
            KafkaProducer<byte[], byte[]> producer,
            ProducerRecord<byte[], byte[]> record,
            Callable<Boolean> isDone)
            throws Exception {
        LongStream.Builder latencies = LongStream.builder();
        long began = System.nanoTime();
        do {
            for (int count = 0; count < APPENDS_PER_CHECK; count++) {
                long start = System.nanoTime();
                producer.send(record).get();
                long latency = System.nanoTime() - start;
                latencies.add(latency);
                LockSupport.parkNanos(APPEND_INTERVAL_NANOS - latency);
            }
            requireInTime(began, "finish the rewrite");
        } while (!isDone.call());
        long[] sorted = latencies.build().sorted().toArray();
        return sorted[sorted.length / 100 * 99];
    }

    /** Writes each key, then random ones, and the first key twice at the end. */
    private History writeKeyed(long records, int keys) throws Exception {
        List<byte[]> values = events(KEYED_BYTES_EACH);
        History history =
                write(
                        Map.of(),
                        "lz4",
                        records,
                        number -> {
                            long key = number < keys ? number : random.nextInt(keys);
                            return ("key-" + (number < records - 2 ? key : 0)).getBytes(UTF_8);
                        },
                        number -> values.get(random.nextInt(values.size())));
        awaitCompression(history.topic(), records * KEYED_BYTES_EACH * 3 / 2);
        return history;
    }

    private void startCompaction(History history) throws Exception {
        brokers.configure(history.topic(), Map.of("cleanup.policy", "compact"));
    }

    /** Both systems compact in order, so the last record but one is the last to be removed. */
    private static boolean isCompacted(KafkaConsumer<byte[], byte[]> consumer, History history) {
        long lastButOne = history.records() - 1;
        consumer.seek(partitionOf(history.topic()), lastButOne);
        var found = consumer.poll(Duration.ofSeconds(5)).iterator();
        return found.hasNext() && found.next().offset() > lastButOne;
    }

    private void requireEachKeyOnce(History history, int keys) throws IOException {
        var seen = new BitSet(keys);
        long count = 0;
        long start = System.nanoTime();
        try (var consumer = consumerOf(history.topic())) {
            while (consumer.position(partitionOf(history.topic())) <= history.records()) {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofSeconds(1))) {
                    if (record.offset() > 0 && record.offset() <= history.records()) {
                        seen.set(Integer.parseInt(new String(record.key(), UTF_8).substring(4)));
                        count++;
                    }
                }
                requireInTime(start, "read " + history.topic());
            }
        }
        if (count != keys || seen.cardinality() != keys) {
            throw new IOException(
                    "expected one record for each of %d keys, but %s has %d for %d keys"
                            .formatted(keys, brokers.kind.label(), count, seen.cardinality()));
        }
    }

    /** Writes records at the offsets from 1 on, and seals them. An empty key stands for none. */
    private History write(
            Map<String, String> configs,
            String codec,
            long records,
            LongFunction<byte[]> keys,
            LongFunction<byte[]> values)
            throws Exception {
        String topic = brokers.createTopic(1, configs);
        brokers.configure(topic, Map.of("segment.bytes", SEGMENT_BYTES));
        long payloadBytes = 0;
        try (var producer = producer(Map.of("compression.type", codec))) {
            for (long number = 0; number < records; number++) {
                byte[] key = keys.apply(number);
                byte[] value = values.apply(number);
                payloadBytes += value.length;
                var _ =
                        producer.send(
                                new ProducerRecord<>(topic, key.length == 0 ? null : key, value));
            }
            producer.flush();
            long stored = brokers.recordCount(topic, 1);
            if (stored != records) {
                throw new IOException("expected %d records, found %d".formatted(records, stored));
            }
            // Kafka seals an old segment only when the next record arrives.
            brokers.configure(topic, Map.of("segment.ms", "1000"));
            TimeUnit.MILLISECONDS.sleep(1500);
            producer.send(new ProducerRecord<>(topic, new byte[1], new byte[1])).get();
            brokers.configure(topic, Map.of("segment.ms", "604800000"));
        }
        return new History(topic, records, payloadBytes);
    }

    /** Waits until the topic is much smaller than its payload, and has stopped shrinking. */
    private void awaitCompression(String topic, long payloadBytes) throws Exception {
        if (brokers.kind != Brokers.Kind.KAFKA) {
            await("compress " + topic, () -> brokers.storedBytes(topic) < payloadBytes / 2);
            long before;
            do {
                before = brokers.storedBytes(topic);
                Thread.sleep(QUIET.toMillis());
            } while (brokers.storedBytes(topic) != before);
        }
        brokers.syncDisk();
    }

    private void await(String what, Callable<Boolean> isDone) throws Exception {
        long start = System.nanoTime();
        while (!isDone.call()) {
            requireInTime(start, what);
            Thread.sleep(50);
        }
    }

    private void requireInTime(long startNanos, String what) throws IOException {
        if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
            throw new IOException(
                    "%s did not %s within %d minutes"
                            .formatted(brokers.kind.label(), what, TIMEOUT.toMinutes()));
        }
    }

    private byte[] event(int bytes) {
        return PerfTools.orderEvent(random, bytes).getBytes(UTF_8);
    }

    /** So many events that hardly any occurs twice in a block or a batch. */
    List<byte[]> events(int bytesEach) {
        var events = new ArrayList<byte[]>();
        while (events.size() < (32 << 20) / bytesEach) {
            events.add(event(bytesEach));
        }
        return events;
    }

    KafkaProducer<byte[], byte[]> producer(Map<String, Object> properties) {
        var all = new HashMap<>(properties);
        all.put("bootstrap.servers", brokers.addresses());
        return new KafkaProducer<>(all, new ByteArraySerializer(), new ByteArraySerializer());
    }

    KafkaConsumer<byte[], byte[]> consumerOf(String topic) {
        var consumer =
                new KafkaConsumer<>(
                        Map.<String, Object>of(
                                "bootstrap.servers", brokers.addresses(), "fetch.max.wait.ms", 10),
                        new ByteArrayDeserializer(),
                        new ByteArrayDeserializer());
        consumer.assign(List.of(partitionOf(topic)));
        consumer.seekToBeginning(consumer.assignment());
        consumer.position(partitionOf(topic));
        return consumer;
    }

    private static TopicPartition partitionOf(String topic) {
        return new TopicPartition(topic, 0);
    }
}
