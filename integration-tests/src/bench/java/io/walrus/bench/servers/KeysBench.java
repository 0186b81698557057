package io.walrus.bench.servers;

import io.walrus.bench.BenchCluster;
import io.walrus.bench.Comparison;
import io.walrus.bench.Samples;
import io.walrus.bench.machine.Machine;
import io.walrus.bench.wire.NatsCluster;
import io.walrus.client.BlockingClient;
import io.walrus.client.Codec;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * The {@code keys} suite measures loads of {@link Aggregates} on three nodes, which sync each
 * append. Each topic is read by key from its creation on, as an application's would be.
 */
public final class KeysBench {
    private static final List<String> ROWS = List.of("sizes", "pauses", "commands");
    private static final String USAGE =
            "usage: keys [--rows %s]   loads by key, beside NATS JetStream"
                    .formatted(String.join(",", ROWS));
    private static final String INDEX_BYTES = "walrus_key_index_bytes";
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final int NODES = 3;
    private static final int ROUNDS = 5;
    private static final int ROUND_SECONDS = 3;
    private static final int WARM_UP_SECONDS = 10;
    private static final int FIRST_LOADS = 100;
    private static final int FEW_KEYS = 50_000;
    private static final int MANY_KEYS = 500_000;
    private static final int COMMAND_KEYS = 1_000_000;

    private interface Run {
        double measure(int seconds) throws Exception;
    }

    private final BenchCluster nodes;
    private final BlockingClient client;
    private final PrintStream out;
    private final Samples samples = new Samples();

    private KeysBench(BenchCluster nodes, PrintStream out) {
        this.nodes = nodes;
        this.out = out;
        this.client =
                WalrusClient.create(
                                nodes.vertx(),
                                new WalrusClientOptions().setAddresses(nodes.clientAddresses()))
                        .blocking();
    }

    /** Runs the suite and returns the exit code. */
    public static int run(String[] args, PrintStream out, PrintStream progress) throws Exception {
        boolean hasRows = args.length == 3 && args[1].equals("--rows");
        List<String> rows = hasRows ? List.of(args[2].split(",", -1)) : ROWS;
        if ((args.length > 1 && !hasRows) || !ROWS.containsAll(rows)) {
            progress.println(USAGE);
            return args[1].equals("--help") ? 0 : 2;
        }
        Path dir = Files.createDirectories(Path.of("target", "bench-data"));
        Path results = Files.createDirectories(Path.of("target", "bench-results", "keys"));
        Machine.warnIfBusy(progress);
        out.println(
                Machine.describe(dir)
                        + "\n\n| Workload | Unit | Result | Reference | Ratio |\n|---|---|---:|---:|---:|");
        try (var nodes =
                new BenchCluster(
                        "keys", NODES, new BenchCluster.Setup(dir, results, "", PATIENCE))) {
            // Polling would count as the cost of a load.
            nodes.set("WALRUS_BUSY_POLL", "0");
            nodes.start();
            new KeysBench(nodes, out).measure(rows, dir);
        }
        return 0;
    }

    private void measure(List<String> rows, Path dir) throws Exception {
        if (rows.contains("sizes")) {
            compareSizes();
            compareBlocks();
        }
        if (rows.contains("pauses") || rows.contains("commands")) {
            long before = nodes.sum(INDEX_BYTES);
            Aggregates accounts = fill(COMMAND_KEYS);
            out.printf(
                    Locale.ROOT,
                    "| Index on each replica | bytes per record | %.1f | | |%n",
                    (double) (nodes.sum(INDEX_BYTES) - before) / NODES / accounts.records());
            if (rows.contains("pauses")) {
                comparePauses(accounts);
            }
            if (rows.contains("commands")) {
                compareWithJetStream(accounts, dir);
            }
        }
    }

    private void compareSizes() throws Exception {
        Aggregates small = fill(FEW_KEYS);
        double smallHeap = nodes.liveHeapMib();
        Aggregates large = fill(MANY_KEYS);
        double largeHeap = nodes.liveHeapMib();
        compare(
                "Server CPU for a load, 5,000,000 against 500,000 records | µs",
                seconds -> cpuMicros(large, 0, seconds),
                seconds -> cpuMicros(small, 0, seconds));
        trimFirst(small);
        trimFirst(large);
        compare(
                "The same after a trim | µs",
                seconds -> cpuMicros(large, 1, seconds),
                seconds -> cpuMicros(small, 1, seconds));
        print("Live heap, 550,000 against 50,000 keys | MiB", largeHeap, smallHeap);
    }

    private void compareBlocks() throws Exception {
        print(
                "Compressed records, read by key against not | bytes per record",
                sealedBytes(readByKey(create("small-blocks", FEW_KEYS))),
                sealedBytes(create("large-blocks", FEW_KEYS)));
    }

    private double sealedBytes(Aggregates aggregates) throws Exception {
        String name = aggregates.topic().name();
        aggregates.fill();
        nodes.ask(new Command.Roll(name)).await();
        awaitCompression();
        return (double) nodes.call(any -> any.usage(name)).total().storedBytes()
                / aggregates.records();
    }

    private void comparePauses(Aggregates accounts) throws Exception {
        String name = accounts.topic().name();
        accounts.repeat(accounts::decide, WARM_UP_SECONDS);
        String rollover = "Longest pause at a rollover, commands against plain appends | ms";
        for (int round = 0; round < ROUNDS; round++) {
            addPauses(rollover, () -> nodes.ask(new Command.Roll(name)).await(), accounts);
        }
        print(rollover);
        String kill = "The same after a kill of the leader | ms";
        for (int round = 0; round < ROUNDS; round++) {
            int leader = nodes.call(any -> any.topicState(name)).leaderNode() - 1;
            addPauses(kill, () -> nodes.kill(leader), accounts);
            nodes.restart(leader);
            nodes.awaitHealthy();
        }
        print(kill);
    }

    private void addPauses(String row, Comparison.Step change, Aggregates accounts)
            throws Exception {
        CommandPauses.Millis longest = CommandPauses.around(change, accounts);
        samples.add(row, "side 0", longest.commands());
        samples.add(row, "side 1", longest.appends());
    }

    private void compareWithJetStream(Aggregates accounts, Path dir) throws Exception {
        try (var servers = new NatsCluster(dir, false)) {
            NatsAggregates nats = NatsAggregates.fill(servers, accounts.keys());
            Run theirs = seconds -> rate(accounts, nats::decide, seconds);
            compare(
                    "Commands on a million keys, against JetStream | 1/s",
                    seconds -> rate(accounts, accounts::decide, seconds),
                    theirs);
            trimFirst(accounts);
            nats.trimFirst();
            compare(
                    "The same after a trim of both | 1/s",
                    seconds -> rate(accounts, accounts::decideOnTheRest, seconds),
                    theirs);
            nats.disconnect();
        }
    }

    private Aggregates create(String name, int keys) {
        var created = new Aggregates(client.topic(name, Codec.string(), Codec.string()), keys);
        created.topic().create();
        return created;
    }

    private static Aggregates readByKey(Aggregates empty) {
        for (int load = 0; load < FIRST_LOADS; load++) {
            empty.topic().readKey(empty.randomKey());
        }
        return empty;
    }

    /**
     * Waits until the replicas have nearly all postings, which take a long each, on their disks.
     */
    private Aggregates fill(int keys) throws Exception {
        Aggregates aggregates = readByKey(create("keys-" + keys, keys));
        double indexed = nodes.sum(INDEX_BYTES) + 0.95 * NODES * Long.BYTES * aggregates.records();
        aggregates.fill();
        awaitCompression();
        nodes.await("the key indexes", PATIENCE, () -> nodes.sum(INDEX_BYTES) >= indexed);
        aggregates.load(aggregates.randomKey(), 0);
        return aggregates;
    }

    private void trimFirst(Aggregates aggregates) {
        nodes.ask(new RecordCommand.Trim(aggregates.topic().name(), 1)).await();
    }

    private void awaitCompression() throws Exception {
        TimeUnit.SECONDS.sleep(1);
        nodes.awaitCompression();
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
        print(row);
    }

    private void print(String row) {
        out.printf(
                Locale.ROOT,
                "| %s | %,.0f | %,.0f | %s |%n",
                row,
                samples.values(row, "side 0").median(),
                samples.values(row, "side 1").median(),
                samples.ratios(row, "side 0", "side 1").text("%.2f"));
    }

    private void print(String row, double result, double reference) {
        out.printf(
                Locale.ROOT,
                "| %s | %.1f | %.1f | %.2f |%n",
                row,
                result,
                reference,
                result / reference);
    }

    private double cpuMicros(Aggregates aggregates, int from, int seconds) throws Exception {
        long before = cpuNanos();
        long loads = aggregates.repeat(key -> aggregates.load(key, from), seconds);
        return (cpuNanos() - before) / 1e3 / loads;
    }

    private long cpuNanos() {
        return nodes.processes().stream()
                .mapToLong(process -> process.info().totalCpuDuration().orElseThrow().toNanos())
                .sum();
    }

    private static double rate(Aggregates accounts, Aggregates.OnKey command, int seconds)
            throws Exception {
        long startNanos = System.nanoTime();
        return 1e9 * accounts.repeat(command, seconds) / (System.nanoTime() - startNanos);
    }
}
