package io.walrus.bench.kafka;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** The command line of the {@code kafka} suite. The fields do not change after parsing. */
final class KafkaOptions {
    static final String USAGE =
            """
            usage: kafka [options]   Kafka's performance tools against Walrus and Kafka
              --rows a,b            only these rows; * matches any text, as in 'durable-*,*-lz4-n1-*'
              --list                print the rows and measure nothing
              --only SYSTEM         run only walrus or only kafka
              --baseline DIR        compare with the Walrus of this built checkout instead of Kafka
              --rounds N            interleaved rounds (3)
              --seconds S           approximate duration of each run (2)
              --warmup S            load on each system before its first round (60)
              --record-bytes N      approximate size of a record (1024)
              --mib-max N           maximum payload that one run writes (768)
              --producer "K=V ..."  more producer properties
              --consumer "K=V ..."  more consumer properties
              --broker "K=V ..."    more settings for the Kafka brokers
              --heap SIZE           -Xmx of every server (1g)
              --walrus-jvm "FLAGS"  more JVM options for the Walrus nodes, such as a profiler
              --walrus-flags "..."  more flags for 'walrus node'
              --warm-gib N          free memory to keep warm for each run (0)
              --dir DIR             where the servers store their data (target/bench-data)
              --results DIR         where the table and the servers' output go (target/bench-results)
              --quick               one short round: a smoke test, not a measurement
              --check               exit with 1 if a target is missed
            """;

    List<Brokers.Kind> systems = List.of(Brokers.Kind.WALRUS, Brokers.Kind.KAFKA);
    String baseline = "";
    int rounds = 3;
    double seconds = 2;
    double warmupSeconds = 60;
    int recordBytes = 1024;
    int mibMax = 768;
    List<String> producerProperties = List.of();
    List<String> consumerProperties = List.of();
    List<String> brokerSettings = List.of();
    String heap = "1g";
    String walrusJvm = "";
    List<String> walrusFlags = List.of();
    int warmGib;
    Path dir = Path.of("target", "bench-data");
    Path results = Path.of("target", "bench-results");
    boolean list;
    boolean check;
    private List<String> rowPatterns = List.of("*");

    /** Parses the arguments that follow the name of the suite. */
    KafkaOptions(List<String> arguments) {
        Iterator<String> rest = arguments.iterator();
        while (rest.hasNext()) {
            String name = rest.next();
            switch (name) {
                case "--list" -> list = true;
                case "--check" -> check = true;
                case "--quick" -> {
                    rounds = 1;
                    seconds = 0.3;
                    warmupSeconds = 0;
                    mibMax = 16;
                }
                default -> {
                    if (!rest.hasNext()) {
                        throw new IllegalArgumentException(
                                "unknown option or missing value: " + name);
                    }
                    set(name, rest.next());
                }
            }
        }
    }

    private void set(String name, String value) {
        switch (name) {
            case "--rows" -> rowPatterns = List.of(value.split(","));
            case "--only" ->
                    systems = List.of(Brokers.Kind.valueOf(value.toUpperCase(Locale.ROOT)));
            case "--baseline" -> {
                baseline = value;
                systems = List.of(Brokers.Kind.WALRUS, Brokers.Kind.BASELINE);
            }
            case "--broker" -> brokerSettings = words(value);
            case "--rounds" -> rounds = Integer.parseInt(value);
            case "--seconds" -> seconds = Double.parseDouble(value);
            case "--warmup" -> warmupSeconds = Double.parseDouble(value);
            case "--record-bytes" -> recordBytes = Integer.parseInt(value);
            case "--mib-max" -> mibMax = Integer.parseInt(value);
            case "--producer" -> producerProperties = words(value);
            case "--consumer" -> consumerProperties = words(value);
            case "--heap" -> heap = value;
            case "--walrus-jvm" -> walrusJvm = value;
            case "--walrus-flags" -> walrusFlags = words(value);
            case "--warm-gib" -> warmGib = Integer.parseInt(value);
            case "--dir" -> dir = Path.of(value);
            case "--results" -> results = Path.of(value);
            default -> throw new IllegalArgumentException("unknown option: " + name);
        }
    }

    /** Returns the system that Walrus is compared with. */
    Brokers.Kind reference() {
        return baseline.isEmpty() ? Brokers.Kind.KAFKA : Brokers.Kind.BASELINE;
    }

    /** Returns the rows that {@code --rows} selects. */
    List<KafkaRow> select(List<KafkaRow> all) {
        for (String pattern : rowPatterns) {
            if (all.stream().noneMatch(row -> matches(pattern, row))) {
                throw new IllegalArgumentException(
                        "no row matches '" + pattern + "'; --list prints the rows");
            }
        }
        List<KafkaRow> selected =
                all.stream()
                        .filter(
                                row ->
                                        rowPatterns.stream()
                                                .anyMatch(pattern -> matches(pattern, row)))
                        .toList();
        for (KafkaRow row : selected) {
            if (!baseline.isEmpty()
                    && (row.measure().needsNewServers() || row.measure().isOfSealedData())) {
                throw new IllegalArgumentException(
                        "--baseline cannot measure " + row.name() + "; select others with --rows");
            }
        }
        return selected;
    }

    private static boolean matches(String pattern, KafkaRow row) {
        return row.name().matches(Pattern.quote(pattern).replace("*", "\\E.*\\Q"));
    }

    private static List<String> words(String text) {
        return Arrays.stream(text.split("\\s+")).filter(word -> !word.isEmpty()).toList();
    }
}
