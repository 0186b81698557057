package io.walrus.bench.aging;

import static io.walrus.bench.Comparisons.number;

import io.walrus.bench.BenchCluster;
import io.walrus.bench.OptionParser;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The command line of the {@code aging} suite. The fields do not change after parsing. */
final class AgingOptions {
    static final List<String> ROWS = List.of("segments", "idle-data", "producers", "background");
    static final String USAGE =
            """
            usage: aging [options]   what a long history costs
              --rows a,b          only these of segments, idle-data, producers, background
              --list              print the names of the rows
              --rounds N          alternating rounds of segments and background (5)
              --segments N,N      segments: how many the young and the old cluster seal (50000,500000)
              --partitions N      segments: the partitions that share them (100)
              --settle S          segments: the shortest wait for merging after the last write (75)
              --data-mib N,N      idle-data: the smaller and the larger amount (2048,20480)
              --records N         producers: the total number of records (50000000)
              --kafka-partitions N   producers: the partitions that each producer writes (1000)
              --batch N           producers: the records in a batch (50)
              --scrubbed-mib N    background: the data that each node scans (256)
              --deleted N         background: the segments that each round deletes (3000)
              --seconds S         background: the window of appends without background work (20)
              --limit S           the longest time to write segments or to await background work (3600)
              --jvm 'FLAGS'       more flags for the nodes' JVMs
              --check             exit with 1 if a target is missed
              --dir DIR           where the nodes store their data (target/bench-data)
              --results DIR       where the tables, logs and histograms go (target/bench-results)
              --quick             one round at tiny sizes, which later options override: a smoke test
            """;

    List<String> rows = ROWS;
    int rounds = 5;
    List<Integer> segments = List.of(50_000, 500_000);
    int partitions = 100;
    Duration settle = Duration.ofSeconds(75);
    List<Integer> dataMib = List.of(2 << 10, 20 << 10);
    int records = 50_000_000;
    int kafkaPartitions = 1_000;
    int batchRecords = 50;
    int scrubbedMib = 256;
    int deletedSegments = 3_000;
    Duration window = Duration.ofSeconds(20);
    Duration limit = Duration.ofHours(1);
    String jvmFlags = "";
    boolean check;
    boolean listsRows;
    Path dir = Path.of("target", "bench-data");
    Path results = Path.of("target", "bench-results");

    /** Parses the arguments that follow the name of the suite. */
    AgingOptions(List<String> arguments) {
        OptionParser.parse(
                arguments,
                Map.of(
                        "--check", () -> check = true,
                        "--list", () -> listsRows = true,
                        "--quick", this::shrink),
                this::set);
    }

    BenchCluster.Setup setup() {
        return new BenchCluster.Setup(dir, results, jvmFlags, limit);
    }

    private void shrink() {
        rounds = 1;
        segments = List.of(100, 1_000);
        partitions = 10;
        settle = Duration.ofSeconds(1);
        dataMib = List.of(16, 160);
        records = 200_000;
        kafkaPartitions = 20;
        scrubbedMib = 64;
        deletedSegments = 300;
        window = Duration.ofSeconds(2);
    }

    private void set(String name, String value) {
        switch (name) {
            case "--rows" -> {
                rows = Stream.of(value.split(",", -1)).distinct().toList();
                if (!ROWS.containsAll(rows)) {
                    throw new IllegalArgumentException(
                            "--rows must name some of " + ROWS + ", got " + value);
                }
            }
            case "--rounds" -> rounds = number(name, value);
            case "--segments" -> segments = pair(name, value);
            case "--partitions" -> partitions = number(name, value);
            case "--settle" -> settle = Duration.ofSeconds(number(name, value));
            case "--data-mib" -> dataMib = pair(name, value);
            case "--records" -> records = number(name, value);
            case "--kafka-partitions" -> kafkaPartitions = number(name, value);
            case "--batch" -> batchRecords = number(name, value);
            case "--scrubbed-mib" -> scrubbedMib = number(name, value);
            case "--deleted" -> deletedSegments = number(name, value);
            case "--seconds" -> window = Duration.ofSeconds(number(name, value));
            case "--limit" -> limit = Duration.ofSeconds(number(name, value));
            case "--jvm" -> jvmFlags = value;
            case "--dir" -> dir = Path.of(value);
            case "--results" -> results = Path.of(value);
            default -> throw new IllegalArgumentException("unknown option: " + name);
        }
    }

    private static List<Integer> pair(String name, String value) {
        List<Integer> sizes =
                Stream.of(value.split(",", -1)).map(size -> number(name, size)).toList();
        if (sizes.size() != 2 || sizes.get(0) >= sizes.get(1)) {
            throw new IllegalArgumentException(
                    name + " must be two numbers, the smaller one first, got '" + value + "'");
        }
        return sizes;
    }
}
