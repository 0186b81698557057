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
        append = timer(MetricName.APPEND_SECONDS);
        sync = timer(MetricName.SYNC_SECONDS);
        rollover = timer(MetricName.ROLLOVER_SECONDS);
        rollovers = counter(MetricName.ROLLOVERS_TOTAL);
        failed = counter(MetricName.APPENDS_FAILED_TOTAL);
        fenced = counter(MetricName.WRITES_FENCED_TOTAL);
        lags = new GaugeRows(registry, MetricName.CURSOR_LAG);
        kafkaLags = new GaugeRows(registry, MetricName.KAFKA_GROUP_LAG);
        kafkaPartitionLags = new GaugeRows(registry, MetricName.KAFKA_GROUP_PARTITION_LAG_MAX);
        groups = new GroupGauges(registry);
        count(MetricName.APPENDED_ENTRIES_TOTAL, node -> entries.sum());
        count(MetricName.APPENDED_REPEATS_TOTAL, node -> repeats.sum());
        count(MetricName.APPENDED_BYTES_TOTAL, node -> bytes.sum());
        gauge(MetricName.UNSYNCED_AGE_SECONDS, node -> unsyncedAgeNanos() / NANOS_PER_SECOND);
        registerDeclaredValues();
        registerHealth();
        registerSecurity();
        registerMemory();
        registerLimits();
    }

    private void registerDeclaredValues() {
        for (MetricName name : MetricName.values()) {
            if (name.type == MetricName.Type.COUNTER) {
                name.value.ifPresent(value -> count(name, value));
            } else {
                name.value.ifPresent(value -> gauge(name, value));
            }
        }
    }

    private void registerHealth() {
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

    private void registerSecurity() {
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
            gauge(
                    MetricName.MEMORY_LIMIT_BYTES,
                    tags,
                    node -> node.memory().budget(use).limitBytes());
            gauge(
                    MetricName.MEMORY_USED_BYTES,
                    tags,
                    node -> node.memory().budget(use).usedBytes());
            gauge(MetricName.MEMORY_WAITING, tags, node -> node.memory().budget(use).waiting());
        }
    }

    private void registerLimits() {
        for (Limit limit : Limit.values()) {
            Tags tags = Tags.of("limit", limit.label());
            gauge(MetricName.LIMIT_USED_RATIO, tags, node -> node.usedRatio(limit));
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
