package io.walrus.bench.servers;

import io.walrus.bench.Build;
import io.walrus.bench.machine.Machine;
import io.walrus.bench.machine.WarmMemory;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Timer;
import java.util.TimerTask;

/**
 * Rows in which the servers take turns, as Markdown on standard output.
 *
 * <p>The servers of a row are started together and stay for all its rounds, so that a young one is
 * not compared with an old one; only one of them has work at a time. Exit code 0: all measured; 1:
 * a run failed, or {@code --check} was given and an aim was missed; 2: bad arguments.
 */
public final class ServersBench {
    private static final double RUN_SECONDS_MAX = 30;

    private static final int WARM_UP_RUNS = 8;
    private static final String FILLED = "filled";

    private final ServersOptions options;
    private final PrintStream out;
    private final PrintStream progress;
    private final Map<String, Kind> kinds = new LinkedHashMap<>();
    private boolean isGood = true;
    private int logs;

    private ServersBench(ServersOptions options, PrintStream out, PrintStream progress) {
        this.options = options;
        this.out = out;
        this.progress = progress;
        kinds.put(
                ServerTable.OURS,
                new Kind(
                        (dir, row, sizes) ->
                                Servers.walrus(
                                        Build.current(), dir, row, sizes, options.recording(row)),
                        new Sizes(1_000, 100)));
        kinds.put("redis", new Kind(Servers::redis, new Sizes(1_000, 100)));
        kinds.put("nats", new Kind(Servers::nats, new Sizes(1_000, 100)));
        options.baseline()
                .ifPresent(
                        build ->
                                kinds.put(
                                        Build.BASELINE,
                                        new Kind(
                                                (dir, row, sizes) ->
                                                        Servers.walrus(
                                                                build, dir, row, sizes, null),
                                                new Sizes(1_000, 100))));
    }

    private record Kind(Servers.Start start, Sizes best) {}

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

        for (ServerRow row : options.rows()) {
            Map<String, LogServer> servers = new LinkedHashMap<>();
            try {
                start(row, servers);
                fill(row, servers);
                List<String> names = List.copyOf(servers.keySet());
                warmUp(row, servers);
                for (int gib : options.warmGib()) {
                    try (WarmMemory memory = new WarmMemory(gib, progress)) {
                        ServerTable table =
                                new ServerTable(row, rounds(row, names, servers, memory));
                        out.println(table.text(memory.name()));
                        isGood &= !options.check() || table.reachesAim();
                    }
                }
            } finally {
                for (LogServer server : servers.values()) {
                    server.close();
                }
            }
        }
    }

    private void start(ServerRow row, Map<String, LogServer> servers) throws Exception {
        for (Map.Entry<String, Kind> kind : kinds.entrySet()) {
            boolean isAble =
                    !row.hasConditions()
                            || List.of(ServerTable.OURS, "nats").contains(kind.getKey());
            if (isAble && options.takes(kind.getKey())) {
                try {
                    servers.put(
                            kind.getKey(),
                            kind.getValue()
                                    .start()
                                    .start(
                                            options.dir(),
                                            row,
                                            options.sizes(kind.getValue().best())));
                } catch (MissingServerException missing) {
                    progress.println(
                            "=== SKIPPED " + kind.getKey() + ": " + missing.getMessage() + " ===");
                }
            }
        }
    }

    private static void fill(ServerRow row, Map<String, LogServer> servers) throws IOException {
        if (row.fill().entries() == 0) {
            return;
        }
        for (LogServer server : servers.values()) {
            try (LogConnection connection = server.connect()) {
                connection.create(FILLED);
            }
            AppendRuns.fill(server, FILLED, row.fill().bytes(), row.fill().entries());
        }
    }

    /** Returns the results of each server by round. A different server starts each round. */
    private Map<String, List<double[]>> rounds(
            ServerRow row, List<String> names, Map<String, LogServer> servers, WarmMemory memory)
            throws Exception {
        Map<String, List<double[]>> found = new LinkedHashMap<>();
        names.forEach(name -> found.put(name, new ArrayList<>()));
        Span span = new Span(options.seconds() / 10, options.seconds());
        for (int round = 1; round <= options.rounds(); round++) {
            for (int i = 0; i < names.size(); i++) {
                String name = names.get((round + i) % names.size());
                if (servers.containsKey(name)) {
                    memory.giveToNextRun();
                    double[] values = takeTurn(row, servers, span, name);
                    memory.stop();
                    progress.printf(
                            "%s round %d %s: %s%n",
                            row.name(), round, name, ServerTable.values(values));
                    found.get(name).add(values);
                }
            }
        }
        return found;
    }

    /** Uses several runs, because a JVM recompiles code when a topic or a connection first ends. */
    private void warmUp(ServerRow row, Map<String, LogServer> servers) throws Exception {
        progress.println(row.name() + " warm-up");
        Span span = new Span(0, options.warmupSeconds() / WARM_UP_RUNS);
        for (int i = 0; i < WARM_UP_RUNS; i++) {
            for (String name : List.copyOf(servers.keySet())) {
                takeTurn(row, servers, span, name);
            }
        }
    }

    /** Removes a server that fails, since its backlog could slow down the others. */
    private double[] takeTurn(ServerRow row, Map<String, LogServer> servers, Span span, String name)
            throws Exception {
        double[] values = run(row, servers.get(name), span, name);
        if (Double.isNaN(values[0])) {
            servers.remove(name).close();
        }
        return values;
    }

    /** A run that fails finds nothing. */
    private double[] run(ServerRow row, LogServer server, Span span, String name) throws Exception {
        boolean isFilled = row.fill().entries() > 0;
        String log = isFilled ? FILLED : "t" + ++logs;
        Timer timer = new Timer("run-timer", true);
        timer.schedule(
                new TimerTask() {
                    @Override
                    public void run() {
                        progress.println(row.name() + " " + name + " takes too long and is ended");
                        server.kill();
                    }
                },
                (long) (1_000 * (RUN_SECONDS_MAX + 2 * span.seconds())));
        try (LogConnection connection = server.connect()) {
            if (isFilled) {
                return row.measurement().run(server, log, span);
            }
            connection.create(log);
            try {
                return row.measurement().run(server, log, span);
            } finally {
                connection.delete(log);
                Machine.sync();
            }
        } catch (IOException | IllegalStateException failed) {
            progress.println(row.name() + " " + name + " failed: " + failed.getMessage());
            isGood &= name.equals(Build.BASELINE);
            return row.metrics().stream().mapToDouble(metric -> Double.NaN).toArray();
        } finally {
            timer.cancel();
        }
    }
}
