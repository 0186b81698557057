package io.walrus.bench.kafka;

import io.walrus.bench.kafka.KafkaRow.Measure;
import io.walrus.bench.kafka.KafkaRow.Workload;
import io.walrus.bench.machine.WarmMemory;
import java.io.IOException;
import java.io.PrintStream;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * Measures the processor time that a server's whole process uses while kcat produces events to a
 * new topic, and while it consumes them once. Both have their default settings.
 *
 * <p>No topic is deleted, because Kafka would do that work a minute later, during another run. Each
 * producer's run gets memory that was just in use, for the reason that {@link WarmMemory} gives.
 */
final class CpuRows {
    static final String MEMORY = "warm memory";

    private static final int EVENT_BYTES = 200;
    private static final int EVENTS_MAX = 1_250_000;
    private static final int WARM_UP_ROUNDS = 4;
    private static final long RUN_SECONDS_MAX = 60;

    private final KafkaOptions options;
    private final List<Workload> workloads;
    private final SealedTopicRows.Report report;
    private final PrintStream progress;
    private final long count;
    private final Path events;
    private final Path output;
    private final Path log;

    CpuRows(
            KafkaOptions options,
            List<Workload> workloads,
            SealedTopicRows.Report report,
            PrintStream progress) {
        this.options = options;
        this.workloads = workloads;
        this.report = report;
        this.progress = progress;
        this.count = Math.min(EVENTS_MAX, ((long) options.mibMax << 20) / EVENT_BYTES);
        this.events = options.dir.resolve("kcat-events.json");
        this.output = options.dir.resolve("kcat-output");
        this.log = options.results.resolve("kcat.log");
    }

    /** The servers must be new. They take turns in each round. */
    void measure(List<Brokers> clusters) throws Exception {
        List<Brokers> servers = new ArrayList<>(clusters);
        try (var memory = new WarmMemory(1, progress)) {
            writeEvents();
            progress.println("warming up");
            int first = options.warmupSeconds > 0 ? -WARM_UP_ROUNDS : 0;
            for (int round = first; round < options.rounds; round++) {
                boolean isMeasured = round >= 0;
                for (Workload workload : workloads) {
                    for (Brokers brokers : servers) {
                        brokers.attempt(
                                workload,
                                () -> run(brokers, workload, memory, isMeasured),
                                progress);
                    }
                }
                Collections.rotate(servers, -1);
            }
        } finally {
            Files.deleteIfExists(events);
            Files.deleteIfExists(output);
        }
    }

    private void writeEvents() throws IOException {
        var random = new Random(1);
        // An event repeats only long after the largest batch has ended.
        var distinct = new String[50_000];
        int bytesDue = 0;
        for (int i = 0; i < distinct.length; i++) {
            bytesDue += EVENT_BYTES;
            distinct[i] = PerfTools.orderEvent(random, bytesDue);
            bytesDue -= distinct[i].length();
        }
        try (Writer out = Files.newBufferedWriter(events)) {
            for (int i = 0; i < count; i++) {
                out.append(distinct[i % distinct.length]).append('\n');
            }
        }
    }

    private void run(Brokers brokers, Workload workload, WarmMemory memory, boolean isMeasured)
            throws Exception {
        String topic = brokers.createTopic(workload.partitions(), Map.of());
        double produced = produce(brokers, topic, workload.codec(), memory);
        requireCodec(brokers, workload.codec());
        requireAll(brokers, "stored", brokers.recordCount(topic, workload.partitions()));
        // This skips the record with which each partition was created, and prints one byte for each
        // other.
        double consumed =
                kcat(brokers, topic, "-C", "-o", "1", "-e", "-c", Long.toString(count), "-f", ".");
        requireAll(brokers, "delivered", Files.size(output));

        if (isMeasured) {
            report.add(brokers, Measure.CPU_PRODUCE, workload, produced, "");
            report.add(brokers, Measure.CPU_CONSUME, workload, consumed, "");
        }
    }

    private double produce(Brokers brokers, String topic, String codec, WarmMemory memory)
            throws IOException, InterruptedException {
        memory.giveToNextRun();
        try {
            return kcat(brokers, topic, "-P", "-z", codec, "-d", "msg", "-l", events.toString());
        } finally {
            memory.stop();
        }
    }

    /** Runs kcat, and returns the server's milliseconds for each GB of uncompressed events. */
    private double kcat(Brokers brokers, String topic, String... arguments)
            throws IOException, InterruptedException {
        var command = new ArrayList<>(List.of("kcat", "-b", brokers.addresses(), "-t", topic));
        command.addAll(List.of(arguments));
        long before = brokers.cpuNanos();
        Process kcat =
                new ProcessBuilder(command)
                        .redirectOutput(output.toFile())
                        .redirectError(log.toFile())
                        .start();
        try {
            if (!kcat.waitFor(RUN_SECONDS_MAX, TimeUnit.SECONDS) || kcat.exitValue() != 0) {
                throw new IOException(String.join(" ", command) + " did not succeed; see " + log);
            }
        } finally {
            kcat.destroyForcibly();
        }
        return (brokers.cpuNanos() - before) * 1000.0 / (Files.size(events) - count);
    }

    /**
     * librdkafka does not compress if it concludes from a server's versions that it lacks a codec.
     */
    private void requireCodec(Brokers brokers, String codec) throws IOException {
        if (!codec.equals("none") && !Files.readString(log).contains(", " + codec + ")")) {
            throw new IOException(
                    "expected kcat to send %s batches to %s, found none in %s"
                            .formatted(codec, brokers.kind.label(), log));
        }
    }

    private void requireAll(Brokers brokers, String verb, long found) throws IOException {
        if (found != count) {
            throw new IOException(
                    "expected %d records, but %s %s %d"
                            .formatted(count, brokers.kind.label(), verb, found));
        }
    }
}
