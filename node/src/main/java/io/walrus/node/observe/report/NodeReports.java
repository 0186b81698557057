package io.walrus.node.observe.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.raft.RaftStatus;
import io.walrus.node.observe.ClientTopics;
import io.walrus.node.observe.health.NodeCondition;
import io.walrus.node.observe.health.Verdict;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.observe.status.TopicCensus;
import io.walrus.protocol.Partition;
import io.walrus.report.ReportJson;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The reports of a node, each made anew from the newest views. Any thread; no I/O.
 *
 * <p>The shapes of STATE and METRICS are facts that existing clients depend on; keys may be added,
 * never changed.
 */
public final class NodeReports {
    private static final int QUICK_TOPICS_MAX = 5_000;

    private static final ObjectMapper JSON = new ObjectMapper();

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
    private final Supplier<ClusterMetadata> view;
    private final Supplier<RaftStatus> raft;
    private final OpenCounts counts;
    private final NodeStatus status;
    private final ReplicaReports replicas;

    /** How many entries open segments have so far: their leader alone knows. */
    public interface OpenCounts {
        /** Entries that may be read; empty where another node leads it. */
        OptionalLong of(TopicMetadata topic, SegmentMetadata segment);

        /** Of all that this node leads, without a look at all topics: METRICS is asked often. */
        LongSummaryStatistics all();
    }

    public NodeReports(
            Server server,
            Supplier<ClusterMetadata> view,
            Supplier<RaftStatus> raft,
            OpenCounts counts,
            NodeStatus status) {
        this.server = server;
        this.view = view;
        this.raft = raft;
        this.counts = counts;
        this.status = status;
        this.replicas = new ReplicaReports(status);
    }

    public Server server() {
        return server;
    }

    /**
     * The state of a topic or partition, named as clients do; empty if this node does not know it.
     * For a whole topic, it describes partition 0 and lists all partitions if there are several.
     */
    public Optional<String> state(String name) {
        ClusterMetadata now = view.get();
        return now.topic(Partition.of(name).storedName())
                .map(topic -> new StateReport(now, topic).build(name, counts, status))
                .map(state -> ReportJson.write(state).encode());
    }

    /** How the cluster stands, as this node knows it. */
    public String metrics() {
        RaftStatus status = raft.get();
        ObjectNode metrics = JsonNodeFactory.instance.objectNode();
        metrics.put("id", status.nodeId());
        metrics.put("state", status.role());
        metrics.put("current_term", status.term());
        metrics.put("current_leader", status.leader());
        metrics.put("last_log_index", status.lastLogIndex());
        metrics.putObject("last_applied").put("index", status.lastAppliedIndex());
        metrics.set("membership_config", membership(status));
        ObjectNode replication = metrics.putObject("replication");
        status.replicatedIndex()
                .forEach(
                        (node, index) ->
                                replication.putObject(node.toString()).put("index", index));
        ArrayNode draining = metrics.putArray("draining");
        view.get().draining().forEach(draining::add);
        LongSummaryStatistics open = counts.all();
        metrics.putObject("open_segments")
                .put("led", open.getCount())
                .put("entries", open.getSum());
        metrics.set("replicas", replicas.summary());
        metrics.set("stalled", replicas.stalled());
        metrics.put("retention", view.get().retention().word());
        metrics.put("feature_level", view.get().featureLevel());
        replicas.addConditions(metrics);
        replicas.addBalance(metrics);
        return text(metrics);
    }

    /**
     * The reply to HEALTH: the verdict for a client, and this node's condition for another node.
     *
     * @param visible whether the client may know of a topic
     */
    public CompletionStage<String> health(boolean isPeer, Predicate<String> visible) {
        return isPeer
                ? status.condition().thenApply(NodeCondition::toJson)
                : status.verdict().thenApply(verdict -> withCounts(verdict, visible));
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
                    ClientTopics.of(view.get()).filter(one -> visible.test(one.name())).toList();
            topics = shown.size();
            partitions = shown.stream().mapToLong(TopicMetadata::partitions).sum();
        }
        return verdict.toJson(visible).put("topics", topics).put("partitions", partitions).encode();
    }

    /** Whether the topics are too numerous for a report to be built on an event loop. */
    public boolean takeLong() {
        return takeLong(view.get());
    }

    /** The same for a given view. */
    public static boolean takeLong(ClusterMetadata view) {
        return view.topics().size() > QUICK_TOPICS_MAX;
    }

    private ObjectNode membership(RaftStatus status) {
        ObjectNode config = JsonNodeFactory.instance.objectNode();
        ObjectNode membership = config.putObject("membership");
        ArrayNode voters = membership.putArray("configs").addArray();
        status.voters().forEach(voters::add);
        ObjectNode nodes = membership.putObject("nodes");
        ClusterMetadata now = view.get();
        now.nodes().forEach((id, node) -> nodes.set(id.toString(), address(now, node)));
        status.encrypted()
                .forEach(
                        (id, isEncrypted) -> {
                            if (nodes.get(id.toString()) instanceof ObjectNode row) {
                                row.put("raft_tls", isEncrypted);
                            }
                        });
        return config;
    }

    private static ObjectNode address(ClusterMetadata now, NodeMetadata node) {
        ObjectNode address = JsonNodeFactory.instance.objectNode();
        address.put("addr", node.raftAddress());
        address.put("client_addr", node.clientHost() + ":" + node.clientPort());
        now.kafkaAddress(node.id())
                .ifPresent(kafka -> address.put("kafka_addr", kafka.host() + ":" + kafka.port()));
        String zone = now.traitsOf(node.id()).zone();
        if (!zone.isEmpty()) {
            address.put("zone", zone);
        }
        return address;
    }

    /** The names of all topics that the asker may know of, sorted, as a JSON array. */
    public String topics(Predicate<String> visible) {
        ArrayNode names = JsonNodeFactory.instance.arrayNode();
        view.get().topics().values().stream()
                .filter(topic -> topic.partition() == 0 && !topic.isInternal())
                .map(TopicMetadata::name)
                .filter(visible)
                .forEach(names::add);
        return text(names);
    }

    /** What this server is. Only other nodes are told the id of its store. */
    public String hello(boolean wantsToken, boolean isPeer) {
        ObjectNode hello = JsonNodeFactory.instance.objectNode();
        hello.put("server", "walrus");
        hello.put("version", server.version());
        hello.put("node", raft.get().nodeId());
        if (isPeer) {
            hello.put("store", server.storeId());
        }
        hello.put("frame_bytes_max", server.frameBytesMax());
        hello.put("frame_margin_bytes", server.frameMarginBytes());
        hello.put("record_bytes_max", server.recordBytesMax());
        hello.put("records", view.get().featureLevel() >= FeatureLevel.RECORDS);
        hello.put("auth", wantsToken);
        ArrayNode verbs = hello.putArray("verbs");
        server.verbs().forEach(verbs::add);
        hello.putArray("prefixes").add("FOR");
        return text(hello);
    }

    private static String text(JsonNode json) {
        try {
            return JSON.writeValueAsString(json);
        } catch (com.fasterxml.jackson.core.JsonProcessingException impossible) {
            throw new IllegalStateException("cannot serialize the report as JSON", impossible);
        }
    }
}
