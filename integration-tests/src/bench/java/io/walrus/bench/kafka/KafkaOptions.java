package io.walrus.bench.kafka;

import io.walrus.bench.Build;
import io.walrus.bench.Comparisons;
import io.walrus.bench.OptionParser;
import io.walrus.bench.machine.WarmMemory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The command line of the {@code kafka} suite. The fields do not change once a server has started.
 */
final class KafkaOptions {
    static final String USAGE =
            """
            usage: kafka [options]   Kafka's performance tools against Walrus and Kafka
                   link [options]    the same over a link of 1 Gbit/s, counting its bytes; needs root
                   disk [options]    prepared batches on a disk of 125 MB/s, counting its bytes; needs root
              --rows a,b            only these rows; * matches any text, as in 'durable-*,*-lz4-n1-*'
              --list                print the rows and measure nothing
              --only SYSTEM         run only walrus or only kafka, and any baselines
              --baseline DIR        add the Walrus of this built checkout as a competitor; repeatable
              --rounds N            alternating rounds (5)
              --seconds S           approximate duration of each run (2)
              --warmup S            load on each system before its first round (60)
              --record-bytes N      approximate size of a record (1024)
              --rate N              records per second in the cluster-cpu rows (5000)
              --mib-max N           maximum payload that one run writes (768)
              --producer "K=V ..."  more producer properties
              --consumer "K=V ..."  more consumer properties
              --broker "K=V ..."    more settings for the Kafka brokers
              --heap SIZE           -Xmx of every server (1g)
              --walrus-jvm "FLAGS"  more JVM options for the Walrus nodes, such as a profiler
              --client-jvm "FLAGS"  the same for Walrus's client in the typed rows
              --walrus-flags "..."  more flags for 'walrus node'
              --warm-gib N,N        GiB of memory to keep warm; 0 is cold, and 0,3 measures both (0)
              --dir DIR             where the servers store their data (target/bench-data)
              --results DIR         where the table and the servers' output go (target/bench-results)
              --quick               one short round: a smoke test, not a measurement
              --check               exit with 1 if a target is missed
            """;

    List<Brokers.Kind> systems = List.of(Brokers.Kind.WALRUS, Brokers.Kind.KAFKA);
    final List<Build> baselines = new ArrayList<>();
    int rounds = 5;
    double seconds = 2;
    double warmupSeconds = 60;
    int recordBytes = 1024;
    int recordsPerSecond = 5_000;
    int mibMax = 768;
    List<String> producerProperties = List.of();
    List<String> consumerProperties = List.of();
    List<String> brokerSettings = List.of();
    String heap = "1g";
    String walrusJvm = "";
    List<String> clientJvm = List.of();
    List<String> walrusFlags = List.of();
    List<String> serverPrefix = List.of();
    List<Integer> warmGib = List.of(0);
    Path dir = Path.of("target", "bench-data");
    Path results = Path.of("target", "bench-results");
    boolean list;
    boolean check;

    private List<String> rowPatterns = List.of("*");

    /** Parses the arguments that follow the name of the suite. */
    KafkaOptions(List<String> arguments) {
        OptionParser.parse(
                arguments,
                Map.of(
                        "--list", () -> list = true,
                        "--check", () -> check = true,
                        "--quick", this::shrink),
                this::set);
        systems =
                Stream.concat(systems.stream(), baselines.stream().map(Brokers.Kind::new)).toList();
        if (systems.isEmpty()) {
            throw new IllegalArgumentException("--only baseline requires --baseline DIR");
        }
    }

    private void shrink() {
        rounds = 1;
        seconds = 0.3;
        warmupSeconds = 0;
        mibMax = 16;
    }

    private void set(String name, String value) {
        switch (name) {
            case "--rows" -> rowPatterns = List.of(value.split(","));
            case "--only" -> systems = only(value);
            case "--baseline" -> Build.addBaseline(baselines, value);

            case "--broker" -> brokerSettings = words(value);
            case "--rounds" -> rounds = Integer.parseInt(value);
            case "--seconds" -> seconds = Double.parseDouble(value);
            case "--warmup" -> warmupSeconds = Double.parseDouble(value);
            case "--record-bytes" -> recordBytes = Integer.parseInt(value);
            case "--rate" -> recordsPerSecond = Comparisons.number(name, value);
            case "--mib-max" -> mibMax = Integer.parseInt(value);
            case "--producer" -> producerProperties = words(value);
            case "--consumer" -> consumerProperties = words(value);
            case "--heap" -> heap = value;
            case "--walrus-jvm" -> walrusJvm = value;
            case "--client-jvm" -> clientJvm = words(value);
            case "--walrus-flags" -> walrusFlags = words(value);
            case "--warm-gib" -> warmGib = WarmMemory.parseSizes(value);
            case "--dir" -> dir = Path.of(value);
            case "--results" -> results = Path.of(value);
            default -> throw new IllegalArgumentException("unknown option: " + name);
        }
    }

    private static List<Brokers.Kind> only(String system) {
        return switch (system) {
            case "walrus" -> List.of(Brokers.Kind.WALRUS);
            case "kafka" -> List.of(Brokers.Kind.KAFKA);
            case "baseline" -> List.of();
            default ->
                    throw new IllegalArgumentException(
                            "--only must be walrus, kafka or baseline, got " + system);
        };
    }

    /** Returns false if the system lacks a feature that the row needs. */
    boolean canRun(Brokers.Kind system, KafkaRow row) {
        if (!Build.isBaseline(system.label())) {
            return true;
        }
        if (row.measure().usesShareGroup()) {
            return system.build().hasClass("io.walrus.node.adapter.kafka.data.ShareFetch");
        }
        // Transactions, compression and compaction belong to the same release.
        return !(row.measure().isTransactional() || row.measure().isOfSealedData())
                || system.build().hasPackage("io.walrus.cli.transaction");
    }

    /** Returns the rows that {@code --rows} selects. */
    <T> List<T> select(List<T> all, Function<T, String> nameOf) {
        for (String pattern : rowPatterns) {
            if (all.stream().noneMatch(row -> matches(pattern, nameOf.apply(row)))) {
                throw new IllegalArgumentException(
                        "no row matches '" + pattern + "'; --list prints the rows");
            }
        }
        return all.stream()
                .filter(
                        row ->
                                rowPatterns.stream()
                                        .anyMatch(pattern -> matches(pattern, nameOf.apply(row))))
                .toList();
    }

    private static boolean matches(String pattern, String name) {
        return name.matches(Pattern.quote(pattern).replace("*", "\\E.*\\Q"));
    }

    private static List<String> words(String text) {
        return Arrays.stream(text.split("\\s+")).filter(word -> !word.isEmpty()).toList();
    }
}
