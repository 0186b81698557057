package io.walrus.bench.servers;

import io.walrus.bench.Build;
import io.walrus.bench.machine.Machine;
import io.walrus.bench.machine.WarmMemory;
import io.walrus.bench.wire.ClassCache;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Rows in which the servers take turns, as Markdown on standard output.
 *
 * <p>Rows with the same durability share their servers, which are warmed up with all those rows.
 * Only one server has work at a time. Exit code 0: all measured; 1: a run of Walrus failed, or
 * {@code --check} was given and an aim was missed; 2: bad arguments.
 */
public final class ServersBench {
    private static final int WARM_UP_RUNS_MAX = 8;
    private static final double WARM_UP_RUN_SECONDS = 1.5;

    private record Entrant(ServerRow row, Competitor competitor) {}

    private final ServersOptions options;
    private final PrintStream out;
    private final PrintStream progress;
    private final List<Build> builds = new ArrayList<>(List.of(Build.current()));
    private final List<Competitor> competitors = new ArrayList<>();
    private final Set<Entrant> failed = new HashSet<>();
    private boolean isGood = true;

    private ServersBench(ServersOptions options, PrintStream out, PrintStream progress) {
        this.options = options;
        this.out = out;
        this.progress = progress;
        builds.addAll(options.baselines());
        builds.removeIf(build -> !options.takes(build.name()));
        builds.forEach(
                build -> competitors.add(new Competitor(build.name(), node(build), options)));
        competitors.add(new Competitor("redis", Servers::redis, options));
        competitors.add(new Competitor("nats", Servers::nats, options));
        competitors.removeIf(competitor -> !options.takes(competitor.name));
    }

    private Servers.Start node(Build build) {
        return (dir, row, sizes) ->
                Servers.walrus(
                        build,
                        dir,
                        row,
                        sizes,
                        Build.isBaseline(build.name()) ? null : options.recording(row));
    }

    /** Measures what the arguments say and returns the exit code. */
    public static int run(String[] args, PrintStream out, PrintStream progress) throws Exception {
        ServersOptions options;
        try {
            options = ServersOptions.parse(args);
        } catch (IllegalArgumentException e) {
            progress.println(e.getMessage() + "\n" + ServersOptions.USAGE);
            return 2;
        }
        if (options.isList()) {
            ServerRow.all().forEach(row -> out.println(row.name() + ": " + row.title()));
            return 0;
        }

        ServersBench bench = new ServersBench(options, out, progress);
        bench.measure();
        return bench.isGood ? 0 : 1;
    }

    private void measure() throws Exception {
        out.println(Machine.describe(options.dir()) + "\n");
        Machine.warnIfBusy(progress);

        for (boolean isDurable : List.of(false, true)) {
            measureWarmServers(
                    options.rows().stream()
                            .filter(row -> !row.needsNewServer() && row.isDurable() == isDurable)
                            .toList());
        }
        for (ServerRow row : options.rows()) {
            if (row.needsNewServer()) {
                for (Build build : builds) {
                    new ClassCache(build, options.dir()).fill();
                }
                measure(List.of(row));
            }
        }
    }

    private void measureWarmServers(List<ServerRow> rows) throws Exception {
        try {
            warmUp(rows);
            measure(rows);
        } finally {
            for (Competitor competitor : competitors) {
                competitor.close();
            }
        }
    }

    /**
     * Uses several runs, because a JVM recompiles code when a topic or a connection first ends.
     * Redis and NATS compile nothing, so they get every fourth run unless a client library drives
     * them.
     */
    private void warmUp(List<ServerRow> rows) throws Exception {
        int runs =
                (int)
                        Math.min(
                                WARM_UP_RUNS_MAX,
                                Math.ceil(options.warmupSeconds() / WARM_UP_RUN_SECONDS));
        for (int run = 0; run < runs; run++) {
            for (ServerRow row : rows) {
                progress.println(row.name() + " warm-up");
                for (Competitor competitor : competitorsIn(row)) {
                    if (competitor.isWalrus() || row.hasConditions() || run % 4 == 0) {
                        takeTurn(row, competitor, new Span(0, options.warmupSeconds() / runs));
                    }
                }
            }
        }
    }

    private void measure(List<ServerRow> rows) throws Exception {
        for (int gib : options.warmGib()) {
            try (WarmMemory memory = new WarmMemory(gib, progress)) {
                for (ServerRow row : rows) {
                    ServerTable table = rounds(row, memory);
                    out.println(table.text(memory.name()));
                    isGood &= !options.check() || table.reachesAim();
                }
            }
        }
    }

    /** A different server starts each round. */
    private ServerTable rounds(ServerRow row, WarmMemory memory) throws Exception {
        ServerTable table = new ServerTable(row);
        Span span = new Span(options.seconds() / 10, options.seconds());
        for (int round = 1; round <= options.rounds(); round++) {
            List<Competitor> order = new ArrayList<>(competitorsIn(row));
            Collections.rotate(order, -round);
            for (Competitor competitor : order) {
                // Rows that read a filled log need no new pages.
                if (row.fill().entries() == 0) {
                    memory.giveToNextRun();
                }
                double[] values = takeTurn(row, competitor, span);
                memory.stop();
                progress.printf(
                        "%s round %d %s: %s%n",
                        row.name(), round, competitor.name, ServerTable.values(values));
                table.add(competitor.name, round, values);
            }
        }
        return table;
    }

    private List<Competitor> competitorsIn(ServerRow row) {
        return competitors.stream()
                .filter(one -> row.includes(one.name) && !failed.contains(new Entrant(row, one)))
                .toList();
    }

    /** Stops a server that fails, since its backlog could slow down the others, and returns NaN. */
    private double[] takeTurn(ServerRow row, Competitor competitor, Span span) throws Exception {
        try {
            return competitor.run(row, span);
        } catch (MissingServerException missing) {
            progress.println(
                    "=== SKIPPED " + competitor.name + ": " + missing.getMessage() + " ===");
            competitors.remove(competitor);
        } catch (IOException | IllegalStateException failure) {
            progress.println(
                    row.name() + " " + competitor.name + " failed: " + failure.getMessage());
            isGood &= !competitor.name.equals(Build.CURRENT);
            failed.add(new Entrant(row, competitor));
            competitor.close();
            if (competitor.isWalrus()) {
                // A new node would run the other rows without their warm-up.
                competitors.remove(competitor);
            }
        }
        return row.metrics().stream().mapToDouble(metric -> Double.NaN).toArray();
    }
}
