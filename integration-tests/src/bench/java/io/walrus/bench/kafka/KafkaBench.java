package io.walrus.bench.kafka;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.walrus.bench.EngineBench;
import io.walrus.bench.kafka.KafkaRow.Measure;
import io.walrus.bench.kafka.KafkaRow.Workload;
import io.walrus.bench.machine.LimitedLink;
import io.walrus.bench.machine.Machine;
import io.walrus.bench.machine.WarmMemory;
import io.walrus.bench.wire.ClassCache;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.producer.internals.Sender;
import org.slf4j.LoggerFactory;

/**
 * Measures Walrus and Kafka in turns, and prints a Markdown table.
 *
 * <p>The exit code is 1 if a run failed or {@code --check} found a missed target, and 2 for bad
 * arguments.
 */
public final class KafkaBench {
    private static final long FIRST_RUN_RECORDS = 5_000;
    private static final long LINK_RECORDS = 300_000;

    /** Rows that one kind of run measures together. */
    interface Family {
        void measure(List<Brokers> clusters) throws Exception;
    }

    private record Run(Brokers.Kind system, Workload workload) {}

    /** The CPU time of the servers, and of this thread, which sends or polls the records. */
    private record CpuTime(long serverNanos, long clientNanos) {
        static CpuTime of(Brokers brokers) {
            return new CpuTime(
                    brokers.cpuNanos(),
                    ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime());
        }

        String noteSince(CpuTime before, long records) {
            return String.format(
                    Locale.ROOT,
                    ", CPU per record: %.2f µs in the server, %.2f µs on the client's main thread",
                    (serverNanos - before.serverNanos) / 1000.0 / records,
                    (clientNanos - before.clientNanos) / 1000.0 / records);
        }
    }

    private final KafkaOptions options;
    private final List<KafkaRow> rows;
    private final PrintStream progress;
    private final PerfTools tools;

    private final Results results;

    /** The tools take a number of records, so the previous rate decides how many fill a run. */
    private final Map<Run, Double> lastRates = new HashMap<>();

    /** The memory that the current runs get. */
    private String memoryName = WarmMemory.COLD;

    private KafkaBench(KafkaOptions options, List<KafkaRow> rows, PrintStream progress)
            throws IOException {
        this.options = options;
        this.rows = rows;
        this.progress = progress;

        this.tools = new PerfTools(options);
        this.results = new Results(rows, options.systems);
    }

    /** Runs the suite and returns the exit code. */
    public static int run(String[] args, PrintStream out, PrintStream progress)
            throws IOException, InterruptedException {
        boolean needsLink = args[0].equals("link");
        KafkaOptions options;
        List<KafkaRow> rows;
        try {
            options = new KafkaOptions(List.of(args).subList(1, args.length));
            rows =
                    options.select(
                            needsLink ? KafkaRow.onLimitedLink() : KafkaRow.all(), KafkaRow::name);
        } catch (IllegalArgumentException badArgument) {
            progress.println(badArgument.getMessage() + "\n" + KafkaOptions.USAGE);
            return 2;
        }
        if (options.list) {
            rows.forEach(row -> out.printf("%-24s %s%n", row.name(), row.measure().unit));
            return 0;
        }
        if (needsLink && !LimitedLink.isInUse()) {
            return LimitedLink.run(EngineBench.class, List.of(args), progress);
        }
        // The clients warn about every connection attempt while a server is still starting.
        ((Logger) LoggerFactory.getLogger(NetworkClient.class)).setLevel(Level.ERROR);
        // A producer also warns until Kafka has opened the partitions of a new topic.
        ((Logger) LoggerFactory.getLogger(Sender.class)).setLevel(Level.ERROR);

        Files.createDirectories(options.results);
        String header =
                Machine.describe(options.dir) + "\n\nCommand: `" + String.join(" ", args) + "`\n\n";
        Machine.warnIfBusy(progress);

        KafkaBench bench = new KafkaBench(options, rows, progress);
        boolean isComplete = bench.measureAll();
        String report = header + bench.results.table();
        out.print(report);
        Files.writeString(
                options.results.resolve(args[0] + "-" + System.currentTimeMillis() + ".md"),
                report);
        return isComplete && (!options.check || bench.results.reachesAllTargets()) ? 0 : 1;
    }

    /** Returns false if a run failed. The results until then are kept. */
    private boolean measureAll() {
        try {
            for (Brokers.Kind system : options.systems) {
                if (system != Brokers.Kind.KAFKA && usesClassArchive()) {
                    new ClassCache(system.build(), options.dir).fill();
                }
            }
            for (int nodes : List.of(1, 3)) {
                measureWarmServers(nodes, false);
                measureWarmServers(nodes, true);
            }
            measureOnOwnServers(Measure::isTyped, new TypedRows(options, this::report, progress));
            measureOnOwnServers(
                    Measure::isClusterCpuTime, new ClusterCpuRows(options, this::report, progress));
            for (Workload workload : workloads(row -> row.measure().needsNewServers())) {
                for (int round = 0; round < options.rounds; round++) {
                    for (Brokers.Kind system : options.systems) {
                        measureNewServers(system, workload);
                    }
                }
            }
            List<KafkaRow> sealed =
                    rows.stream().filter(row -> row.measure().isOfSealedData()).toList();
            if (!sealed.isEmpty()) {
                new SealedTopicRows(options, sealed, this::report).measure();
            }
            return true;
        } catch (Exception failure) {
            failure.printStackTrace(progress);
            return false;
        }
    }

    /**
     * The archive takes a while to create, and affects only the startup time and the memory use.
     */
    private boolean usesClassArchive() {
        return rows.stream()
                .map(KafkaRow::measure)
                .anyMatch(
                        measure ->
                                measure.needsNewServers()
                                        || measure.followsRestart()
                                        || measure == Measure.MEMORY_BUSY
                                        || measure == Measure.MEMORY_ANONYMOUS);
    }

    private void measureCpuTime(List<Brokers> clusters, List<Workload> workloads) throws Exception {
        if (!workloads.isEmpty()) {
            memoryName = CpuRows.MEMORY;
            new CpuRows(options, workloads, this::report, progress).measure(clusters);
            memoryName = WarmMemory.COLD;
        }
    }

    /** Starts servers that run nothing but the selected rows of one family. */
    private void measureOnOwnServers(Predicate<Measure> isMember, Family family) throws Exception {
        for (Workload workload : workloads(row -> isMember.test(row.measure()))) {
            List<Brokers> clusters = new ArrayList<>();
            memoryName = CpuRows.MEMORY;
            try {
                for (Brokers.Kind system : options.systems) {
                    var brokers =
                            new Brokers(system, workload.nodes(), workload.isDurable(), options);
                    clusters.add(brokers);
                    brokers.start(false);
                }
                family.measure(clusters);
            } finally {
                memoryName = WarmMemory.COLD;
                for (Brokers brokers : clusters) {
                    brokers.close();
                }
            }
        }
    }

    /** Rows with the same number of nodes and the same durability share their servers. */
    private void measureWarmServers(int nodes, boolean isDurable) throws Exception {
        List<Workload> workloads =
                workloads(
                        row ->
                                row.measure().hasTimedWarmUp()
                                        && row.workload().nodes() == nodes
                                        && row.workload().isDurable() == isDurable);
        List<Workload> cpuWorkloads =
                workloads(row -> row.measure().isCpuTime() && nodes == 1 && !isDurable);
        if (workloads.isEmpty() && cpuWorkloads.isEmpty()) {
            return;
        }
        List<Brokers> clusters = new ArrayList<>();
        try {
            for (Brokers.Kind system : options.systems) {
                if (cpuWorkloads.isEmpty()
                        && workloads.stream()
                                .allMatch(workload -> measures(system, workload).isEmpty())) {
                    continue;
                }
                Brokers brokers = new Brokers(system, nodes, isDurable, options);
                clusters.add(brokers);
                brokers.start(usesClassArchive());
            }
            measureCpuTime(clusters, cpuWorkloads);
            if (workloads.isEmpty()) {
                return;
            }
            warmUp(clusters, workloads);
            for (int gib : options.warmGib) {
                measureRounds(clusters, workloads, gib);
            }
        } finally {
            for (Brokers brokers : clusters) {
                brokers.close();
            }
        }
    }

    private void measureRounds(List<Brokers> clusters, List<Workload> workloads, int warmGib)
            throws Exception {
        try (WarmMemory memory = new WarmMemory(warmGib, progress)) {
            memoryName = memory.name();
            for (int round = 0; round < options.rounds; round++) {
                for (Workload workload : workloads) {
                    for (Brokers brokers : clusters) {
                        memory.giveToNextRun();
                        takeTurn(brokers, workload, true);
                        memory.stop();
                    }
                }
                Collections.rotate(clusters, -1);
            }
        } finally {
            memoryName = WarmMemory.COLD;
        }
    }

    /** Returns the selected measures of this workload that the system can run on warm servers. */
    private List<Measure> measures(Brokers.Kind system, Workload workload) {
        return rows.stream()
                .filter(row -> row.workload().equals(workload) && options.canRun(system, row))
                .map(KafkaRow::measure)
                .filter(Measure::hasTimedWarmUp)
                .toList();
    }

    /**
     * Gives each system the same time, in turns. The clients warm up too, so a system that had all
     * of its time first would get fewer requests than the others.
     */
    private void warmUp(List<Brokers> clusters, List<Workload> workloads) throws Exception {
        progress.println("warming up");
        double[] seconds = new double[clusters.size()];
        for (int run = 0;
                run < workloads.size()
                        || Arrays.stream(seconds).anyMatch(used -> used < options.warmupSeconds);
                run++) {
            for (int i = 0; i < clusters.size(); i++) {
                if (run < workloads.size() || seconds[i] < options.warmupSeconds) {
                    long start = System.nanoTime();
                    boolean hasRun =
                            takeTurn(clusters.get(i), workloads.get(run % workloads.size()), false);
                    seconds[i] += hasRun ? secondsSince(start) : options.seconds;
                }
            }
        }
    }

    private boolean takeTurn(Brokers brokers, Workload workload, boolean isMeasured)
            throws Exception {
        return brokers.attempt(
                workload, () -> runWorkload(brokers, workload, isMeasured), progress);
    }

    private void runWorkload(Brokers brokers, Workload workload, boolean isMeasured)
            throws Exception {
        List<Measure> small = List.of(Measure.TXN_COMMITS, Measure.TXN_P50, Measure.TXN_P99);
        List<Measure> measures = measures(brokers.kind, workload);
        if (measures.stream().anyMatch(small::contains)) {
            commitSmallTransactions(brokers, workload, isMeasured);
        }
        if (Stream.of(Measure.SHARE_RATE, Measure.SHARE_EVEN, Measure.SHARE_BYTES)
                .anyMatch(measures::contains)) {
            processBacklog(brokers, workload, isMeasured);
        }
        if (measures.contains(Measure.SHARE_SKEWED)) {
            processSkewedBacklog(brokers, workload, isMeasured);
        }
        if (measures.contains(Measure.SHARE_P50) || measures.contains(Measure.SHARE_P99)) {
            deliverToShareConsumer(brokers, workload, isMeasured);
        }
        if (LimitedLink.isInUse()) {
            transferOverLink(brokers, workload, isMeasured);
        } else if (measures.stream()
                .anyMatch(measure -> !small.contains(measure) && !measure.usesShareGroup())) {
            produceAndConsume(brokers, workload, isMeasured);
        }
    }

    /** Every run has the same backlog. Large batches let a Kafka that syncs store it in seconds. */
    private void processBacklog(Brokers brokers, Workload workload, boolean isMeasured)
            throws Exception {
        long records = Math.max(ShareGroup.BACKLOG_RECORDS_MIN, recordsMax());
        String topic = brokers.createTopic(workload.partitions(), Map.of());
        tools.produce(brokers, topic, workload.codec(), records, "batch.size=131072");
        brokers.syncDisk();
        long serverNanos = brokers.cpuNanos();
        long clientNanos = ownCpuNanos();
        try (ShareGroup group = new ShareGroup(brokers, topic, workload.partitions(), options)) {
            double rate = group.recordsPerSecond(records + workload.partitions());
            String note =
                    String.format(
                            Locale.ROOT,
                            ", CPU per record: %.2f µs in the server, %.2f µs in the consumers",
                            (brokers.cpuNanos() - serverNanos) / 1000.0 / records,
                            (ownCpuNanos() - clientNanos) / 1000.0 / records);
            brokers.checkShareStateSyncs();
            if (isMeasured) {
                report(brokers, Measure.SHARE_RATE, workload, rate, note);
                report(brokers, Measure.SHARE_EVEN, workload, rate, note);
                report(
                        brokers,
                        Measure.SHARE_BYTES,
                        workload,
                        (double) group.receivedBytes() / records,
                        "");
            }
        }
        brokers.deleteTopic(topic);
    }

    private void processSkewedBacklog(Brokers brokers, Workload workload, boolean isMeasured)
            throws Exception {
        String topic = brokers.createTopic(workload.partitions(), Map.of());
        try (ShareGroup group = new ShareGroup(brokers, topic, workload.partitions(), options)) {
            double rate = group.skewedRecordsPerSecond();
            if (isMeasured) {
                report(brokers, Measure.SHARE_SKEWED, workload, rate, "");
            }
        }
        brokers.deleteTopic(topic);
    }

    private static long ownCpuNanos() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
    }

    private void deliverToShareConsumer(Brokers brokers, Workload workload, boolean isMeasured)
            throws Exception {
        String topic = brokers.createTopic(workload.partitions(), Map.of());
        try (ShareGroup group = new ShareGroup(brokers, topic, workload.partitions(), options)) {
            Histogram micros = group.deliveryMicros();
            brokers.checkShareStateSyncs();
            if (isMeasured) {
                String note = ", of " + micros.getTotalCount() + " records";
                double p50 = (double) micros.getValueAtPercentile(50);
                double p99 = (double) micros.getValueAtPercentile(99);
                report(brokers, Measure.SHARE_P50, workload, p50, note);
                report(brokers, Measure.SHARE_P99, workload, p99, note);
            }
        }
        brokers.deleteTopic(topic);
    }

    /** Every run has the same size, so that connecting and joining weigh the same in each. */
    private void transferOverLink(Brokers brokers, Workload workload, boolean isMeasured)
            throws Exception {
        long records = Math.min(LINK_RECORDS, recordsMax());
        String topic = brokers.createTopic(workload.partitions(), Map.of());
        long start = LimitedLink.bytesWhenIdle();
        double produceRate = produce(brokers, topic, workload, records);
        long acknowledged = LimitedLink.bytes();
        long replicated = LimitedLink.bytesWhenIdle();
        long fetchMillis =
                tools.consume(brokers, topic, records + workload.partitions()).fetchMillis();
        long fetchedBytes = LimitedLink.bytesWhenIdle() - replicated;
        brokers.deleteTopic(topic);
        if (isMeasured) {
            double payloadBytes = records * tools.payloadBytes();
            double consumeRate = records * 1000.0 / fetchMillis;
            reportLinkRate(
                    brokers,
                    new KafkaRow(Measure.LINK_PRODUCE, workload),
                    produceRate,
                    (double) (acknowledged - start) / records);
            reportLinkRate(
                    brokers,
                    new KafkaRow(Measure.LINK_CONSUME, workload),
                    consumeRate,
                    (double) fetchedBytes / records);
            report(
                    brokers,
                    Measure.BYTES_PRODUCE,
                    workload,
                    (replicated - start) / payloadBytes,
                    "");
            report(brokers, Measure.BYTES_CONSUME, workload, fetchedBytes / payloadBytes, "");
        }
    }

    private void reportLinkRate(Brokers brokers, KafkaRow row, double rate, double bytesPerRecord) {
        double share = rate * bytesPerRecord / LimitedLink.BYTES_PER_SECOND;
        if (brokers.kind == Brokers.Kind.WALRUS) {
            results.addLinkShare(row, memoryName, share);
        }
        String note = ", using " + Math.round(100 * share) + "% of the link";
        report(brokers, row.measure(), row.workload(), rate, note);
    }

    private void commitSmallTransactions(Brokers brokers, Workload workload, boolean isMeasured)
            throws Exception {
        String topic = brokers.createTopic(workload.partitions(), Map.of());
        try (Transactions transactions = new Transactions(brokers, topic, options)) {
            Histogram micros = transactions.visibilityMicros();
            double rate = transactions.commitsPerSecond();
            if (isMeasured) {
                String note = ", of " + micros.getTotalCount() + " commits";
                report(brokers, Measure.TXN_COMMITS, workload, rate, "");
                report(
                        brokers,
                        Measure.TXN_P50,
                        workload,
                        (double) micros.getValueAtPercentile(50),
                        note);
                report(
                        brokers,
                        Measure.TXN_P99,
                        workload,
                        (double) micros.getValueAtPercentile(99),
                        note);
            }
        }
        brokers.deleteTopic(topic);
    }

    private void produceAndConsume(Brokers brokers, Workload workload, boolean isMeasured)
            throws Exception {
        Run run = new Run(brokers.kind, workload);
        Double lastRate = lastRates.get(run);
        long records =
                Math.min(
                        recordsMax(),
                        Math.max(
                                FIRST_RUN_RECORDS,
                                lastRate == null ? 0 : (long) (lastRate * options.seconds)));
        String topic = brokers.createTopic(workload.partitions(), Map.of());
        CpuTime cpuBefore = CpuTime.of(brokers);
        double rate = produce(brokers, topic, workload, records);
        lastRates.put(run, rate);
        if (isMeasured) {
            Measure measure = workload.isDurable() ? Measure.DURABLE : Measure.PRODUCE;
            report(
                    brokers,
                    measure,
                    workload,
                    rate,
                    CpuTime.of(brokers).noteSince(cpuBefore, records));
        }
        if (isSelected(Measure.CONSUME, workload)
                || isSelected(Measure.MEMORY_BUSY, workload)
                || isSelected(Measure.MEMORY_ANONYMOUS, workload)) {
            consume(brokers, topic, workload, records + workload.partitions(), isMeasured);
        }
        if (isMeasured) {
            reportMemory(brokers, Measure.MEMORY_BUSY, workload);
            report(brokers, Measure.MEMORY_ANONYMOUS, workload, brokers.memoryMib("RssAnon"), "");
        }
        brokers.deleteTopic(topic);
        List<Measure> measures = measures(brokers.kind, workload);
        if (measures.contains(Measure.TXN_PRODUCE) || measures.contains(Measure.TXN_SHARE)) {
            double transactional = produceInTransactions(brokers, workload, records);
            // Both runs follow a deletion, so both write to memory pages that are already warm.
            String plainTopic = brokers.createTopic(workload.partitions(), Map.of());
            double plain = produce(brokers, plainTopic, workload, records);
            brokers.deleteTopic(plainTopic);
            if (isMeasured) {
                report(brokers, Measure.TXN_PRODUCE, workload, transactional, "");
                report(brokers, Measure.TXN_SHARE, workload, 100 * transactional / plain, "");
            }
        }
    }

    private double produceInTransactions(Brokers brokers, Workload workload, long records)
            throws Exception {
        String topic = brokers.createTopic(workload.partitions(), Map.of());
        double rate =
                tools.produce(
                        brokers,
                        topic,
                        workload.codec(),
                        records,
                        "--transaction-duration-ms",
                        "100");
        long offsets = brokers.recordCount(topic, workload.partitions());
        if (offsets < records) {
            throw new IOException(
                    "expected at least " + records + " offsets in " + topic + ", got " + offsets);
        }
        brokers.deleteTopic(topic);
        return rate;
    }

    private double produce(Brokers brokers, String topic, Workload workload, long records)
            throws Exception {
        double rate = tools.produce(brokers, topic, workload.codec(), records);
        brokers.requireRecords(topic, workload.partitions(), records);
        return rate;
    }

    /** Reading is faster than writing, so a measurement reads the topic until its time is up. */
    private void consume(
            Brokers brokers, String topic, Workload workload, long records, boolean isMeasured)
            throws Exception {
        long start = System.nanoTime();
        CpuTime cpuBefore = CpuTime.of(brokers);
        long total = 0;
        long fetchMillis = 0;
        do {
            PerfTools.Consumed consumed = tools.consume(brokers, topic, records);
            total += consumed.records();
            fetchMillis += consumed.fetchMillis();
        } while (isMeasured && secondsSince(start) < options.seconds);
        if (isMeasured) {
            report(
                    brokers,
                    Measure.CONSUME,
                    workload,
                    total * 1000.0 / fetchMillis,
                    CpuTime.of(brokers).noteSince(cpuBefore, total));
        }
    }

    private void measureFirstStart(Brokers.Kind system, Workload workload) throws Exception {
        try (Brokers brokers =
                new Brokers(system, workload.nodes(), workload.isDurable(), options)) {
            long start = System.nanoTime();
            brokers.start(false);
            brokers.createTopic(workload.partitions(), Map.of());
            report(brokers, Measure.FIRST_START, workload, secondsSince(start) * 1000, "");
        }
    }

    private void measureNewServers(Brokers.Kind system, Workload workload) throws Exception {
        if (system != Brokers.Kind.KAFKA && isSelected(Measure.FIRST_START, workload)) {
            measureFirstStart(system, workload);
        }
        try (Brokers brokers =
                new Brokers(system, workload.nodes(), workload.isDurable(), options)) {
            long start = System.nanoTime();
            brokers.start(true);
            brokers.createTopic(workload.partitions(), Map.of());
            double millis = secondsSince(start) * 1000;
            report(brokers, Measure.START, workload, millis, "");
            if (system == Brokers.Kind.KAFKA) {
                // Kafka's start script keeps nothing between starts.
                report(brokers, Measure.FIRST_START, workload, millis, "");
            }
            reportMemory(brokers, Measure.MEMORY_IDLE, workload);
        }
    }

    private void reportMemory(Brokers brokers, Measure measure, Workload workload)
            throws IOException {
        String note =
                String.format(
                        Locale.ROOT,
                        ", of which %,.0f MiB are mapped files",
                        brokers.memoryMib("RssFile"));
        report(brokers, measure, workload, brokers.memoryMib("VmRSS"), note);
    }

    private void report(
            Brokers brokers, Measure measure, Workload workload, double score, String note) {
        if (isSelected(measure, workload)) {
            KafkaRow row = new KafkaRow(measure, workload);
            results.add(row, memoryName, brokers.kind, score);
            progress.printf(
                    Locale.ROOT,
                    "%s %s: " + measure.numberFormat() + " %s%s%n",
                    row.name(),
                    brokers.kind.label(),
                    score,
                    measure.unit,
                    note);
        }
    }

    private boolean isSelected(Measure measure, Workload workload) {
        return rows.contains(new KafkaRow(measure, workload));
    }

    private List<Workload> workloads(Predicate<KafkaRow> filter) {
        return rows.stream().filter(filter).map(KafkaRow::workload).distinct().toList();
    }

    private long recordsMax() {
        return (long) (((long) options.mibMax << 20) / tools.payloadBytes());
    }

    private static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
