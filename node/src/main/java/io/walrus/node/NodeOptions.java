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
import io.walrus.node.options.Advertised;
import io.walrus.node.options.ListenerOptions;
import io.walrus.node.options.ListenerText;
import io.walrus.node.options.NodeOption;
import io.walrus.node.options.OidcSettings;
import io.walrus.node.options.OptionRules;
import io.walrus.node.options.OptionValues;
import io.walrus.node.options.OptionsText;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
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
 * <p>{@code --print-config} and {@code NodeOptions.toString()} show the cluster secret as {@code
 * (hidden)}, which a node refuses as its secret. {@code NodeOptions.toJson()} includes the secret.
 *
 * <p>Concurrent requests can overshoot {@code topicsMax}. At an in-flight limit, the node resumes
 * reading once it has answered half of the backlog. Requests to {@code /health/…} are exempt from
 * {@code httpConnectionsMax}. A Kafka batch waits beyond {@code rpcTimeoutMillis} as long as the
 * batches before it are being stored.
 *
 * @param nodeId the unique id of this node in the cluster, 1 or higher; a data directory is
 *     permanently tied to one id
 * @param dataDir the directory in which the node stores all of its files
 * @param instanceKey the subdirectory to use when several nodes share one data directory, or empty
 *     for none
 * @param clientHost the address to listen on for clients
 * @param clientPort the port to listen on for clients; 0 picks a free port at every start, and -1
 *     disables the port, for a single-node cluster that is used only through {@link
 *     WalrusNode#client}
 * @param raftHost the address to listen on for Raft traffic
 * @param raftPort the port to listen on for Raft traffic; 0 picks a free port at the first start
 * @param raftAdvertiseHost the host or {@code host:port} that other nodes use to reach the Raft
 *     port, or empty to use the Raft host
 * @param clientAdvertise the {@code host:port} that other nodes use to reach the client port, or
 *     empty to use the client host and port
 * @param join the Raft addresses of members of the cluster to join; if the list is empty, a node
 *     with an empty data directory creates a new cluster
 * @param clusterSecret the secret shared by all nodes of the cluster; required if tokens are used
 *     or the Raft host is not a loopback address
 * @param allowInsecure whether the Raft port may listen on a non-loopback address without a cluster
 *     secret
 * @param fsync when entries are synced to disk: {@code each}, {@code none}, {@code window:<ms>} or
 *     {@code <ms>}
 * @param reads how GET behaves when a node dies, for topics that have no rule of their own: {@code
 *     at-most-once} or {@code at-least-once}. Both can skip an entry whose reply is lost. The
 *     former is stored and printed as {@code strictly-at-once}, so that earlier releases can read
 *     it
 * @param segmentEntriesMax the number of entries at which a segment is rolled over
 * @param segmentBytesMax the total payload size, in bytes, at which a segment is rolled over
 * @param monitorMillis the interval between checks for segments to roll over or remove
 * @param rpcTimeoutMillis the maximum time that a request waits for a leader or for a metadata
 *     change to commit
 * @param frameBytesMax the maximum size of a frame's body
 * @param connectionsMax the maximum number of open client connections
 * @param topicsMax the number of topics in the cluster at which this node refuses to create more
 * @param inFlightRequestsMax the maximum number of unanswered requests per connection
 * @param inFlightBytesMax the maximum total size of unanswered requests per connection
 * @param idleMillis the time after which an idle connection is closed; 0 disables the timeout
 * @param frameMillis the maximum time to receive a complete frame
 * @param slowReaderMillis the time after which a connection is closed if its client does not read
 *     replies
 * @param storageWorkers the number of threads in the storage pool
 * @param httpHost the address to listen on for HTTP
 * @param httpPort the port for metrics, health checks, the JSON API and the console; 0 picks a free
 *     port, and -1 disables the port
 * @param httpConnectionsMax the maximum number of open HTTP connections
 * @param httpRequestMillis the maximum time to receive an HTTP request, or for a response to make
 *     no progress, before the connection is closed
 * @param httpTls whether the HTTP port serves HTTPS with the client port's certificate; if the
 *     client port requires client certificates, so does the HTTP port
 * @param tlsCert the PEM file with the client port's certificate chain, or empty for plain TCP
 * @param tlsKey the PEM file with the certificate's unencrypted private key
 * @param tlsCa the PEM file with the certificate authority that must have issued the certificates
 *     of clients and other nodes; if empty, clients present no certificate and all nodes share one
 * @param tokensFile the file that lists the client tokens and their rights, or empty to disable
 *     authentication
 * @param replicas the number of nodes that store each segment; applies only when this node creates
 *     a new cluster
 * @param storage the I/O backend of the log: {@code mapped}, {@code channel}, {@code io-uring} or
 *     {@code auto}
 * @param memoryBytesMax the total memory budget for the requests, replies and read-ahead of all
 *     connections; 0 means a third of the heap, but at most half of the direct memory
 * @param kafkaPort the port for Kafka clients; 0 picks a free port, and -1 disables the port
 * @param kafkaHost the address to listen on for Kafka clients, or empty to use the client host
 * @param kafkaAdvertise the host or {@code host:port} that Kafka clients use to reach this node, or
 *     empty to derive it from the address that the node listens on
 * @param kafkaAutoCreate whether Kafka clients create the topics that they use
 * @param kafkaPartitions the default number of partitions of a topic that a Kafka client creates
 * @param zone the failure domain of this node, such as a rack or an availability zone, or empty for
 *     none
 * @param rebalanceRate the maximum number of bytes per second that this node copies to rebalance
 *     segments; 0 turns rebalancing off
 * @param raftTls whether Raft traffic uses TLS with the client port's certificate: {@code off},
 *     {@code optional} (wherever both nodes have one) or {@code required}
 * @param bootstrap whether node 1 creates the cluster if every node in {@code join} reports that it
 *     has an empty data directory; it has no effect on other nodes
 * @param kafkaRebalanceDelayMillis the time that an empty Kafka consumer group waits for more
 *     members before its first assignment
 * @param initialFeatureLevel the highest feature level at which a cluster that this node creates
 *     starts; 0 for the newest
 * @param compressionRate the maximum number of bytes per second that this node compresses in sealed
 *     segments, or eight times as many while nothing is appended; 0 turns compression off
 * @param listeners the listeners besides the default one, each as a name followed by settings, such
 *     as {@code outside kafka-port=9094 logins=scram+oidc}
 * @param logins the login methods of the default listener, or empty for {@code token}, {@code
 *     password}, {@code scram} and {@code oidc}
 * @param oidcIssuer the issuer of the OpenID Connect tokens that clients may log in with, or empty
 *     for none; it needs the library {@code com.nimbusds:nimbus-jose-jwt}
 * @param oidcJwksUrl the address of the provider's keys, or empty to discover it from the issuer
 * @param oidcAudience the audience that an OIDC token must name
 * @param oidcUserClaim the claim of an OIDC token that contains the user name
 * @param tlsPrincipalRules the rules that map a client certificate's subject to a user name
 * @param scrubIntervalMillis the time between two scrubs, which check this node's segments for
 *     damage; 0 scrubs only on request
 * @param scrubRate the maximum number of bytes per second that a scrub reads on this node, or eight
 *     times as many while nothing is appended
 * @param objectStore the location of the history of tiered topics, as {@code s3://BUCKET/PREFIX} or
 *     a directory that all nodes share, or empty to use the cluster's object store if it has one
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
        long kafkaRebalanceDelayMillis,
        int initialFeatureLevel,
        long compressionRate,
        List<String> listeners,
        List<String> logins,
        String oidcIssuer,
        String oidcJwksUrl,
        String oidcAudience,
        String oidcUserClaim,
        String tlsPrincipalRules,
        long scrubIntervalMillis,
        long scrubRate,
        String objectStore) {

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
        OptionRules.checkJoin(clientPort != NO_PORT, join, bootstrap);
        HTTP_PORT.check(httpPort);
        RAFT_PORT.check(raftPort);
        SEGMENT_ENTRIES_MAX.check(segmentEntriesMax);
        SEGMENT_BYTES_MAX.check(segmentBytesMax);
        TOPICS_MAX.check(topicsMax);
        MONITOR_MILLIS.check(monitorMillis);
        REPLICAS.check(replicas);
        OptionRules.checkInitialLevel(initialFeatureLevel, replicas);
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
        new OidcSettings(oidcIssuer, oidcJwksUrl, oidcAudience, oidcUserClaim).check(clusterSecret);
        KAFKA_PORT.check(kafkaPort);
        KAFKA_PARTITIONS.check(kafkaPartitions);
        KAFKA_REBALANCE_DELAY_MILLIS.check(kafkaRebalanceDelayMillis);
        kafkaHost = OptionRules.hostOf("Kafka host", kafkaHost);
        OptionRules.checkKafkaAdvertise(kafkaAdvertise);
        listeners = listeners.stream().map(String::strip).toList();
        logins = logins.stream().map(String::strip).toList();
        ListenerText.parseAll(
                ListenerOptions.ofDefault(
                        clientHost,
                        clientPort,
                        clientAdvertise,
                        kafkaHost,
                        kafkaPort,
                        kafkaAdvertise,
                        new ListenerOptions.Tls(tlsCert, tlsKey, tlsCa),
                        logins,
                        !oidcIssuer.isEmpty()),
                listeners,
                !oidcIssuer.isEmpty());
        OptionRules.checkZone(zone);
        objectStore = OptionRules.objectStoreOf(objectStore);
        REBALANCE_RATE.check(rebalanceRate);
        NodeOption.COMPRESSION_RATE.check(compressionRate);
        OptionRules.checkScrub(scrubIntervalMillis, scrubRate);
        raftTls = raftTls.strip().toLowerCase(Locale.ROOT);
        OptionRules.checkRaftTls(raftTls, tlsCert);
    }

    /** Creates options in which everything after {@code compressionRate} has its default value. */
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
            boolean bootstrap,
            long kafkaRebalanceDelayMillis,
            int initialFeatureLevel,
            long compressionRate) {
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
                kafkaRebalanceDelayMillis,
                initialFeatureLevel,
                compressionRate,
                List.of(),
                List.of(),
                "",
                "",
                "",
                (String) NodeOption.OIDC_USER_CLAIM.byDefault(),
                (String) NodeOption.TLS_PRINCIPAL_RULES.byDefault(),
                (long) NodeOption.SCRUB_INTERVAL_MILLIS.byDefault(),
                (long) NodeOption.SCRUB_RATE.byDefault(),
                "");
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
                (long) KAFKA_REBALANCE_DELAY_MILLIS.byDefault(),
                (int) NodeOption.INITIAL_FEATURE_LEVEL.byDefault(),
                (long) NodeOption.COMPRESSION_RATE.byDefault());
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

    /** Creates options from a draft, which validates them. */
    private static NodeOptions build(Draft draft) {
        RecordComponent[] components = NodeOptions.class.getRecordComponents();
        var types = new Class<?>[components.length];
        var values = new Object[components.length];
        try {
            for (int i = 0; i < components.length; i++) {
                types[i] = components[i].getType();
                values[i] = Draft.class.getField(components[i].getName()).get(draft);
            }
            return NodeOptions.class.getConstructor(types).newInstance(values);
        } catch (InvocationTargetException refused) {
            throw refused.getCause() instanceof RuntimeException cause
                    ? cause
                    : new IllegalStateException(refused);
        } catch (ReflectiveOperationException missing) {
            throw new IllegalStateException(
                    "NodeOptions.Draft must have a field for each record component", missing);
        }
    }

    private static NodeOptions defaults() {
        var draft = new Draft();
        OptionValues.defaults().applyTo(draft);
        return build(draft);
    }

    /**
     * Reads options from JSON, which may contain comments and a trailing comma. Missing options
     * take their default values. A string may spell a value as its environment variable would, such
     * as {@code "64MiB"}, {@code "30s"} or {@code "a:1,b:2"}.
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
     * Returns the directory that holds this node's files: the data directory, or its subdirectory
     * {@code instanceKey} if that option is set.
     */
    @JsonIgnore
    public Path directory() {
        return instanceKey.isEmpty() ? Path.of(dataDir) : Path.of(dataDir, instanceKey);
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
        return build(draft);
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
        public int initialFeatureLevel;
        public long compressionRate;
        public List<String> listeners;
        public List<String> logins;
        public String oidcIssuer;
        public String oidcJwksUrl;
        public String oidcAudience;
        public String oidcUserClaim;
        public String tlsPrincipalRules;
        public long scrubIntervalMillis;
        public long scrubRate;
        public String objectStore;
    }
}
