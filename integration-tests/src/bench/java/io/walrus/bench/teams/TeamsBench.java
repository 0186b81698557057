package io.walrus.bench.teams;

import io.vertx.core.buffer.Buffer;
import io.walrus.bench.Comparison;
import io.walrus.bench.Comparison.Figure;
import io.walrus.bench.Comparison.Side;
import io.walrus.bench.SteadyAppends;
import io.walrus.bench.machine.Machine;
import io.walrus.bench.teams.Traffic.Kind;
import io.walrus.client.WalrusClient;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.DoubleSummaryStatistics;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The {@code teams} suite. The exit code is 1 if a row failed or {@code --check} found a missed
 * target, and 2 for bad arguments.
 */
public final class TeamsBench {
    private static final List<String> ROWS = List.of("acls", "quotas");
    private static final String USAGE =
            """
            usage: teams [options]   what ACLs cost, and how well quotas work
              --rows a,b       only these of acls, quotas
              --list           print the names of the rows
              --rounds N       alternating rounds (5)
              --millis N       the window of each measurement; twice that for quotas (1500)
              --warmup S       throttled traffic before the first round of quotas (120)
              --check          exit with 1 if a target is missed
              --dir DIR        where the node stores its data (target/bench-data)
              --results DIR    where the tables and the log go (target/bench-results)
              --quick          one short round: a smoke test
            """;

    private static final int QUOTA_BYTES = 2_000_000;
    private static final int WARM_UP_QUOTA_BYTES = 20_000_000;
    private static final int WARM_UP_REQUEST_BYTES = 16 << 10;
    private static final int TURN_MILLIS = 60;

    private static final int THROTTLED_TURN_MILLIS = 500;

    /**
     * In this time, a paused client's last requests pass, and the next client uses up its savings.
     */
    private static final int SETTLE_MILLIS = 300;

    private List<String> rows = ROWS;
    private int rounds = 5;
    private int warmupSeconds = 120;
    private int windowMillis = 1_500;
    private boolean check;
    private boolean listsRows;
    private Path dir = Path.of("target", "bench-data");
    private Path results = Path.of("target", "bench-results");

    private TeamsBench(Iterator<String> arguments) {
        while (arguments.hasNext()) {
            String name = arguments.next();
            switch (name) {
                case "--rows" -> rows = List.of(arguments.next().split(",", -1));
                case "--list" -> listsRows = true;
                case "--rounds" -> rounds = Integer.parseInt(arguments.next());
                case "--millis" -> windowMillis = Integer.parseInt(arguments.next());
                case "--warmup" -> warmupSeconds = Integer.parseInt(arguments.next());
                case "--check" -> check = true;
                case "--dir" -> dir = Path.of(arguments.next());
                case "--results" -> results = Path.of(arguments.next());
                case "--quick" -> {
                    rounds = 1;
                    windowMillis = 300;
                    warmupSeconds = 1;
                }
                default -> throw new IllegalArgumentException("unknown option: " + name);
            }
        }
        if (!ROWS.containsAll(rows) || rounds < 1 || windowMillis < 100) {
            throw new IllegalArgumentException(
                    "expected some of %s, at least 1 round and 100 ms, got %s, %d and %d"
                            .formatted(ROWS, rows, rounds, windowMillis));
        }
    }

    /** Runs the suite and returns the exit code. */
    public static int run(String[] args, PrintStream out, PrintStream progress) throws IOException {
        TeamsBench bench;
        try {
            bench = new TeamsBench(List.of(args).listIterator(1));
        } catch (IllegalArgumentException | NoSuchElementException bad) {
            progress.println(
                    Objects.requireNonNullElse(bad.getMessage(), "the last option needs a value")
                            + "\n"
                            + USAGE);
            return 2;
        }
        if (bench.listsRows) {
            ROWS.forEach(out::println);
            return 0;
        }
        Path file =
                Files.createDirectories(bench.results)
                        .resolve("teams-" + System.currentTimeMillis() + ".md");
        String heading =
                Machine.describe(bench.dir) + "\nCommand: `" + String.join(" ", args) + "`\n";
        Machine.warnIfBusy(progress);
        var comparison = new Comparison("teams", progress);
        comparison.attempt("the suite", () -> bench.measure(comparison));
        out.print(heading + comparison.table());
        Files.writeString(file, heading + comparison.table());
        return comparison.hasFailed() || (bench.check && !comparison.meetsTargets()) ? 1 : 0;
    }

    private void measure(Comparison comparison) throws Exception {
        try (var node = new SharedNode(dir, results.resolve("teams"))) {
            warmUp(node);
            if (rows.contains("acls")) {
                try (var second = new SharedNode(dir, results.resolve("teams-second"))) {
                    warmUp(second);
                    measureAcls(new ArrayList<>(List.of(node, second)), comparison);
                }
            }
            if (rows.contains("quotas")) {
                measureQuotas(node, comparison);
            }
        }
    }

    private void warmUp(SharedNode node) throws Exception {
        node.createUsersAndTopics();
        for (Kind kind : Kind.values()) {
            try (Traffic traffic = pausedTraffic(node, kind)) {
                run(traffic, 2 * windowMillis);
            }
        }
    }

    /**
     * The machine's speed drifts within seconds, and one JVM may compile better code than another.
     * The nodes therefore take short turns, and swap their ACLs halfway through each round.
     */
    private void measureAcls(List<SharedNode> bySide, Comparison comparison) throws Exception {
        swapAcls(bySide);
        for (int round = 1; round <= rounds; round++) {
            comparison.beginRound(round);
            Map<Case, DoubleSummaryStatistics> rates = new LinkedHashMap<>();
            takeTurns(bySide, rates);
            swapAcls(bySide);
            takeTurns(bySide, rates);
            rates.forEach(
                    (one, rate) ->
                            comparison.add(one.figure(), one.side(), rate.getAverage() / 1e6));
        }
    }

    private record Case(Kind kind, Side side) {
        Figure figure() {
            return new Figure(
                    kind.title + ": MB/s with 2 and 10,000 ACLs", 0.97, Figure.ANY, Figure.ANY);
        }
    }

    private static void swapAcls(List<SharedNode> bySide) throws Exception {
        Collections.reverse(bySide);
        Side.SUBJECT.of(bySide).setAcls(SharedNode.ACLS);
        Side.REFERENCE.of(bySide).setAcls(0);
    }

    private void takeTurns(List<SharedNode> bySide, Map<Case, DoubleSummaryStatistics> rates)
            throws InterruptedException {
        for (Kind kind : Kind.values()) {
            try (Traffic reference = pausedTraffic(Side.REFERENCE.of(bySide), kind);
                    Traffic subject = pausedTraffic(Side.SUBJECT.of(bySide), kind)) {
                for (int turn = 0; 2 * turn * TURN_MILLIS < windowMillis; turn++) {
                    for (Side side : Side.inRound(turn)) {
                        rates.computeIfAbsent(
                                        new Case(kind, side), one -> new DoubleSummaryStatistics())
                                .accept(run(side.of(List.of(reference, subject)), TURN_MILLIS));
                    }
                }
            }
        }
    }

    private static Traffic pausedTraffic(SharedNode node, Kind kind) throws InterruptedException {
        var traffic = new Traffic(node, kind, SharedNode.SMALL_TOPIC, 100);
        traffic.awaitBytes(1 << 20);
        traffic.pause();
        return traffic;
    }

    private static double run(Traffic traffic, int millis) throws InterruptedException {
        traffic.resume();
        double bytesPerSecond = traffic.bytesPerSecond(millis);
        traffic.pause();
        return bytesPerSecond;
    }

    private void measureQuotas(SharedNode node, Comparison comparison) throws Exception {
        node.setAcls(0);
        WalrusClient other = node.connect(SharedNode.OTHER);
        warmUpRequests(node, other);
        node.setQuotas(QUOTA_BYTES);
        Map<Kind, Traffic> clients = new EnumMap<>(Kind.class);
        for (Kind kind : Kind.values()) {
            clients.put(kind, new Traffic(node, kind, SharedNode.LARGE_TOPIC, 1_000));
        }
        try (var appends =
                new SteadyAppends(
                        node.vertx, entry -> other.append(SharedNode.OTHER_TOPIC, entry))) {
            Thread.sleep(500L * warmupSeconds);
            clients.values().forEach(Traffic::pause);
            throttleInTurns(clients, appends, new Comparison("warm-up", System.err));
            for (int round = 1; round <= rounds; round++) {
                comparison.beginRound(round);
                throttleInTurns(clients, appends, comparison);
            }
        } finally {
            clients.values().forEach(Traffic::close);
        }
    }

    /**
     * At the measured rates, the JVMs would take many minutes to compile the code that runs once
     * per request.
     */
    private void warmUpRequests(SharedNode node, WalrusClient other) throws Exception {
        node.setQuotas(WARM_UP_QUOTA_BYTES);
        List<Traffic> clients =
                Stream.of(Kind.values())
                        .map(
                                kind ->
                                        new Traffic(
                                                node,
                                                kind,
                                                SharedNode.LARGE_TOPIC,
                                                1_000,
                                                WARM_UP_REQUEST_BYTES))
                        .toList();
        try {
            long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(warmupSeconds) / 2;
            while (System.nanoTime() - endNanos < 0) {
                other.append(SharedNode.OTHER_TOPIC, Buffer.buffer(new byte[100])).await();
            }
        } finally {
            clients.forEach(Traffic::close);
        }
    }

    /** The idle p99 drifts severalfold within seconds, so each figure pools many short windows. */
    private void throttleInTurns(
            Map<Kind, Traffic> clients, SteadyAppends appends, Comparison comparison)
            throws InterruptedException {
        List<double[]> idle = new ArrayList<>();
        List<Throttled> all = new ArrayList<>();
        clients.forEach(
                (kind, traffic) ->
                        all.add(
                                new Throttled(
                                        kind,
                                        traffic,
                                        new ArrayList<>(),
                                        new DoubleSummaryStatistics())));
        for (int turn = 0; turn * THROTTLED_TURN_MILLIS < 2 * windowMillis; turn++) {
            Thread.sleep(SETTLE_MILLIS);
            long startNanos = System.nanoTime();
            Thread.sleep(THROTTLED_TURN_MILLIS);
            idle.add(appends.millisSince(startNanos));
            for (Throttled one : all) {
                one.takeTurn(appends);
            }
        }
        all.forEach(one -> one.report(SteadyAppends.p99(idle), comparison));
    }

    /** One client's rates in a round, and the other user's latencies meanwhile. */
    private record Throttled(
            Kind kind, Traffic traffic, List<double[]> latencies, DoubleSummaryStatistics rates) {
        void takeTurn(SteadyAppends appends) throws InterruptedException {
            traffic.resume();
            Thread.sleep(SETTLE_MILLIS);
            long startNanos = System.nanoTime();
            rates.accept(traffic.bytesPerSecond(THROTTLED_TURN_MILLIS));
            latencies.add(appends.millisSince(startNanos));
            traffic.pause();
        }

        void report(double idleMillis, Comparison comparison) {
            var rate =
                    new Figure(
                            kind.title + ": MB/s of the quota and of the client",
                            0.9,
                            1.1,
                            Figure.ANY);
            comparison.add(rate, Side.REFERENCE, QUOTA_BYTES / 1e6);
            comparison.add(rate, Side.SUBJECT, rates.getAverage() / 1e6);
            var p99 =
                    new Figure(kind.title + ": another user's p99 in ms, idle and meanwhile", 1.5);
            comparison.add(p99, Side.REFERENCE, idleMillis);
            comparison.add(p99, Side.SUBJECT, SteadyAppends.p99(latencies));
        }
    }
}
