package io.walrus.bench.servers;

import io.walrus.bench.BenchCluster;
import io.walrus.bench.Samples;
import io.walrus.bench.machine.Machine;
import io.walrus.client.BlockingClient;
import io.walrus.client.BlockingTopic;
import io.walrus.client.Codec;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.protocol.RecordCommand;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * The {@code keys} suite measures loads of aggregates on one node.
 *
 * <p>Each key has ten JSON events of about 100 bytes, which are spread evenly over the topic. That
 * is the worst case, since no two share a block. Thirty-two threads share one client, and pick keys
 * at random. A run fails if a load lacks an event. Both servers sync each command. JetStream is
 * filled without syncs and then restarted, and it loads a key with one batched direct get.
 */
public final class KeysBench {
    private static final String USAGE =
            "usage: keys   loads by key, beside NATS JetStream; it has no options";
    private static final int EVENTS = 10;
    private static final int THREADS = 32;
    private static final int ROUNDS = 5;
    private static final int ROUND_SECONDS = 3;
    private static final int WARM_UP_SECONDS = 10;
    private static final int BATCH = 100;
    private static final int IN_FLIGHT = 10_000;
    private static final int FEW_KEYS = 50_000;
    private static final int MANY_KEYS = 500_000;
    private static final int COMMAND_KEYS = 1_000_000;
    private static final String STREAM = "events";

    private interface OnKey {
        void run(String key) throws Exception;
    }

    private interface Run {
        double measure(int seconds) throws Exception;
    }

    private final BenchCluster node;
    private final BlockingClient client;
    private final PrintStream out;
    private final Samples samples = new Samples();

    private KeysBench(BenchCluster node, PrintStream out) {
        this.node = node;
        this.out = out;
        this.client =
                WalrusClient.create(
                                node.vertx(),
                                new WalrusClientOptions().setAddresses(node.clientAddresses()))
                        .blocking();
    }

    /** Runs the suite and returns the exit code. */
    public static int run(String[] args, PrintStream out, PrintStream progress) throws Exception {
        if (args.length > 1) {
            progress.println(USAGE);
            return args[1].equals("--help") ? 0 : 2;
        }
        Path dir = Files.createDirectories(Path.of("target", "bench-data"));
        Path results = Files.createDirectories(Path.of("target", "bench-results", "keys"));
        Machine.warnIfBusy(progress);
        out.println(
                Machine.describe(dir)
                        + "\n\n| Workload | Unit | Result | Reference | Ratio |\n|---|---|---:|---:|---:|");
        try (var node =
                new BenchCluster(
                        "keys",
                        1,
                        new BenchCluster.Setup(dir, results, "", Duration.ofMinutes(5)))) {
            // Polling would count as the cost of a load.
            node.set("WALRUS_BUSY_POLL", "0");
            node.start();
            var bench = new KeysBench(node, out);
            bench.compareSizes();
            bench.compareWithJetStream(dir);
        }
        return 0;
    }

    private void compareSizes() throws Exception {
        BlockingTopic<String, String> small = fill(FEW_KEYS);
        double smallHeap = node.liveHeapMib();
        BlockingTopic<String, String> large = fill(MANY_KEYS);
        double largeHeap = node.liveHeapMib();
        compare(
                "Server CPU for a load, 5,000,000 against 500,000 records | µs",
                seconds -> cpuMicros(large, MANY_KEYS, 0, seconds),
                seconds -> cpuMicros(small, FEW_KEYS, 0, seconds));
        for (BlockingTopic<String, String> topic : List.of(small, large)) {
            node.ask(new RecordCommand.Trim(topic.name(), 1)).await();
            checked(topic.readKey(key(1), 1).entries().size());
        }
        compare(
                "The same after a trim | µs",
                seconds -> cpuMicros(large, MANY_KEYS, 1, seconds),
                seconds -> cpuMicros(small, FEW_KEYS, 1, seconds));
        out.printf(
                Locale.ROOT,
                "| Live heap, 550,000 against 50,000 keys | MiB | %.1f | %.1f | %.2f |%n",
                largeHeap,
                smallHeap,
                largeHeap / smallHeap);
    }

    private void compareWithJetStream(Path dir) throws Exception {
        Path data = Files.createTempDirectory(dir, "nats").toAbsolutePath();
        var sizes = new Sizes(IN_FLIGHT, BATCH);
        fillAndKill(Servers.natsIn(data, false, sizes));
        try (LogServer server = Servers.natsIn(data, true, sizes)) {
            var nats = new CommandRuns.OfNats(server.port(), STREAM);
            Run theirs = seconds -> rate(key -> decide(nats, key), seconds);
            compare(
                    "Commands on a million keys, against JetStream | 1/s",
                    commandsOn(fill(COMMAND_KEYS)),
                    theirs);
            nats.close();
        }
    }

    private static Run commandsOn(BlockingTopic<String, String> topic) {
        OnKey command =
                key -> topic.decide(key, history -> List.of(event(checked(history.size()))));
        return seconds -> rate(command, seconds);
    }

    private static void decide(CommandRuns.OfNats nats, String key) throws Exception {
        List<Long> versions;
        do {
            versions = nats.readAll(key);
        } while (nats.append(key, versions.get(checked(versions.size()) - 1))
                == CommandRuns.CONFLICT);
    }

    /** The first load builds the index. */
    private BlockingTopic<String, String> fill(int keys) throws Exception {
        BlockingTopic<String, String> topic =
                client.topic("keys-" + keys, Codec.string(), Codec.string());
        topic.create();
        for (int first = 0; first < EVENTS * keys; first += BATCH) {
            topic.appendAll(
                    IntStream.range(first, first + BATCH)
                            .mapToObj(at -> topic.record(key(at % keys), event(at / keys)))
                            .toList());
        }
        awaitCompression();
        long startNanos = System.nanoTime();
        checked(topic.readKey(key(0)).entries().size());
        out.printf(
                Locale.ROOT,
                "| First load, %,d records | ms | %,d | | |%n",
                EVENTS * keys,
                (System.nanoTime() - startNanos) / 1_000_000);
        return topic;
    }

    private static void fillAndKill(LogServer server) throws Exception {
        try (LogConnection admin = server.connect()) {
            admin.create(STREAM);
        }
        var nats = new CommandRuns.OfNats(server.port(), STREAM);
        for (int at = 0; at < EVENTS * COMMAND_KEYS; at++) {
            nats.publish(
                    key(at % COMMAND_KEYS),
                    event(at / COMMAND_KEYS),
                    (at + 1) % (IN_FLIGHT / 2) == 0);
        }
        nats.close();
        server.kill();
    }

    private void awaitCompression() throws Exception {
        TimeUnit.SECONDS.sleep(1);
        node.awaitCompression();
    }

    private void compare(String row, Run ours, Run reference) throws Exception {
        Machine.sync();
        List<Run> runs = List.of(ours, reference);
        for (Run run : runs) {
            run.measure(WARM_UP_SECONDS);
        }
        for (int round = 0; round < ROUNDS; round++) {
            for (int side : List.of(round % 2, 1 - round % 2)) {
                samples.add(row, "side " + side, runs.get(side).measure(ROUND_SECONDS));
            }
        }
        out.printf(
                Locale.ROOT,
                "| %s | %,.0f | %,.0f | %s |%n",
                row,
                samples.values(row, "side 0").median(),
                samples.values(row, "side 1").median(),
                samples.ratios(row, "side 0", "side 1").text("%.2f"));
    }

    /** Each offset before {@code from} may cost a key one event. */
    private double cpuMicros(BlockingTopic<String, String> topic, int keys, int from, int seconds)
            throws Exception {
        long before = cpuNanos();
        OnKey load = key -> checked(from + topic.readKey(key, from).entries().size());
        long loads = repeat(load, keys, seconds);
        return (cpuNanos() - before) / 1e3 / loads;
    }

    private long cpuNanos() {
        return node.processes().get(0).info().totalCpuDuration().orElseThrow().toNanos();
    }

    private static double rate(OnKey command, int seconds) throws Exception {
        long startNanos = System.nanoTime();
        return 1e9 * repeat(command, COMMAND_KEYS, seconds) / (System.nanoTime() - startNanos);
    }

    private static long repeat(OnKey work, int keys, int seconds) throws Exception {
        long startNanos = System.nanoTime();
        Callable<Long> loop =
                () -> {
                    long done = 0;
                    for (;
                            !BenchCluster.hasPassed(Duration.ofSeconds(seconds), startNanos);
                            done++) {
                        work.run(key(ThreadLocalRandom.current().nextInt(keys)));
                    }
                    return done;
                };
        return CommandRuns.sumInParallel(Collections.nCopies(THREADS, loop));
    }

    private static int checked(int events) {
        if (events < EVENTS) {
            throw new IllegalStateException(
                    "expected at least %s events, got %s".formatted(EVENTS, events));
        }
        return events;
    }

    private static String key(int number) {
        return "account-" + number;
    }

    private static String event(int version) {
        var random = ThreadLocalRandom.current();
        return "{\"type\":\"MoneyDeposited\",\"version\":"
                + version
                + ",\"cents\":"
                + random.nextInt(100_000)
                + ",\"currency\":\"EUR\",\"reference\":\""
                + Long.toHexString(random.nextLong())
                + "\"}";
    }
}
