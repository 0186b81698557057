package io.walrus.node;

import static io.walrus.node.options.NodeOption.CLIENT_PORT;
import static io.walrus.node.options.NodeOption.HTTP_PORT;
import static io.walrus.node.options.NodeOption.MEMORY_BYTES_MAX;
import static io.walrus.node.options.NodeOption.MONITOR_MILLIS;
import static io.walrus.node.options.NodeOption.NODE_ID;
import static io.walrus.node.options.NodeOption.RAFT_PORT;
import static io.walrus.node.options.NodeOption.REPLICAS;
import static io.walrus.node.options.NodeOption.RPC_TIMEOUT_MILLIS;
import static io.walrus.node.options.NodeOption.SEGMENT_BYTES_MAX;
import static io.walrus.node.options.NodeOption.SEGMENT_ENTRIES_MAX;
import static io.walrus.node.options.NodeOption.STORAGE;
import static io.walrus.node.options.NodeOption.TOPICS_MAX;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.netty.util.internal.PlatformDependent;
import io.walrus.metadata.ReadRule;
import io.walrus.node.console.ConsoleOptions;
import io.walrus.node.options.OptionValues;
import io.walrus.node.options.OptionsText;
import io.walrus.node.protocol.ProtocolOptions;
import io.walrus.node.task.NodeMemory;
import io.walrus.text.TimeSpan;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The options of a node, with their defaults; reads and writes JSON. {@link
 * io.walrus.node.options.NodeOption} describes each one, and says how to add another.
 *
 * @param nodeId this node's id in the cluster, from 1; a data directory belongs to one id for ever
 * @param dataDir where all of the node's files are
 * @param instanceKey keeps the log of several nodes apart in one data directory; empty: none
 * @param clientHost address that clients connect to
 * @param clientPort port that clients connect to; 0 picks a free one at every start; -1 is none,
 *     for a cluster of one that is used through {@link WalrusNode#client} alone
 * @param raftHost address of the metadata port
 * @param raftPort metadata port; 0 picks a free one at the first start
 * @param raftAdvertiseHost host under which other nodes reach the metadata port, or {@code
 *     host:port}; empty: the raft host
 * @param clientAdvertise {@code host:port} under which other nodes reach the client port; empty: as
 *     it listens
 * @param join metadata addresses of members to join; empty: an empty directory founds a cluster
 * @param clusterSecret what all nodes of a cluster know; needed to listen beyond the loopback
 *     address
 * @param allowInsecure lets the metadata port listen beyond the loopback address without a secret
 * @param fsync what an ack promises: {@code each}, {@code none}, {@code window:<ms>} or {@code
 *     <ms>}
 * @param reads what shared cursors promise whose topic does not say: {@code at-most-once} or {@code
 *     at-least-once}; the first is kept and printed as {@code strictly-at-once}, its released name,
 *     which nodes of that release take too
 * @param segmentEntriesMax a segment is rolled over at this many entries
 * @param segmentBytesMax a segment is rolled over at this many bytes of payload
 * @param monitorMillis how often the monitor looks for segments to roll over
 * @param rpcTimeoutMillis how long a request waits for a leader, and a proposal for an answer
 * @param frameBytesMax longest body of a frame
 * @param connectionsMax open client connections
 * @param topicsMax topics of the cluster beyond which this node creates no further one
 * @param inFlightRequestsMax unanswered requests of a connection
 * @param inFlightBytesMax unanswered bytes of a connection
 * @param idleMillis time without a request after which a connection is closed; 0: never
 * @param frameMillis time for a frame to become whole
 * @param slowReaderMillis time for a peer to take replies
 * @param storageWorkers threads of the storage pool
 * @param httpHost address of the HTTP port
 * @param httpPort port for metrics, health, the API and the console; 0 picks a free one; -1 is none
 * @param httpConnectionsMax open connections of the HTTP port
 * @param httpRequestMillis time without a whole request, or without anything of an answer taken,
 *     after which an HTTP connection is closed
 * @param httpTls whether the HTTP port speaks TLS with the client port's certificate, and asks
 *     browsers and programs for one of theirs if the client port does
 * @param tlsCert PEM file with the certificate of the client port and its chain; empty: plain TCP
 * @param tlsKey PEM file with its key, not encrypted
 * @param tlsCa PEM file with the authority whose certificates clients and other nodes must show;
 *     empty: clients show none, and the nodes share one certificate
 * @param tokensFile file with the tokens of clients and their rights; empty: nobody needs one
 * @param replicas how many nodes have each segment, in a cluster that this node founds
 * @param storage how the log reads and writes its files: {@code mapped}, {@code channel}, {@code
 *     io-uring} or {@code auto}
 * @param memoryBytesMax memory for the requests, replies and read-ahead of all connections
 *     together; 0: a third of the heap, but no more than half of the direct memory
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
        long memoryBytesMax) {

    private static final ObjectMapper JSON =
            new ObjectMapper().enable(SerializationFeature.INDENT_OUTPUT);

    private static final long MEMORY_BYTES_MIN = 4 << 20;

    /** As a port: nobody connects; this process uses {@link WalrusNode#client}. */
    public static final int NO_PORT = -1;

    /** The default of each option. */
    public static final NodeOptions DEFAULTS = defaults();

    public NodeOptions {
        join =
                join.stream()
                        .map(member -> Advertised.parse("join", member.strip(), true).text())
                        .toList();
        clientHost = hostOf("client host", clientHost);
        raftHost = hostOf("raft host", raftHost);
        httpHost = hostOf("HTTP host", httpHost);
        NODE_ID.check(nodeId);
        CLIENT_PORT.check(clientPort);
        if (clientPort == NO_PORT && !join.isEmpty()) {
            throw new IllegalArgumentException(
                    "client port: expected one, since the other nodes of a cluster send requests on"
                            + " there, got none");
        }
        HTTP_PORT.check(httpPort);
        RAFT_PORT.check(raftPort);
        SEGMENT_ENTRIES_MAX.check(segmentEntriesMax);
        SEGMENT_BYTES_MAX.check(segmentBytesMax);
        TOPICS_MAX.check(topicsMax);
        MONITOR_MILLIS.check(monitorMillis);
        REPLICAS.check(replicas);
        MEMORY_BYTES_MAX.check(memoryBytesMax);
        if (0 < memoryBytesMax && memoryBytesMax < MEMORY_BYTES_MIN) {
            throw new IllegalArgumentException(
                    "memory budget: expected 0 (derived from the heap) or at least 4 MiB, got "
                            + memoryBytesMax);
        }
        RPC_TIMEOUT_MILLIS.check(rpcTimeoutMillis);
        Advertised.parse("raft advertise host", raftAdvertiseHost, false);
        Advertised.parse("client advertise address", clientAdvertise, true);
        fsync = fsync.strip().toLowerCase(Locale.ROOT);
        parseFsync(fsync);
        storage = storage.strip().toLowerCase(Locale.ROOT);
        parseStorage(storage);
        reads = readRule(reads.strip().toLowerCase(Locale.ROOT)).word();
        if (tlsCert.isEmpty() != tlsKey.isEmpty() || tlsCert.isEmpty() && !tlsCa.isEmpty()) {
            throw new IllegalArgumentException(
                    "TLS: expected a certificate and its key, or neither and no authority; got"
                            + " certificate '%s', key '%s', authority '%s'"
                                    .formatted(tlsCert, tlsKey, tlsCa));
        }
        if (httpTls && tlsCert.isEmpty()) {
            throw new IllegalArgumentException(
                    "HTTP over TLS: expected a certificate and its key (--tls-cert, --tls-key), got"
                            + " none");
        }
        if (!tokensFile.isEmpty() && clusterSecret.isEmpty()) {
            throw new IllegalArgumentException(
                    "tokens: expected a cluster secret beside them (WALRUS_CLUSTER_SECRET), or a"
                            + " client could pass for another node; got none");
        }
    }

    /** Options of a node that derives its memory budget from the heap. */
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
                (long) MEMORY_BYTES_MAX.byDefault());
    }

    /** Options of a node that founds a cluster with the default number of replicas. */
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

    /** An IPv6 address may stand in brackets, and is kept without. */
    private static String hostOf(String what, String text) {
        boolean isPlain = text.matches("[A-Za-z0-9._-]*");
        if (isPlain) {
            return text;
        }
        Advertised host = Advertised.parse(what, text, false);
        if (host.port() != 0) {
            throw new IllegalArgumentException(
                    "%s: expected a host alone, since its port is an option of its own; got '%s'"
                            .formatted(what, text));
        }
        return host.host();
    }

    private static NodeOptions defaults() {
        var draft = new Draft();
        OptionValues.defaults().applyTo(draft);
        return draft.build();
    }

    /**
     * Reads options from JSON, which may have comments and a comma behind the last option; what is
     * missing has its default, what is unknown is refused.
     */
    public static NodeOptions fromJson(String json) {
        return new OptionsText("node options", json)
                .with(OptionValues.of(Map.of()), DEFAULTS::with);
    }

    /** All options as JSON; {@link #fromJson} of it gives equal options. */
    public String toJson() {
        try {
            return JSON.writeValueAsString(this);
        } catch (JsonProcessingException impossible) {
            throw new IllegalStateException("options are always printable", impossible);
        }
    }

    /** The directory of this node's files: the data directory, or the instance's part of it. */
    @JsonIgnore
    public Path directory() {
        return instanceKey.isEmpty() ? Path.of(dataDir) : Path.of(dataDir, instanceKey);
    }

    @JsonIgnore
    FsyncPolicy fsyncPolicy() {
        return parseFsync(fsync);
    }

    @JsonIgnore
    Backend backend() {
        return parseStorage(storage);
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

    private static ReadRule readRule(String text) {
        if (!List.of("at-most-once", "strictly-at-once", "at-least-once").contains(text)) {
            throw new IllegalArgumentException(
                    "reads: expected at-most-once or at-least-once, got '" + text + "'");
        }
        return ReadRule.of(text);
    }

    private static Backend parseStorage(String text) {
        return switch (text) {
            case "mapped" -> Backend.MAPPED;
            case "channel" -> Backend.FILE_CHANNEL;
            case "io-uring" -> Backend.IO_URING;
            case "auto" -> Backend.AUTO;
            default ->
                    throw new IllegalArgumentException(
                            "storage: expected mapped, channel, io-uring or auto, got '%s'"
                                    .formatted(text));
        };
    }

    private static FsyncPolicy parseFsync(String text) {
        try {
            if (text.equals("each")) {
                return FsyncPolicy.each();
            }
            if (text.equals("none")) {
                return FsyncPolicy.none();
            }
            if (text.startsWith("window:")) {
                return FsyncPolicy.window(millis(text.substring("window:".length())));
            }
            return FsyncPolicy.every(millis(text));
        } catch (NumberFormatException unreadable) {
            throw new IllegalArgumentException(
                    "fsync: expected each, none, window:<ms> or <ms>, got '" + text + "'");
        }
    }

    private static Duration millis(String text) {
        long millis =
                TimeSpan.parse(text).map(Duration::toMillis).orElseGet(() -> Long.valueOf(text));
        if (millis < 1) {
            throw new NumberFormatException();
        }
        return Duration.ofMillis(millis);
    }

    /** These options with some of them changed: {@code DEFAULTS.with(d -> d.clientPort = 0)}. */
    public NodeOptions with(java.util.function.Consumer<Draft> change) {
        Draft draft = Draft.of(this);
        change.accept(draft);
        return draft.build();
    }

    /**
     * Options that are being changed; the fields are those of {@link NodeOptions}, and are checked
     * when the change is done.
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

        static Draft of(NodeOptions from) {
            return JSON.convertValue(from, Draft.class);
        }

        NodeOptions build() {
            RecordComponent[] components = NodeOptions.class.getRecordComponents();
            var types = new Class<?>[components.length];
            var values = new Object[components.length];
            try {
                for (int i = 0; i < components.length; i++) {
                    types[i] = components[i].getType();
                    values[i] = Draft.class.getField(components[i].getName()).get(this);
                }
                return NodeOptions.class.getConstructor(types).newInstance(values);
            } catch (InvocationTargetException refused) {
                throw refused.getCause() instanceof RuntimeException cause
                        ? cause
                        : new IllegalStateException(refused);
            } catch (ReflectiveOperationException missing) {
                throw new IllegalStateException(
                        "expected a field of the draft for each component", missing);
            }
        }
    }
}
