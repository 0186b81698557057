package io.walrus.bench.servers;

import io.walrus.bench.Build;
import io.walrus.bench.machine.Machine;
import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.Timer;
import java.util.TimerTask;
import org.jspecify.annotations.Nullable;

/** One system, whose server starts for its first run and stays until it is closed. */
final class Competitor implements Closeable {
    private static final double RUN_SECONDS_MAX = 30;
    private static final Sizes SIZES = new Sizes(1_000, 100);

    final String name;
    private final Servers.Start start;
    private final ServersOptions options;
    private final Set<String> filledLogs = new HashSet<>();
    private @Nullable LogServer running;
    private int logs;

    Competitor(String name, Servers.Start start, ServersOptions options) {
        this.name = name;
        this.start = start;
        this.options = options;
    }

    boolean isWalrus() {
        return name.equals(Build.CURRENT) || Build.isBaseline(name);
    }

    /** Runs a row once, and kills the server if that takes too long. */
    double[] run(ServerRow row, Span span) throws Exception {
        long startNanos = System.nanoTime();
        LogServer server = serverFor(row);
        double startMillis = (System.nanoTime() - startNanos) / 1e6;
        var timer = new Timer("run-timer", true);
        timer.schedule(
                new TimerTask() {
                    @Override
                    public void run() {
                        System.err.println("killing " + name + ", because its run takes too long");
                        server.kill();
                    }
                },
                (long) (1_000 * (RUN_SECONDS_MAX + 2 * span.seconds())));
        try {
            if (row.needsNewServer()) {
                double[] millis = row.measurement().run(server, row.name(), span);
                close();
                return Arrays.stream(millis).map(time -> startMillis + time).toArray();
            }
            return filledLogs.contains(row.name())
                    ? row.measurement().run(server, row.name(), span)
                    : runOnNewLog(server, row, span);
        } finally {
            timer.cancel();
            Machine.sync();
        }
    }

    private LogServer serverFor(ServerRow row) throws Exception {
        if (running == null) {
            running = start.start(options.dir(), row, options.sizes(SIZES));
        }
        if (row.fill().entries() > 0 && filledLogs.add(row.name())) {
            try (LogConnection connection = running.connect()) {
                connection.create(row.name());
            }
            AppendRuns.fill(running, row.name(), row.fill().bytes(), row.fill().entries());
        }
        return running;
    }

    private double[] runOnNewLog(LogServer server, ServerRow row, Span span) throws Exception {
        String log = "t" + ++logs;
        try (LogConnection connection = server.connect()) {
            connection.create(log);
            double[] values = row.measurement().run(server, log, span);
            connection.delete(log);
            return values;
        }
    }

    @Override
    public void close() throws IOException {
        filledLogs.clear();
        if (running != null) {
            running.close();
            running = null;
        }
    }
}
