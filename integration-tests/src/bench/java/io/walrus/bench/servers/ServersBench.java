package io.walrus.bench.servers;

import io.walrus.bench.machine.Machine;
import io.walrus.bench.machine.WarmMemory;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Timer;
import java.util.TimerTask;

/**
 * Rows in which the servers take turns, as Markdown on standard output.
 *
 * <p>The servers of a row are started together and stay for all its rounds, so that a young one is not compared with an old
 * one; only one of them has work at a time. Exit code 0: all measured; 1: a run failed, or {@code --check} was given and an aim
 * was missed; 2: bad arguments.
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
        kinds.put(ServerTable.OURS, new Kind((dir, row, sizes) -> Servers.walrus(dir, row, sizes, options.recording(row)), new Sizes(1_000, 100)));
        kinds.put("redis", new Kind(Servers::redis, new Sizes(1_000, 100)));
        kinds.put("nats", new Kind(Servers::nats, new Sizes(1_000, 100)));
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
        // An interrupted run leaves no server behind.
        Runtime.getRuntime().addShutdownHook(new Thread(() -> ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly)));
        ServersBench bench = new ServersBench(options, out, progress);
        bench.measure();
        return bench.isGood ? 0 : 1;
    }

    private void measure() throws Exception {
        out.println(Machine.describe(options.dir()) + "\n");
        Machine.warnIfBusy(progress);
        try (WarmMemory memory = new WarmMemory(options.warmGib(), progress)) {
            for (ServerRow row : options.rows()) {
                Map<String, LogServer> servers = new LinkedHashMap<>();
                try {
                    start(row, servers);
                    fill(row, servers);
                    ServerTable table = new ServerTable(row, rounds(row, servers, memory));
                    out.println(table.text());
                    isGood &= !options.check() || table.reachesAim();
                } finally {
                    for (LogServer server : servers.values()) {
                        server.close();
                    }
                }
            }
        }
    }

    private void start(ServerRow row, Map<String, LogServer> servers) throws Exception {
        for (Map.Entry<String, Kind> kind : kinds.entrySet()) {
            if (options.takes(kind.getKey())) {
                try {
                    servers.put(kind.getKey(), kind.getValue().start().start(options.dir(), row, options.sizes(kind.getValue().best())));
                } catch (MissingServerException missing) {
                    progress.println("=== SKIPPED " + kind.getKey() + ": " + missing.getMessage() + " ===");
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

    /**
     * What each server found, one after the other; another one begins each round. Who fails once is out, since it may still be
     * busy with what it did not manage.
     */
    private Map<String, List<double[]>> rounds(ServerRow row, Map<String, LogServer> servers, WarmMemory memory) throws Exception {
        Map<String, List<double[]>> found = new LinkedHashMap<>();
        List<String> names = new ArrayList<>(servers.keySet());
        names.forEach(name -> found.put(name, new ArrayList<>()));
        for (int round = 0; round <= options.rounds(); round++) {
            for (int i = 0; i < names.size(); i++) {
                String name = names.get((round + i) % names.size());
                if (!servers.containsKey(name)) {
                    continue;
                }
                memory.giveToNextRun();
                double[] values = round == 0
                        ? warmUp(row, servers.get(name), name)
                        : run(row, servers.get(name), new Span(options.seconds() / 10, options.seconds()), name);
                memory.stop();
                if (Double.isNaN(values[0])) {
                    found.get(name).add(values);
                    servers.remove(name).close();
                    continue;
                }
                progress.printf(Locale.ROOT, "%s %s %s: %s%n", row.name(), round == 0 ? "warm-up" : "round " + round, name, ServerTable.values(values));
                if (round > 0) {
                    found.get(name).add(values);
                }
            }
        }
        return found;
    }

    /** Only the node compiles its code while it works, and again when it first meets the end of a topic or a connection. */
    private double[] warmUp(ServerRow row, LogServer server, String name) throws Exception {
        Span span = new Span(0, options.warmupSeconds() / WARM_UP_RUNS);
        double[] values = run(row, server, span, name);
        for (int i = 1; i < WARM_UP_RUNS && name.equals(ServerTable.OURS) && !Double.isNaN(values[0]); i++) {
            values = run(row, server, span, name);
        }
        return values;
    }

    /** A run that fails finds nothing. */
    private double[] run(ServerRow row, LogServer server, Span span, String name) throws Exception {
        boolean isFilled = row.fill().entries() > 0;
        String log = isFilled ? FILLED : "t" + ++logs;
        Timer timer = new Timer("run-timer", true);
        timer.schedule(new TimerTask() {
            @Override
            public void run() {
                progress.println(row.name() + " " + name + " takes too long and is ended");
                server.kill();
            }
        }, (long) (1_000 * (RUN_SECONDS_MAX + 2 * span.seconds())));
        try (LogConnection connection = server.connect()) {
            if (isFilled) {
                return row.measurement().run(server, log, span);
            }
            connection.create(log);
            try {
                return row.measurement().run(server, log, span);
            } finally {
                connection.delete(log);
                sync();
            }
        } catch (IOException | IllegalStateException failed) {
            progress.println(row.name() + " " + name + " failed: " + failed.getMessage());
            isGood = false;
            return row.metrics().stream().mapToDouble(metric -> Double.NaN).toArray();
        } finally {
            timer.cancel();
        }
    }

    /** What one server has left to the disk is not to slow down the next one. */
    private static void sync() throws IOException, InterruptedException {
        if (Files.isExecutable(Path.of("/bin/sync"))) {
            new ProcessBuilder("/bin/sync").start().waitFor();
        }
    }
}
