package io.walrus.node.peer;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.NetClientOptions;
import io.walrus.client.Place;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.raft.transport.SelfClosed;
import io.walrus.protocol.Command;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Connections to other nodes. Each event loop has its own, so that a reply comes back on the thread
 * of its caller without waking another one. Any thread may call.
 */
final class PeerPool implements PeerTransport {

    static final int IN_FLIGHT_MAX = 20_000;
    private static final long PENDING_BYTES_MAX = 64L << 20;

    /** Replicas have connections of their own, and entries wait for no copy. */
    private static final int URGENT_LINES = 1_000;

    private static final int SLOW_LINES = 2_000;

    private final Vertx vertx;
    private final SelfClosed selfClosed;
    private final PeerOptions options;
    private final Map<Line, WalrusClient> clients = new ConcurrentHashMap<>();
    private final Map<Destination, Busy> busy = new ConcurrentHashMap<>();

    /**
     * Which connection it is.
     *
     * @param loop the event loop whose callers use it; empty: callers on other threads
     * @param index its number among those to that address
     */
    private record Line(String address, Optional<Thread> loop, int index) {}

    private record Destination(String address, String topic) {}

    /** The number of calls in flight, all of them on one connection. */
    private record Busy(WalrusClient client, int calls) {}

    PeerPool(Vertx vertx, PeerOptions options) {
        this.vertx = vertx;
        this.selfClosed = new SelfClosed(vertx);
        this.options = options;
    }

    static String addressOf(NodeMetadata node) {
        return node.clientHost() + ":" + node.clientPort();
    }

    @Override
    public Connection forRequests(NodeMetadata node, String topic) {
        return client(addressOf(node), topic)::send;
    }

    @Override
    public Future<Boolean> waitAt(NodeMetadata node, Command.Wait wait) {
        WalrusClient client = client(addressOf(node), wait.topic());
        return wait.isAtSharedCursor()
                ? client.waitForShared(wait.topic(), wait.timeoutMillis())
                : client.waitFor(
                        wait.topic(),
                        new Place(wait.segment(), wait.offset()),
                        wait.timeoutMillis());
    }

    /** For replicas; whoever calls, the order of the calls is kept. */
    @Override
    public Connection forReplicas(NodeMetadata node, String topic, boolean isUrgent) {
        int line = Math.floorMod(topic.hashCode(), options.connectionsPerLoop());
        int index = isUrgent ? URGENT_LINES + line : SLOW_LINES + line;
        return clients.computeIfAbsent(
                        new Line(addressOf(node), Optional.empty(), index), this::connect)
                ::send;
    }

    private WalrusClient client(String address, String topic) {
        int index = Math.floorMod(topic.hashCode(), options.connectionsPerLoop());
        return clients.computeIfAbsent(new Line(address, currentLoop(), index), this::connect);
    }

    /**
     * For calls that must keep the order of their topic: they use the connection of those in
     * flight, and fail if that one is closing.
     */
    @Override
    public <T> Future<T> inOrder(
            NodeMetadata node, String topic, Function<Connection, Future<T>> call) {
        var there = new Destination(addressOf(node), topic);
        Busy taken =
                busy.compute(
                        there,
                        (name, before) ->
                                before == null
                                        ? new Busy(client(there.address(), topic), 1)
                                        : new Busy(before.client(), before.calls() + 1));
        return call.apply(taken.client()::send).onComplete(ended -> ended(there));
    }

    private void ended(Destination there) {
        busy.computeIfPresent(
                there,
                (name, now) -> now.calls() == 1 ? null : new Busy(now.client(), now.calls() - 1));
    }

    private static Optional<Thread> currentLoop() {
        return Context.isOnEventLoopThread()
                ? Optional.of(Thread.currentThread())
                : Optional.empty();
    }

    private WalrusClient connect(Line line) {
        return selfClosed.open(() -> newClient(line));
    }

    private WalrusClient newClient(Line line) {
        return WalrusClient.create(
                vertx,
                new WalrusClientOptions()
                        .setAddresses(List.of(line.address()))
                        .setNetClientOptions(netOptions())
                        .setToken(options.token())
                        .setConnectRoundsMax(1)
                        .setStoredOnce(false)
                        .setConnectTimeoutMillis(options.connectTimeoutMillis())
                        .setRequestTimeoutMillis(options.requestTimeoutMillis())
                        .setInFlightMax(IN_FLIGHT_MAX)
                        .setPendingMax(IN_FLIGHT_MAX)
                        .setPendingBytesMax(PENDING_BYTES_MAX)
                        .setFrameBytesMax(PeerOptions.frameBytesMax(options.frameBytesMax())));
    }

    private NetClientOptions netOptions() {
        ClientSSLOptions tls = options.tls().get();
        return tls == null
                ? new NetClientOptions()
                : new NetClientOptions()
                        .setSsl(true)
                        .setKeyCertOptions(tls.getKeyCertOptions())
                        .setTrustOptions(tls.getTrustOptions())
                        .setHostnameVerificationAlgorithm(tls.getHostnameVerificationAlgorithm());
    }

    @Override
    public void reconnect() {
        var old = List.copyOf(clients.values());
        clients.clear();
        old.forEach(WalrusClient::close);
    }

    @Override
    public void keepOnly(Set<String> addresses) {
        clients.forEach(
                (line, client) -> {
                    if (!addresses.contains(line.address()) && clients.remove(line, client)) {
                        client.close();
                    }
                });
    }

    @Override
    public Future<Void> close() {
        var closing = new ArrayList<Future<Void>>();
        clients.values().forEach(client -> closing.add(client.close()));
        return Future.join(closing).mapEmpty();
    }
}
