package io.walrus.node.observe.report;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.internal.NodeGreeting;
import io.walrus.internal.report.GrowthReport;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.raft.RaftStatus;
import io.walrus.node.observe.ClientTopics;
import io.walrus.node.observe.ListenerView;
import io.walrus.node.observe.health.NodeCondition;
import io.walrus.node.observe.health.Verdict;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.observe.status.TopicCensus;
import io.walrus.protocol.Partition;
import io.walrus.protocol.TopicName;
import io.walrus.protocol.internal.Fields;
import io.walrus.report.MetricsReport;
import io.walrus.report.MetricsReport.LogIndex;
import io.walrus.report.ReportJson;
import io.walrus.report.ServerReport;
import io.walrus.text.JsonText;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * The reports of a node, each made anew from the newest views. Any thread; no I/O.
 *
 * <p>The shapes of STATE and METRICS are facts that existing clients depend on; keys may be added,
 * never changed.
 */
public final class NodeReports {
    private static final int QUICK_TOPICS_MAX = 5_000;

    /**
     * What a server tells of itself to who says hello.
     *
     * @param version of this software
     * @param frameBytesMax longest body of a request
     * @param frameMarginBytes how much longer a request may be if it asks for the margin
     * @param recordBytesMax what the margin is added to instead, if it exceeds the frame limit; 0
     *     without a Kafka port, because only Kafka producers store larger records
     * @param verbs those that are served
     */
    public record Server(
            String version,
            String storeId,
            int frameBytesMax,
            int frameMarginBytes,
            int recordBytesMax,
            List<String> verbs) {}

    private final Server server;
    private final NodeStatus status;
    private final ReplicaReports replicas;
    private final String listener;

    public NodeReports(Server server, NodeStatus status) {
        this(server, status, "");
    }

    private NodeReports(Server server, NodeStatus status, String listener) {
        this.listener = listener;
        this.server = server;
        this.status = status;
        this.replicas = new ReplicaReports(status);
    }

    /** Returns reports that contain only the addresses of a listener. */
    public NodeReports on(String name) {
        return name.equals(listener) ? this : new NodeReports(server, status, name);
    }

    /** See {@link ListenerView#translate}. */
    public String translate(String message) {
        return new ListenerView(status.view(), listener).translate(message);
    }

    public Server server() {
        return server;
    }

    /**
     * The state of a topic or partition, named as clients do; empty if this node does not know it.
     * For a whole topic, it describes partition 0 and lists all partitions if there are several.
     */
    public Optional<String> state(String name) {
        ClusterMetadata now = status.view();
        return now.topic(Partition.of(name).storedName())
                .map(topic -> ReportJson.write(new StateReport(now, topic).build(name, status)))
                .map(
                        state ->
                                JsonText.encode(
                                        state.mergeIn(ReportJson.write(growthOf(now, name)))));
    }

    private static GrowthReport growthOf(ClusterMetadata view, String name) {
        var ends = new TreeMap<Integer, Map<Integer, Long>>();
        if (!TopicName.hasPartition(name)) {
            view.partitionsOf(name).stream()
                    .filter(partition -> !partition.keys().growthEnds().isEmpty())
                    .forEach(
                            partition ->
                                    ends.put(partition.partition(), partition.keys().growthEnds()));
        }
        return new GrowthReport(view.featureLevel() >= FeatureLevel.INTEGRITY, ends);
    }

    /** How the cluster stands, as this node knows it. */
    public String metrics() {
        return metrics(node -> true);
    }

    /** The same without the other members. All nodes ask each other, and know those anyway. */
    public String metricsForPeer() {
        int self = status.facts().nodeId();
        return metrics(node -> node == self);
    }

    private String metrics(Predicate<Integer> isListed) {
        RaftStatus own = status.raft();
        ClusterMetadata now = status.view();
        var replication = new TreeMap<Integer, LogIndex>();
        own.replicatedIndex().forEach((node, index) -> replication.put(node, new LogIndex(index)));
        var nodes = new TreeMap<Integer, MetricsReport.Member>();
        now.nodes().values().stream()
                .filter(node -> isListed.test(node.id()))
                .forEach(node -> nodes.put(node.id(), address(now, node, own)));
        replication.keySet().removeIf(isListed.negate());
        var membership = new MetricsReport.Membership(List.of(List.copyOf(own.voters())), nodes);
        LongSummaryStatistics open = status.openCounts();
        var metrics =
                new MetricsReport(
                        own.nodeId(),
                        own.role(),
                        own.term(),
                        own.leader(),
                        own.lastLogIndex(),
                        new LogIndex(own.lastAppliedIndex()),
                        new MetricsReport.MembershipConfig(membership),
                        replication,
                        List.copyOf(now.draining()),
                        new MetricsReport.OpenSegments(open.getCount(), open.getSum()),
                        Optional.of(replicas.summary()),
                        replicas.stalled(),
                        now.retention().word(),
                        now.featureLevel(),
                        status.diskForecast(),
                        status.conditions(),
                        status.clockSkewMillis(),
                        status.clockWarning(),
                        Optional.of(status.rebalancing()),
                        replicas.warnings(),
                        replicas.usage());
        JsonObject json = ReportJson.write(metrics).put(NodeGreeting.FINGERPRINT, fingerprint());
        return translate(JsonText.encode(json));
    }

    /**
     * The reply to HEALTH: the verdict for a client, and this node's condition for another node.
     *
     * @param visible whether the client may know of a topic
     * @param isConfined whether to omit the texts that may name any topic or group
     */
    public CompletionStage<String> health(
            boolean isPeer, Predicate<String> visible, boolean isConfined) {
        return isPeer
                ? status.condition().thenApply(NodeCondition::toJson)
                : status.verdict()
                        .thenApply(verdict -> isConfined ? verdict.confined() : verdict)
                        .thenApply(verdict -> withCounts(verdict, visible));
    }

    private String withCounts(Verdict verdict, Predicate<String> visible) {
        long topics;
        long partitions;
        if (visible.test("*")) {
            TopicCensus.Counts all = status.topicCounts();
            topics = all.topics();
            partitions = all.partitions();
        } else {
            List<TopicMetadata> shown =
                    ClientTopics.of(status.view()).filter(one -> visible.test(one.name())).toList();
            topics = shown.size();
            partitions = shown.stream().mapToLong(TopicMetadata::partitions).sum();
        }
        return translate(
                JsonText.encode(ReportJson.write(verdict.report(visible, topics, partitions))));
    }

    /** Whether the topics are too numerous for a report to be built on an event loop. */
    public boolean takeLong() {
        return takeLong(status.view());
    }

    /** The same for a given view. */
    public static boolean takeLong(ClusterMetadata view) {
        return view.topics().size() > QUICK_TOPICS_MAX;
    }

    private MetricsReport.Member address(ClusterMetadata now, NodeMetadata node, RaftStatus raft) {
        var shown = new ListenerView(now, listener);
        return new MetricsReport.Member(
                shown.raftAddress(node),
                shown.clientAddress(node).orElse(""),
                shown.kafkaAddress(node),
                Optional.of(now.traitsOf(node.id()).zone()).filter(zone -> !zone.isEmpty()),
                Optional.ofNullable(raft.encrypted().get(node.id())));
    }

    /** The names of all topics that the asker may know of, sorted, as a JSON array. */
    public String topics(Predicate<String> visible) {
        var names = new JsonArray();
        ClientTopics.of(status.view()).map(TopicMetadata::name).filter(visible).forEach(names::add);
        return JsonText.encode(names);
    }

    /** What this server is. Only other nodes are told the id of its store. */
    public String hello(boolean wantsToken, List<String> logins, boolean isPeer) {
        var hello =
                new ServerReport(
                        "walrus",
                        server.version(),
                        status.facts().nodeId(),
                        isPeer ? Optional.of(server.storeId()) : Optional.empty(),
                        server.frameBytesMax(),
                        server.frameMarginBytes(),
                        server.recordBytesMax(),
                        status.view().featureLevel() >= FeatureLevel.RECORDS,
                        wantsToken,
                        server.verbs(),
                        status.view().featureLevel() >= FeatureLevel.INTEGRITY
                                ? List.of("FOR", Fields.PREFIX)
                                : List.of("FOR"),
                        logins);
        long expiredMillis = Math.max(0, -TimeUnit.NANOSECONDS.toMillis(status.leaseNanosLeft()));
        // Even a slow disk delays the relayed requests that wait for this node's copy of the
        // metadata.
        boolean isSick = status.sickNodes().of(hello.node()).isPresent();
        var greeting = new NodeGreeting(fingerprint(), expiredMillis, isSick);
        return JsonText.encode(greeting.addTo(ReportJson.write(hello)));
    }

    /**
     * HELLO needs no login, so it must not reveal the id, from which nodes derive their token. The
     * formula must never change, because a client of 0.6.0 can freeze when it sees a new result.
     */
    private String fingerprint() {
        byte[] name = ("fingerprint:" + status.view().clusterId()).getBytes(StandardCharsets.UTF_8);
        return Long.toHexString(UUID.nameUUIDFromBytes(name).getLeastSignificantBits());
    }
}
