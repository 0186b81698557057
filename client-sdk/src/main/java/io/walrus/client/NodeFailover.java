package io.walrus.client;

import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.net.SocketAddress;
import io.walrus.client.TcpTransport.Endpoint;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Moves a client's connections away from a node that cannot serve, if another of its addresses
 * leads to one that can. Used on the client's event loop, except for {@link #firstIndex}.
 *
 * <p>Replies do not reveal such a node: a long poll just waits, STATE is stale, and NO_LEADER may
 * concern one topic on every node. So while requests wait or are refused, this class sends HELLO on
 * a separate connection, and learns whether the node has a lease. A client with one address never
 * asks, and one whose whole cluster has lost its leases stays where it is.
 */
final class NodeFailover {

    private static final long CHECK_MILLIS = 1_000;

    /** An ordinary election interrupts the leases for less than this. */
    private static final long LEASE_EXPIRED_MILLIS_MAX = 2_000;

    /** A node that stalls for a few seconds keeps its clients. */
    private static final long SILENT_MILLIS_MAX = 5_000;

    private enum State {
        SERVING,
        UNABLE,
        UNKNOWN
    }

    private final TcpTransport.Shared shared;
    private final WalrusClientOptions options;

    /** The open connections that have another address to move to. */
    private final Set<TcpTransport> watched = new HashSet<>();

    private final Map<String, TcpTransport> probes = new HashMap<>();

    /** The answers of the current check, in which each node is asked once. */
    private final Map<String, Future<State>> states = new HashMap<>();

    private boolean isChecking;
    private boolean isSuspicious;
    private volatile int firstIndex;

    NodeFailover(TcpTransport.Shared shared, WalrusClientOptions options) {
        this.shared = shared;
        this.options = options;
    }

    /** Returns the index of the address at which a new connection should start. */
    int firstIndex() {
        return firstIndex;
    }

    void onConnected(TcpTransport connection, List<String> addresses, boolean isSharedName) {
        if (addresses.equals(options.getAddresses()) && (addresses.size() > 1 || isSharedName)) {
            watched.add(connection);
        }
    }

    void onLost(TcpTransport connection) {
        watched.remove(connection);
        if (watched.isEmpty()) {
            closeProbesExcept(Set.of());
        }
    }

    /** A leader that does not answer may have been named by a node with a stale view. */
    void onLate(TcpTransport connection) {
        if (!watched.contains(connection)) {
            suspect();
        }
    }

    void onReply(Reply reply) {
        if (reply instanceof Reply.Err err) {
            switch (err.code()) {
                case NO_LEADER, NO_SEGMENT, TIMED_OUT, UNKNOWN -> suspect();
                default -> {}
            }
        }
    }

    private void suspect() {
        isSuspicious = true;
        checkSoon();
    }

    void checkSoon() {
        if (!isChecking && !watched.isEmpty()) {
            isChecking = true;
            Contexts.after(shared.context(), CHECK_MILLIS, this::checkAll);
        }
    }

    private void checkAll() {
        var suspects = new HashMap<String, Endpoint>();
        for (TcpTransport connection : watched) {
            if (isSuspicious || connection.hasWaited(CHECK_MILLIS)) {
                suspects.put(connection.endpoint().key(), connection.endpoint());
            }
        }
        isSuspicious = false;
        Future.join(suspects.values().stream().map(this::check).toList())
                .onComplete(done -> endCheck());
    }

    private void endCheck() {
        boolean isBusy = isSuspicious || watched.stream().anyMatch(TcpTransport::isBusy);
        var kept = new HashSet<>(states.keySet());
        if (isBusy) {
            // A probe stays open from one long poll to the next, since a login can be expensive.
            watched.forEach(connection -> kept.add(connection.endpoint().key()));
        }
        closeProbesExcept(kept);
        states.clear();
        isChecking = false;
        if (isBusy || !probes.isEmpty()) {
            checkSoon();
        }
    }

    private Future<?> check(Endpoint suspect) {
        return stateOf(suspect)
                .compose(
                        state -> state == State.UNABLE ? leave(suspect) : Future.succeededFuture());
    }

    /** Asks all nodes at once. The first one that serves gets the connections. */
    private Future<Void> leave(Endpoint unable) {
        var attempts = new ArrayList<Future<?>>();
        List<SocketAddress> addresses = options.socketAddresses();
        for (int i = 0; i < addresses.size(); i++) {
            int index = i;
            attempts.add(
                    TcpConnector.resolve(addresses.get(index), options, shared.hosts())
                            .compose(all -> moveToAny(unable, index, all)));
        }
        return Future.join(attempts).mapEmpty();
    }

    private Future<Void> moveToAny(Endpoint unable, int index, List<SocketAddress> all) {
        var attempts = new ArrayList<Future<?>>();
        for (SocketAddress resolved : all) {
            var other = new Endpoint(index, resolved);
            attempts.add(
                    stateOf(other)
                            .expecting(State.SERVING::equals)
                            .onSuccess(serving -> move(unable, other)));
        }
        return Future.join(attempts).mapEmpty();
    }

    private void move(Endpoint from, Endpoint to) {
        List<TcpTransport> moving =
                watched.stream().filter(one -> one.endpoint().key().equals(from.key())).toList();
        if (moving.isEmpty()) {
            return;
        }
        // Whoever limits the rounds, such as the command line, reports its own failures.
        PullLoop.LOGGER.log(
                options.getConnectRoundsMax() == 0 ? Level.WARNING : Level.DEBUG,
                "The Walrus client moves to %s, because %s is cut off from its cluster or does not respond"
                        .formatted(to.key(), from.key()));
        firstIndex = to.index();
        shared.hosts().tryFirst(to.resolved());
        for (TcpTransport connection : moving) {
            watched.remove(connection);
            connection.moveTo(to);
        }
    }

    private Future<State> stateOf(Endpoint node) {
        return watched.isEmpty()
                ? Future.succeededFuture(State.UNKNOWN)
                : states.computeIfAbsent(node.key(), key -> ask(node));
    }

    private Future<State> ask(Endpoint node) {
        return probes.computeIfAbsent(
                        node.key(), key -> TcpTransport.probeOf(node, shared, options))
                .send(
                        new Command.Hello(),
                        Math.min(SILENT_MILLIS_MAX, options.getRequestTimeoutMillis()))
                .transform(answer -> Future.succeededFuture(stateIn(answer)));
    }

    private static State stateIn(AsyncResult<Reply> hello) {
        if (hello.cause() instanceof WalrusClientException failure
                && failure.kind() == Kind.TIMED_OUT) {
            return State.UNABLE;
        }
        if (!(Replies.jsonOrEmpty(hello.result()).getValue("lease_expired_millis")
                instanceof Number millis)) {
            return State.UNKNOWN;
        }
        if (millis.longValue() == 0) {
            return State.SERVING;
        }
        return millis.longValue() > LEASE_EXPIRED_MILLIS_MAX ? State.UNABLE : State.UNKNOWN;
    }

    private void closeProbesExcept(Set<String> kept) {
        for (String key : List.copyOf(probes.keySet())) {
            if (!kept.contains(key)) {
                Objects.requireNonNull(probes.remove(key)).closeNow();
            }
        }
    }
}
