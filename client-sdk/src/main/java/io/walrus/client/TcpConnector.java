package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import io.walrus.client.Handshake.LoginFailure;
import io.walrus.internal.KeepAlive;
import java.net.ConnectException;
import org.jspecify.annotations.Nullable;

/** Opens the sockets of one {@link TcpTransport}, one at a time, on its context. */
final class TcpConnector {

    /**
     * A new connection.
     *
     * @param needsAuth whether the token has yet to be sent, ahead of the first requests
     */
    record Opened(NetSocket socket, String token, boolean needsAuth) {}

    /**
     * Owns the NetClient, and keeps it from being garbage collected. If the verticle owned it,
     * undeploying would cut the connection before streams have sent their last commits.
     */
    private final Context netOwner;

    private final WalrusClientOptions options;
    private final HostLookups hosts;
    private final ClientLogin login;
    private @Nullable NetClient net;
    private boolean isClosed;

    TcpConnector(
            Context context, WalrusClientOptions options, HostLookups hosts, ClientLogin login) {
        this.netOwner = Contexts.detached(context);
        this.options = options;
        this.hosts = hosts;
        this.login = login;
    }

    Future<Opened> open(SocketAddress address, @Nullable ServerCheck check) {
        // A proxy resolves the name itself.
        boolean isProxied = options.getNetClientOptions().getProxyOptions() != null;
        return (isProxied ? Future.succeededFuture(address) : hosts.resolve(address))
                .compose(
                        resolved ->
                                login.attempt(address.toString(), () -> logIn(resolved, check)));
    }

    private Future<Opened> logIn(SocketAddress resolved, @Nullable ServerCheck check) {
        return login.token().compose(token -> connect(resolved, token, check));
    }

    private Future<Opened> connect(
            SocketAddress resolved, String token, @Nullable ServerCheck check) {
        if (isClosed) {
            return Future.failedFuture("the client is closed");
        }
        return net().connect(resolved)
                .compose(socket -> prepare(socket, token, check))
                .recover(failure -> onFailed(token, failure));
    }

    private Future<Opened> prepare(NetSocket socket, String token, @Nullable ServerCheck check) {
        KeepAlive.enable(socket);
        if (!login.needsHandshake()) {
            return Future.succeededFuture(new Opened(socket, token, !token.isEmpty()));
        }
        return Handshake.run(netOwner.owner(), socket, options, token, check)
                .onSuccess(verified -> login.accepted())
                .map(new Opened(socket, token, false));
    }

    private Future<Opened> onFailed(String token, Throwable failure) {
        if (LoginFailure.refusalIn(failure) != null) {
            login.refused(token);
        } else if (!(failure instanceof ConnectException || failure instanceof LoginFailure)) {
            reloadCertificates();
        }
        return Future.failedFuture(failure);
    }

    /** A NetClient reads its TLS files only once, and they may have been renewed since. */
    void reloadCertificates() {
        if (net != null && !isClosed && options.getNetClientOptions().isSsl()) {
            net.close();
            net = null;
        }
    }

    Future<Void> close() {
        isClosed = true;
        return net == null ? Future.succeededFuture() : net.close();
    }

    private NetClient net() {
        if (net == null) {
            NetClientOptions netOptions =
                    new NetClientOptions(options.getNetClientOptions())
                            .setConnectTimeout(options.getConnectTimeoutMillis());
            net = Contexts.callFrom(netOwner, () -> netOwner.owner().createNetClient(netOptions));
        }
        return net;
    }
}
