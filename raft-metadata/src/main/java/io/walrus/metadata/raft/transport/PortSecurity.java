package io.walrus.metadata.raft.transport;

import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.ServerSSLOptions;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * How a member protects its connections: with the shared secret, and possibly with TLS.
 *
 * <p>The called member speaks first, and earlier releases expect plain text. A connection therefore
 * starts in plain text and is upgraded before either side identifies itself:
 *
 * <pre>
 * caller                  called member
 *   ◄── challenge ──      ends with ";tls" if TLS is optional; a refusal instead if it is required
 *   ── walrus.tls ─►
 *   ◄── walrus.tls ─
 *   ═ TLS handshake ═
 *   ◄══ challenge ══      the hellos follow, as on a plain connection
 * </pre>
 *
 * @param refusedCallers gets the address of each caller that fails to prove itself, and the reason
 */
public record PortSecurity(
        String secret, Optional<Tls> tls, BiConsumer<String, String> refusedCallers) {
    /** Earlier releases take this for a part of the random challenge. */
    static final String TLS_OFFER = ";tls";

    /**
     * The extra time for a connection whose TLS handshake has begun. On a busy machine, a handshake
     * can take seconds, and starting it again would only add to the load.
     */
    static final long TLS_HANDSHAKE_MILLIS = 10_000;

    /** The suppliers return the current certificates, and a new instance after each reload. */
    public record Tls(
            Supplier<ServerSSLOptions> server,
            Supplier<ClientSSLOptions> client,
            boolean isRequired) {}

    public PortSecurity(String secret, Optional<Tls> tls) {
        this(secret, tls, (host, reason) -> {});
    }

    boolean requiresTls() {
        return tls.filter(Tls::isRequired).isPresent();
    }

    /**
     * Returns the key of the proofs on a connection. It differs under TLS, so that a proof from a
     * plain connection cannot be relayed into an encrypted one.
     */
    String proofKey(NetSocket socket) {
        return socket.isSsl() ? secret + "\ntls" : secret;
    }

    @Override
    public String toString() {
        return "PortSecurity[tls=" + tls.isPresent() + "]";
    }
}
