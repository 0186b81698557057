package io.walrus.node.security;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.ServerSSLOptions;
import io.walrus.node.NodeOptions;
import io.walrus.node.observe.health.SecurityState;
import io.walrus.node.security.access.AuditLog;
import io.walrus.node.security.access.Tokens;
import io.walrus.node.security.tls.TlsSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The certificate, key, authority and tokens files of a node. */
public final class SecurityFiles {

    private static final System.Logger LOG = System.getLogger(SecurityFiles.class.getName());

    private final PortTls tls;
    private final TokensFile tokens;

    /**
     * @param whenTlsChanged takes the options for ports after each reload
     * @param decoyKey see {@link Tokens#parse(String, Supplier)}
     */
    public SecurityFiles(
            NodeOptions options,
            Consumer<ServerSSLOptions> whenTlsChanged,
            Supplier<String> decoyKey) {
        this.tls = new PortTls(options, whenTlsChanged);
        this.tokens = new TokensFile(options, decoyKey);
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

    private List<String> load() {
        try {
            tls.files().load();
            tokens.files().load();
            var warnings = new ArrayList<>(tokens.warnings());
            if (tls.current().isPresent()) {
                warnings.addAll(tls.current().orElseThrow().checkAtStart(Instant.now()));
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
                            tls.files().watch(vertx);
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

    public void stop() {
        tls.files().stop();
        tokens.files().stop();
    }

    public PortTls tls() {
        return tls;
    }

    public Tokens rules() {
        return tokens.rules();
    }

    public SecurityState state() {
        Instant now = Instant.now();
        Optional<TlsSettings> settings = tls.current();
        return new SecurityState(
                settings.map(inUse -> Duration.between(now, inUse.expiry())),
                settings.flatMap(inUse -> inUse.invalidity(now)),
                tls.files().problem(),
                tokens.files().problem());
    }
}
