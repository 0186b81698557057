package io.walrus.node.peer;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.NetClientOptions;
import io.walrus.client.Place;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.raft.transport.SelfClosed;
import io.walrus.protocol.Command;
import io.walrus.protocol.internal.Lane;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Connections to other nodes. Each event loop has its own, so that a reply comes back on the thread
 * of its caller without waking another one. Beyond a limit, the loops share those that exist, so a
 * peer never has more than 64. Any thread may call.
 */
final class PeerPool implements PeerTransport {

    private static final System.Logger LOG = System.getLogger(PeerPool.class.getName());

    static final int IN_FLIGHT_MAX = 20_000;
    private static final long PENDING_BYTES_MAX = 64L << 20;

    /** Replicas have connections of their own, and entries wait for no copy. */
    private static final int URGENT_LINES = 1_000;

    private static final int SLOW_LINES = 2_000;

    /** With this many connections for requests to a peer, only a lane that has none gets more. */
    private static final int OWN_LINES_MAX = 24;

    private final Vertx vertx;
    private final SelfClosed selfClosed;
    private final PeerOptions options;
    private final Map<Line, WalrusClient> clients = new ConcurrentHashMap<>();
    private final Map<Peer, RequestLines> requestLines = new HashMap<>();
    private final Map<Destination, Busy> busy = new ConcurrentHashMap<>();

    /** The peers whose address last led to another node, so that this is logged once. */
    private final Set<Peer> mismatched = ConcurrentHashMap.newKeySet();

    /**
     * Which connection it is.
     *
     * @param loop the event loop whose callers use it; empty: callers on other threads
     * @param index its number among those to that peer
     */
    private record Line(Peer peer, Optional<Thread> loop, int index) {}

    private record Destination(Peer peer, String topic, Lane lane) {}

    /** The number of calls in flight, all of them on one connection. */
    private record Busy(WalrusClient client, int calls) {}

    PeerPool(Vertx vertx, PeerOptions options) {
        this.vertx = vertx;
        this.selfClosed = new SelfClosed(vertx);
        this.options = options;
    }

    @Override
    public Connection forRequests(NodeMetadata node, String topic, Lane lane) {
        return client(Peer.of(node), topic, lane)::send;
    }

    @Override
    public Future<Boolean> waitAt(NodeMetadata node, Command.Wait wait) {
        WalrusClient client = client(Peer.of(node), wait.topic(), Lane.of(wait));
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
        int index =
                isUrgent
                        ? URGENT_LINES + replicaLineOf(topic)
                        : SLOW_LINES
                                + Math.floorMod(topic.hashCode(), options.connectionsPerLoop());
        return clients.computeIfAbsent(
                        new Line(Peer.of(node), Optional.empty(), index), this::connect)
                ::send;
    }

    @Override
    public int replicaLineOf(String topic) {
        return Math.floorMod(topic.hashCode(), options.replicaConnections());
    }

    private WalrusClient client(Peer peer, String topic, Lane lane) {
        int perLane = options.connectionsPerLoop();
        int index = lane.ordinal() * perLane + Math.floorMod(topic.hashCode(), perLane);
        var line = new Line(peer, currentLoop(), index);
        WalrusClient known = clients.get(line);
        return known != null ? known : assign(line);
    }

    private synchronized WalrusClient assign(Line line) {
        RequestLines ofPeer = requestLines.computeIfAbsent(line.peer(), none -> new RequestLines());
        return clients.computeIfAbsent(line, ofPeer::assign);
    }

    /** The connections for requests to one peer. The pool's lock guards them. */
    private final class RequestLines {
        private final Map<Integer, Deque<WalrusClient>> byIndex = new HashMap<>();
        private int count;

        /** Opens a connection, or returns the one with that index that was assigned longest ago. */
        WalrusClient assign(Line line) {
            Deque<WalrusClient> open =
                    byIndex.computeIfAbsent(line.index(), none -> new ArrayDeque<>());
            boolean opens = open.isEmpty() || count < OWN_LINES_MAX;
            WalrusClient client = opens ? connect(line) : open.remove();
            count += opens ? 1 : 0;
            open.add(client);
            return client;
        }
    }

    /**
     * For calls that must keep the order of their topic: they use the connection of those in
     * flight, and fail if that one is closing.
     */
    @Override
    public <T> Future<T> inOrder(
            NodeMetadata node, String topic, Lane lane, Function<Connection, Future<T>> call) {
        var there = new Destination(Peer.of(node), topic, lane);
        Busy taken =
                busy.compute(
                        there,
                        (name, before) ->
                                before == null
                                        ? new Busy(client(there.peer(), topic, lane), 1)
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
                        .setAddresses(List.of(line.peer().address()))
                        .setServerCheck(hello -> verify(line.peer(), hello))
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

    private Optional<String> verify(Peer peer, JsonObject hello) {
        Optional<String> mismatch = peer.mismatch(hello);
        if (mismatch.isEmpty()) {
            mismatched.remove(peer);
        } else if (mismatched.add(peer)) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "Closed the connection to {0}: {1}. If this persists, check DNS and --client-advertise",
                    peer.address(),
                    mismatch.get());
        }
        return mismatch;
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
        removeLines(peer -> true).forEach(WalrusClient::close);
    }

    @Override
    public void keepOnly(Set<Peer> peers) {
        mismatched.retainAll(peers);
        removeLines(peer -> !peers.contains(peer)).forEach(WalrusClient::close);
    }

    private synchronized Set<WalrusClient> removeLines(Predicate<Peer> isRemoved) {
        var removed = new HashSet<WalrusClient>();
        requestLines.keySet().removeIf(isRemoved);
        clients.forEach(
                (line, client) -> {
                    if (isRemoved.test(line.peer()) && clients.remove(line, client)) {
                        removed.add(client);
                    }
                });
        return removed;
    }

    @Override
    public Future<Void> close() {
        var closing = new ArrayList<Future<Void>>();
        Set.copyOf(clients.values()).forEach(client -> closing.add(client.close()));
        return Future.join(closing).mapEmpty();
    }
}
