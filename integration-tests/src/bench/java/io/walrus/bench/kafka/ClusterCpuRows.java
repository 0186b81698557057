package io.walrus.bench.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.Vertx;
import io.walrus.bench.kafka.KafkaRow.Measure;
import io.walrus.bench.kafka.KafkaRow.Workload;
import io.walrus.bench.machine.ProcessorTime;
import io.walrus.bench.machine.WarmMemory;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/**
 * Measures the processor time of three nodes under {@link SteadyTraffic}, until every replica has
 * the records, and until Walrus has also compressed them. Kafka stores them as they were sent.
 *
 * <p>Each system keeps one topic for all runs, because idle partitions cost Kafka time, as does
 * their deletion.
 */
final class ClusterCpuRows implements KafkaBench.Family {
    static final Workload WORKLOAD = new Workload(3, 100, "none", false);

    /** Each run ends with the seal of 100 segments, which must not weigh too much. */
    private static final int TIMES_LONGER = 5;

    private static final int DISTINCT_EVENTS = 8_192;
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);
    private static final Duration WAIT_MAX = Duration.ofMinutes(3);

    private final KafkaOptions options;
    private final SealedTopicRows.Report report;
    private final PrintStream progress;
    private final int records;
    private final Map<Brokers, String> topics = new HashMap<>();

    ClusterCpuRows(KafkaOptions options, SealedTopicRows.Report report, PrintStream progress) {
        this.options = options;
        this.report = report;
        this.progress = progress;
        long recordsMax = ((long) options.mibMax << 20) / options.recordBytes;
        long wanted = Math.round(TIMES_LONGER * options.seconds * options.recordsPerSecond);
        this.records = (int) Math.min(recordsMax, wanted);
    }

    @Override
    public void measure(List<Brokers> clusters) throws Exception {
        var random = new Random(1);
        List<byte[]> events =
                Stream.generate(() -> PerfTools.orderEvent(random, options.recordBytes))
                        .limit(DISTINCT_EVENTS)
                        .map(event -> event.getBytes(UTF_8))
                        .toList();
        long writtenBytes = (long) WORKLOAD.nodes() * records * options.recordBytes;
        Vertx vertx = Vertx.vertx();
        try (var memory = WarmMemory.forRunsOf(writtenBytes, progress)) {
            new Turns(options, WORKLOAD, progress)
                    .take(
                            clusters,
                            (brokers, isMeasured) -> {
                                memory.giveToNextRun();
                                try {
                                    run(brokers, events, vertx, isMeasured);
                                } finally {
                                    memory.stop();
                                }
                            });
        } finally {
            vertx.close().await();
        }
    }

    private void run(Brokers brokers, List<byte[]> events, Vertx vertx, boolean isMeasured)
            throws Exception {
        String topic = topicOf(brokers);
        long storedRecords = brokers.recordCount(topic, WORKLOAD.partitions());
        Map<Brokers.Replica, Long> sizes = brokers.replicaSizes(topic);
        ProcessorTime start;
        long bytes;
        String note;
        try (var traffic = new SteadyTraffic(brokers, topic, options)) {
            start = brokers.processorTime();
            bytes = traffic.run(events, records, options.recordsPerSecond);
            note = traffic.batchNote();
        }
        // The keys spread the events evenly, and these shrink to less than a quarter.
        long halfBytes = bytes / WORKLOAD.partitions() / 2;
        awaitReplicas(brokers, topic, sizes, growth -> growth > halfBytes, "store");
        ProcessorTime stored = brokers.processorTime().since(start);
        if (brokers.kind != Brokers.Kind.KAFKA) {
            seal(brokers, topic, vertx);
            awaitReplicas(brokers, topic, sizes, growth -> growth < halfBytes, "compress");
        }
        ProcessorTime compressed = brokers.processorTime().since(start);
        brokers.requireRecords(topic, WORKLOAD.partitions(), storedRecords + records);
        if (isMeasured) {
            add(brokers, Measure.CLUSTER_UNCOMPRESSED, stored, bytes, note);
            add(brokers, Measure.CLUSTER_COMPRESSED, compressed, bytes, "");
        }
    }

    private String topicOf(Brokers brokers) throws Exception {
        String topic = topics.get(brokers);
        if (topic == null) {
            topic = brokers.createTopic(WORKLOAD.partitions(), Map.of());
            topics.put(brokers, topic);
        }
        return topic;
    }

    private static void seal(Brokers brokers, String topic, Vertx vertx) throws IOException {
        var client =
                WalrusClient.create(
                        vertx, new WalrusClientOptions().setAddresses(brokers.nativeAddress()));
        try {
            if (client.send(new Command.Roll(topic)).await() instanceof Reply.Err refusal) {
                throw new IOException("cannot seal the segments of " + topic + ": " + refusal);
            }
        } finally {
            client.close().await();
        }
    }

    /** Waits until the growth of every replica since the start of the run passes a test. */
    private static void awaitReplicas(
            Brokers brokers,
            String topic,
            Map<Brokers.Replica, Long> before,
            LongPredicate isDone,
            String verb)
            throws Exception {
        int expected = WORKLOAD.nodes() * WORKLOAD.partitions();
        long startNanos = System.nanoTime();
        while (true) {
            long done =
                    brokers.replicaSizes(topic).entrySet().stream()
                            .mapToLong(
                                    now -> now.getValue() - before.getOrDefault(now.getKey(), 0L))
                            .filter(isDone)
                            .count();
            if (done == expected) {
                return;
            }
            if (System.nanoTime() - startNanos > WAIT_MAX.toNanos()) {
                throw new IOException(
                        "expected %s replicas of %s to %s their records, but only %s have"
                                .formatted(expected, brokers.kind.label(), verb, done));
            }
            Thread.sleep(CHECK_INTERVAL.toMillis());
        }
    }

    private void add(
            Brokers brokers, Measure measure, ProcessorTime time, long bytes, String note) {
        double millisPerGb = time.nanosWithoutCompiler() * 1000.0 / bytes;
        report.add(brokers, measure, WORKLOAD, millisPerGb, note + time.compilerNote());
    }
}
