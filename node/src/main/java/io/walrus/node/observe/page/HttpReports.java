package io.walrus.node.observe.page;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.ClientTopics;
import io.walrus.node.observe.event.EventLog;
import io.walrus.node.observe.metrics.MetricHistory;
import io.walrus.node.observe.metrics.NodeMetrics;
import io.walrus.node.observe.report.ClusterReport;
import io.walrus.node.observe.report.NodeReport;
import io.walrus.node.observe.report.TopicReports;
import io.walrus.node.observe.status.NodeFacts;
import io.walrus.node.observe.status.NodeHealth;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.observe.status.ReaderLags;
import io.walrus.node.observe.status.ReplicaSentence;
import io.walrus.node.observe.status.TopicCensus;
import io.walrus.node.operation.group.GroupReport;
import io.walrus.protocol.KafkaLag;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What the HTTP port serves about a node: JSON for programs and the console, and the metrics page.
 *
 * <p>Any thread may call. Nothing is changed. {@link #metricsPage}, {@link #node} and {@link #live}
 * check the free disk space and may block for as long as that takes; cursors come as stages.
 *
 * <p>The paths are specified in {@code node/docs/http-api.md}.
 */
public final class HttpReports {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    /** A live report shows this many topics; the list of topics has all. */
    private static final int LIVE_TOPICS_MAX = 200;

    private final NodeStatus status;
    private final NodeMetrics metrics;
    private final EventLog events;
    private final ReaderLags lags;
    private final MetricHistory history;
    private final TopicReports topics;
    private final LongSupplier wallMillis;

    /**
     * @param wallMillis a wall clock
     */
    public HttpReports(
            NodeStatus status,
            NodeMetrics metrics,
            EventLog events,
            ReaderLags lags,
            LongSupplier wallMillis) {
        this.lags = lags;
        this.status = status;
        this.metrics = metrics;
        this.events = events;
        this.wallMillis = wallMillis;
        this.history = new MetricHistory(metrics);
        this.topics = new TopicReports(status);
    }

    /** Records the metrics of this second. */
    public void sample() {
        history.add(wallMillis.getAsLong());
        recordEvents();
    }

    /** Before each report, so that its events include the latest that its view shows. */
    private void recordEvents() {
        if (status.isServing()) {
            events.onView(status::view);
            events.onLeader(status.raft().leader());
        }
    }

    /** The cluster's verdict with its reasons, as JSON. It names only the visible topics. */
    public CompletionStage<String> verdict(Predicate<String> visible) {
        return status.verdict().thenApply(verdict -> verdict.toJson(visible).encode());
    }

    /**
     * All metrics, in the text format of Prometheus.
     *
     * @param worker builds the page, which may block
     */
    public CompletionStage<String> metricsPage(Executor worker) {
        return status.verdict()
                .thenAccept(metrics::show)
                .thenCombineAsync(
                        readers(),
                        (shown, all) ->
                                metrics.page(all.cursors(), all.groups(), all.kafkaGroups()),
                        worker);
    }

    private record Readers(
            List<ReaderLags.Cursor> cursors,
            List<GroupReport> groups,
            List<KafkaLag> kafkaGroups) {}

    private CompletionStage<Readers> readers() {
        CompletionStage<List<GroupReport>> groups = status.groups();
        CompletionStage<List<KafkaLag>> kafkaGroups = lags.kafkaGroups();
        return lags.cursors()
                .thenCompose(
                        cursors ->
                                groups.thenCombine(
                                        kafkaGroups,
                                        (workers, consumers) ->
                                                new Readers(cursors, workers, consumers)));
    }

    /** Whether the node can serve, and what prevents it. */
    public NodeHealth health() {
        return NodeHealth.of(status);
    }

    /** The same, but a node that has not caught up since its start is not ready either. */
    public CompletionStage<NodeHealth> healthOnceCaughtUp() {
        NodeHealth health = health();
        return health.ready()
                ? status.catchUp()
                        .thenApply(awaited -> awaited.map(this::catchingUp).orElse(health))
                : CompletableFuture.completedStage(health);
    }

    private NodeHealth catchingUp(String awaited) {
        return NodeHealth.of(status, List.of("it has not caught up, because " + awaited));
    }

    /** The health as JSON. */
    public String healthReport(NodeHealth health) {
        return text(healthNode(health));
    }

    private ObjectNode healthNode(NodeHealth health) {
        ObjectNode report = NODES.objectNode();
        report.put("ready", health.ready());
        report.put("sentence", health.sentence());
        ArrayNode problems = report.putArray("problems");
        health.problems().forEach(problems::add);
        report.put("segmentsWithTooFewReplicas", status.replicaCounts().segments());
        return report;
    }

    private ObjectNode replicasNode() {
        ObjectNode report = NODES.objectNode();
        report.put("complete", status.replicaCounts().segments() == 0);
        report.put("sentence", ReplicaSentence.of(status));
        return report;
    }

    /** This node: who it is, its disk, its log, its lease. */
    public String node() {
        return text(NodeReport.of(status, healthNode(health())));
    }

    /** The members and how the metadata group stands. */
    public String cluster() {
        return text(ClusterReport.of(status));
    }

    /** All topics, in short. */
    public String topics() {
        ArrayNode all = NODES.arrayNode();
        topicsOfClients().forEach(topic -> all.add(topics.brief(topic)));
        return text(all);
    }

    private Stream<TopicMetadata> topicsOfClients() {
        return ClientTopics.of(status.view());
    }

    /** One topic or partition with its segments; empty if this node does not know it. */
    public Optional<String> topic(String name) {
        return find(name)
                .map(
                        found ->
                                found.topicName().equals(name)
                                        ? topics.full(found)
                                        : topics.fullPartition(found))
                .map(HttpReports::text);
    }

    /** The partition with that name, or partition 0 of the topic; empty for a malformed name. */
    public Optional<TopicMetadata> find(String name) {
        return status.view()
                .topic(name.endsWith("@0") ? name.substring(0, name.length() - 2) : name)
                .filter(found -> found.partition() == 0 || found.name().equals(name));
    }

    /** The shared cursors of the topics that this node leads. */
    public CompletionStage<String> cursors() {
        return lags.cursors().thenApply(lags -> text(JSON.valueToTree(lags)));
    }

    /** The groups whose coordinator this node is. */
    public CompletionStage<String> groups() {
        return status.groups().thenApply(groups -> text(JSON.valueToTree(groups)));
    }

    /** The Kafka consumer groups whose coordinator this node is, with their offsets and lag. */
    public CompletionStage<String> kafkaGroups() {
        return lags.kafkaGroups().thenApply(groups -> text(kafkaGroupsNode(groups)));
    }

    private static ArrayNode kafkaGroupsNode(List<KafkaLag> groups) {
        ArrayNode all = NODES.arrayNode();
        groups.forEach(group -> all.addPOJO(group.toMap()));
        return all;
    }

    /** What happened after an event's number, oldest first. */
    public String events(long after) {
        recordEvents();
        return text(JSON.valueToTree(events.after(after)));
    }

    /** The number of the newest event. */
    public long lastEvent() {
        recordEvents();
        return events.newest();
    }

    /** The metrics of the last minutes, one sample a second. */
    public String history() {
        return text(JSON.valueToTree(history.samples()));
    }

    /** Everything that this node leads or coordinates, with the events after a number. */
    public CompletionStage<String> live(long eventsAfter) {
        return readers().thenApply(all -> text(liveReport(all, eventsAfter)));
    }

    private ObjectNode liveReport(Readers readers, long eventsAfter) {
        ObjectNode report = overview(eventsAfter);
        ArrayNode shown = report.putArray("topics");
        topicsOfClients().limit(LIVE_TOPICS_MAX).forEach(topic -> shown.add(topics.recent(topic)));

        report.set("cursors", JSON.valueToTree(readers.cursors()));
        report.set("groups", JSON.valueToTree(readers.groups()));
        report.set("kafkaGroups", kafkaGroupsNode(readers.kafkaGroups()));
        return report;
    }

    /** Returns this node and the cluster's members, without looking at any topic. */
    public ObjectNode overview(long eventsAfter) {
        recordEvents();
        ObjectNode report = NODES.objectNode();
        List<MetricHistory.Sample> samples = history.samples();
        report.set("node", NodeReport.of(status, healthNode(health())));
        report.set("cluster", ClusterReport.of(status));
        report.set("replicas", replicasNode());
        TopicCensus.Counts counts = status.topicCounts();
        report.put("topicCount", counts.topics());
        report.put("partitionCount", counts.partitions());
        report.set("events", JSON.valueToTree(events.after(eventsAfter)));
        report.set(
                "beat",
                samples.isEmpty() ? null : JSON.valueToTree(samples.get(samples.size() - 1)));
        return report;
    }

    /**
     * Returns only what the pages about some topics need: the members, and those topics' events.
     */
    public ObjectNode overview(long eventsAfter, Predicate<String> visible) {
        recordEvents();
        ObjectNode report = NODES.objectNode();
        NodeFacts facts = status.facts();
        report.putObject("node")
                .put("id", facts.nodeId())
                .put("version", facts.version())
                .put("startedMillis", facts.startedMillis());
        report.set("cluster", ClusterReport.members(status));
        report.set(
                "events",
                JSON.valueToTree(
                        events.after(eventsAfter).stream()
                                .filter(
                                        event ->
                                                !event.topic().isEmpty()
                                                        && visible.test(event.topic()))
                                .toList()));
        return report;
    }

    /** Returns the source of the queries that fetch pages from the whole cluster. */
    public ClusterQuery.Factory queries(ClusterQuery.Source source, long waitMillis) {
        return new ClusterQuery.Factory(source, status, waitMillis);
    }

    /** Returns the partitions of a topic in order, or none if it does not exist. */
    public List<TopicMetadata> partitionsOf(String topic) {
        return status.view().partitionsOf(topic);
    }

    /** Returns each member's disk usage and progress in rebalancing. */
    public CompletionStage<ObjectNode> nodes(ClusterQuery query) {
        return NodePages.nodes(status, query);
    }

    /** Returns the cluster's topics, partitions and cursors, for one request. */
    public TopicPages topicPages(ClusterQuery query) {
        return new TopicPages(status, query);
    }

    /** Returns the cluster's groups, for one request. */
    public GroupPages groupPages(ClusterQuery query) {
        return new GroupPages(status.view(), query);
    }

    /** Returns the cluster's Kafka consumer groups, for one request. */
    public KafkaGroupPages kafkaGroupPages(ClusterQuery query) {
        return new KafkaGroupPages(status.view(), query);
    }

    private static String text(JsonNode json) {
        try {
            return JSON.writeValueAsString(json);
        } catch (JsonProcessingException impossible) {
            throw new IllegalStateException("cannot serialize the report as JSON", impossible);
        }
    }
}
