package io.walrus.node.adapter.tcp;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.ServerSSLOptions;
import io.walrus.node.options.LoginMethod;
import io.walrus.node.security.access.Origin;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/** One port of a listener, which the servers of several event loops share. Any thread may call. */
public final class ListeningPort {
    private final String listener;
    private final Set<LoginMethod> logins;
    private final String host;
    private final int number;
    private final Supplier<@Nullable ServerSSLOptions> tls;
    private final List<NetServer> servers = new CopyOnWriteArrayList<>();

    /** The supplier returns the current TLS options, or null for plain TCP. */
    public ListeningPort(
            String listener,
            Set<LoginMethod> logins,
            String host,
            int number,
            Supplier<@Nullable ServerSSLOptions> tls) {
        this.listener = listener;
        this.logins = logins;
        this.host = host;
        this.number = number;
        this.tls = tls;
    }

    /** Returns the listener's name, which is empty for the default one. */
    public String listener() {
        return listener;
    }

    /** Starts a server on the caller's event loop, once the caller has set its handlers. */
    public Future<NetServer> listen(Vertx vertx, UnaryOperator<NetServer> withHandlers) {
        var net =
                new NetServerOptions()
                        .setHost(host)
                        .setPort(number)
                        .setTcpNoDelay(true)
                        .setReuseAddress(true);
        ServerSSLOptions ssl = tls.get();
        if (ssl != null) {
            net.setSsl(true)
                    .setKeyCertOptions(ssl.getKeyCertOptions())
                    .setTrustOptions(ssl.getTrustOptions())
                    .setClientAuth(ssl.getClientAuth())
                    .setEnabledSecureTransportProtocols(ssl.getEnabledSecureTransportProtocols());
        }
        return withHandlers.apply(vertx.createNetServer(net)).listen().onSuccess(servers::add);
    }

    /** Uses other certificates for new connections. */
    public Future<?> secure(ServerSSLOptions changed) {
        return Future.all(
                servers.stream().map(server -> server.updateSSLOptions(changed)).toList());
    }

    /** Returns the origin of a connection that this port has accepted. */
    public Origin originOf(NetSocket socket) {
        return new Origin(
                listener, logins, socket.remoteAddress().hostAddress(), certificateOf(socket));
    }

    /** A port asks for a certificate only if it has an authority to verify it. */
    private static Optional<X509Certificate> certificateOf(NetSocket socket) {
        try {
            return socket.isSsl()
                    ? Optional.of((X509Certificate) socket.sslSession().getPeerCertificates()[0])
                    : Optional.empty();
        } catch (SSLPeerUnverifiedException notAskedFor) {
            return Optional.empty();
        }
    }
}
