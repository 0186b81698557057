package io.walrus.bench.kafka;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.walrus.bench.Build;
import io.walrus.bench.EngineBench;
import io.walrus.bench.Samples;
import io.walrus.bench.machine.LimitedDisk;
import io.walrus.bench.machine.Machine;
import java.io.PrintStream;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.LoggerFactory;

/**
 * The {@code disk} suite writes to one topic on a {@link LimitedDisk}. Walrus syncs every write,
 * and Kafka runs once with and once without syncing. Each connection has one batch in flight.
 */
public final class DiskBench {

    private static final int PARTITIONS = 12;
    private static final int CONNECTIONS = 60;
    private static final double PACED_BYTES_PER_SECOND = 50e6;

    /** More than the disk takes, but a server that never syncs must not fill the memory. */
    private static final double OFFERED_BYTES_PER_SECOND = 150e6;

    /**
     * Topics are this young before the clock starts, so that their first small files do not count.
     */
    private static final double LEAD_SECONDS = 1;

    /**
     * @param records the records of about 1 kB in each batch
     * @param isPaced whether the producers stay below the limit, and the row counts the device's
     *     bytes
     */
    private record Row(
            String name, int partitions, int records, boolean isPaced, Map<String, String> topic) {
        Row(String name, int records, boolean isPaced, Map<String, String> topic) {
            this(name, PARTITIONS, records, isPaced, topic);
        }

        /** Each partition has at least one. */
        int connections() {
            return isPaced ? partitions : Math.max(CONNECTIONS, partitions);
        }
    }

    private static final List<Row> ROWS =
            List.of(
                    new Row("disk-16k", 16, false, Map.of()),
                    new Row("disk-128k", 128, false, Map.of()),
                    new Row("disk-16k-p100", 100, 16, false, Map.of()),
                    new Row("disk-written-16k", 16, true, Map.of()),
                    new Row("disk-written-128k", 128, true, Map.of()),
                    new Row("disk-rollovers", 128, false, Map.of("segment.bytes", "33554432")));

    private record Server(String label, Brokers brokers) {}

    private final KafkaOptions options;
    private final LimitedDisk disk;
    private final PrintStream progress;
    private final List<Row> rows;
    private final List<Server> servers = new ArrayList<>();
    private final Samples samples = new Samples();

    private DiskBench(KafkaOptions options, LimitedDisk disk, PrintStream progress) {
        this.options = options;
        this.disk = disk;
        this.progress = progress;
        this.rows = options.select(ROWS, Row::name);
    }

    /** Runs the suite and returns the exit code. */
    public static int run(String[] args, PrintStream out, PrintStream progress) throws Exception {
        KafkaOptions options;
        try {
            options = new KafkaOptions(List.of(args).subList(1, args.length));
            List<Row> selected = options.select(ROWS, Row::name);
            if (options.list) {
                selected.forEach(row -> out.println(row.name()));
                return 0;
            }
        } catch (IllegalArgumentException badArgument) {
            progress.println(badArgument.getMessage() + "\n" + KafkaOptions.USAGE);
            return 2;
        }
        if (!LimitedDisk.isInUse()) {
            return LimitedDisk.run(EngineBench.class, List.of(args), progress);
        }
        // The clients warn about every connection attempt while a server is still starting.
        ((Logger) LoggerFactory.getLogger("org.apache.kafka.clients")).setLevel(Level.ERROR);
        Files.createDirectories(options.results);
        Machine.warnIfBusy(progress);
        try (var disk = new LimitedDisk()) {
            options.dir = disk.dir();
            options.serverPrefix = disk.serverPrefix();
            var bench = new DiskBench(options, disk, progress);
            bench.measure();
            out.println(Machine.describe(disk.dir()) + "\n\n" + bench.table());
        }
        return 0;
    }

    private void measure() throws Exception {
        try {
            for (Brokers.Kind kind : options.systems) {
                start(kind.label(), kind, true);
                if (kind == Brokers.Kind.KAFKA) {
                    start("kafka-no-sync", kind, false);
                }
            }
            for (Server server : servers) {
                // Small batches need the most code, and so the longest warm-up.
                run(server, ROWS.get(1), options.warmupSeconds / 8);
                run(server, ROWS.get(0), options.warmupSeconds * 7 / 8);
            }
            var turns = new ArrayList<>(servers);
            for (int round = 0; round < options.rounds; round++) {
                for (Row row : rows) {
                    for (Server server : turns) {
                        samples.add(row.name(), server.label(), run(server, row, options.seconds));
                    }
                }
                Collections.rotate(turns, -1);
            }
        } finally {
            for (Server server : servers) {
                server.brokers().close();
            }
        }
    }

    private void start(String label, Brokers.Kind kind, boolean isDurable) throws Exception {
        var brokers = new Brokers(kind, 1, isDurable, options);
        servers.add(new Server(label, brokers));
        brokers.start(false);
    }

    /** Returns MB a second, or the device's bytes for each byte if the row is paced. */
    private double run(Server server, Row row, double seconds) throws Exception {
        String topic = server.brokers().createTopic(row.partitions(), row.topic());
        var producers = new ArrayList<PreparedProducer>();
        try {
            var random = new Random(1);
            for (int i = 0; i < row.connections(); i++) {
                producers.add(
                        new PreparedProducer(
                                server.brokers().firstPort(),
                                topic,
                                i % row.partitions(),
                                row.records(),
                                random));
            }
            long leadBytes = send(producers, row, LEAD_SECONDS);
            LimitedDisk.Writes before = disk.flush();
            long startNanos = System.nanoTime();
            double bytes = (double) send(producers, row, seconds);
            double elapsed = (System.nanoTime() - startNanos) / 1e9;
            LimitedDisk.Writes writes = disk.flush().since(before);
            double rate = bytes / LimitedDisk.sustainableSeconds(elapsed, writes) / 1e6;
            progress.printf(
                    Locale.ROOT,
                    "%s %s: %.0f MB/s, %.2f bytes written and %.2f stored for each, %.0f requests/s%n",
                    row.name(),
                    server.label(),
                    rate,
                    writes.bytes() / bytes,
                    server.brokers().totalBytes(topic) / (leadBytes + bytes),
                    writes.requests() / elapsed);
            return row.isPaced() ? writes.bytes() / bytes : rate;
        } finally {
            for (PreparedProducer producer : producers) {
                producer.close();
            }
            server.brokers().deleteTopic(topic);
        }
    }

    /** Returns the bytes that were acknowledged. */
    private static long send(List<PreparedProducer> producers, Row row, double seconds)
            throws Exception {
        double nanosPerByte =
                1e9
                        * producers.size()
                        / (row.isPaced() ? PACED_BYTES_PER_SECOND : OFFERED_BYTES_PER_SECOND);
        long startNanos = System.nanoTime();
        var tasks = new ArrayList<Callable<Long>>();
        for (PreparedProducer producer : producers) {
            // Paced producers must not fall into step, which would give each sync all their
            // batches.
            long ownStartNanos =
                    startNanos
                            + (long)
                                    (nanosPerByte
                                            * row.records()
                                            * 1_000
                                            * tasks.size()
                                            / producers.size());
            tasks.add(
                    () -> {
                        long bytes = 0;
                        while (System.nanoTime() - startNanos
                                < seconds * TimeUnit.SECONDS.toNanos(1)) {
                            LockSupport.parkNanos(
                                    ownStartNanos
                                            + (long) (nanosPerByte * bytes)
                                            - System.nanoTime());
                            bytes += producer.send();
                        }
                        return bytes;
                    });
        }
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            long total = 0;
            for (Future<Long> sent : threads.invokeAll(tasks)) {
                total += sent.get();
            }
            return total;
        } finally {
            threads.shutdownNow();
        }
    }

    private String table() {
        var table =
                new StringBuilder(
                        "| Row | System | Result | walrus ÷ system |\n|---|---|---:|---:|\n");
        for (Row row : rows) {
            for (Server server : servers) {
                table.append(
                        "| `%s` | %s | %s | %s |\n"
                                .formatted(
                                        row.name(),
                                        server.label(),
                                        samples.values(row.name(), server.label())
                                                .text(row.isPaced() ? "%.2f" : "%.0f"),
                                        samples.ratios(row.name(), Build.CURRENT, server.label())
                                                .text("%.2f")));
            }
        }
        return table.toString();
    }
}
