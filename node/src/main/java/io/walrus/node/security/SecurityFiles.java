package io.walrus.node.security;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.ServerSSLOptions;
import io.walrus.node.NodeOptions;
import io.walrus.node.options.ListenerOptions;
import io.walrus.node.security.access.AuditLog;
import io.walrus.node.security.access.LoginChecks;
import io.walrus.node.security.access.Tokens;
import io.walrus.node.security.tls.TlsSettings;
import io.walrus.node.task.Scheduler;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The certificate, key, authority and tokens files of a node. */
public final class SecurityFiles {

    private static final System.Logger LOG = System.getLogger(SecurityFiles.class.getName());

    private final PortTls tls;
    private final Map<ListenerOptions.Tls, PortTls> tlsByFiles = new LinkedHashMap<>();
    private final TokensFile tokens;
    private final NodeLogins logins;

    /**
     * @param whenTlsChanged takes the options for ports after each reload of the node's own files
     * @param decoyKey see {@link Tokens#parse(String, Supplier)}
     */
    public SecurityFiles(
            NodeOptions options,
            Consumer<ServerSSLOptions> whenTlsChanged,
            Supplier<String> decoyKey) {
        List<ListenerOptions> listeners = ConfiguredListeners.of(options);
        for (ListenerOptions listener : listeners) {
            tlsByFiles.computeIfAbsent(listener.tls(), files -> new PortTls(listener));
        }
        this.tls = Objects.requireNonNull(tlsByFiles.get(listeners.get(0).tls()));
        tls.whenChanged(whenTlsChanged);
        this.tokens = new TokensFile(options, decoyKey);
        this.logins = new NodeLogins(options);
    }

    /**
     * Reads the files that the options name, exactly as a starting node does. This method blocks.
     *
     * @return warnings about problems that do not prevent a start, such as an imminent expiry
     * @throws IllegalArgumentException if a node cannot start with these files; the message names
     *     the file and the problem
     */
    public static List<String> check(NodeOptions options) {
        return new SecurityFiles(options, changed -> {}, () -> "").load();
    }

    /** Returns whether a node with these options requires logins, whatever the policy says. */
    public static boolean requiresLogin(NodeOptions options) {
        return !options.tokensFile().isEmpty() || NodeLogins.areRequired(options);
    }

    private List<String> load() {
        try {
            for (PortTls one : tlsByFiles.values()) {
                one.files().load();
            }
            tokens.files().load();
            logins.check();
            var warnings = new ArrayList<>(tokens.warnings());
            for (TlsSettings settings : tlsInUse()) {
                warnings.addAll(settings.checkAtStart(Instant.now()));
            }
            return warnings;
        } catch (Exception unusable) {
            throw new IllegalArgumentException(unusable.getMessage(), unusable);
        }
    }

    /** Reads the files, and from then on reloads them when they change. */
    public Future<Void> start(Vertx vertx) {
        return vertx.executeBlocking(this::load)
                .onSuccess(
                        warnings -> {
                            warnings.forEach(line -> LOG.log(System.Logger.Level.WARNING, line));
                            tlsByFiles.values().forEach(one -> one.files().watch(vertx));
                            tokens.files().watch(vertx);
                        })
                .mapEmpty();
    }

    /** Records each reload of the tokens file. The reason for a failure may quote the file. */
    public void auditTo(AuditLog audit) {
        tokens.files()
                .whenReloaded(
                        isUsable ->
                                audit.recordOfNode(
                                        "reload the tokens file",
                                        isUsable ? AuditLog.OK : "the file is unusable"));
    }

    /** Uses the data directory, which the node must have locked. */
    public Future<Void> startLogins(Vertx vertx, Scheduler clock) {
        return vertx.executeBlocking(
                () -> {
                    logins.start(clock);
                    return null;
                });
    }

    /** A connection keeps the result, so no port may open before {@link #startLogins} has ended. */
    public LoginChecks loginChecks() {
        return logins.checks();
    }

    public void stop() {
        tlsByFiles.values().forEach(one -> one.files().stop());
        tokens.files().stop();
        logins.stop();
    }

    public PortTls tls() {
        return tls;
    }

    public PortTls tlsOf(ListenerOptions listener) {
        return Objects.requireNonNull(tlsByFiles.get(listener.tls()));
    }

    private List<TlsSettings> tlsInUse() {
        return tlsByFiles.values().stream().flatMap(one -> one.current().stream()).toList();
    }

    private static Optional<String> joined(Stream<Optional<String>> problems) {
        return problems.flatMap(Optional::stream)
                .distinct()
                .reduce((one, other) -> one + "; " + other);
    }

    public Tokens rules() {
        return tokens.rules();
    }

    public SecurityState state() {
        Instant now = Instant.now();
        List<TlsSettings> settings = tlsInUse();
        return new SecurityState(
                settings.stream()
                        .map(inUse -> Duration.between(now, inUse.expiry()))
                        .min(Duration::compareTo),
                joined(settings.stream().map(inUse -> inUse.invalidity(now))),
                joined(tlsByFiles.values().stream().map(one -> one.files().problem())),
                tokens.files().problem(),
                logins.providerProblem());
    }
}
