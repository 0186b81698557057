package io.walrus.bench.tiering;

import static io.walrus.bench.Comparisons.number;

import io.walrus.bench.BenchCluster;
import io.walrus.bench.Comparison;
import io.walrus.bench.Comparisons;
import io.walrus.bench.OptionParser;
import io.walrus.metadata.FeatureLevel;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The {@code tiering} suite and its options, which do not change after parsing. The exit code is 1
 * if a row failed or {@code --check} found a missed target, and 2 for bad arguments.
 */
public final class TieringBench {

    private static final List<String> ROWS = List.of("reads", "history", "disk", "appends");

    private static final String USAGE =
            """
            usage: tiering [options]   what keeping history in an object store costs
              --rows a,b       only these of reads, history, disk, appends
              --list           print the names of the rows
              --rounds N       rounds of each comparison (3)
              --kafka          consume with Kafka's client instead of the Java client
              --mib N          reads: the size of each topic; appends uploads an eighth of it (1024)
              --millis N       the unit of warm-ups; appends pools three windows of half this time (3000)
              --segments N     history, disk: the segments of 1 MiB in the shorter history; appends warms up with ten times as many (40)
              --delay N        the milliseconds that are added to each request to the store (30)
              --limit S        the longest wait for background work (120)
              --jvm 'FLAGS'    more flags for the nodes' JVMs
              --check          exit with 1 if a target is missed
              --dir DIR        where the nodes and the store keep their data (target/bench-data)
              --results DIR    where the tables, logs and histograms go (target/bench-results)
              --quick          one round at tiny sizes, which later options override: a smoke test
            """;

    int rounds = 3;
    boolean usesKafka;
    int mib = 1_024;
    Duration window = Duration.ofSeconds(3);
    int segments = 40;
    Duration limit = Duration.ofMinutes(2);

    private List<String> rows = ROWS;
    private int delayMillis = 30;
    private String jvmFlags = "";
    private boolean check;
    private boolean listsRows;
    private Path dir = Path.of("target", "bench-data");
    private Path results = Path.of("target", "bench-results");

    private TieringBench(List<String> arguments) {
        OptionParser.parse(
                arguments,
                Map.of(
                        "--list", () -> listsRows = true,
                        "--kafka", () -> usesKafka = true,
                        "--check", () -> check = true,
                        "--quick", this::shrink),
                this::set);
        if (!ROWS.containsAll(rows)) {
            throw new IllegalArgumentException(
                    "--rows must name some of " + ROWS + ", got " + rows);
        }
    }

    /** Runs the suite and returns the exit code. */
    public static int run(String[] args, PrintStream out, PrintStream progress) throws IOException {
        TieringBench bench;
        try {
            bench = new TieringBench(List.of(args).subList(1, args.length));
        } catch (IllegalArgumentException bad) {
            progress.println(bad.getMessage() + "\n" + USAGE);
            return 2;
        }
        if (bench.listsRows) {
            ROWS.forEach(out::println);
            return 0;
        }
        return new Comparisons(List.of(args), bench.setup(), bench.check)
                .run(
                        ROWS.stream().filter(bench.rows::contains).toList(),
                        bench::measure,
                        out,
                        progress);
    }

    private void measure(String row, Comparison comparison) throws Exception {
        try (var store = new DelayedStore(dir, delayMillis);
                var cluster =
                        new BenchCluster("tiering-" + row, row.equals("reads") ? 1 : 3, setup())) {
            store.environment().forEach(cluster::set);
            long writes = store.writes();
            cluster.start();
            cluster.call(client -> client.upgradeCluster(FeatureLevel.OWNERSHIP));
            cluster.await("the marker object", limit, () -> store.writes() > writes);
            store.awaitQuiet(cluster);
            switch (row) {
                case "reads" -> new ReadsRow(this, cluster, store, comparison).run();
                case "appends" -> new AppendsRow(this, cluster, store, comparison).run();
                case "disk" -> new HistoryRow(this, cluster, store, comparison).runDisk();
                case "history" -> new HistoryRow(this, cluster, store, comparison).run();
                default -> throw new IllegalArgumentException("unknown row: " + row);
            }
        }
    }

    private BenchCluster.Setup setup() {
        return new BenchCluster.Setup(dir, results, jvmFlags, limit);
    }

    private void shrink() {
        rounds = 1;
        mib = 16;
        window = Duration.ofMillis(300);
        segments = 2;
        limit = Duration.ofSeconds(30);
        jvmFlags = "-XX:TieredStopAtLevel=1";
    }

    private void set(String name, String value) {
        switch (name) {
            case "--rows" -> rows = List.of(value.split(",", -1));
            case "--rounds" -> rounds = number(name, value);
            case "--mib" -> mib = number(name, value);
            case "--millis" -> window = Duration.ofMillis(number(name, value));
            case "--segments" -> segments = number(name, value);
            case "--delay" -> delayMillis = number(name, value);
            case "--limit" -> limit = Duration.ofSeconds(number(name, value));
            case "--jvm" -> jvmFlags = value;
            case "--dir" -> dir = Path.of(value);
            case "--results" -> results = Path.of(value);
            default -> throw new IllegalArgumentException("unknown option: " + name);
        }
    }
}
