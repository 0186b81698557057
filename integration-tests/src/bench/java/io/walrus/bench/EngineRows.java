package io.walrus.bench;

import static io.walrus.bench.child.Task.Kind.APPEND;
import static io.walrus.bench.child.Task.Kind.CONSUME;
import static io.walrus.bench.child.Task.Kind.COPY;
import static io.walrus.bench.child.Task.Kind.FILL;
import static io.walrus.bench.child.Task.Kind.FLIGHT;
import static io.walrus.bench.child.Task.Kind.OPEN;
import static io.walrus.bench.child.Task.Kind.PASS;
import static io.walrus.bench.child.Task.Kind.SCAN;
import static io.walrus.bench.child.Task.Kind.WINDOW;
import static io.walrus.bench.engine.Durability.EACH;
import static io.walrus.bench.engine.Durability.EVERY;
import static io.walrus.bench.engine.Durability.NONE;

import io.walrus.bench.child.Findings;
import io.walrus.bench.child.Task;
import java.util.ArrayList;
import java.util.List;

/**
 * The questions about the log engine, with their references, their targets and who takes part.
 *
 * <ul>
 *   <li>In {@code no-sync}, ten threads append to a topic each. The reference makes one {@code
 *       pwrite} call per append, without a checksum.
 *   <li>In {@code durable-N}, N threads do so and wait for each sync. The reference has one {@code
 *       O_SYNC} file per thread.
 *   <li>In {@code small-appends}, one thread keeps 1,000 durable appends of 100 bytes in flight on
 *       one topic. The row compares the CPU time of the whole process with Aeron Archive's.
 *   <li>In {@code topics-N}, two threads keep one durable append in flight for each of N topics,
 *       while the reference {@code osync} has a thread per topic. The harness turns on shared
 *       files.
 *   <li>In {@code read-back}, {@code visit} scans one cached topic. The reference scans a mapped
 *       file and verifies a CRC32C per entry.
 *   <li>In {@code scan-cost}, the same scan is compared with a plain copy of the topic's files that
 *       computes one CRC32C for each 16 KiB.
 *   <li>In {@code consume-every}, a consumer reads at most once, and its cursor is synced every 200
 *       ms.
 * </ul>
 */
final class EngineRows {
    private static final String RATE = "rate";
    private static final String CPU = "cpuNanosPerOperation";
    private static final List<String> COSTS =
            List.of("allocatedBytesPerOperation", "cpuMicrosPerOperation");
    private static final List<String> TIMES =
            List.of(
                    "p50Micros",
                    "p99Micros",
                    "allocatedBytesPerOperation",
                    "cpuMicrosPerOperation");

    private final BenchOptions options;

    private EngineRows(BenchOptions options) {
        this.options = options;
    }

    static List<Row> all(BenchOptions options) {
        EngineRows rows = new EngineRows(options);
        return List.of(
                rows.noSync(),
                rows.durable(1, 0.7),
                rows.durable(10, 1.7),
                rows.durable(100, 4),
                rows.inFlight(),
                rows.smallAppends(),
                rows.manyTopics(),
                rows.tenThousandTopics(),
                rows.readBack(),
                rows.scanCost(),
                rows.readCold(),
                rows.reopen(),
                rows.smallTopics(),
                rows.consume(
                        "consume-each",
                        "at-most-once consuming reads, cursor durable before each entry",
                        30_000),
                rows.consume(
                        "consume-every",
                        "at-most-once consuming reads, cursors flushed every 200 ms",
                        500_000),
                rows.allocation());
    }

    private Row noSync() {
        Task task = Task.of(APPEND).with("durability", NONE).with("warmups", 2);
        List<Participant> all =
                new ArrayList<>(
                        engines(task, "pwrite", "walrus", "walrus-channel", "walrus-uring"));
        all.add(Participant.of("walrus", task.with("durability", EVERY)).called("walrus-every"));
        all.addAll(
                engines(
                        task,
                        "mapped",
                        "chronicle",
                        "rocksdb",
                        "artemis-aio",
                        "artemis-nio",
                        "artemis-mapped",
                        "kafka",
                        "kafka-default"));
        return new Row(
                "no-sync",
                "no sync, 10 threads, own topic each",
                RATE,
                "appends/s",
                "pwrite",
                COSTS,
                List.of(new Target.RatioAtLeast(2), new Target.RatioToAtLeast("chronicle", 1.2)),
                all,
                RunDirectory::run);
    }

    private Row durable(int threads, double times) {
        Task task =
                Task.of(APPEND)
                        .with("durability", EACH)
                        .with("threads", threads)
                        .with("topics", threads);
        List<Participant> all =
                engines(
                        task,
                        "osync",
                        "walrus",
                        "walrus-channel",
                        "walrus-uring",
                        "odsync",
                        "mapped",
                        "chronicle",
                        "rocksdb",
                        "artemis-aio",
                        "artemis-nio",
                        "artemis-mapped",
                        "kafka");
        return appends(
                "durable-" + threads,
                "durable before each ack, own topic for each thread: " + threads,
                "osync",
                TIMES,
                new Target.RatioAtLeast(times),
                all);
    }

    private Row inFlight() {
        Task task = Task.of(FLIGHT).with("durability", EACH).with("inFlight", 100);
        List<Participant> all = new ArrayList<>();
        all.add(Participant.of("osync", Task.of(APPEND).with("durability", EACH)));
        all.addAll(
                engines(
                        task,
                        "walrus",
                        "walrus-channel",
                        "walrus-uring",
                        "artemis-aio",
                        "artemis-nio",
                        "artemis-mapped",
                        "kafka"));
        return appends(
                "in-flight-1000",
                "durable, 10 topics, 100 appends in flight each; the reference has 10 threads, one append each",
                "osync",
                TIMES,
                new Target.RatioAtLeast(4),
                all);
    }

    private Row smallAppends() {
        Task task =
                Task.of(WINDOW)
                        .with("durability", EACH)
                        .with("topics", 1)
                        .with("inFlight", 1000)
                        .with("entryBytes", 100)
                        .with("warmups", 2);
        return new Row(
                "small-appends",
                "durable appends of 100 bytes to one topic, 1,000 in flight",
                CPU,
                "CPU ns/append",
                "aeron",
                List.of(RATE, "p50Micros", "p99Micros", "allocatedBytesPerOperation"),
                List.of(new Target.RatioAtMost(1)),
                engines(task, "aeron", "walrus"),
                RunDirectory::run);
    }

    private Row manyTopics() {
        Task threads =
                Task.of(APPEND).with("durability", EACH).with("threads", 1000).with("topics", 1000);
        Task loop =
                Task.of(FLIGHT)
                        .with("durability", EACH)
                        .with("threads", 2)
                        .with("topics", 1000)
                        .with("inFlight", 1);
        List<Participant> all = new ArrayList<>(engines(threads, "osync"));
        all.addAll(engines(loop, "walrus", "walrus-channel", "walrus-uring"));
        all.add(Participant.of("walrus", threads).called("walrus-threads"));
        all.addAll(engines(threads, "odsync", "rocksdb"));
        all.add(Participant.of("artemis-aio", loop));
        return appends(
                "topics-1000",
                "1,000 topics, one durable append in flight each",
                "osync",
                TIMES,
                new Target.RatioAtLeast(5),
                all);
    }

    private Row tenThousandTopics() {
        Task loop =
                Task.of(FLIGHT)
                        .with("durability", EACH)
                        .with("threads", 2)
                        .with("topics", 10_000)
                        .with("inFlight", 1);
        return appends(
                "topics-10000",
                "10,000 topics, one durable append in flight each",
                "artemis-aio",
                TIMES,
                new Target.RatioAtLeast(1),
                engines(loop, "artemis-aio", "walrus", "walrus-direct"));
    }

    private Task scan() {
        return Task.of(SCAN)
                .with("threads", 1)
                .with("topics", 1)
                .with("fillBytes", options.fillBytes() / 2);
    }

    private Row scanCost() {
        return new Row(
                "scan-cost",
                "sequential read of one topic, warm, against a copy with one checksum for each 16 KiB",
                CPU,
                "CPU ns/entry",
                "copy",
                List.of(RATE, "allocatedBytesPerOperation"),
                List.of(new Target.RatioAtMost(1.4)),
                List.of(
                        Participant.of("walrus", scan().with("kind", COPY)).called("copy"),
                        Participant.of("walrus", scan())),
                RunDirectory::run);
    }

    private Row readBack() {
        Task task = scan();
        return new Row(
                "read-back",
                "sequential read of one topic, warm, every checksum verified",
                RATE,
                "entries/s",
                "mapped",
                COSTS,
                List.of(new Target.RatioAtLeast(0.95)),
                engines(
                        task,
                        "mapped",
                        "walrus",
                        "walrus-channel",
                        "walrus-uring",
                        "chronicle",
                        "kafka"),
                RunDirectory::run);
    }

    private Row readCold() {
        Task task =
                Task.of(FILL)
                        .with("durability", EVERY)
                        .with("fillBytes", options.fillBytes())
                        .with("closes", true);
        return new Row(
                "read-cold",
                "ten topics read at once, a thread each, when nothing of them is in memory; needs root",
                RATE,
                "entries/s",
                "walrus",
                List.of(),
                List.of(),
                engines(task, "walrus", "walrus-channel", "walrus-uring"),
                EngineRows::fillAndReadCold);
    }

    private static Findings fillAndReadCold(RunDirectory runDirectory, Participant participant)
            throws ChildProcessException {
        runDirectory.run(participant);
        RunDirectory.dropFileCache();
        return runDirectory.run(participant.task().with("kind", PASS), List.of());
    }

    private Row reopen() {
        Task ten =
                Task.of(FILL)
                        .with("durability", EVERY)
                        .with("fillBytes", options.fillBytes())
                        .with("engine", "walrus");
        Task many = ten.with("topics", 64);
        List<Participant> all =
                List.of(
                        new Participant("walrus", ten),
                        new Participant("walrus-each", ten.with("durability", EACH)),
                        new Participant("walrus-one-topic", ten.with("topics", 1)),
                        new Participant("walrus-sealed", many.with("sealedTopics", 63)),
                        new Participant("walrus-channel", ten.with("engine", "walrus-channel")));
        return new Row(
                "reopen",
                "open after kill -9 in the middle of appending, "
                        + (options.fillBytes() >> 20)
                        + " MiB written",
                "openMillis",
                "ms",
                "",
                List.of("firstUseMillis", "entries", "heapUsedMib"),
                List.of(new Target.AtMost("openMillis", 2000)),
                all,
                EngineRows::killAndOpen);
    }

    private static Findings killAndOpen(RunDirectory runDirectory, Participant participant)
            throws ChildProcessException {
        runDirectory.runAndKill(participant.task());
        return runDirectory.run(participant.task().with("kind", OPEN), List.of());
    }

    private Row smallTopics() {
        Task task =
                Task.of(FILL)
                        .with("durability", EVERY)
                        .with("topics", options.smallTopics())
                        .with("entriesPerTopic", 10)
                        .with("closes", true);
        return new Row(
                "small-topics",
                options.smallTopics() + " topics of 10 entries, opened with -Xmx300m",
                "openMillis",
                "ms",
                "",
                List.of("diskBytesPerTopic", "firstUseMillis", "heapUsedMib", "heapPeakMib"),
                List.of(
                        new Target.AtMost("openMillis", 5000),
                        new Target.AtMost("diskBytesPerTopic", 65_536),
                        new Target.AtMost("heapUsedMib", 300)),
                engines(task, "walrus", "walrus-channel", "walrus-uring"),
                this::fillAndOpen);
    }

    private Findings fillAndOpen(RunDirectory runDirectory, Participant participant)
            throws ChildProcessException {
        Findings filled = runDirectory.run(participant);
        double perTopic = (double) runDirectory.diskBytes() / participant.task().topics();
        Findings opened =
                runDirectory.run(
                        participant.task().with("kind", OPEN), List.of("-Xms64m", "-Xmx300m"));
        return new Findings().putAll(filled).putAll(opened).put("diskBytesPerTopic", perTopic);
    }

    private Row consume(String name, String title, double entriesPerSecond) {
        boolean each = name.endsWith("each");
        Task task =
                Task.of(CONSUME)
                        .with("durability", each ? EACH : EVERY)
                        .with("fillBytes", options.fillBytes());
        List<Participant> all =
                new ArrayList<>(
                        engines(
                                task,
                                "walrus",
                                "walrus-channel",
                                "walrus-uring",
                                "walrus-batches",
                                "walrus-in-place"));
        if (!each) {
            all.addAll(engines(task, "chronicle"));
        }
        return new Row(
                name,
                title + ", 10 threads",
                RATE,
                "entries/s",
                "",
                COSTS,
                List.of(new Target.AtLeast(RATE, entriesPerSecond)),
                all,
                RunDirectory::run);
    }

    private Row allocation() {
        Task task = Task.of(APPEND).with("threads", 1).with("topics", 1);
        List<Participant> all =
                new ArrayList<>(
                        engines(
                                task,
                                "pwrite",
                                "walrus",
                                "walrus-channel",
                                "walrus-uring",
                                "mapped",
                                "chronicle",
                                "rocksdb"));
        all.add(Participant.of("walrus", task.with("durability", EACH)).called("walrus-each"));
        return new Row(
                "allocation",
                "bytes allocated per append, all threads of the JVM, one appender",
                "allocatedBytesPerOperation",
                "B/op",
                "",
                List.of(RATE, "cpuMicrosPerOperation"),
                List.of(),
                all,
                RunDirectory::run);
    }

    private static Row appends(
            String name,
            String title,
            String reference,
            List<String> extras,
            Target target,
            List<Participant> participants) {
        return new Row(
                name,
                title,
                RATE,
                "appends/s",
                reference,
                extras,
                List.of(target),
                participants,
                RunDirectory::run);
    }

    private static List<Participant> engines(Task task, String... names) {
        List<Participant> all = new ArrayList<>();
        for (String name : names) {
            all.add(Participant.of(name, task));
        }
        return all;
    }
}
