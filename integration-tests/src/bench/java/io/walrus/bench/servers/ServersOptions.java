package io.walrus.bench.servers;

import io.walrus.bench.Build;
import io.walrus.bench.machine.WarmMemory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The command line, parsed and with its defaults. */
final class ServersOptions {
    static final String USAGE =
            """
            usage: servers [options]   one node beside Redis Streams and NATS JetStream
              --rows a,b       only these rows; --list names them
              --servers a,b    only these of walrus, redis, nats
              --baseline DIR   add the Walrus of this built checkout as a competitor; repeatable
              --rounds N       alternating rounds (5)
              --seconds S      measured time of each run (4)
              --warmup S       each row's load on each node before the first round (20)
              --in-flight N    appends in flight in the pipelined rows (what suits each server best)
              --take N         entries that a worker takes at once (likewise)
              --warm-gib N,N   GiB of memory to keep warm; 0 is cold, and 0,3 measures both (0)
              --dir DIR        where the servers write (target/bench-data)
              --jfr            a flight recording of the node for each durability, in target/bench-results
              --quick          1 round of 1 s: a smoke test, not a measurement
              --check          exit 1 if the node misses the aim of a row
              --list           print the rows, measure nothing
            """;

    private List<String> rows = List.of();
    private List<String> servers = List.of();
    private int rounds = 5;
    private double seconds = 4;
    private double warmupSeconds = 20;
    private int inFlight;
    private int taken;
    private List<Integer> warmGib = List.of(0);
    private final List<Build> baselines = new ArrayList<>();
    private Path dir = Path.of("target", "bench-data");
    private boolean jfr;
    private boolean check;
    private boolean list;

    private ServersOptions() {}

    static ServersOptions parse(String[] args) {
        ServersOptions options = new ServersOptions();
        for (int i = 1; i < args.length; i++) {
            i += options.take(args[i], i + 1 < args.length ? args[i + 1] : null);
        }
        List<String> known = ServerRow.all().stream().map(ServerRow::name).toList();
        for (String row : options.rows) {
            if (!known.contains(row)) {
                throw new IllegalArgumentException(
                        "no row named '" + row + "'; there are " + known);
            }
        }
        return options;
    }

    /** Takes one option and returns how many values it used up. */
    private int take(String name, String value) {
        switch (name) {
            case "--check" -> check = true;
            case "--list" -> list = true;
            case "--jfr" -> jfr = true;
            case "--quick" -> {
                rounds = 1;
                seconds = 1;
                warmupSeconds = 1;
                warmGib = List.of(0);
            }
            default -> {
                if (value == null) {
                    throw new IllegalArgumentException(
                            "unknown option, or one without its value: " + name);
                }
                takeValue(name, value);
                return 1;
            }
        }
        return 0;
    }

    private void takeValue(String name, String value) {
        switch (name) {
            case "--rows" -> rows = Arrays.asList(value.split(","));
            case "--servers" -> servers = Arrays.asList(value.split(","));
            case "--rounds" -> rounds = Integer.parseInt(value);
            case "--seconds" -> seconds = Double.parseDouble(value);
            case "--warmup" -> warmupSeconds = Double.parseDouble(value);
            case "--in-flight" -> inFlight = Integer.parseInt(value);
            case "--take" -> taken = Integer.parseInt(value);
            case "--warm-gib" -> warmGib = WarmMemory.parseSizes(value);
            case "--baseline" -> Build.addBaseline(baselines, value);
            case "--dir" -> dir = Path.of(value);
            default -> throw new IllegalArgumentException("unknown option: " + name);
        }
    }

    List<ServerRow> rows() {
        return ServerRow.all().stream()
                .filter(row -> rows.isEmpty() || rows.contains(row.name()))
                .toList();
    }

    boolean takes(String server) {
        return servers.isEmpty() || servers.contains(server) || Build.isBaseline(server);
    }

    int rounds() {
        return rounds;
    }

    double seconds() {
        return seconds;
    }

    double warmupSeconds() {
        return warmupSeconds;
    }

    Sizes sizes(Sizes best) {
        return best.with(inFlight, taken);
    }

    List<Build> baselines() {
        return baselines;
    }

    List<Integer> warmGib() {
        return warmGib;
    }

    Path dir() {
        return dir;
    }

    /** Null unless one is wanted. */
    Path recording(ServerRow row) {
        return jfr
                ? Path.of("target", "bench-results", "servers-" + row.name() + ".jfr")
                        .toAbsolutePath()
                : null;
    }

    boolean check() {
        return check;
    }

    boolean isList() {
        return list;
    }
}
