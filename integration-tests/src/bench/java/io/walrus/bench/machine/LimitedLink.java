package io.walrus.bench.machine;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A {@link NetworkNamespace} whose loopback interface carries 1 Gbit/s in total. */
public final class LimitedLink {
    public static final long BYTES_PER_SECOND = 125_000_000;

    private static final String INSIDE = "walrus.bench.limitedLink";
    private static final String SETUP =
            """
            tc qdisc add dev lo root handle 1: htb default 1
            tc class add dev lo parent 1: classid 1:1 htb rate %dbps \
            burst 512k cburst 512k quantum 65536
            """
                    .formatted(BYTES_PER_SECOND);

    private static final int QUIET_MILLIS = 300;

    /** More than the heartbeats of idle clusters take in that time. */
    private static final int QUIET_BYTES_MAX = 100_000;

    private static final int QUIET_ATTEMPTS_MAX = 200;

    private LimitedLink() {}

    /** Returns true if this JVM was started by {@link #run}. */
    public static boolean isInUse() {
        return Boolean.getBoolean(INSIDE);
    }

    /** Runs a main class in a new namespace, and returns its exit code, or 1 if it cannot. */
    public static int run(Class<?> main, List<String> arguments, PrintStream progress)
            throws IOException, InterruptedException {
        return NetworkNamespace.run(SETUP, INSIDE, main, arguments, progress);
    }

    /** Returns the bytes that the link has carried so far, including the packets' headers. */
    public static long bytes() throws IOException {
        for (String line : Files.readAllLines(Path.of("/proc/self/net/dev"))) {
            String[] columns = line.strip().split("[:\\s]+", 3);
            if (columns[0].equals("lo")) {
                return Long.parseLong(columns[1]);
            }
        }
        throw new IOException("/proc/self/net/dev lists no loopback interface");
    }

    /** Returns {@link #bytes} once the link is idle, so that it includes a replica that lagged. */
    public static long bytesWhenIdle() throws IOException, InterruptedException {
        for (int attempt = 0; attempt < QUIET_ATTEMPTS_MAX; attempt++) {
            long before = bytes();
            Thread.sleep(QUIET_MILLIS);
            if (bytes() - before < QUIET_BYTES_MAX) {
                return before;
            }
        }
        throw new IOException("the servers keep using the link although no client is running");
    }
}
