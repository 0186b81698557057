package io.walrus.bench.servers;

import io.walrus.bench.Build;
import java.util.List;

/**
 * One question that all servers get.
 *
 * @param metrics what a run finds, as the columns of the table
 * @param isTime the metrics are times, and less is better; else they are rates
 * @param fill what the row's logs have from the start
 * @param aim the ratio to the best peer that Walrus must reach: a maximum for times, and a minimum
 *     for rates
 */
record ServerRow(
        String name,
        String title,
        boolean isDurable,
        List<String> metrics,
        boolean isTime,
        Fill fill,
        Measurement measurement,
        double aim) {
    private static final Fill NOTHING = new Fill(0, 0);

    static final List<String> TIMES = List.of("p50", "p99", "p99.9", "largest");
    static final List<String> RATE = List.of("entries/s");

    private static final List<String> SINCE_START = List.of("done", "ready");

    /** A row in which Walrus must be at least as good as the best peer. */
    ServerRow(
            String name,
            String title,
            boolean isDurable,
            List<String> metrics,
            boolean isTime,
            Fill fill,
            Measurement measurement) {
        this(name, title, isDurable, metrics, isTime, fill, measurement, 1);
    }

    /** So many entries of that size. */
    record Fill(int entries, int bytes) {}

    /**
     * Measures a server once and finds a value for each metric. The log is new, or filled and the
     * same for all runs.
     */
    @FunctionalInterface
    interface Measurement {
        double[] run(LogServer server, String log, Span span) throws Exception;
    }

    static List<ServerRow> all() {
        return List.of(
                new ServerRow(
                        "one-in-flight",
                        "append of 100 bytes, one in flight, no sync: µs",
                        false,
                        TIMES,
                        true,
                        NOTHING,
                        AppendRuns::oneInFlight),
                new ServerRow(
                        "one-in-flight-durable",
                        "append of 100 bytes, one in flight, durable: µs",
                        true,
                        TIMES,
                        true,
                        NOTHING,
                        AppendRuns::oneInFlight),
                onBusyHost(2, 1),
                onBusyHost(8, 0.8),
                new ServerRow(
                        "end-to-end",
                        "from when an entry of 100 bytes was due, 10,000 a second, until a consumer has it, no sync: µs",
                        false,
                        TIMES,
                        true,
                        NOTHING,
                        EndToEnd::run),
                new ServerRow(
                        "end-to-end-durable",
                        "the same, durable: µs",
                        true,
                        TIMES,
                        true,
                        NOTHING,
                        EndToEnd::run),
                new ServerRow(
                        "pipelined",
                        "appends of 100 bytes, many in flight on one connection, no sync",
                        false,
                        RATE,
                        false,
                        NOTHING,
                        AppendRuns::pipelined),
                new ServerRow(
                        "pipelined-durable",
                        "the same, durable",
                        true,
                        RATE,
                        false,
                        NOTHING,
                        AppendRuns::pipelined),
                new ServerRow(
                        "connections",
                        "appends of 1 KiB, 10 connections × 100 in flight, own log each, no sync",
                        false,
                        RATE,
                        false,
                        NOTHING,
                        AppendRuns::manyConnections,
                        2.5),
                new ServerRow(
                        "connections-durable",
                        "appends of 1 KiB, 10 connections × 100 in flight, own log each, durable",
                        true,
                        RATE,
                        false,
                        NOTHING,
                        AppendRuns::manyConnections,
                        3),
                new ServerRow(
                        "consuming",
                        "a consumer reads entries of 100 bytes",
                        false,
                        RATE,
                        false,
                        ReadRuns.READ,
                        ReadRuns::consuming),
                new ServerRow(
                        "groups",
                        "ten workers of a group take entries of 1 KiB and acknowledge them, durable",
                        true,
                        RATE,
                        false,
                        ReadRuns.SHARED,
                        ReadRuns::groups),
                new ServerRow(
                        "first-million",
                        "from starting a server until a million entries of 100 bytes are durable: ms",
                        true,
                        SINCE_START,
                        true,
                        NOTHING,
                        (server, log, span) -> AppendRuns.firstMillion(server, log),
                        0.35),
                ofCommands(
                        "commands",
                        "32 writers each append if their own key is unchanged, durable",
                        false),
                ofCommands(
                        "commands-reading",
                        "the same, and each command first reads its key",
                        true));
    }

    private static ServerRow ofCommands(String name, String title, boolean readsFirst) {
        return new ServerRow(
                name,
                title,
                true,
                CommandRuns.METRICS,
                false,
                NOTHING,
                (server, log, span) -> CommandRuns.run(server, log, span, readsFirst),
                2);
    }

    /** Whether it needs conditions on a key, which Redis Streams and earlier releases lack. */
    boolean hasConditions() {
        return metrics.equals(CommandRuns.METRICS);
    }

    /** Whether each run starts a server of its own, and adds that time to its metrics. */
    boolean needsNewServer() {
        return metrics.equals(SINCE_START);
    }

    /** Whether a server takes part. NATS would need minutes for a million durable entries. */
    boolean includes(String server) {
        return hasConditions()
                ? List.of(Build.CURRENT, "nats").contains(server)
                : !(needsNewServer() && server.equals("nats"));
    }

    private static ServerRow onBusyHost(int processes, double aim) {
        return new ServerRow(
                "busy-" + processes,
                "append of 100 bytes, one in flight, durable, beside %d spinning processes"
                        .formatted(processes),
                true,
                RATE,
                false,
                NOTHING,
                (server, log, span) -> AppendRuns.onBusyHost(server, log, span, processes),
                aim);
    }

    /** Returns the columns to which the aim applies: p99 and p99.9, or the first one. */
    List<Integer> aimed() {
        return metrics.equals(TIMES) ? List.of(1, 2) : List.of(0);
    }
}
