package io.walrus.bench.kafka;

import io.walrus.bench.kafka.KafkaRow.Measure;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Measures how long a consumer takes to find a random time in an open segment. No write or deletion
 * competes with a lookup.
 */
final class TimeLookups {
    private static final int PAYLOAD_BYTES = 600_000_000;
    private static final int SMALL_BATCH_BYTES = 4096;
    private static final int BATCH_BYTES = 16_384;
    private static final int LOOKUPS = 1_000;

    /** So few that a restarted server has neither compiled its code nor cached much of the log. */
    private static final int RESTARTED_LOOKUPS = 100;

    /** The content of a topic on one server. */
    private record Layout(Brokers brokers, String codec, int batchBytes) {}

    /** A topic whose records are dated evenly over the ten minutes after its creation. */
    private record Filled(String topic, long firstMillis, int records) {
        long millisOf(int record) {
            return firstMillis + record * 600_000L / records;
        }
    }

    private final KafkaOptions options;
    private final List<Brokers> servers;
    private final SealedTopicRows.Report report;
    private final Map<Layout, Filled> topics = new HashMap<>();
    private final Random random = new Random(1);

    TimeLookups(KafkaOptions options, List<Brokers> servers, SealedTopicRows.Report report) {
        this.options = options;
        this.servers = new ArrayList<>(servers);
        this.report = report;
    }

    void measure(List<KafkaRow> rows) throws Exception {
        measureWarm(rows.stream().filter(row -> !row.measure().followsRestart()).toList());
        measureRestarted(rows.stream().filter(row -> row.measure().followsRestart()).toList());
    }

    private void measureWarm(List<KafkaRow> rows) throws Exception {
        for (Brokers brokers : servers) {
            for (KafkaRow row : rows) {
                fill(layoutOf(brokers, row));
            }
        }
        long end = System.nanoTime() + (long) (servers.size() * options.warmupSeconds * 1e9);
        while (!rows.isEmpty() && System.nanoTime() - end < 0) {
            takeTurns(rows, (brokers, measure, workload, score, note) -> {});
        }
        for (int round = 0; round < options.rounds; round++) {
            takeTurns(rows, report);
        }
        deleteTopics();
    }

    private void takeTurns(List<KafkaRow> rows, SealedTopicRows.Report to) throws IOException {
        for (KafkaRow row : rows) {
            for (Brokers brokers : servers) {
                long cpuNanos = brokers.cpuNanos();
                double[] micros = lookUp(layoutOf(brokers, row), LOOKUPS);
                String note =
                        String.format(
                                Locale.ROOT,
                                ", CPU per lookup: %.0f µs in the server",
                                (brokers.cpuNanos() - cpuNanos) / 1000.0 / LOOKUPS);
                to.add(brokers, row.measure(), row.workload(), median(micros), note);
            }
        }
        Collections.rotate(servers, -1);
    }

    /**
     * The first lookup has a row of its own, because a median would hide a scan. Each round needs a
     * new topic, because Walrus seals its open segments when it restarts.
     */
    private void measureRestarted(List<KafkaRow> rows) throws Exception {
        for (int round = 0; round < options.rounds && !rows.isEmpty(); round++) {
            KafkaRow row = rows.get(0);
            for (Brokers brokers : servers) {
                fill(layoutOf(brokers, row));
                brokers.restartCold(true);
                double[] micros = lookUp(layoutOf(brokers, row), RESTARTED_LOOKUPS);
                report.add(brokers, Measure.TIME_FIRST, row.workload(), micros[0], "");
                report.add(brokers, Measure.TIME_RESTARTED, row.workload(), median(micros), "");
                deleteTopics();
            }
            Collections.rotate(servers, -1);
        }
    }

    private static Layout layoutOf(Brokers brokers, KafkaRow row) {
        boolean isSmall = row.measure() == Measure.TIME_SMALL_BATCHES;
        return new Layout(
                brokers, row.workload().codec(), isSmall ? SMALL_BATCH_BYTES : BATCH_BYTES);
    }

    private void fill(Layout layout) throws Exception {
        Brokers brokers = layout.brokers();
        var data = new SealedTopics(brokers);
        String topic = brokers.createTopic(1, Map.of());
        // The topic's first record has the current time, and would match any earlier one.
        var filled =
                new Filled(
                        topic, System.currentTimeMillis() + 1, PAYLOAD_BYTES / options.recordBytes);
        List<byte[]> events = data.events(options.recordBytes);
        try (var producer =
                data.producer(
                        Map.of(
                                "compression.type",
                                layout.codec(),
                                "batch.size",
                                layout.batchBytes()))) {
            for (int i = 0; i < filled.records(); i++) {
                byte[] event = events.get(i % events.size());
                var _ =
                        producer.send(
                                new ProducerRecord<>(topic, 0, filled.millisOf(i), null, event));
            }
        }
        brokers.syncDisk();
        topics.put(layout, filled);
    }

    private void deleteTopics() throws Exception {
        for (var filled : topics.entrySet()) {
            filled.getKey().brokers().deleteTopic(filled.getValue().topic());
        }
        topics.clear();
    }

    /**
     * Returns the microseconds of each lookup. The server can serve the partition before the first.
     */
    private double[] lookUp(Layout layout, int count) throws IOException {
        Filled filled = Objects.requireNonNull(topics.get(layout));
        var partition = new TopicPartition(filled.topic(), 0);
        var micros = new double[count];
        try (KafkaConsumer<byte[], byte[]> consumer =
                new SealedTopics(layout.brokers()).consumerOf(partition.topic())) {
            // Unlike the start, the end needs a leader in both systems.
            consumer.endOffsets(List.of(partition));
            for (int i = 0; i < count; i++) {
                long millis = filled.millisOf(random.nextInt(filled.records()));
                long start = System.nanoTime();
                var record = consumer.offsetsForTimes(Map.of(partition, millis)).get(partition);
                micros[i] = (System.nanoTime() - start) / 1000.0;
                if (record == null || record.timestamp() != millis) {
                    throw new IOException("expected a record at " + millis + ", found " + record);
                }
            }
        }
        return micros;
    }

    private static double median(double[] values) {
        return Arrays.stream(values).sorted().toArray()[values.length / 2];
    }
}
