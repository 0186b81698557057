package io.walrus.node.options;

import io.walrus.metadata.FeatureLevel;
import io.walrus.text.TimeSpan;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * The options of a node, one row for each. The configuration file, the flags with their help, the
 * environment variables, the messages and the table in the documentation are derived from it.
 *
 * <p>To add an option, write its row here. Its name becomes the environment variable and, in camel
 * case, the key. Then add a component to {@code NodeOptions} and a field to its {@code Draft}. If
 * the row has a range, call {@link #check} in the constructor. Keep the constructor without the new
 * component for existing programs, and let it pass the default.
 */
public enum NodeOption {
    NODE_ID(
            row(Kind.NUMBER, 1, "Unique id of this node in the cluster, 1 or higher")
                    .range("node id", 1, Integer.MAX_VALUE, "1 or more")
                    .flag("ID", "--node-id")),
    DATA_DIR(
            row(Kind.PATH, "./data", "Directory in which the node stores all of its files")
                    .flag("DIR", "--data-dir")),
    INSTANCE_KEY(
            row(Kind.TEXT, "", "Subdirectory to use when several nodes share one data directory")),
    CLIENT_PORT(
            row(
                            Kind.PORT,
                            8080,
                            "Port to listen on for clients; 0 picks a free port, and -1 opens none")
                    .portOrNone("client port")
                    .flag("PORT", "--client-port", "--port")),
    CLIENT_HOST(
            row(Kind.TEXT, "127.0.0.1", "Address to listen on for clients")
                    .flag("HOST", "--client-host")),
    HTTP_PORT(
            row(
                            Kind.PORT,
                            -1,
                            "Port for metrics, health checks and the console; 0 picks a free port")
                    .portOrNone("HTTP port")
                    .flag("PORT", "--http-port")),
    HTTP_HOST(
            row(Kind.TEXT, "127.0.0.1", "Address to listen on for HTTP")
                    .flag("HOST", "--http-host")),
    HTTP_TLS(
            row(
                            Kind.SWITCH,
                            false,
                            "Serve HTTPS on the HTTP port, using the client port's certificate")
                    .unset("plain HTTP")
                    .flag("", "--http-tls")),
    HTTP_CONNECTIONS_MAX(
            row(
                    Kind.NUMBER,
                    256,
                    "Maximum number of open HTTP connections; additional ones get status"
                            + " 503 and are closed")),
    HTTP_REQUEST_MILLIS(
            row(
                    Kind.MILLIS,
                    120_000L,
                    "Maximum time to receive an HTTP request, or for a response to make"
                            + " no progress, before the connection is closed")),
    KAFKA_PORT(
            row(
                            Kind.PORT,
                            -1,
                            "Port to listen on for Kafka clients, usually 9092; 0 picks a free port")
                    .portOrNone("Kafka port")
                    .flag("PORT", "--kafka-port")),
    KAFKA_HOST(
            row(Kind.TEXT, "", "Address to listen on for Kafka clients")
                    .unset("the client host")
                    .flag("HOST", "--kafka-host")),
    KAFKA_ADVERTISE(
            row(Kind.TEXT, "", "Address that Kafka clients use to reach this node")
                    .unset("the Kafka host and port")
                    .flag("HOST[:PORT]", "--kafka-advertise")),
    KAFKA_AUTO_CREATE(
            row(Kind.SWITCH, true, "Create a topic when a Kafka client first uses it")
                    .unset("true")
                    .flag("true|false", "--kafka-auto-create")),
    KAFKA_PARTITIONS(
            row(
                            Kind.NUMBER,
                            1,
                            "Default number of partitions of a topic that a Kafka client creates")
                    .range("Kafka partitions", 1, 10_000, "1 to 10000")
                    .flag("N", "--kafka-partitions")),
    KAFKA_REBALANCE_DELAY_MILLIS(
            row(
                            Kind.MILLIS,
                            0L,
                            "Time that an empty Kafka consumer group waits for more members before its first assignment")
                    .range("Kafka rebalance delay", 0, 300_000, "0 to 300000 ms")
                    .flag("MILLIS", "--kafka-rebalance-delay-millis")),
    LISTENERS(
            row(
                            Kind.LIST,
                            List.of(),
                            "Additional listeners, each as a name followed by settings, such as 'outside host=10.0.0.5 client-port=8090 kafka-port=9094 logins=scram+oidc'")
                    .flag("LISTENER", "--listener")),
    LOGINS(
            row(
                            Kind.LIST,
                            List.of(),
                            "Login methods of the default listener: anonymous, token, password, scram, certificate or oidc")
                    .unset("token, password, scram, oidc")
                    .flag("METHOD", "--logins")),
    RAFT_PORT(
            row(
                            Kind.PORT,
                            6000,
                            "Port to listen on for Raft traffic from other nodes; 0 picks a free"
                                    + " port")
                    .range("raft port", 0, 65_535, "0 to 65535")
                    .flag("PORT", "--raft-port")),
    RAFT_HOST(
            row(Kind.TEXT, "127.0.0.1", "Address to listen on for Raft traffic from other nodes")
                    .flag("HOST", "--raft-host")),
    RAFT_ADVERTISE_HOST(
            row(Kind.TEXT, "", "Address that other nodes use to reach this node's Raft port")
                    .unset("the Raft host and port")
                    .flag("HOST[:PORT]", "--raft-advertise-host")),
    RAFT_TLS(
            row(
                            Kind.TEXT,
                            "optional",
                            "TLS for Raft traffic, using the client port's certificate: off, optional"
                                    + " (wherever both nodes have a certificate) or required")
                    .flag("MODE", "--raft-tls")),
    CLIENT_ADVERTISE(
            row(Kind.TEXT, "", "Address that other nodes use to reach this node's client port")
                    .unset("the client host and port")
                    .flag("HOST:PORT", "--client-advertise")),
    JOIN(
            row(
                            Kind.LIST,
                            List.of(),
                            "Raft addresses of members of the cluster to join; without this"
                                    + " option, a node with an empty data directory creates a new"
                                    + " cluster")
                    .flag("HOST:RAFTPORT", "--join", "--initial-peer")),
    BOOTSTRAP(
            row(
                            Kind.SWITCH,
                            false,
                            "Let node 1 create the cluster if every node in the join list reports"
                                    + " an empty data directory, so that all nodes can share one"
                                    + " configuration")
                    .flag("", "--bootstrap")),
    CLUSTER_SECRET(
            row(
                    Kind.TEXT,
                    "",
                    "Secret shared by all nodes of the cluster; required if tokens are"
                            + " used or the Raft host is not a loopback address")),
    ALLOW_INSECURE(
            row(
                    Kind.SWITCH,
                    false,
                    "Allow the Raft port to listen on a non-loopback address without a"
                            + " cluster secret")),
    FSYNC(
            row(
                            Kind.TEXT,
                            "each",
                            "When entries are synced to disk: each (before they are"
                                    + " acknowledged), <ms> (in the background, at that"
                                    + " interval), window:<ms> (by the first append after that"
                                    + " interval), or none (left to the operating system)")
                    .flag("POLICY", "--fsync")),
    STORAGE(
            row(
                            Kind.TEXT,
                            "auto",
                            "I/O backend of the log: mapped, channel, io-uring, or auto for the"
                                    + " fastest; 'walrus doctor' shows which are available")
                    .flag("BACKEND", "--storage")),
    TOPICS_MAX(
            row(
                            Kind.NUMBER,
                            100_000,
                            "Maximum number of partitions in the cluster, where each group counts once more for each of its partitions")
                    .range("topic limit", 1, Integer.MAX_VALUE, "1 topic or more")
                    .flag("N", "--topics-max")),
    READS(
            row(
                            Kind.TEXT,
                            "at-most-once",
                            "How GET behaves when a node dies: at-most-once (never repeats an"
                                    + " entry) or at-least-once (faster, but may repeat entries)."
                                    + " Both can skip an entry whose reply is lost, so use a"
                                    + " group or a named cursor for at-least-once processing."
                                    + " 'walrus topic reads' sets the rule for one topic")
                    .flag("RULE", "--reads")),
    TLS_CERT(
            row(
                            Kind.PATH,
                            "",
                            "Certificate (PEM) for the client port, which then accepts only TLS"
                                    + " connections")
                    .flag("FILE", "--tls-cert")),
    TLS_KEY(
            row(Kind.PATH, "", "Unencrypted private key (PEM) for the TLS certificate")
                    .flag("FILE", "--tls-key")),
    TLS_CA(
            row(
                            Kind.PATH,
                            "",
                            "Certificate authority (PEM) for mutual TLS; clients and other nodes"
                                    + " must present a certificate that it issued")
                    .unset("no client certificates; all nodes share one certificate")
                    .flag("FILE", "--tls-ca")),
    TOKENS_FILE(
            row(
                            Kind.PATH,
                            "",
                            "File of tokens that clients must authenticate with; it is reloaded"
                                    + " when it changes. 'walrus token' creates a token")
                    .unset("no authentication")
                    .flag("FILE", "--tokens")),
    OIDC_ISSUER(
            row(
                            Kind.TEXT,
                            "",
                            "Issuer of the OpenID Connect access tokens that clients may log in with; the node then requires logins")
                    .flag("URL", "--oidc-issuer")),
    OIDC_JWKS_URL(
            row(Kind.TEXT, "", "Address of the OIDC provider's public keys")
                    .unset("discovered from the issuer")
                    .flag("URL", "--oidc-jwks-url")),
    OIDC_AUDIENCE(
            row(Kind.TEXT, "", "Audience that an OIDC token must name; required with an issuer")
                    .flag("NAME", "--oidc-audience")),
    OIDC_USER_CLAIM(
            row(Kind.TEXT, "sub", "Claim of an OIDC token that contains the user name")
                    .flag("CLAIM", "--oidc-user-claim")),
    TLS_PRINCIPAL_RULES(
            row(
                            Kind.TEXT,
                            "DEFAULT",
                            "Rules that map a client certificate's subject to a user name, in the syntax of Kafka's ssl.principal.mapping.rules")
                    .flag("RULES", "--tls-principal-rules")),
    REPLICAS(
            row(
                            Kind.NUMBER,
                            3,
                            "Number of nodes that store each segment, limited by the size of the"
                                    + " cluster; applies only when this node creates a new"
                                    + " cluster")
                    .range("replicas", 1, 7, "1 to 7")
                    .flag("N", "--replicas")),
    INITIAL_FEATURE_LEVEL(
            row(
                            Kind.NUMBER,
                            0,
                            "Highest feature level at which a new cluster starts, where 0 is the newest;"
                                    + " applies only when this node creates a new cluster")
                    .range(
                            "initial feature level",
                            0,
                            FeatureLevel.NEWEST,
                            "0 (the newest) to " + FeatureLevel.NEWEST)
                    .flag("LEVEL", "--initial-feature-level")),
    ZONE(
            row(
                            Kind.TEXT,
                            "",
                            "Rack or availability zone of this node; replicas and voters are spread"
                                    + " across zones")
                    .flag("NAME", "--zone")),
    REBALANCE_RATE(
            row(
                            Kind.BYTES,
                            32L << 20,
                            "Maximum amount of data per second that this node copies to rebalance"
                                    + " segments; 0 turns rebalancing off")
                    .range("rebalance rate", 0, Long.MAX_VALUE, "0 (off) or more bytes per second")
                    .flag("SIZE", "--rebalance-rate")),
    COMPRESSION_RATE(
            row(
                            Kind.BYTES,
                            32L << 20,
                            "Maximum amount of sealed data per second that this node compresses, or"
                                    + " eight times as much while nothing is appended; 0 turns"
                                    + " compression off. A standalone node has the default for every eight processors")
                    .range(
                            "compression rate",
                            0,
                            Long.MAX_VALUE,
                            "0 (off) or more bytes per second")
                    .flag("SIZE", "--compression-rate")),
    SCRUB_INTERVAL_MILLIS(
            row(
                            Kind.MILLIS,
                            Duration.ofDays(7).toMillis(),
                            "Time between two scrubs, which check this node's segments for damage; 0 scrubs only on request")
                    .flag("TIME", "--scrub-interval")),
    SCRUB_RATE(
            row(
                            Kind.BYTES,
                            8L << 20,
                            "Maximum amount of data per second that a scrub reads on this node, or eight times as much while nothing is appended")
                    .flag("SIZE", "--scrub-rate")),
    OBJECT_STORE(
            row(
                            Kind.TEXT,
                            "",
                            "Location of the history of tiered topics: s3://BUCKET/PREFIX, or a directory that all nodes share")
                    .unset("the cluster's object store, if it has one")
                    .flag("LOCATION", "--object-store")),
    SEGMENT_ENTRIES_MAX(
            row(Kind.NUMBER, 1_000_000L, "Number of entries at which a segment is rolled over")
                    .range("segment limit", 1, Long.MAX_VALUE, "1 entry or more")
                    .alias("WALRUS_MAX_SEGMENT_ENTRIES")),
    SEGMENT_BYTES_MAX(
            row(Kind.BYTES, 1L << 30, "Total payload size at which a segment is rolled over")
                    .range("segment limit", 1, Long.MAX_VALUE, "1 byte or more")
                    .alias("WALRUS_MAX_SEGMENT_BYTES")),
    MONITOR_MILLIS(
            row(Kind.MILLIS, 10_000L, "Interval between checks for segments to roll over or remove")
                    .range("monitor interval", 10, Long.MAX_VALUE, "10 ms or more")
                    .alias("WALRUS_MONITOR_CHECK_MS")),
    RPC_TIMEOUT_MILLIS(
            row(
                            Kind.MILLIS,
                            5_000L,
                            "Maximum time that a request waits for a leader or for a metadata"
                                    + " change to commit")
                    .range("RPC timeout", 1, Long.MAX_VALUE, "1 ms or more")
                    .alias("WALRUS_RPC_TIMEOUT_MS")),
    FRAME_BYTES_MAX(row(Kind.BYTES, 1 << 20, "Maximum size of a request; can be raised to 64 MiB")),
    CONNECTIONS_MAX(
            row(
                    Kind.NUMBER,
                    10_000,
                    "Maximum number of open client connections; additional ones get BUSY"
                            + " and are closed")),
    IN_FLIGHT_REQUESTS_MAX(
            row(
                    Kind.NUMBER,
                    10_000,
                    "Maximum number of unanswered requests per connection; at the limit,"
                            + " the node stops reading from the connection")),
    IN_FLIGHT_BYTES_MAX(
            row(
                    Kind.BYTES,
                    16 << 20,
                    "Maximum total size of unanswered requests per connection; at the"
                            + " limit, the node stops reading from the connection")),
    MEMORY_BYTES_MAX(
            row(
                            Kind.BYTES,
                            0L,
                            "Total memory budget for the requests, replies and read-ahead of all"
                                    + " connections")
                    .unset("a third of the heap")
                    .range(
                            "memory budget",
                            0,
                            Long.MAX_VALUE,
                            "0 (derived from the heap) or more")),
    IDLE_MILLIS(
            row(
                    Kind.MILLIS,
                    600_000L,
                    "Time after which an idle connection is closed; 0 disables the" + " timeout")),
    FRAME_MILLIS(
            row(
                    Kind.MILLIS,
                    30_000L,
                    "Maximum time to receive a complete request before the connection is"
                            + " closed")),
    SLOW_READER_MILLIS(
            row(
                    Kind.MILLIS,
                    30_000L,
                    "Time after which a connection is closed if its client does not read"
                            + " replies")),
    STORAGE_WORKERS(
            row(
                    Kind.NUMBER,
                    4,
                    "Number of threads in the storage pool; a standalone node defaults to at least half the processors"));

    /** What a value is; numbers are of the default's type. */
    public enum Kind {
        NUMBER,
        PORT,
        BYTES,
        MILLIS,
        SWITCH,
        TEXT,
        /** A file or directory. */
        PATH,
        /** Texts, separated by commas where they are one text. */
        LIST
    }

    private final Row row;
    private final String key;

    NodeOption(Row row) {
        this.row = row;
        String[] words = name().toLowerCase(Locale.ROOT).split("_", -1);
        var camelCase = new StringBuilder(words[0]);
        for (int i = 1; i < words.length; i++) {
            camelCase
                    .append(Character.toUpperCase(words[i].charAt(0)))
                    .append(words[i].substring(1));
        }
        this.key = camelCase.toString();
    }

    /** Its name in the JSON configuration and in {@code NodeOptions}. */
    public String key() {
        return key;
    }

    public Kind kind() {
        return row.kind;
    }

    public Object byDefault() {
        return row.byDefault;
    }

    /** What it does, without a period at the end. */
    public String text() {
        return row.text;
    }

    /** The default as people read it; empty if there is nothing to say. */
    public String shownDefault() {
        if (row.unset != null) {
            return row.unset;
        }
        return switch (row.kind) {
            case NUMBER -> String.format(Locale.ROOT, "%,d", row.byDefault);
            case MILLIS -> shownMillis(((Number) row.byDefault).longValue());
            case BYTES -> shownBytes(((Number) row.byDefault).longValue());
            case PORT -> row.byDefault.equals(-1) ? "none" : row.byDefault.toString();
            case TEXT, PATH -> row.byDefault.toString();
            case SWITCH, LIST -> "";
        };
    }

    private static String shownMillis(long millis) {
        Duration span = Duration.ofMillis(millis);
        return span.toDays() > 0
                ? TimeSpan.text(span)
                : String.format(Locale.ROOT, "%,d ms", millis);
    }

    private static String shownBytes(long bytes) {
        long mib = bytes >> 20;
        return mib < 1_024 ? mib + " MiB" : (mib >> 10) + " GiB";
    }

    /** Its flags with their dashes; empty if it has none. */
    public List<String> flags() {
        return row.flags;
    }

    /** What stands for the value in the help of its flags. */
    public String valueLabel() {
        return row.valueLabel;
    }

    /** The environment variables that set it. The first one that has a value wins. */
    public List<String> variables() {
        String derived = "WALRUS_" + name();
        return row.alias.isEmpty() ? List.of(derived) : List.of(row.alias, derived);
    }

    /** The least value; {@link Long#MIN_VALUE} if the row has no range. */
    public long min() {
        return row.min;
    }

    /** The greatest value; {@link Long#MAX_VALUE} if the row has no range. */
    public long max() {
        return row.max;
    }

    /**
     * Checks the range.
     *
     * @throws IllegalArgumentException if the value is outside
     */
    public void check(long value) {
        if (value < row.min || row.max < value) {
            throw new IllegalArgumentException(
                    "%s: expected %s, got %d".formatted(row.label, row.range, value));
        }
    }

    private static Row row(Kind kind, Object byDefault, String text) {
        return new Row(kind, byDefault, text);
    }

    /** Collects the cells of one row. */
    private static final class Row {
        private final Kind kind;
        private final Object byDefault;
        private final String text;
        private String unset;
        private String label = "";
        private long min = Long.MIN_VALUE;
        private long max = Long.MAX_VALUE;
        private String range = "";
        private List<String> flags = List.of();
        private String valueLabel = "";
        private String alias = "";

        Row(Kind kind, Object byDefault, String text) {
            this.kind = kind;
            this.byDefault = byDefault;
            this.text = text;
        }

        /** What holds without a value, if the default does not say it. */
        Row unset(String words) {
            unset = words;
            return this;
        }

        /**
         * @param called what messages call the option
         * @param expected the range in words
         */
        Row range(String called, long least, long most, String expected) {
            label = called;
            min = least;
            max = most;
            range = expected;
            return this;
        }

        Row portOrNone(String called) {
            return range(called, -1, 65_535, "0 to 65535, or -1 for none");
        }

        Row flag(String value, String... names) {
            valueLabel = value;
            flags = List.of(names);
            return this;
        }

        /** An environment variable from an earlier release, which keeps working. */
        Row alias(String name) {
            alias = name;
            return this;
        }
    }
}
