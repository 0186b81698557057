package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.tracing.TracingPolicy;
import io.walrus.client.common.Credentials;
import io.walrus.client.common.ServerAddress;
import io.walrus.client.common.SuppliedTokens;
import io.walrus.internal.PasswordToken;
import io.walrus.protocol.FrameParser;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Options for a {@link WalrusClient}: its addresses, timeouts and limits. The client copies them
 * when it is created, so later changes have no effect on it.
 *
 * <p>The client resolves host names with the settings of your Vert.x instance, but keeps each
 * result for only one second, so it follows a node to a new IP address.
 *
 * <p>Every options class in {@code io.walrus.client} can also be created from a {@code JsonObject}
 * whose keys are the property names, as in {@code {"requestTimeoutMillis": 5000}}. An unknown key
 * is an error.
 */
@SuppressWarnings("exports")
public final class WalrusClientOptions {

    /** The port that is used if an address does not include one. */
    public static final int DEFAULT_PORT = ServerAddress.DEFAULT_PORT;

    /** The address that is used if none is set. */
    public static final String DEFAULT_ADDRESS = ServerAddress.DEFAULT_ADDRESS;

    private List<String> addresses = List.of(DEFAULT_ADDRESS);
    private int connectTimeoutMillis = 3_000;
    private int requestTimeoutMillis = 10_000;
    private int connectRoundsMax;
    private int reconnectPauseMillisMin = 50;
    private int reconnectPauseMillisMax = 2_000;
    private int inFlightMax = 4_096;
    private int pendingMax = 65_536;
    private long pendingBytesMax = 64L << 20;
    private int frameBytesMax = FrameParser.FRAME_BYTES_MAX;
    private String token = "";
    private boolean hasLogin;
    private @Nullable SuppliedTokens suppliedTokens;
    private boolean storedOnce = true;
    private boolean straightToLeaders = true;
    private Compression compression = Compression.NONE;
    private NetClientOptions net = new NetClientOptions();
    private @Nullable TracingPolicy tracingPolicy;
    private ClientMetrics metrics = ClientMetrics.NONE;
    private @Nullable ServerCheck serverCheck;

    /** Creates the default options. */
    public WalrusClientOptions() {}

    /**
     * Reads options in the format of {@link #toJson()}. Missing options keep their defaults.
     * Addresses, times and sizes may also be strings, such as {@code "a:1,b:2"}, {@code "10s"} and
     * {@code "64MiB"}.
     *
     * @throws IllegalArgumentException if a key is unknown or a value is invalid
     */
    public WalrusClientOptions(JsonObject json) {
        OptionsFormat.CLIENT.read(json, this);
    }

    /** Returns the options as JSON. The result includes the token, so treat it as a secret. */
    public JsonObject toJson() {
        return OptionsFormat.CLIENT.write(this);
    }

    /** Creates a copy of the given options. */
    public WalrusClientOptions(WalrusClientOptions other) {
        addresses = other.addresses;
        connectTimeoutMillis = other.connectTimeoutMillis;
        requestTimeoutMillis = other.requestTimeoutMillis;
        connectRoundsMax = other.connectRoundsMax;
        reconnectPauseMillisMin = other.reconnectPauseMillisMin;
        reconnectPauseMillisMax = other.reconnectPauseMillisMax;
        inFlightMax = other.inFlightMax;
        pendingMax = other.pendingMax;
        pendingBytesMax = other.pendingBytesMax;
        frameBytesMax = other.frameBytesMax;
        token = other.token;
        hasLogin = other.hasLogin;
        suppliedTokens = other.suppliedTokens;
        storedOnce = other.storedOnce;
        straightToLeaders = other.straightToLeaders;
        compression = other.compression;
        net = new NetClientOptions(other.net);
        tracingPolicy = other.tracingPolicy;
        metrics = other.metrics;
        serverCheck = other.serverCheck;
    }

    /**
     * Returns the options for TCP connections. Their connect timeout is overridden by {@link
     * #getConnectTimeoutMillis()}. The default is plain TCP without TLS.
     */
    public NetClientOptions getNetClientOptions() {
        return net;
    }

    /**
     * Sets the options for TCP connections to a copy of the given ones. To use TLS, call {@code
     * setSsl(true)} on them and configure the trusted certificates.
     */
    public WalrusClientOptions setNetClientOptions(NetClientOptions netClientOptions) {
        this.net = new NetClientOptions(netClientOptions);
        return this;
    }

    /**
     * Returns the addresses of the nodes. The client connects to the first one that is reachable.
     * The default is {@value #DEFAULT_ADDRESS}.
     */
    public List<String> getAddresses() {
        return addresses;
    }

    /**
     * Sets the addresses of the nodes, in order of preference. Each has the form {@code host},
     * {@code host:port} or {@code [IPv6]:port}.
     *
     * @throws IllegalArgumentException if the list is empty or an address is invalid
     */
    public WalrusClientOptions setAddresses(List<String> addresses) {
        if (addresses.isEmpty()) {
            throw new IllegalArgumentException(
                    "expected at least one address, such as " + DEFAULT_ADDRESS);
        }
        addresses.forEach(ServerAddress::parse);
        this.addresses = List.copyOf(addresses);
        return this;
    }

    /** Sets the addresses of the nodes from a comma-separated list. */
    public WalrusClientOptions setAddresses(String commaSeparated) {
        List<String> parts = new ArrayList<>();
        for (String part : commaSeparated.split(",", -1)) {
            parts.add(part.strip());
        }
        return setAddresses(parts);
    }

    /** Returns the timeout for connecting to one address, in milliseconds. The default is 3,000. */
    public int getConnectTimeoutMillis() {
        return connectTimeoutMillis;
    }

    /** Sets the timeout for connecting to one address, in milliseconds. It must be at least 1. */
    public WalrusClientOptions setConnectTimeoutMillis(int connectTimeoutMillis) {
        this.connectTimeoutMillis = Bounds.atLeast("connectTimeoutMillis", connectTimeoutMillis, 1);
        return this;
    }

    /**
     * Returns the request timeout in milliseconds. It runs from the call to the reply, and includes
     * any wait for a connection. The default is 10,000.
     */
    public int getRequestTimeoutMillis() {
        return requestTimeoutMillis;
    }

    /**
     * Sets the {@linkplain #getRequestTimeoutMillis() request timeout} in milliseconds. It must be
     * at least 1.
     */
    public WalrusClientOptions setRequestTimeoutMillis(int requestTimeoutMillis) {
        this.requestTimeoutMillis = Bounds.atLeast("requestTimeoutMillis", requestTimeoutMillis, 1);
        return this;
    }

    /**
     * Returns how many times the client tries every address before it fails the waiting requests.
     * The default is 0, which keeps trying until the requests time out.
     */
    public int getConnectRoundsMax() {
        return connectRoundsMax;
    }

    /**
     * Sets the maximum number of {@linkplain #getConnectRoundsMax() rounds of connection attempts}.
     * It must not be negative.
     */
    public WalrusClientOptions setConnectRoundsMax(int connectRoundsMax) {
        this.connectRoundsMax = Bounds.atLeast("connectRoundsMax", connectRoundsMax, 0);
        return this;
    }

    /**
     * Returns the initial pause between rounds of connection attempts, in milliseconds. The pause
     * doubles with each round, and has random jitter. The default is 50.
     */
    public int getReconnectPauseMillisMin() {
        return reconnectPauseMillisMin;
    }

    /**
     * Sets the initial pause between rounds of connection attempts, in milliseconds. It must be at
     * least 1.
     */
    public WalrusClientOptions setReconnectPauseMillisMin(int reconnectPauseMillisMin) {
        this.reconnectPauseMillisMin =
                Bounds.atLeast("reconnectPauseMillisMin", reconnectPauseMillisMin, 1);
        return this;
    }

    /**
     * Returns the maximum pause between rounds of connection attempts, in milliseconds. The default
     * is 2,000.
     */
    public int getReconnectPauseMillisMax() {
        return reconnectPauseMillisMax;
    }

    /**
     * Sets the maximum pause between rounds of connection attempts, in milliseconds. It must be at
     * least 1.
     */
    public WalrusClientOptions setReconnectPauseMillisMax(int reconnectPauseMillisMax) {
        this.reconnectPauseMillisMax =
                Bounds.atLeast("reconnectPauseMillisMax", reconnectPauseMillisMax, 1);
        return this;
    }

    /**
     * Returns the maximum number of requests in flight. Further requests are queued in the client.
     * The default is 4,096.
     */
    public int getInFlightMax() {
        return inFlightMax;
    }

    /** Sets the maximum number of requests in flight. It must be at least 1. */
    public WalrusClientOptions setInFlightMax(int inFlightMax) {
        this.inFlightMax = Bounds.atLeast("inFlightMax", inFlightMax, 1);
        return this;
    }

    /**
     * Returns the maximum number of pending requests, whether queued or in flight. Further requests
     * fail immediately with {@link WalrusClientException.Kind#OVERLOADED OVERLOADED}. The default
     * is 65,536.
     */
    public int getPendingMax() {
        return pendingMax;
    }

    /** Sets the maximum number of pending requests. It must be at least 1. */
    public WalrusClientOptions setPendingMax(int pendingMax) {
        this.pendingMax = Bounds.atLeast("pendingMax", pendingMax, 1);
        return this;
    }

    /**
     * Returns the maximum total size of pending requests, in bytes. A request that would exceed it
     * fails immediately with {@link WalrusClientException.Kind#OVERLOADED OVERLOADED}, unless no
     * other request is pending. The default is 64 MiB.
     */
    public long getPendingBytesMax() {
        return pendingBytesMax;
    }

    /** Sets the maximum total size of pending requests, in bytes. It must be at least 1. */
    public WalrusClientOptions setPendingBytesMax(long pendingBytesMax) {
        this.pendingBytesMax = Bounds.atLeast("pendingBytesMax", pendingBytesMax, 1);
        return this;
    }

    /** Returns the maximum size of a request body, in bytes. The default is 1 MiB. */
    public int getFrameBytesMax() {
        return frameBytesMax;
    }

    /**
     * Sets the maximum size of a request body, from 1 to {@link
     * FrameParser#FRAME_BYTES_MAX_CEILING} bytes. It should not exceed the server's own limit.
     */
    public WalrusClientOptions setFrameBytesMax(int frameBytesMax) {
        this.frameBytesMax =
                Bounds.between(
                        "frameBytesMax", frameBytesMax, 1, FrameParser.FRAME_BYTES_MAX_CEILING);
        return this;
    }

    /**
     * Returns the token that authenticates each connection. The default is an empty string, for
     * servers that do not require a token.
     */
    public String getToken() {
        return token;
    }

    /**
     * Sets the token that authenticates each connection, in place of a login or a token supplier.
     */
    public WalrusClientOptions setToken(String token) {
        this.token = token;
        this.hasLogin = false;
        this.suppliedTokens = null;
        return this;
    }

    /**
     * Logs in as a user of the cluster. The name and the password become the {@linkplain
     * #getToken() token}, which only TLS encrypts.
     *
     * @throws IllegalArgumentException if either is empty, or the name contains a colon
     */
    public WalrusClientOptions setLogin(String user, String password) {
        if (user.isEmpty() || user.contains(":") || password.isEmpty()) {
            throw new IllegalArgumentException(
                    "a login needs a user name without a colon, and a password that is not empty");
        }
        setToken(new PasswordToken(user, password).text());
        hasLogin = true;
        return this;
    }

    /** Returns the token supplier, or null if there is none, which is the default. */
    public @Nullable Supplier<Future<String>> getTokenSupplier() {
        return suppliedTokens == null ? null : suppliedTokens.supplier();
    }

    /**
     * Sets a source of tokens that expire, such as an OpenID Connect provider, in place of a fixed
     * token. This option has no JSON form.
     *
     * <p>The client calls the supplier before its first connection, and again when half of a
     * token's remaining time has passed, or after a minute if the token is not a JWT with an
     * expiry. It also calls it when a node ends a login or refuses a token. It sends each new token
     * on all open connections. While the supplier fails, the client uses the previous token until
     * that expires.
     *
     * <p>The supplier runs on an event loop, so it must not block, and it must answer within the
     * request timeout. Copies of these options share its tokens.
     */
    public WalrusClientOptions setTokenSupplier(Supplier<Future<String>> tokenSupplier) {
        this.suppliedTokens =
                new SuppliedTokens(
                        Objects.requireNonNull(tokenSupplier, "tokenSupplier"),
                        System::currentTimeMillis);
        if (credentials().areRenewed()) {
            this.token = "";
            this.hasLogin = false;
        }
        return this;
    }

    Credentials credentials() {
        return new Credentials(hasLogin, suppliedTokens);
    }

    /**
     * Returns whether appends are idempotent. If so, an append whose reply is lost is resent until
     * it times out, and is stored only once. Otherwise, it fails and may or may not have been
     * stored. The default is true.
     */
    public boolean isStoredOnce() {
        return storedOnce;
    }

    /** Sets whether appends are {@linkplain #isStoredOnce() idempotent}. */
    public WalrusClientOptions setStoredOnce(boolean storedOnce) {
        this.storedOnce = storedOnce;
        return this;
    }

    /**
     * Returns whether appends, reads and takes are sent directly to the node that leads their
     * partition. The client opens separate connections to the address that this node advertises
     * ({@code --client-advertise}). If that address is unreachable or belongs to another cluster,
     * it falls back to {@link #getAddresses()}. It also uses the advertised addresses while none of
     * those has a node that can serve. This option applies only if appends are {@linkplain
     * #isStoredOnce() idempotent}. The default is true.
     */
    public boolean isStraightToLeaders() {
        return straightToLeaders;
    }

    /**
     * Sets whether requests are sent {@linkplain #isStraightToLeaders() directly to the leader}.
     */
    public WalrusClientOptions setStraightToLeaders(boolean straightToLeaders) {
        this.straightToLeaders = straightToLeaders;
        return this;
    }

    /** Returns how appends are compressed. The default is {@link Compression#NONE}. */
    public Compression getCompression() {
        return compression;
    }

    /**
     * Sets how appends are compressed, which happens on the client's event loop. The cluster stores
     * and replicates each batch in that form. All limits still apply to the uncompressed size, and
     * a server without this feature gets the entries uncompressed.
     *
     * @throws IllegalArgumentException if the codec's library is missing
     */
    public WalrusClientOptions setCompression(Compression compression) {
        this.compression = Objects.requireNonNull(compression, "compression").requireLibrary();
        return this;
    }

    /** Returns the tracing policy, or null if none has been set, which is the default. */
    public @Nullable TracingPolicy getTracingPolicy() {
        return tracingPolicy;
    }

    /**
     * Sets when the client creates spans, if Vert.x has a tracer. Without a policy, the client acts
     * as with {@code PROPAGATE}, except that a trace does not continue through a plain entry.
     *
     * <p>With {@code PROPAGATE} or {@code ALWAYS}, a traced plain entry is stored as a record,
     * whose headers carry the trace. Every node must then support records, and the first one
     * permanently raises the cluster to feature level 6. Readers get the same payload either way.
     */
    public WalrusClientOptions setTracingPolicy(@Nullable TracingPolicy tracingPolicy) {
        this.tracingPolicy = tracingPolicy;
        return this;
    }

    /**
     * Returns the receiver of the client's measurements. The default is {@link ClientMetrics#NONE}.
     */
    public ClientMetrics getMetrics() {
        return metrics;
    }

    /** Sets the receiver of the client's measurements. This option has no JSON form. */
    public WalrusClientOptions setMetrics(ClientMetrics metrics) {
        this.metrics = Objects.requireNonNull(metrics, "metrics");
        return this;
    }

    /** Returns the check for new connections, or null if there is none, which is the default. */
    public @Nullable ServerCheck getServerCheck() {
        return serverCheck;
    }

    /**
     * Sets a check that each new connection must pass before it carries a request, at the cost of
     * one round trip. A server that fails it, or that refuses the token, counts as unreachable.
     * This option has no JSON form.
     */
    public WalrusClientOptions setServerCheck(@Nullable ServerCheck serverCheck) {
        this.serverCheck = serverCheck;
        return this;
    }
}
