package io.walrus.bench.sick;

import static java.util.stream.Collectors.joining;

import io.walrus.bench.Build;
import io.walrus.bench.OptionParser;
import io.walrus.testing.ManualPage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** The command line of the {@code sick} suite. The fields do not change after parsing. */
final class SickOptions {
    static final String USAGE =
            """
            usage: sick [options]   the seconds until normal service while one of three nodes is faulty,
                                    and the drains in a cluster that is only busy
              --rows a,b      all, or some of these (the first ten and the last four):
                              %s
              --at a,b        the sick node's role in the metadata quorum (leader,follower)
              --servers a,b   the products (walrus,kafka,nats)
              --rounds N      trials of each row (3)
              --clusters N    how many clusters run side by side (one for every four cores, at least one)
              --rate N        entries of 4,000 bytes per second, from all clients together (90)
              --bound MS      the highest latency that counts as normal (400)
              --limit S       how long to wait for normal service (30)
              --watch S       how long service must then stay normal (120); an overload lasts as long, up to 60
              --check         exit with 1 if Walrus needs more than 15 seconds, relapses, or drains a busy node
              --jar FILE      the nodes' walrus.jar; the client is always that of this build
              --page FILE     also write the table into this page of the manual
              --dir DIR       where the servers store their data (target/bench-data)
              --results DIR   where the logs and each entry's latencies go (target/bench-results/sick)
            """
                    .formatted(labels(Condition.all(), Condition::name));

    List<Condition> conditions = Condition.published();
    List<Trial.Role> roles = List.of(Trial.Role.values());
    List<Lane.Product> products = List.of(Lane.Product.values());
    int rounds = 3;
    int clusters = Math.max(1, Runtime.getRuntime().availableProcessors() / 4);
    int entriesPerSecond = 90;
    Duration bound = Duration.ofMillis(400);
    Duration limit = Duration.ofSeconds(30);
    Duration watch = Duration.ofMinutes(2);
    boolean check;
    Path jar = Build.current().jar();
    Optional<ManualPage> page = Optional.empty();
    Path dir = Path.of("target", "bench-data");
    Path results = Path.of("target", "bench-results", "sick");

    SickOptions(List<String> arguments) {
        OptionParser.parse(arguments, Map.of("--check", () -> check = true), this::set);
    }

    private void set(String name, String value) {
        switch (name) {
            case "--rows", "--faults" ->
                    conditions = choose(name, value, Condition.all(), Condition::name);
            case "--at" -> roles = choose(name, value, List.of(Trial.Role.values()), Enum::name);
            case "--servers" ->
                    products = choose(name, value, List.of(Lane.Product.values()), Enum::name);
            case "--rounds" -> rounds = positive(name, value);
            case "--clusters" -> clusters = positive(name, value);
            case "--rate" -> entriesPerSecond = positive(name, value);
            case "--watch" -> watch = Duration.ofSeconds(positive(name, value));
            case "--bound" -> bound = Duration.ofMillis(positive(name, value));
            case "--limit" -> limit = Duration.ofSeconds(positive(name, value));
            case "--jar" -> jar = file(name, value);
            case "--page" -> page = Optional.of(new ManualPage(file(name, value)));
            case "--dir" -> dir = Path.of(value);
            case "--results" -> results = Path.of(value);
            default -> throw new IllegalArgumentException("unknown option: " + name);
        }
    }

    List<Trial.Plan> plans() {
        List<Trial.Plan> plans = new ArrayList<>();
        for (int round = 1; round <= rounds; round++) {
            for (Condition condition : conditions) {
                if (condition instanceof Overload) {
                    plans.add(new Trial.Plan(condition, Optional.empty(), round));
                    continue;
                }
                for (Trial.Role role : roles) {
                    plans.add(new Trial.Plan(condition, Optional.of(role), round));
                }
            }
        }
        return plans;
    }

    static String label(String constant) {
        return constant.toLowerCase(Locale.ROOT).replace('_', '-');
    }

    private static <T> String labels(List<T> choices, Function<T, String> constant) {
        return choices.stream().map(constant).map(SickOptions::label).collect(joining(","));
    }

    private static <T> List<T> choose(
            String name, String value, List<T> choices, Function<T, String> constant) {
        String all = labels(choices, constant);
        Set<String> labels =
                Set.copyOf(List.of((value.equals("all") ? all : value).split(",", -1)));
        List<T> chosen =
                choices.stream()
                        .filter(choice -> labels.contains(label(constant.apply(choice))))
                        .toList();
        if (chosen.size() != labels.size()) {
            throw new IllegalArgumentException(
                    name + " must name some of " + all + ", got '" + value + "'");
        }
        return chosen;
    }

    private static int positive(String name, String value) {
        if (!value.matches("[1-9]\\d{0,5}")) {
            throw new IllegalArgumentException(
                    name + " must be from 1 to 999999, got '" + value + "'");
        }
        return Integer.parseInt(value);
    }

    private static Path file(String name, String value) {
        if (!Files.isRegularFile(Path.of(value))) {
            throw new IllegalArgumentException(
                    name + " must name an existing file, got '" + value + "'");
        }
        return Path.of(value);
    }
}
