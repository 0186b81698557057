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
import java.net.SocketException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Opens the sockets of one {@link TcpTransport}, one at a time, on its context. */
final class TcpConnector {

    /**
     * A new connection.
     *
     * @param needsAuth whether the token has yet to be sent, ahead of the first requests
     */
    record Opened(NetSocket socket, String token, boolean needsAuth, SocketAddress resolved) {}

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
    private List<SocketAddress> latestLookup = List.of();

    TcpConnector(
            Context context, WalrusClientOptions options, HostLookups hosts, ClientLogin login) {
        this.netOwner = Contexts.detached(context);
        this.options = options;
        this.hosts = hosts;
        this.login = login;
    }

    Future<Opened> open(SocketAddress address, @Nullable ServerCheck check) {
        return resolve(address, options, hosts)
                .compose(all -> login.attempt(address.toString(), () -> logIn(all, check)));
    }

    static Future<List<SocketAddress>> resolve(
            SocketAddress address, WalrusClientOptions options, HostLookups hosts) {
        // A proxy resolves the name itself.
        boolean isProxied = options.getNetClientOptions().getProxyOptions() != null;
        return isProxied ? Future.succeededFuture(List.of(address)) : hosts.resolve(address);
    }

    private Future<Opened> logIn(List<SocketAddress> all, @Nullable ServerCheck check) {
        latestLookup = all;
        return login.token().compose(token -> connectToAny(all, token, check));
    }

    private Future<Opened> connectToAny(
            List<SocketAddress> all, String token, @Nullable ServerCheck check) {
        return connect(all.get(0), token, check)
                .recover(failure -> connectToRest(all, token, check, failure));
    }

    /** A refused login is not repeated, because every node would count it as another guess. */
    private Future<Opened> connectToRest(
            List<SocketAddress> all, String token, @Nullable ServerCheck check, Throwable failure) {
        if (isClosed) {
            return Future.failedFuture(failure);
        }
        hosts.tryLast(all.get(0));
        if (all.size() == 1 || LoginFailure.refusalIn(failure) != null) {
            return Future.failedFuture(failure);
        }
        // An unreachable address must not hide, for example, another one's wrong certificate.
        return connectToAny(all.subList(1, all.size()), token, check)
                .recover(
                        later ->
                                Future.failedFuture(
                                        later instanceof SocketException ? failure : later));
    }

    private Future<Opened> connect(
            SocketAddress resolved, String token, @Nullable ServerCheck check) {
        if (isClosed) {
            return Future.failedFuture("the client is closed");
        }
        return net().connect(resolved)
                .compose(socket -> prepare(socket, resolved, token, check))
                .recover(failure -> onFailed(token, failure));
    }

    private Future<Opened> prepare(
            NetSocket socket, SocketAddress resolved, String token, @Nullable ServerCheck check) {
        KeepAlive.enable(socket);
        if (!login.needsHandshake()) {
            return Future.succeededFuture(new Opened(socket, token, !token.isEmpty(), resolved));
        }
        return Handshake.run(netOwner.owner(), socket, options, token, check)
                .onSuccess(verified -> login.accepted())
                .map(new Opened(socket, token, false, resolved));
    }

    private Future<Opened> onFailed(String token, Throwable failure) {
        if (LoginFailure.refusalIn(failure) != null) {
            login.refused(token);
        } else if (!(failure instanceof ConnectException || failure instanceof LoginFailure)) {
            reloadCertificates();
        }
        return Future.failedFuture(failure);
    }

    /**
     * Returns whether the latest name stands for several hosts. One host, such as localhost, may
     * have both an IPv4 and an IPv6 address.
     */
    boolean isSharedName() {
        return latestLookup.size() > 2
                || (latestLookup.size() == 2
                        && isIpv6(latestLookup.get(0)) == isIpv6(latestLookup.get(1)));
    }

    private static boolean isIpv6(SocketAddress resolved) {
        return resolved.hostAddress().contains(":");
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
