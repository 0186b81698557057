package io.walrus.client.connection;

import io.vertx.core.Future;
import io.vertx.core.net.SocketAddress;
import io.walrus.client.ServerCheck;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.common.ServerAddress;
import io.walrus.internal.ClientLog;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.Reply;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds a node for a {@link TcpTransport}. It tries the configured addresses and then the {@link
 * ClusterMembers#spares} in rounds, with a growing pause. Used on the connection's context.
 */
final class Reconnector {

    interface Owner {
        boolean needsConnection();

        void onConnected(TcpConnector.Opened opened, Endpoint endpoint);

        void onLoginRefused(Reply.Err refusal);

        /** The failure is null unless this was the last round that the options allow. */
        void onRoundFailed(@Nullable Throwable finalFailure);
    }

    /** One IP address of a configured or advertised address. */
    record Endpoint(String address, SocketAddress resolved) {
        String key() {
            return RankedHosts.keyOf(resolved);
        }
    }

    private final TcpTransport.Shared shared;
    private final WalrusClientOptions options;
    private final @Nullable ServerCheck check;
    private final Owner owner;
    private final TcpConnector connector;
    private final ConnectFailures failures = new ConnectFailures();
    private String address;
    private int failedRounds;
    private boolean isConnecting;

    Reconnector(
            TcpTransport.Shared shared,
            WalrusClientOptions options,
            String firstAddress,
            @Nullable ServerCheck check,
            Owner owner) {
        this.shared = shared;
        this.options = options;
        this.address = firstAddress;
        this.check = check;
        this.owner = owner;
        this.connector =
                new TcpConnector(shared.context(), options, shared.hosts(), shared.login());
    }

    /** Starts a round, unless one is running. */
    void connectSoon() {
        if (isConnecting) {
            return;
        }
        isConnecting = true;
        if (failedRounds == 0) {
            connect(0);
        } else {
            ContextTimers.after(
                    shared.context(), shared.backoff().millis(failedRounds), () -> connect(0));
        }
    }

    private void connect(int tried) {
        if (!owner.needsConnection()) {
            isConnecting = false;
            failedRounds = 0;
            return;
        }
        if (!addresses().contains(address)) {
            address = addresses().get(0);
        }
        connector
                .open(ServerAddress.parse(address), shared.members().checkOf(address), check)
                .onComplete(this::onOpened, failure -> onFailed(failure, tried));
    }

    private void onOpened(TcpConnector.Opened opened) {
        isConnecting = false;
        owner.onConnected(opened, new Endpoint(address, opened.resolved()));
    }

    private void onFailed(Throwable failure, int tried) {
        options.getMetrics().connectionFailed();
        failures.refused(ServerAddress.parse(address).toString(), failure);
        address = after(address);
        Reply.Err refusal = shared.login().replyAfter(failure);
        if (refusal == null && tried + 1 < addresses().size()) {
            connect(tried + 1);
            return;
        }
        failedRounds++;
        isConnecting = false;
        if (refusal != null) {
            owner.onLoginRefused(refusal);
        } else if (options.getConnectRoundsMax() > 0
                && failedRounds >= options.getConnectRoundsMax()) {
            failedRounds = 0;
            owner.onRoundFailed(failure);
        } else {
            owner.onRoundFailed(null);
        }
    }

    void onReplies(TcpSession from) {
        if (shared.isOutageLogged().get()) {
            shared.isOutageLogged().set(false);
            ClientLog.LOGGER.log(
                    Level.INFO, "The Walrus client has connected to " + from.address());
        }
        failedRounds = 0;
    }

    /** The random pause keeps a user's connections from logging in all at once. */
    void onLoginEnded() {
        failedRounds = 1;
    }

    void onLost(TcpSession from, String why) {
        failures.lost(from.address(), why);
    }

    /** Notes that a server has never replied, and returns whether all addresses have now failed. */
    boolean onHungUp(Endpoint endpoint) {
        // With TLS 1.3, this is how a server refuses the client's certificate.
        connector.reloadCertificates();
        // A balancer or a forwarded port may lead to a server that is gone.
        skip(endpoint);
        return ++failedRounds >= addresses().size();
    }

    void skip(Endpoint endpoint) {
        shared.hosts().tryLast(endpoint.resolved());
        address = after(endpoint.address());
    }

    void continueAt(Endpoint endpoint) {
        address = endpoint.address();
    }

    /** Returns the address that is in use, or is tried next. */
    String address() {
        return address;
    }

    boolean isSharedName() {
        return connector.isSharedName();
    }

    /**
     * Streams, tables and transactions retry for a minute or more before they fail. Whoever limits
     * the rounds, such as the command line, gets the failures promptly and reports them.
     */
    void logOutage() {
        if (options.getConnectRoundsMax() == 0 && !shared.isOutageLogged().getAndSet(true)) {
            ClientLog.LOGGER.log(
                    Level.WARNING,
                    "The Walrus client keeps retrying, but " + cannotConnect(null).getMessage());
        }
    }

    WalrusClientException cannotConnect(@Nullable Throwable cause) {
        String message =
                "cannot connect to " + String.join(", ", options.getAddresses()) + ": " + failures;
        return WalrusClientException.notSent(Kind.CANNOT_CONNECT, message, cause);
    }

    Future<Void> close() {
        return connector.close();
    }

    private String after(String previous) {
        List<String> all = addresses();
        return all.get((all.indexOf(previous) + 1) % all.size());
    }

    private List<String> addresses() {
        List<String> spares = options.isStraightToLeaders() ? shared.members().spares() : List.of();
        return Stream.concat(options.getAddresses().stream(), spares.stream()).distinct().toList();
    }
}
