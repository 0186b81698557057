package io.walrus.node;

import static io.walrus.node.options.NodeOption.CLIENT_PORT;
import static io.walrus.node.options.NodeOption.HTTP_PORT;
import static io.walrus.node.options.NodeOption.KAFKA_AUTO_CREATE;
import static io.walrus.node.options.NodeOption.KAFKA_PARTITIONS;
import static io.walrus.node.options.NodeOption.KAFKA_PORT;
import static io.walrus.node.options.NodeOption.KAFKA_REBALANCE_DELAY_MILLIS;
import static io.walrus.node.options.NodeOption.MEMORY_BYTES_MAX;
import static io.walrus.node.options.NodeOption.MONITOR_MILLIS;
import static io.walrus.node.options.NodeOption.NODE_ID;
import static io.walrus.node.options.NodeOption.RAFT_PORT;
import static io.walrus.node.options.NodeOption.RAFT_TLS;
import static io.walrus.node.options.NodeOption.REBALANCE_RATE;
import static io.walrus.node.options.NodeOption.REPLICAS;
import static io.walrus.node.options.NodeOption.RPC_TIMEOUT_MILLIS;
import static io.walrus.node.options.NodeOption.SEGMENT_BYTES_MAX;
import static io.walrus.node.options.NodeOption.SEGMENT_ENTRIES_MAX;
import static io.walrus.node.options.NodeOption.STORAGE;
import static io.walrus.node.options.NodeOption.TOPICS_MAX;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.netty.util.internal.PlatformDependent;
import io.walrus.metadata.ReadRule;
import io.walrus.node.console.ConsoleOptions;
import io.walrus.node.options.OptionValues;
import io.walrus.node.options.OptionsText;
import io.walrus.node.protocol.ProtocolOptions;
import io.walrus.node.task.NodeMemory;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The immutable options of a node. Start from {@link #DEFAULTS} and change them using {@link
 * #with}, or read them from JSON using {@link #fromJson}. The constructor throws an {@link
 * IllegalArgumentException} if an option is invalid.
 *
 * <p>Each component has the name of its key in a configuration file. The page configuration.md
 * describes them all, and so does {@code walrus node --help}. A port of 0 picks a free port, and
 * {@link #NO_PORT} disables the client, HTTP or Kafka port. An empty string means that an option is
 * not set.
 */
public record NodeOptions(
        int nodeId,
        String dataDir,
        String instanceKey,
        String clientHost,
        int clientPort,
        String raftHost,
        int raftPort,
        String raftAdvertiseHost,
        String clientAdvertise,
        List<String> join,
        String clusterSecret,
        boolean allowInsecure,
        String fsync,
        String reads,
        long segmentEntriesMax,
        long segmentBytesMax,
        long monitorMillis,
        long rpcTimeoutMillis,
        int frameBytesMax,
        int connectionsMax,
        int topicsMax,
        int inFlightRequestsMax,
        int inFlightBytesMax,
        long idleMillis,
        long frameMillis,
        long slowReaderMillis,
        int storageWorkers,
        String httpHost,
        int httpPort,
        int httpConnectionsMax,
        long httpRequestMillis,
        boolean httpTls,
        String tlsCert,
        String tlsKey,
        String tlsCa,
        String tokensFile,
        int replicas,
        String storage,
        long memoryBytesMax,
        int kafkaPort,
        String kafkaHost,
        String kafkaAdvertise,
        boolean kafkaAutoCreate,
        int kafkaPartitions,
        String zone,
        long rebalanceRate,
        String raftTls,
        boolean bootstrap,
        long kafkaRebalanceDelayMillis) {

    private static final ObjectMapper JSON = new ObjectMapper();

    /**
     * The port number that disables the client, HTTP or Kafka port. A node without a client port is
     * accessible only through {@link WalrusNode#client}.
     */
    public static final int NO_PORT = -1;

    /** The default options. */
    public static final NodeOptions DEFAULTS = defaults();

    /** Validates the options and normalizes their spelling. */
    public NodeOptions {
        join =
                join.stream()
                        .map(member -> Advertised.parse("join", member.strip(), true).text())
                        .toList();
        clientHost = OptionRules.hostOf("client host", clientHost);
        raftHost = OptionRules.hostOf("raft host", raftHost);
        httpHost = OptionRules.hostOf("HTTP host", httpHost);
        NODE_ID.check(nodeId);
        CLIENT_PORT.check(clientPort);
        OptionRules.checkJoin(clientPort, join, bootstrap);
        HTTP_PORT.check(httpPort);
        RAFT_PORT.check(raftPort);
        SEGMENT_ENTRIES_MAX.check(segmentEntriesMax);
        SEGMENT_BYTES_MAX.check(segmentBytesMax);
        TOPICS_MAX.check(topicsMax);
        MONITOR_MILLIS.check(monitorMillis);
        REPLICAS.check(replicas);
        OptionRules.checkMemory(memoryBytesMax);
        RPC_TIMEOUT_MILLIS.check(rpcTimeoutMillis);
        Advertised.parse("raft advertise host", raftAdvertiseHost, false);
        Advertised.parse("client advertise address", clientAdvertise, true);
        fsync = fsync.strip().toLowerCase(Locale.ROOT);
        OptionRules.parseFsync(fsync);
        storage = storage.strip().toLowerCase(Locale.ROOT);
        OptionRules.parseStorage(storage);
        reads = OptionRules.readRule(reads.strip().toLowerCase(Locale.ROOT)).word();
        OptionRules.checkTls(tlsCert, tlsKey, tlsCa, httpTls);
        OptionRules.checkSecret(clusterSecret);
        OptionRules.checkTokens(tokensFile, clusterSecret);
        KAFKA_PORT.check(kafkaPort);
        KAFKA_PARTITIONS.check(kafkaPartitions);
        KAFKA_REBALANCE_DELAY_MILLIS.check(kafkaRebalanceDelayMillis);
        kafkaHost = OptionRules.hostOf("Kafka host", kafkaHost);
        OptionRules.checkKafkaAdvertise(kafkaAdvertise);
        OptionRules.checkZone(zone);
        REBALANCE_RATE.check(rebalanceRate);
        raftTls = raftTls.strip().toLowerCase(Locale.ROOT);
        OptionRules.checkRaftTls(raftTls, tlsCert);
    }

    /** Creates options in which everything after {@code bootstrap} has its default value. */
    public NodeOptions(
            int nodeId,
            String dataDir,
            String instanceKey,
            String clientHost,
            int clientPort,
            String raftHost,
            int raftPort,
            String raftAdvertiseHost,
            String clientAdvertise,
            List<String> join,
            String clusterSecret,
            boolean allowInsecure,
            String fsync,
            String reads,
            long segmentEntriesMax,
            long segmentBytesMax,
            long monitorMillis,
            long rpcTimeoutMillis,
            int frameBytesMax,
            int connectionsMax,
            int topicsMax,
            int inFlightRequestsMax,
            int inFlightBytesMax,
            long idleMillis,
            long frameMillis,
            long slowReaderMillis,
            int storageWorkers,
            String httpHost,
            int httpPort,
            int httpConnectionsMax,
            long httpRequestMillis,
            boolean httpTls,
            String tlsCert,
            String tlsKey,
            String tlsCa,
            String tokensFile,
            int replicas,
            String storage,
            long memoryBytesMax,
            int kafkaPort,
            String kafkaHost,
            String kafkaAdvertise,
            boolean kafkaAutoCreate,
            int kafkaPartitions,
            String zone,
            long rebalanceRate,
            String raftTls,
            boolean bootstrap) {
        this(
                nodeId,
                dataDir,
                instanceKey,
                clientHost,
                clientPort,
                raftHost,
                raftPort,
                raftAdvertiseHost,
                clientAdvertise,
                join,
                clusterSecret,
                allowInsecure,
                fsync,
                reads,
                segmentEntriesMax,
                segmentBytesMax,
                monitorMillis,
                rpcTimeoutMillis,
                frameBytesMax,
                connectionsMax,
                topicsMax,
                inFlightRequestsMax,
                inFlightBytesMax,
                idleMillis,
                frameMillis,
                slowReaderMillis,
                storageWorkers,
                httpHost,
                httpPort,
                httpConnectionsMax,
                httpRequestMillis,
                httpTls,
                tlsCert,
                tlsKey,
                tlsCa,
                tokensFile,
                replicas,
                storage,
                memoryBytesMax,
                kafkaPort,
                kafkaHost,
                kafkaAdvertise,
                kafkaAutoCreate,
                kafkaPartitions,
                zone,
                rebalanceRate,
                raftTls,
                bootstrap,
                (long) KAFKA_REBALANCE_DELAY_MILLIS.byDefault());
    }

    /** Creates options in which everything after {@code storage} has its default value. */
    public NodeOptions(
            int nodeId,
            String dataDir,
            String instanceKey,
            String clientHost,
            int clientPort,
            String raftHost,
            int raftPort,
            String raftAdvertiseHost,
            String clientAdvertise,
            List<String> join,
            String clusterSecret,
            boolean allowInsecure,
            String fsync,
            String reads,
            long segmentEntriesMax,
            long segmentBytesMax,
            long monitorMillis,
            long rpcTimeoutMillis,
            int frameBytesMax,
            int connectionsMax,
            int topicsMax,
            int inFlightRequestsMax,
            int inFlightBytesMax,
            long idleMillis,
            long frameMillis,
            long slowReaderMillis,
            int storageWorkers,
            String httpHost,
            int httpPort,
            int httpConnectionsMax,
            long httpRequestMillis,
            boolean httpTls,
            String tlsCert,
            String tlsKey,
            String tlsCa,
            String tokensFile,
            int replicas,
            String storage) {
        this(
                nodeId,
                dataDir,
                instanceKey,
                clientHost,
                clientPort,
                raftHost,
                raftPort,
                raftAdvertiseHost,
                clientAdvertise,
                join,
                clusterSecret,
                allowInsecure,
                fsync,
                reads,
                segmentEntriesMax,
                segmentBytesMax,
                monitorMillis,
                rpcTimeoutMillis,
                frameBytesMax,
                connectionsMax,
                topicsMax,
                inFlightRequestsMax,
                inFlightBytesMax,
                idleMillis,
                frameMillis,
                slowReaderMillis,
                storageWorkers,
                httpHost,
                httpPort,
                httpConnectionsMax,
                httpRequestMillis,
                httpTls,
                tlsCert,
                tlsKey,
                tlsCa,
                tokensFile,
                replicas,
                storage,
                (long) MEMORY_BYTES_MAX.byDefault(),
                NO_PORT,
                "",
                "",
                (boolean) KAFKA_AUTO_CREATE.byDefault(),
                (int) KAFKA_PARTITIONS.byDefault(),
                "",
                (long) REBALANCE_RATE.byDefault(),
                (String) RAFT_TLS.byDefault(),
                false);
    }

    /** Creates options in which everything after {@code tokensFile} has its default value. */
    public NodeOptions(
            int nodeId,
            String dataDir,
            String instanceKey,
            String clientHost,
            int clientPort,
            String raftHost,
            int raftPort,
            String raftAdvertiseHost,
            String clientAdvertise,
            List<String> join,
            String clusterSecret,
            boolean allowInsecure,
            String fsync,
            String reads,
            long segmentEntriesMax,
            long segmentBytesMax,
            long monitorMillis,
            long rpcTimeoutMillis,
            int frameBytesMax,
            int connectionsMax,
            int topicsMax,
            int inFlightRequestsMax,
            int inFlightBytesMax,
            long idleMillis,
            long frameMillis,
            long slowReaderMillis,
            int storageWorkers,
            String httpHost,
            int httpPort,
            int httpConnectionsMax,
            long httpRequestMillis,
            boolean httpTls,
            String tlsCert,
            String tlsKey,
            String tlsCa,
            String tokensFile) {
        this(
                nodeId,
                dataDir,
                instanceKey,
                clientHost,
                clientPort,
                raftHost,
                raftPort,
                raftAdvertiseHost,
                clientAdvertise,
                join,
                clusterSecret,
                allowInsecure,
                fsync,
                reads,
                segmentEntriesMax,
                segmentBytesMax,
                monitorMillis,
                rpcTimeoutMillis,
                frameBytesMax,
                connectionsMax,
                topicsMax,
                inFlightRequestsMax,
                inFlightBytesMax,
                idleMillis,
                frameMillis,
                slowReaderMillis,
                storageWorkers,
                httpHost,
                httpPort,
                httpConnectionsMax,
                httpRequestMillis,
                httpTls,
                tlsCert,
                tlsKey,
                tlsCa,
                tokensFile,
                (int) REPLICAS.byDefault(),
                (String) STORAGE.byDefault());
    }

    private static NodeOptions defaults() {
        var draft = new Draft();
        OptionValues.defaults().applyTo(draft);
        return OptionRules.build(draft);
    }

    /**
     * Reads options from JSON, which may contain comments and a trailing comma. Missing options
     * take their default values.
     *
     * @throws IllegalArgumentException if the JSON is malformed, or an option is unknown or invalid
     */
    public static NodeOptions fromJson(String json) {
        return new OptionsText("node options", json)
                .with(OptionValues.of(Map.of()), DEFAULTS::with);
    }

    /**
     * Returns all options as JSON, in a form that {@link #fromJson} reads back to equal options.
     * The result includes the cluster secret; use {@link #toString} for logs.
     */
    public String toJson() {
        return json(clusterSecret);
    }

    /** Returns all options as JSON, with a placeholder instead of the cluster secret. */
    @Override
    public String toString() {
        return json(clusterSecret.isEmpty() ? "" : OptionRules.HIDDEN_SECRET);
    }

    private String json(String secret) {
        return JSON.<ObjectNode>valueToTree(this).put("clusterSecret", secret).toPrettyString();
    }

    /**
     * Returns the reasons why a node could not start with these options, such as a missing
     * certificate or two equal ports. The list is empty if none is found. This method blocks while
     * it reads files and resolves hosts. It opens no port, and does not examine stored data.
     *
     * @param warnings takes problems that do not prevent a start, such as a certificate's expiry
     */
    public List<String> startProblems(Consumer<String> warnings) {
        return StartProblems.of(this, warnings);
    }

    /**
     * Returns the directory that holds this node's files: the data directory, or its subdirectory
     * {@code instanceKey} if that option is set.
     */
    @JsonIgnore
    public Path directory() {
        return instanceKey.isEmpty() ? Path.of(dataDir) : Path.of(dataDir, instanceKey);
    }

    @JsonIgnore
    FsyncPolicy fsyncPolicy() {
        return OptionRules.parseFsync(fsync);
    }

    @JsonIgnore
    Backend backend() {
        return OptionRules.parseStorage(storage);
    }

    @JsonIgnore
    ProtocolOptions protocol() {
        return new ProtocolOptions(
                clientHost,
                frameBytesMax,
                connectionsMax,
                inFlightRequestsMax,
                inFlightBytesMax,
                idleMillis,
                frameMillis,
                slowReaderMillis);
    }

    @JsonIgnore
    long memoryBytes() {
        return memoryBytesMax > 0
                ? memoryBytesMax
                : NodeMemory.limitFor(
                        Runtime.getRuntime().maxMemory(), PlatformDependent.maxDirectMemory());
    }

    @JsonIgnore
    ConsoleOptions console() {
        return new ConsoleOptions(httpHost, httpPort, httpConnectionsMax, httpRequestMillis);
    }

    @JsonIgnore
    ReadRule readRule() {
        return ReadRule.of(reads);
    }

    /**
     * Returns a copy of these options with the given changes, for example {@code DEFAULTS.with(d ->
     * d.clientPort = 0)}.
     *
     * @throws IllegalArgumentException if the resulting options are invalid
     */
    public NodeOptions with(Consumer<Draft> change) {
        Draft draft = JSON.convertValue(this, Draft.class);
        change.accept(draft);
        return OptionRules.build(draft);
    }

    /**
     * A mutable copy of the options, which {@link NodeOptions#with} passes to its callback. Each
     * field corresponds to the {@link NodeOptions} component of the same name. The values are
     * validated when the callback returns.
     */
    public static final class Draft {
        public int nodeId;
        public String dataDir;
        public String instanceKey;
        public String clientHost;
        public int clientPort;
        public String raftHost;
        public int raftPort;
        public String raftAdvertiseHost;
        public String clientAdvertise;
        public List<String> join;
        public String clusterSecret;
        public boolean allowInsecure;
        public String fsync;
        public String reads;
        public long segmentEntriesMax;
        public long segmentBytesMax;
        public long monitorMillis;
        public long rpcTimeoutMillis;
        public int frameBytesMax;
        public int connectionsMax;
        public int topicsMax;
        public int inFlightRequestsMax;
        public int inFlightBytesMax;
        public long idleMillis;
        public long frameMillis;
        public long slowReaderMillis;
        public int storageWorkers;
        public String httpHost;
        public int httpPort;
        public int httpConnectionsMax;
        public long httpRequestMillis;
        public boolean httpTls;
        public String tlsCert;
        public String tlsKey;
        public String tlsCa;
        public String tokensFile;
        public int replicas;
        public String storage;
        public long memoryBytesMax;
        public int kafkaPort;
        public String kafkaHost;
        public String kafkaAdvertise;
        public boolean kafkaAutoCreate;
        public int kafkaPartitions;
        public String zone;
        public long rebalanceRate;
        public String raftTls;
        public boolean bootstrap;
        public long kafkaRebalanceDelayMillis;
    }
}
