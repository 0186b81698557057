package io.walrus.bench.topics;

import io.walrus.bench.Build;
import io.walrus.bench.OptionParser;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The command line of the {@code topics} suite. The fields do not change after parsing. */
final class TopicsOptions {
    static final List<String> SERVERS = List.of("walrus", "nats", "kafka");
    static final String USAGE =
            """
            usage: topics [options]   three nodes with many topics, beside NATS JetStream and Kafka
              --topics N,N      the numbers of topics (1000,10000)
              --no-references   do not add the runs with no topic and with one topic
              --servers a,b     only these of walrus, nats, kafka
              --baseline DIR    add the Walrus of this built checkout as a competitor; repeatable
              --rounds N        alternating rounds (5)
              --failover-only   only create the topics, settle, fail over and verify
              --check           exit with 1 if a failover takes over twice as long as with one topic
              --limit S         time limit of each step (120)
              --settle S        pause before the idle measurement (10)
              --idle S          duration of the idle measurement (10)
              --no-warm-up      start Walrus with --warm-up 0, which saves up to 30 s per run
              --dir DIR         where the servers store their data (target/bench-data)
              --results DIR     where the tables and the servers' logs go (target/bench-results)
              --quick           one round with 20 topics: a smoke test, not a measurement
            """;

    List<String> servers = SERVERS;
    int rounds = 5;
    Duration limit = Duration.ofMinutes(2);
    Duration settle = Duration.ofSeconds(10);
    Duration idle = Duration.ofSeconds(10);
    boolean warmsUp = true;
    boolean isFailoverOnly;
    boolean check;
    final List<Build> baselines = new ArrayList<>();
    boolean usesClassArchive = true;
    Path dir = Path.of("target", "bench-data");
    Path results = Path.of("target", "bench-results");
    private List<Integer> topics = List.of(1_000, 10_000);
    private boolean hasReferences = true;

    /** Parses the arguments that follow the name of the suite. */
    TopicsOptions(List<String> arguments) {
        OptionParser.parse(
                arguments,
                Map.of(
                        "--no-references", () -> hasReferences = false,
                        "--no-warm-up", () -> warmsUp = false,
                        "--check", () -> check = true,
                        "--failover-only", this::measureOnlyFailover,
                        "--quick", this::shrink),
                this::set);
    }

    private void measureOnlyFailover() {
        isFailoverOnly = true;
        usesClassArchive = false;
    }

    private void shrink() {
        topics = List.of(20);
        rounds = 1;
        settle = Duration.ZERO;
        idle = Duration.ofSeconds(1);
        hasReferences = false;
        warmsUp = false;
        usesClassArchive = false;
    }

    private void set(String name, String value) {
        switch (name) {
            case "--topics" ->
                    topics =
                            Stream.of(value.split(","))
                                    .map(count -> number(name, count, 0))
                                    .toList();
            case "--servers" -> {
                servers = Stream.of(value.split(",")).distinct().toList();
                if (!SERVERS.containsAll(servers)) {
                    throw new IllegalArgumentException(
                            "--servers must name some of " + SERVERS + ", got " + value);
                }
            }
            case "--rounds" -> rounds = number(name, value, 1);
            case "--limit" -> limit = Duration.ofSeconds(number(name, value, 1));
            case "--settle" -> settle = Duration.ofSeconds(number(name, value, 0));
            case "--idle" -> idle = Duration.ofSeconds(number(name, value, 1));
            case "--baseline" -> Build.addBaseline(baselines, value);
            case "--dir" -> dir = Path.of(value);
            case "--results" -> results = Path.of(value);
            default -> throw new IllegalArgumentException("unknown option: " + name);
        }
    }

    private static int number(String name, String value, int min) {
        if (!value.matches("\\d{1,9}") || Integer.parseInt(value) < min) {
            throw new IllegalArgumentException(
                    name + " must be a whole number of at least " + min + ", got '" + value + "'");
        }
        return Integer.parseInt(value);
    }

    /** Returns the number of topics of each run, in ascending order. */
    List<Integer> topicCounts() {
        Stream<Integer> references = isFailoverOnly ? Stream.of(1) : Stream.of(0, 1);
        return Stream.concat(topics.stream(), hasReferences ? references : Stream.empty())
                .distinct()
                .sorted()
                .toList();
    }
}
