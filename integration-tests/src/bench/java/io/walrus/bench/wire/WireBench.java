package io.walrus.bench.wire;

import io.walrus.bench.Build;
import io.walrus.bench.Samples;
import io.walrus.bench.machine.Machine;
import io.walrus.bench.machine.WarmMemory;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;

/**
 * Rows about a node or about the client, round by round, as Markdown on standard output.
 *
 * <p>Exit code 0: all measured; 1: {@code --check} was given and a target was missed; 2: bad
 * arguments.
 */
public final class WireBench {
    private static final String USAGE =
            """
            usage: node [options]   a node beside a bare echo and beside the engine without a network
                   client [options] the client beside a bare socket
                   cluster [options] three nodes with three replicas beside NATS JetStream and Kafka
              --rows a,b       only these rows
              --baseline DIR   add the Walrus of this built checkout as a competitor; repeatable
              --rounds N       alternating rounds (5)
              --seconds S      measured time of each run (5)
              --warmup S       load on each system: once if the rounds share their servers (20),
                               and otherwise before each run (two fifths of --seconds)
              --warm-rounds N  the number of turns into which a shared warm-up is divided (4)
              --warm-gib N,N   GiB of memory to keep warm; 0 is cold, and 0,3 measures both (6)
              --alone          only the first of each row, and the baseline
              --first N        only the first N of each row
              --dir DIR        where the nodes write (target/bench-data)
              --quick          1 round of 1 s: a smoke test, not a measurement
              --check          exit 1 if a target is missed
            """;

    private static final Map<String, Supplier<List<WireRow>>> ROWS =
            Map.of("node", NodeRows::all, "client", ClientRows::all, "cluster", ClusterRows::all);

    private static final double SHARED_WARMUP_SECONDS = 20;

    private List<String> wanted = List.of();
    private int rounds = 5;
    private double seconds = 5;
    private OptionalDouble warmupSeconds = OptionalDouble.empty();
    private List<Integer> warmGib = List.of(6);
    private final List<Build> baselines = new ArrayList<>();
    private int warmRounds = 4;
    private boolean check;
    private int participantsMax = Integer.MAX_VALUE;
    private Path dir = Path.of("target", "bench-data");

    private WireBench() {}

    /** True for the first words that are ours. */
    public static boolean knows(String word) {
        return ROWS.containsKey(word);
    }

    /** Measures what the arguments say and returns the exit code. */
    public static int run(String[] args, PrintStream out, PrintStream progress) throws Exception {
        WireBench bench = new WireBench();
        try {
            bench.take(args);
        } catch (IllegalArgumentException e) {
            progress.println(e.getMessage() + "\n" + USAGE);
            return 2;
        }
        List<WireRow> rows = ROWS.get(args[0]).get();
        return bench.measure(rows, out, progress) || !bench.check ? 0 : 1;
    }

    private void take(String[] args) {
        for (int i = 1; i < args.length; i++) {
            switch (args[i]) {
                case "--rows" -> wanted = Arrays.asList(args[++i].split(","));
                case "--rounds" -> rounds = Integer.parseInt(args[++i]);
                case "--seconds" -> seconds = Double.parseDouble(args[++i]);
                case "--warmup" -> warmupSeconds = OptionalDouble.of(Double.parseDouble(args[++i]));
                case "--warm-rounds" -> warmRounds = Integer.parseInt(args[++i]);
                case "--warm-gib" -> warmGib = WarmMemory.parseSizes(args[++i]);
                case "--baseline" -> Build.addBaseline(baselines, args[++i]);
                case "--dir" -> dir = Path.of(args[++i]);
                case "--check" -> check = true;
                case "--alone" -> participantsMax = 1;
                case "--first" -> participantsMax = Integer.parseInt(args[++i]);
                case "--quick" -> {
                    rounds = 1;
                    seconds = 1;
                    warmGib = List.of(0);
                    warmupSeconds = OptionalDouble.of(1);
                    warmRounds = 1;
                }
                default -> throw new IllegalArgumentException("unknown option: " + args[i]);
            }
        }
    }

    private boolean measure(List<WireRow> rows, PrintStream out, PrintStream progress)
            throws Exception {
        out.println(Machine.describe(dir));
        out.println();
        Machine.warnIfBusy(progress);
        boolean good = true;
        for (WireRow row : rows) {
            if (wanted.isEmpty() || wanted.contains(row.name())) {
                good &= measure(row, out, progress);
            }
        }
        return good;
    }

    private boolean measure(WireRow row, PrintStream out, PrintStream progress) throws Exception {
        List<WireRow.Stage> others = new ArrayList<>();
        try (WireRow.Stage stage = open(row, Build.current())) {
            List<Competitor> competitors = new ArrayList<>();
            stage.participants().entrySet().stream()
                    .limit(participantsMax)
                    .forEach(
                            one ->
                                    competitors.add(
                                            new Competitor(
                                                    one.getKey(),
                                                    Build.current(),
                                                    one.getValue())));
            for (Build build : baselines) {
                WireRow.Stage other = open(row, build);
                others.add(other);
                competitors.add(
                        new Competitor(
                                build.name(),
                                build,
                                other.participants().values().iterator().next()));
            }
            if (stage.sharesServers()) {
                warmUp(row, competitors, progress);
            }
            double leadSeconds =
                    stage.sharesServers() ? seconds / 4 : warmupSeconds.orElse(seconds * 2 / 5);
            WireRow table = participantsMax == 1 ? row.withoutTargets() : row;
            boolean good = true;
            for (int gib : warmGib) {
                try (WarmMemory memory = new WarmMemory(gib, progress)) {
                    good &=
                            table.print(
                                    competitors.stream().map(Competitor::label).toList(),
                                    scores(row, competitors, leadSeconds, memory, progress),
                                    memory.name(),
                                    out);
                }
            }
            return good;
        } finally {
            for (WireRow.Stage other : others) {
                other.close();
            }
        }
    }

    private WireRow.Stage open(WireRow row, Build build) throws Exception {
        return row.opener().open(new Setting(build, dir, seconds, 0));
    }

    private void warmUp(WireRow row, List<Competitor> competitors, PrintStream progress)
            throws Exception {
        double turnSeconds = warmupSeconds.orElse(SHARED_WARMUP_SECONDS) / warmRounds;
        for (int turn = 0; turn < warmRounds && turnSeconds > 0; turn++) {
            for (Competitor one : competitors) {
                score(
                        row.name() + " warm-up",
                        one,
                        new Setting(one.build(), dir, turnSeconds, 0),
                        progress);
            }
        }
    }

    private Samples scores(
            WireRow row,
            List<Competitor> competitors,
            double leadSeconds,
            WarmMemory memory,
            PrintStream progress)
            throws Exception {
        Samples scores = new Samples();
        List<Competitor> order = new ArrayList<>(competitors);
        for (int round = 1; round <= rounds; round++) {
            for (Competitor one : order) {
                Setting setting = new Setting(one.build(), dir, seconds, leadSeconds);
                Machine.sync();
                memory.giveToNextRun();
                scores.add(
                        row.name(),
                        one.label(),
                        round,
                        score(row.name() + " round " + round, one, setting, progress));
                memory.stop();
            }
            Collections.rotate(order, -1);
        }
        return scores;
    }

    /** A run that failed counts as not a number, which reaches no target. */
    private static double score(String title, Competitor one, Setting setting, PrintStream progress)
            throws Exception {
        try {
            double score = one.script().run(setting);
            progress.printf(Locale.ROOT, "%s %s: %,.2f%n", title, one.label(), score);
            return score;
        } catch (IOException | ExecutionException | CompletionException failed) {
            Throwable cause = failed instanceof IOException ? failed : failed.getCause();
            progress.println(title + " " + one.label() + " failed: " + cause.getMessage());
            return Double.NaN;
        }
    }

    private record Competitor(String label, Build build, WireRow.Script script) {}

    /**
     * Which nodes to start, where to write, how long to measure, and how long to warm up before
     * that.
     */
    record Setting(Build build, Path dir, double seconds, double warmupSeconds) {}
}
