package io.walrus.client.connection;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import io.walrus.client.ServerCheck;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.common.Contexts;
import io.walrus.client.common.LoginFailure;
import io.walrus.internal.KeepAlive;
import io.walrus.internal.NodeGreeting;
import java.net.ConnectException;
import java.net.SocketException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Opens the sockets of one {@link TcpTransport}, one at a time, on its context. */
final class TcpConnector {

    /**
     * A new connection.
     *
     * @param needsAuth whether the token has yet to be sent, ahead of the first requests
     */
    record Opened(NetSocket socket, String token, boolean needsAuth, SocketAddress resolved) {}

    private record Attempt(
            String token, @Nullable ServerCheck beforeLogin, @Nullable ServerCheck afterLogin) {}

    /**
     * Owns the NetClient, and keeps it from being garbage collected. If the verticle owned it,
     * undeploying would cut the connection before streams have sent their last commits.
     */
    private final Context netOwner;

    private final WalrusClientOptions options;
    private final RankedHosts hosts;
    private final ClientLogin login;
    private @Nullable NetClient net;
    private boolean isClosed;
    private List<SocketAddress> latestLookup = List.of();

    TcpConnector(
            Context context, WalrusClientOptions options, RankedHosts hosts, ClientLogin login) {
        this.netOwner = Contexts.detached(context);
        this.options = options;
        this.hosts = hosts;
        this.login = login;
    }

    /**
     * Connects to one of a name's addresses.
     *
     * @param identity must pass before the token is sent
     * @param check must pass after the login
     */
    Future<Opened> open(
            SocketAddress address, @Nullable ServerCheck identity, @Nullable ServerCheck check) {
        return resolve(address, options, hosts)
                .compose(
                        all ->
                                login.attempt(
                                        address.toString(), () -> logIn(all, identity, check)));
    }

    static Future<List<SocketAddress>> resolve(
            SocketAddress address, WalrusClientOptions options, RankedHosts hosts) {
        // A proxy resolves the name itself.
        boolean isProxied = options.getNetClientOptions().getProxyOptions() != null;
        return isProxied ? Future.succeededFuture(List.of(address)) : hosts.resolve(address);
    }

    private Future<Opened> logIn(
            List<SocketAddress> all, @Nullable ServerCheck identity, @Nullable ServerCheck check) {
        latestLookup = all;
        return login.token()
                .compose(token -> connectToBest(all, new Attempt(token, identity, check)));
    }

    /**
     * A change that has reached a sick node cannot be repeated elsewhere, so the nodes of a shared
     * name are asked first. If none of them serves, any will do.
     */
    private Future<Opened> connectToBest(List<SocketAddress> all, Attempt attempt) {
        if (!isSharedName() || attempt.beforeLogin() != null) {
            return connectToAny(all, attempt);
        }
        return connectToAny(
                        all,
                        new Attempt(
                                attempt.token(), TcpConnector::whySkipped, attempt.afterLogin()))
                .recover(
                        failure ->
                                failure instanceof SocketException
                                                || LoginFailure.refusalIn(failure) != null
                                        ? Future.failedFuture(failure)
                                        : connectToAny(all, attempt));
    }

    private static Optional<String> whySkipped(JsonObject hello) {
        return NodeGreeting.in(hello).shouldBeSkipped()
                ? Optional.of("the node is sick or has no lease")
                : Optional.empty();
    }

    private Future<Opened> connectToAny(List<SocketAddress> all, Attempt attempt) {
        return connect(all.get(0), attempt)
                .recover(failure -> connectToRest(all, attempt, failure));
    }

    /** A refused login is not repeated, because every node would count it as another guess. */
    private Future<Opened> connectToRest(
            List<SocketAddress> all, Attempt attempt, Throwable failure) {
        if (isClosed) {
            return Future.failedFuture(failure);
        }
        hosts.tryLast(all.get(0));
        if (all.size() == 1 || LoginFailure.refusalIn(failure) != null) {
            return Future.failedFuture(failure);
        }
        // An unreachable address must not hide, for example, another one's wrong certificate.
        return connectToAny(all.subList(1, all.size()), attempt)
                .recover(
                        later ->
                                Future.failedFuture(
                                        later instanceof SocketException ? failure : later));
    }

    private Future<Opened> connect(SocketAddress resolved, Attempt attempt) {
        if (isClosed) {
            return Future.failedFuture("the client is closed");
        }
        return net().connect(resolved)
                .compose(socket -> greet(socket, attempt.beforeLogin()))
                .compose(socket -> prepare(socket, resolved, attempt.token(), attempt.afterLogin()))
                .recover(failure -> onFailed(attempt.token(), failure));
    }

    private Future<NetSocket> greet(NetSocket socket, @Nullable ServerCheck check) {
        return check == null
                ? Future.succeededFuture(socket)
                : Handshake.greet(netOwner.owner(), socket, options, check).map(socket);
    }

    private Future<Opened> prepare(
            NetSocket socket, SocketAddress resolved, String token, @Nullable ServerCheck check) {
        KeepAlive.enable(socket);
        if (!login.needsHandshake()) {
            return Future.succeededFuture(new Opened(socket, token, !token.isEmpty(), resolved));
        }
        return Handshake.run(netOwner.owner(), socket, options, login.credentials(), token, check)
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
