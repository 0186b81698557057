package io.walrus.bench.machine;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A network namespace whose loopback interface carries 1 Gbit/s in total. The harness starts itself
 * again inside it, so the machine's own interfaces are never changed, and nothing is left behind.
 */
public final class LimitedLink {
    public static final long BYTES_PER_SECOND = 125_000_000;

    private static final String INSIDE = "walrus.bench.limitedLink";
    private static final String SETUP =
            """
            PATH=$PATH:/usr/sbin:/sbin
            ip link set lo up
            tc qdisc add dev lo root handle 1: htb default 1
            tc class add dev lo parent 1: classid 1:1 htb rate %dbps \
            burst 512k cburst 512k quantum 65536
            exec "$@"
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
        try {
            Process probe = inNamespace(List.of("true")).redirectErrorStream(true).start();
            String output = new String(probe.getInputStream().readAllBytes(), UTF_8);
            if (probe.waitFor() != 0) {
                throw new IOException(output.strip());
            }
        } catch (IOException refused) {
            progress.println(
                    "Cannot create a network namespace with a limited link: "
                            + refused.getMessage()
                            + "\nThis suite needs Linux, unshare, ip and tc. Run it as root; in a"
                            + " container, it also needs CAP_SYS_ADMIN and CAP_NET_ADMIN.");
            return 1;
        }
        List<String> java = Machine.javaCommand(INSIDE + "=true", main, arguments);
        return inNamespace(java).inheritIO().start().waitFor();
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

    private static ProcessBuilder inNamespace(List<String> command) {
        List<String> all = new ArrayList<>(List.of("unshare", "--net", "sh", "-ec", SETUP, "sh"));
        all.addAll(command);
        return new ProcessBuilder(all);
    }
}
