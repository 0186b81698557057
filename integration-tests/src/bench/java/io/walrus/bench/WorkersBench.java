package io.walrus.bench;

import io.vertx.core.Future;
import io.walrus.bench.machine.Machine;
import io.walrus.client.ClientMetrics;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.protocol.Command;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.Verb;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The {@code workers} suite measures how soon a waiting Java worker gets a job on three nodes, with
 * twelve partitions and with one, and how many requests it sends while it is idle.
 *
 * <p>Each job has a new key, and is appended 20 ms after the previous one was handled. The topics
 * take turns, and roll over between their turns, so that leaders and coordinators meet in different
 * ways. The first rounds only warm up.
 */
final class WorkersBench {
    private static final String USAGE =
            "usage: workers   the wait of a Java worker on three nodes; it has no options";
    private static final int WARM_UP_ROUNDS = 3;
    private static final int ROUNDS = 6;
    private static final int JOBS = 150;
    private static final int PAUSE_MILLIS = 20;
    private static final int IDLE_SECONDS = 10;
    private static final String LATENCY = "latency";

    private final BenchCluster cluster;
    private final WalrusClient producer;
    private final AtomicLong requests = new AtomicLong();
    private final BlockingQueue<Long> arrivals = new LinkedBlockingQueue<>();

    private WorkersBench(BenchCluster cluster) {
        this.cluster = cluster;
        this.producer = connect(new WalrusClientOptions());
    }

    /** Runs the suite and returns the exit code. */
    static int run(String[] args, PrintStream out, PrintStream progress) throws Exception {
        if (args.length > 1) {
            progress.println(USAGE);
            return args[1].equals("--help") ? 0 : 2;
        }
        Path dir = Files.createDirectories(Path.of("target", "bench-data"));
        Path results = Files.createDirectories(Path.of("target", "bench-results", "workers"));
        Machine.warnIfBusy(progress);
        out.println(Machine.describe(dir) + "\n");
        try (var cluster =
                new BenchCluster(
                        "workers",
                        3,
                        new BenchCluster.Setup(dir, results, "", Duration.ofMinutes(1)))) {
            cluster.start();
            new WorkersBench(cluster).measure(out);
        }
        return 0;
    }

    private void measure(PrintStream out) throws Exception {
        var samples = new Samples();
        for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
            for (int partitions : round % 2 == 0 ? List.of(1, 12) : List.of(12, 1)) {
                double micros = medianMicros(partitions, round < 0 ? 0 : PAUSE_MILLIS);
                if (round >= 0) {
                    samples.add(LATENCY, topicOf(partitions), micros);
                }
            }
        }
        out.printf(
                Locale.ROOT,
                """
                | Workload | Unit | 12 partitions | 1 partition | 12 partitions ÷ 1 partition |
                |---|---|---:|---:|---:|
                | From an append to a waiting worker, p50 | µs | %s | %s | %s |
                | Requests of an idle worker | 1/s | %.1f | %.1f | |
                """,
                samples.values(LATENCY, topicOf(12)).text("%,.0f"),
                samples.values(LATENCY, topicOf(1)).text("%,.0f"),
                samples.ratios(LATENCY, topicOf(12), topicOf(1)).text("%.2f"),
                idleRequestsPerSecond(12),
                idleRequestsPerSecond(1));
    }

    private double medianMicros(int partitions, int pauseMillis) throws Exception {
        WalrusClient worker = startWorker(partitions);
        var micros = new double[pauseMillis == 0 ? 10 * JOBS : JOBS];
        for (int job = 0; job < micros.length; job++) {
            Thread.sleep(pauseMillis);
            long sentNanos = System.nanoTime();
            producer.appendRecord(topicOf(partitions), TopicRecord.of("key " + sentNanos, "job"))
                    .await();
            micros[job] =
                    (Objects.requireNonNull(arrivals.poll(1, TimeUnit.MINUTES), "no job arrived")
                                    - sentNanos)
                            / 1e3;
        }
        worker.close().await();
        cluster.ask(new Command.Roll(topicOf(partitions))).await();
        return Spread.of(micros).median();
    }

    private double idleRequestsPerSecond(int partitions) throws InterruptedException {
        WalrusClient worker = startWorker(partitions);
        TimeUnit.SECONDS.sleep(3);
        long before = requests.get();
        TimeUnit.SECONDS.sleep(IDLE_SECONDS);
        long sent = requests.get() - before;
        worker.close().await();
        return (double) sent / IDLE_SECONDS;
    }

    private WalrusClient startWorker(int partitions) {
        String topic = topicOf(partitions);
        cluster.call(client -> client.setPartitions(topic, partitions));
        cluster.call(client -> client.group(topic, "workers").create(new TopicGroupOptions()));
        ClientMetrics counting =
                new ClientMetrics() {
                    @Override
                    public void requestCompleted(
                            Verb verb, boolean isLongPoll, long nanos, @Nullable String error) {
                        requests.incrementAndGet();
                    }
                };
        WalrusClient client = connect(new WalrusClientOptions().setMetrics(counting));
        client.group(topic, "workers")
                .work(
                        new GroupWorkerOptions(),
                        job -> Future.succeededFuture(arrivals.add(System.nanoTime())));
        return client;
    }

    private WalrusClient connect(WalrusClientOptions options) {
        return WalrusClient.create(
                cluster.vertx(), options.setAddresses(cluster.clientAddresses()));
    }

    private static String topicOf(int partitions) {
        return "jobs-" + partitions;
    }
}
