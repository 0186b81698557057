package io.walrus.bench.compression;

import static io.walrus.bench.Comparison.Side.REFERENCE;
import static io.walrus.bench.Comparison.Side.SUBJECT;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import io.walrus.bench.BenchCluster;
import io.walrus.bench.Comparison;
import io.walrus.bench.Comparison.Figure;
import io.walrus.bench.kafka.PerfTools;
import io.walrus.bench.machine.ProcessorTime;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.protocol.Command;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * A Kafka producer fills one segment with uncompressed JSON records, and the segment is sealed. The
 * row counts the CPU time of the three node processes from the rollover until all replicas are
 * compressed, less what they use in as much idle time, apart from compiling. The reference
 * compresses the same values with zstd, at the nodes' level and in blocks of their size.
 */
final class SealedSegmentRow {

    private static final Figure CPU = new Figure("CPU seconds per GB", 3);
    private static final Figure WARM_CPU = new Figure("the same without the JIT compiler");
    private static final Figure SIZE = new Figure("compressed MB per GB, for one replica");
    private static final Figure COPIED = new Figure("MB per GB that the nodes send each other");
    private static final Figure DELAY = new Figure("seconds until all replicas are compressed");

    private static final String TOPIC = "events";
    private static final String INPUT = "walrus_compression_input_bytes_total";
    private static final String OUTPUT = "walrus_compression_output_bytes_total";
    private static final String COPIES = "walrus_compression_copied_bytes_total";

    private static final int NODES = 3;
    private static final int ZSTD_LEVEL = 1;
    private static final int POLL_MILLIS = 250;
    private static final int IDLE_POLLS = 4;
    private static final Duration LIMIT = Duration.ofMinutes(2);

    /** The records recur only after many blocks, so that does not help compression. */
    private static final int DISTINCT_BYTES = 8 << 20;

    /** The elapsed time, and the CPU time of all nodes' JIT compilers and other threads. */
    private record Clocks(long nanos, long compilerNanos, long workNanos) {
        Clocks since(Clocks start) {
            return new Clocks(
                    nanos - start.nanos,
                    compilerNanos - start.compilerNanos,
                    workNanos - start.workNanos);
        }
    }

    private final CompressionBench options;
    private final BenchCluster cluster;
    private final Comparison comparison;
    private final List<String> records;

    /** A segment consists of this, several times. */
    private final byte[] values;

    private final int repetitions;

    SealedSegmentRow(CompressionBench options, BenchCluster cluster, Comparison comparison) {
        this.options = options;
        this.cluster = cluster;
        this.comparison = comparison;
        var random = new Random(1);
        this.records =
                Stream.generate(() -> PerfTools.orderEvent(random, options.recordBytes))
                        .limit(Math.max(1, DISTINCT_BYTES / options.recordBytes))
                        .toList();
        this.values = String.join("", records).getBytes(UTF_8);
        this.repetitions = Math.max(1, options.mib / (DISTINCT_BYTES >> 20));
    }

    void run() throws Exception {
        comparison.nameSides("zstd alone", "three replicas");
        try (Admin admin = cluster.kafka().admin()) {
            var topic = new NewTopic(TOPIC, 1, (short) NODES);
            admin.createTopics(List.of(topic.configs(Map.of("segment.bytes", "2000000000"))))
                    .all()
                    .get();
        }
        for (int round = 1; round <= options.warmups; round++) {
            fill();
            compressInCluster();
        }
        for (int round = 1; round <= options.rounds; round++) {
            comparison.beginRound(round);
            fill();
            measureZstd();
            measureCluster();
        }
    }

    private void fill() throws Exception {
        Map<String, ?> settings = Map.of("batch.size", 64 << 10, "linger.ms", 20);
        try (var producer = cluster.kafka().producer(settings)) {
            for (int i = 0; i < repetitions; i++) {
                List<? extends Future<?>> sent =
                        records.stream()
                                .map(value -> producer.send(new ProducerRecord<>(TOPIC, value)))
                                .toList();
                producer.flush();
                for (Future<?> one : sent) {
                    one.get();
                }
            }
        }
    }

    private void measureZstd() {
        int blockBytes = PackOptions.DEFAULTS.blockBytes();
        var out = new byte[(int) Zstd.compressBound(blockBytes)];
        long compressedBytes = 0;
        long startNanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        try (var zstd = new ZstdCompressCtx().setLevel(ZSTD_LEVEL)) {
            for (int i = 0; i < repetitions; i++) {
                for (int at = 0; at < values.length; at += blockBytes) {
                    int length = Math.min(blockBytes, values.length - at);
                    compressedBytes +=
                            zstd.compressByteArray(out, 0, out.length, values, at, length);
                }
            }
        }
        long nanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - startNanos;
        comparison.add(CPU, REFERENCE, perGb(nanos / 1e9));
        comparison.add(WARM_CPU, REFERENCE, perGb(nanos / 1e9));
        comparison.add(SIZE, REFERENCE, perGb(compressedBytes / 1e6));
    }

    private void measureCluster() throws Exception {
        long output = cluster.sum(OUTPUT);
        long copied = copiedBytes();
        Clocks beforeIdle = clocks();
        for (int i = 0; i < IDLE_POLLS; i++) {
            poll();
        }
        Clocks start = clocks();
        long doneNanos = compressInCluster();
        Clocks busy = clocks().since(start);
        Clocks idle = start.since(beforeIdle);
        double warmNanos = busy.workNanos - (double) idle.workNanos * busy.nanos / idle.nanos;
        comparison.add(CPU, SUBJECT, perGb((warmNanos + busy.compilerNanos) / 1e9));
        comparison.add(WARM_CPU, SUBJECT, perGb(warmNanos / 1e9));
        comparison.add(SIZE, SUBJECT, perGb((cluster.sum(OUTPUT) - output) / 1e6 / NODES));
        comparison.add(COPIED, SUBJECT, perGb((copiedBytes() - copied) / 1e6));
        comparison.add(DELAY, SUBJECT, (doneNanos - start.nanos) / 1e9);
    }

    /** Returns when the last replica was compressed, after a pause for the deletion of files. */
    private long compressInCluster() throws Exception {
        long expected = cluster.sum(INPUT) + (long) NODES * repetitions * values.length;
        long startNanos = System.nanoTime();
        cluster.ask(new Command.Roll(TOPIC)).await();
        while (poll() < expected) {
            if (BenchCluster.hasPassed(LIMIT, startNanos)) {
                throw new IllegalStateException("the segment was not compressed within " + LIMIT);
            }
        }
        long doneNanos = System.nanoTime();
        poll();
        poll();
        return doneNanos;
    }

    private long poll() throws Exception {
        Thread.sleep(POLL_MILLIS);
        return cluster.sum(INPUT);
    }

    /** A release in which each replica compresses its own copy lacks the metric. */
    private long copiedBytes() throws Exception {
        return hasMetric(COPIES) ? cluster.sum(COPIES) : 0;
    }

    private boolean hasMetric(String name) throws IOException {
        return cluster.probe(0).get("/metrics").contains(name);
    }

    private Clocks clocks() throws IOException {
        ProcessorTime used = ProcessorTime.of(cluster.processes());
        return new Clocks(System.nanoTime(), used.compilerNanos(), used.nanosWithoutCompiler());
    }

    private double perGb(double amount) {
        return amount * 1e9 / ((double) repetitions * values.length);
    }
}
