package io.walrus.node.observe.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.walrus.node.observe.event.EventLog;
import io.walrus.node.observe.health.Verdict;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.observe.status.ReaderLags;
import io.walrus.node.storage.engine.AppendOutcome;
import io.walrus.node.storage.engine.StorageObserver;
import io.walrus.node.storage.remote.RemoteStore;
import io.walrus.node.task.DiskUsage;
import io.walrus.node.task.Limit;
import io.walrus.node.task.NodeMemory;
import io.walrus.protocol.HealthCode;
import io.walrus.protocol.KafkaLag;
import io.walrus.protocol.Partition;
import io.walrus.report.GroupReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * The metrics of one node, and the page that Prometheus reads.
 *
 * <p>Any thread may count; counting takes no lock. {@link #page} looks at the disk and may block.
 */
public final class NodeMetrics implements StorageObserver {

    private static final Duration[] STEPS = {
        Duration.ofNanos(100_000),
        Duration.ofNanos(300_000),
        Duration.ofMillis(1),
        Duration.ofMillis(3),
        Duration.ofMillis(10),
        Duration.ofMillis(30),
        Duration.ofMillis(100),
        Duration.ofMillis(300),
        Duration.ofSeconds(1),
        Duration.ofSeconds(3),
        Duration.ofSeconds(10)
    };
    private static final double NANOS_PER_SECOND = 1e9;

    private final NodeStatus status;
    private final EventLog events;
    private final MeterRegistry registry;
    private final LongAdder entries = new LongAdder();
    private final LongAdder repeats = new LongAdder();
    private final LongAdder bytes = new LongAdder();
    private final LatencyCounts appendTimes = new LatencyCounts();
    private final LatencyCounts syncTimes = new LatencyCounts();
    private final AtomicLong unsyncedSinceNanos = new AtomicLong();
    private final Timer append;
    private final Timer sync;
    private final Timer rollover;
    private final Counter rollovers;
    private final Counter failed;
    private final Counter fenced;
    private final GaugeRows lags;
    private final GroupGauges groups;
    private final GaugeRows kafkaLags;
    private final GaugeRows kafkaPartitionLags;

    /** Empty until the first check. */
    private volatile Optional<Verdict> verdict = Optional.empty();

    public NodeMetrics(NodeStatus status, EventLog events) {
        this(status, events, new PrometheusMeterRegistry(PrometheusConfig.DEFAULT));
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
    }

    /**
     * Registers the node's own meters, without those of the JVM. {@link #page} needs a Prometheus
     * registry.
     */
    NodeMetrics(NodeStatus status, EventLog events, MeterRegistry registry) {
        this.status = status;
        this.events = events;
        this.registry = registry;
        registry.config().commonTags("node", Integer.toString(status.facts().nodeId()));
        append = timer(MetricName.APPEND);
        sync = timer(MetricName.SYNC);
        rollover = timer(MetricName.ROLLOVER);
        rollovers = counter(MetricName.ROLLOVERS);
        failed = counter(MetricName.APPENDS_FAILED);
        fenced = counter(MetricName.FENCED_WRITES);
        lags = new GaugeRows(registry, MetricName.CURSOR_LAG);
        kafkaLags = new GaugeRows(registry, MetricName.KAFKA_GROUP_LAG);
        kafkaPartitionLags = new GaugeRows(registry, MetricName.KAFKA_GROUP_PARTITION_LAG_MAX);
        groups = new GroupGauges(registry);
        count(MetricName.APPENDED_ENTRIES, node -> entries.sum());
        count(MetricName.REPEATED_ENTRIES, node -> repeats.sum());
        count(MetricName.APPENDED_BYTES, node -> bytes.sum());
        count(MetricName.FORWARDED_ENTRIES, NodeStatus::forwardedEntries);
        count(MetricName.FORWARDED_REQUESTS, NodeStatus::forwardedQuestions);
        registerHealth();
        registerLog();
        registerCompression();
        registerCompaction();
        registerTransactions();
        registerCluster();
        registerReplicas();
        registerRebalancing();
        registerScrubs();
        registerTiering();
        registerDoors();
        registerSecurity();
        registerMemory();
        registerLimits();
    }

    private void registerHealth() {
        gauge(MetricName.FEATURE_LEVEL, node -> node.view().featureLevel());
        gauge(
                MetricName.FEATURE_LEVEL_POSSIBLE,
                node ->
                        Math.max(
                                node.view().featureLevel(),
                                ofVerdict(last -> last.upgrade().possible())));
        gauge(MetricName.HEALTH, node -> ofVerdict(last -> last.status().number()));
        for (HealthCode code : HealthCode.values()) {
            gauge(
                    MetricName.HEALTH_REASON,
                    Tags.of("reason", code.label()),
                    node -> ofVerdict(last -> last.has(code) ? 1 : 0));
        }
    }

    private double ofVerdict(ToDoubleFunction<Verdict> value) {
        return verdict.map(value::applyAsDouble).orElse(Double.NaN);
    }

    /** Updates the gauges of the cluster's health. */
    public void show(Verdict latest) {
        verdict = Optional.of(latest);
    }

    private void registerLog() {
        gauge(MetricName.UNSYNCED_AGE, node -> unsyncedAgeNanos() / NANOS_PER_SECOND);
        gauge(MetricName.STORAGE_FAILED, node -> node.log().failed() ? 1 : 0);
        gauge(MetricName.STREAMS, node -> node.log().topics());
        gauge(MetricName.LOG_SIZE, node -> node.log().bytesOnDisk());
        gauge(MetricName.DISK_FREE, node -> node.disk().free());
        gauge(MetricName.RECOVERY, node -> node.recovery().took().toNanos() / NANOS_PER_SECOND);
        gauge(
                MetricName.RECOVERY_CUT,
                node -> node.recovery().cuts().stream().mapToLong(cut -> cut.bytes()).sum());
        gauge(MetricName.RECOVERY_DAMAGED, node -> node.recovery().damages().size());
    }

    private void registerCompression() {
        gauge(MetricName.LOG_LOGICAL_SIZE, node -> node.log().bytesOnDisk() + savedBytes(node));
        gauge(MetricName.COMPRESSION_PENDING, node -> node.packing().pendingSegments());
        count(MetricName.COMPRESSION_INPUT, node -> node.packing().logicalBytes());
        count(MetricName.COMPRESSION_OUTPUT, node -> node.packing().storedBytes());
        count(MetricName.COMPRESSION_SKIPPED, node -> node.packing().incompressibleSegments());
        count(MetricName.COMPRESSION_FAILURES, node -> node.packing().failures());
    }

    private void registerCompaction() {
        count(MetricName.COMPACTION_PASSES, node -> node.compaction().passes());
        count(MetricName.COMPACTION_FAILURES, node -> node.compaction().failedPasses());
        count(MetricName.COMPACTION_REMOVED, node -> node.compaction().removedRecords());
        count(MetricName.COMPACTION_READ, node -> node.compaction().readBytes());
    }

    private void registerTransactions() {
        gauge(MetricName.TRANSACTIONS_UNFINISHED, node -> node.transactions().size());
        gauge(
                MetricName.TRANSACTION_OLDEST_AGE,
                node ->
                        node.transactions().stream()
                                .mapToDouble(one -> one.ageMillis() / 1_000.0)
                                .max()
                                .orElse(0));
    }

    private static long savedBytes(NodeStatus node) {
        DiskUsage disk = node.disks().get(node.facts().nodeId());
        return disk == null ? 0 : disk.logicalBytes() - disk.storedBytes();
    }

    private void registerCluster() {
        gauge(MetricName.LEASE_LEFT, node -> Math.max(0, node.leaseNanosLeft()) / NANOS_PER_SECOND);
        gauge(MetricName.TOPICS, node -> node.topicCounts().topics());
        gauge(MetricName.PARTITIONS, node -> node.topicCounts().partitions());
        gauge(MetricName.LED_SEGMENTS, node -> node.topicCounts().ledBy(node.facts().nodeId()));
        gauge(MetricName.NODES, node -> node.view().nodes().size());
        gauge(MetricName.LIVE_NODES, node -> node.liveNodes().size());
        gauge(MetricName.RAFT_LEADER, node -> node.raft().leader());
        gauge(MetricName.RAFT_TERM, node -> node.raft().term());
        gauge(MetricName.RAFT_LAST_INDEX, node -> node.raft().lastLogIndex());
        gauge(MetricName.RAFT_APPLIED_INDEX, node -> node.raft().lastAppliedIndex());
    }

    private void registerReplicas() {
        gauge(MetricName.SEGMENTS_WITH_TOO_FEW_REPLICAS, node -> node.replicaCounts().segments());
        gauge(MetricName.MISSING_REPLICAS, node -> node.replicaCounts().replicas());
        gauge(MetricName.LOST_SEGMENTS, node -> node.replicaCounts().lost());
        gauge(MetricName.STALLED_SEGMENTS, node -> node.stalls().size());
        gauge(MetricName.CLOCK_SKEW, node -> node.clockSkewMillis() / 1_000.0);
        gauge(MetricName.COPIED_SEGMENTS, node -> node.copying().size());
        gauge(
                MetricName.ENTRIES_TO_COPY,
                node ->
                        node.copying().stream()
                                .mapToLong(copy -> copy.entries() - copy.copied())
                                .sum());
        gauge(MetricName.REPLICATION_FACTOR, node -> node.view().replicationFactor());
    }

    private void registerRebalancing() {
        gauge(
                MetricName.DISK_NEARLY_FULL,
                node -> node.view().traitsOf(node.facts().nodeId()).isNearlyFull() ? 1 : 0);
        gauge(MetricName.MISPLACED_SEGMENTS, node -> node.rebalancing().misplacedSegments());
        gauge(MetricName.REBALANCE_PENDING, node -> node.rebalancing().pendingBytes());
        count(MetricName.REBALANCE_MOVED, node -> node.rebalancing().movedBytes());
        count(MetricName.REBALANCE_MOVED_SEGMENTS, node -> node.rebalancing().movedSegments());
        count(MetricName.REBALANCE_LEADER_TRANSFERS, node -> node.rebalancing().leaderTransfers());
        count(MetricName.REBALANCE_DROPPED_REPLICAS, node -> node.rebalancing().droppedReplicas());
    }

    private void registerTiering() {
        gauge(MetricName.TIERED_LOCAL, node -> node.topicCounts().tiers().localBytes());
        gauge(MetricName.TIERED_REMOTE, node -> node.topicCounts().tiers().remoteBytes());
        gauge(
                MetricName.TIERED_PENDING_SEGMENTS,
                node -> node.topicCounts().tiers().pendingSegments());
        gauge(MetricName.TIERED_PENDING, node -> node.topicCounts().tiers().pendingBytes());
        count(
                MetricName.OBJECT_STORE_REQUESTS,
                node -> node.remote().map(RemoteStore::requests).orElse(0L));
        count(
                MetricName.OBJECT_STORE_ERRORS,
                node -> node.remote().map(RemoteStore::errors).orElse(0L));
    }

    private void registerScrubs() {
        gauge(MetricName.SCRUB_AGE, node -> node.scrubs().ageMillis() / 1e3);
        gauge(MetricName.SCRUB_OVERDUE, node -> node.scrubs().isOverdue() ? 1 : 0);
        count(MetricName.SCRUB_READ, node -> node.scrubs().bytes());
        count(MetricName.SCRUB_DAMAGED_SEGMENTS, node -> node.scrubs().damagedSegments());
        count(MetricName.SCRUB_DAMAGED_OBJECTS, node -> node.scrubs().damagedObjects());
    }

    private void registerDoors() {
        gauge(MetricName.CONNECTIONS, node -> node.clientConnections().open());
        count(MetricName.CONNECTIONS_REFUSED, node -> node.clientConnections().refusals());
        count(MetricName.CONNECTIONS_LATE, node -> node.clientConnections().lateOnes());
        count(
                MetricName.CONNECTIONS_THROTTLED,
                node -> node.clientConnections().throttledNanos() / NANOS_PER_SECOND);
        gauge(MetricName.HTTP_CONNECTIONS, node -> node.httpConnections().open());
        count(MetricName.HTTP_CONNECTIONS_REFUSED, node -> node.httpConnections().refusals());
        count(MetricName.HTTP_CONNECTIONS_LATE, node -> node.httpConnections().lateOnes());
    }

    private void registerSecurity() {
        gauge(
                MetricName.CERTIFICATE_LEFT,
                node ->
                        node.security()
                                .untilExpiry()
                                .map(left -> (double) left.toSeconds())
                                .orElse(Double.NaN));
        gauge(
                MetricName.RELOAD_FAILED,
                Tags.of("files", "tls"),
                node -> node.security().tlsProblem().isPresent() ? 1 : 0);
        gauge(
                MetricName.RELOAD_FAILED,
                Tags.of("files", "tokens"),
                node -> node.security().tokensProblem().isPresent() ? 1 : 0);
    }

    private void registerMemory() {
        for (NodeMemory.Use use : NodeMemory.Use.values()) {
            Tags tags = Tags.of("use", use.name().toLowerCase(Locale.ROOT));
            gauge(MetricName.MEMORY_LIMIT, tags, node -> node.memory().budget(use).limitBytes());
            gauge(MetricName.MEMORY_USED, tags, node -> node.memory().budget(use).usedBytes());
            gauge(MetricName.MEMORY_WAITING, tags, node -> node.memory().budget(use).waiting());
        }
    }

    private void registerLimits() {
        for (Limit limit : Limit.values()) {
            Tags tags = Tags.of("limit", limit.label());
            gauge(MetricName.LIMIT_USED, tags, node -> node.usedRatio(limit));
        }
    }

    private Timer timer(MetricName name) {
        return Timer.builder(name.id)
                .description(name.help)
                .serviceLevelObjectives(STEPS)
                .register(registry);
    }

    private Counter counter(MetricName name) {
        return Counter.builder(name.id).description(name.help).register(registry);
    }

    private void count(MetricName name, ToDoubleFunction<NodeStatus> value) {
        io.micrometer.core.instrument.FunctionCounter.builder(name.id, status, value)
                .description(name.help)
                .baseUnit(name.unit.isEmpty() ? null : name.unit)
                .register(registry);
    }

    private void gauge(MetricName name, ToDoubleFunction<NodeStatus> value) {
        gauge(name, Tags.empty(), value);
    }

    private void gauge(MetricName name, Tags tags, ToDoubleFunction<NodeStatus> value) {
        Gauge.builder(name.id, status, value)
                .tags(tags)
                .description(name.help)
                .baseUnit(name.unit.isEmpty() ? null : name.unit)
                .strongReference(true)
                .register(registry);
    }

    @Override
    public void appended(String topic, int count, long payloadBytes, long nanos) {
        entries.add(count);
        bytes.add(payloadBytes);
        append.record(Duration.ofNanos(nanos));
        appendTimes.record(nanos);
        if (unsyncedSinceNanos.get() == 0) {
            unsyncedSinceNanos.compareAndSet(0, System.nanoTime());
        }
    }

    @Override
    public void repeated(int count) {
        repeats.add(count);
    }

    @Override
    public void notAppended(AppendOutcome outcome) {
        // What this segment takes no more goes on to the next one.
        if (!(outcome instanceof AppendOutcome.NotHere)) {
            failed.increment();
        }
    }

    @Override
    public void fenced() {
        fenced.increment();
    }

    @Override
    public void synced(long nanos) {
        sync.record(Duration.ofNanos(nanos));
        syncTimes.record(nanos);
        unsyncedSinceNanos.set(0);
    }

    @Override
    public void failed(Throwable cause) {
        events.add("storage", "the log has failed: " + cause.getMessage());
    }

    /** A full segment was handed on, or not, after so long. */
    public void rolledOver(long nanos) {
        rollovers.increment();
        rollover.record(Duration.ofNanos(nanos));
    }

    private double unsyncedAgeNanos() {
        long since = unsyncedSinceNanos.get();
        return since == 0 || status.facts().fsync().equals("each") ? 0 : System.nanoTime() - since;
    }

    long entries() {
        return entries.sum();
    }

    long bytes() {
        return bytes.sum();
    }

    LatencyCounts appendTimes() {
        return appendTimes;
    }

    LatencyCounts syncTimes() {
        return syncTimes;
    }

    /** All metrics in Prometheus' text format, version 0.0.4. */
    public String page(
            List<ReaderLags.Cursor> cursors,
            List<GroupReport> reports,
            List<KafkaLag> kafkaGroups) {
        show(cursors, reports, kafkaGroups);
        // Micrometer requires the same labels in all rows; to Prometheus, an empty label is absent.
        return ((PrometheusMeterRegistry) registry).scrape().replace(",partition=\"\"", "");
    }

    /** Updates the gauges that have a row for each cursor or group. */
    void show(
            List<ReaderLags.Cursor> cursors,
            List<GroupReport> reports,
            List<KafkaLag> kafkaGroups) {
        show(kafkaLags, kafkaGroups, KafkaLag::lag);
        show(kafkaPartitionLags, kafkaGroups, KafkaLag::partitionLagMax);
        groups.show(reports);
        lags.show(
                cursors.stream()
                        .map(
                                lag ->
                                        new GaugeRows.Row(
                                                labelsOf(lag.topic()).and("cursor", lag.cursor()),
                                                lag.lag()))
                        .toList());
    }

    /**
     * A group whose lag is not completely known has no row, because a partial sum would mislead.
     */
    private static void show(
            GaugeRows gauge, List<KafkaLag> groups, Function<KafkaLag, OptionalLong> value) {
        var rows = new ArrayList<GaugeRows.Row>();
        for (KafkaLag group : groups) {
            Tags labels = Tags.of("group", group.group(), "topic", group.topic());
            value.apply(group).ifPresent(lag -> rows.add(new GaugeRows.Row(labels, lag)));
        }
        gauge.show(rows);
    }

    /** The labels for {@code orders} or {@code orders@2}; the former has an empty partition. */
    static Tags labelsOf(String name) {
        Partition partition = Partition.of(name);
        String index = partition.topic().equals(name) ? "" : Integer.toString(partition.index());
        return Tags.of("topic", partition.topic(), "partition", index);
    }
}
