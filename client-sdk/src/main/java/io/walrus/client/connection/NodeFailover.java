package io.walrus.client.connection;

import io.vertx.core.Future;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.common.ServerAddress;
import io.walrus.client.connection.ConnectionRouter.Role;
import io.walrus.client.connection.Reconnector.Endpoint;
import io.walrus.internal.ClientLog;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Moves a client's connections away from a node that is sick, silent or behind a bad link, if
 * another node does better. Used on the client's event loop, except for {@link #firstAddress}.
 *
 * <p>Replies do not reveal such a node: a long poll just waits, STATE is stale, and NO_LEADER may
 * concern one topic on every node. So while requests wait, are slow or are refused, a {@link
 * NodeProbe} checks their node. A client that knows no other node never asks, and one whose nodes
 * are all equally bad stays where it is.
 */
final class NodeFailover implements ClusterMembers.Checks {

    private static final long CHECK_MILLIS = 1_000;

    /** An unused probe stays open for this many checks, since a login can be expensive. */
    private static final int IDLE_CHECKS_MAX = 10;

    private static final class Node {
        final NodeProbe probe;
        final NodeRating rating;
        long neededAtCheck;
        long askedAtCheck = -1;

        /** Whether a configured or spare address leads to it, so that connections can move here. */
        boolean isCandidate;

        /** The node beside which this one's link was found to be bad, until it has recovered. */
        @Nullable NodeRating betterLink;

        boolean isMoveLogged;

        Node(NodeProbe probe) {
            this.probe = probe;
            this.rating = probe.rating;
        }

        boolean hasBadLink() {
            return betterLink != null;
        }
    }

    private final TcpTransport.Shared shared;
    private final WalrusClientOptions options;
    private final Map<TcpTransport, Role> connections = new HashMap<>();
    private final Map<String, Node> nodes = new LinkedHashMap<>();
    private final Set<TcpTransport> greeters = new HashSet<>();
    private long checks;
    private boolean hasChoice;
    private boolean isTimerSet;
    private boolean isSuspicious;
    private boolean isClosed;
    private volatile String firstAddress;

    NodeFailover(TcpTransport.Shared shared, WalrusClientOptions options) {
        this.shared = shared;
        this.options = options;
        this.firstAddress = options.getAddresses().get(0);
        this.hasChoice = options.getAddresses().size() > 1;
    }

    /** Returns the address at which a new connection should start. */
    String firstAddress() {
        return firstAddress;
    }

    @Override
    public Future<?> greet(String address) {
        if (isClosed) {
            return Future.failedFuture(Unsent.closed());
        }
        TcpTransport greeter = TcpTransport.probeOf(address, shared, options);
        greeters.add(greeter);
        return greeter.send(new Command.Hello())
                .expecting(Reply.Json.class::isInstance)
                .andThen(answer -> onGreeted(greeter, answer.succeeded()));
    }

    private void onGreeted(TcpTransport greeter, boolean isReached) {
        greeters.remove(greeter);
        greeter.closeNow();
        hasChoice |= isReached && shared.members().isCluster();
        checkSoon();
    }

    /**
     * Appends stay with a sick leader until it hands over, which their producers notice. A waiting
     * read would not notice it.
     */
    @Override
    public boolean isAvoided(String address, Role role) {
        for (Node node : nodes.values()) {
            boolean isBad =
                    node.hasBadLink() || (role == Role.READS && node.rating.isHandingOver());
            if (isBad && node.probe.endpoint.address().equals(address)) {
                node.neededAtCheck = checks;
                return true;
            }
        }
        return false;
    }

    void onConnected(TcpTransport connection, Role role, boolean isSharedName) {
        hasChoice |= isSharedName;
        if (role != Role.CONFIGURED && !isClosed) {
            connections.put(connection, role);
        }
        if (role.isDirect()) {
            closeIfAvoided(connection, role);
        } else if (connection.isAtSpare()) {
            firstAddress = connection.address();
        }
    }

    void onLost(TcpTransport connection) {
        connections.remove(connection);
    }

    void onReply(Reply reply) {
        if (reply instanceof Reply.Err err) {
            switch (err.code()) {
                case NO_LEADER, NO_SEGMENT, TIMED_OUT, UNKNOWN -> suspectAll();
                default -> {}
            }
        }
    }

    void suspectAll() {
        isSuspicious = true;
        checkSoon();
    }

    void checkSoon() {
        if (!isTimerSet && hasChoice && !isClosed) {
            isTimerSet = true;
            ContextTimers.after(shared.context(), CHECK_MILLIS, this::checkAll);
        }
    }

    private void checkAll() {
        isTimerSet = false;
        checks++;
        connections.keySet().forEach(this::checkNodeOf);
        isSuspicious = false;
        for (Node node : List.copyOf(nodes.values())) {
            if (checks - node.neededAtCheck > IDLE_CHECKS_MAX) {
                nodes.remove(node.probe.endpoint.key());
                node.probe.close();
            } else if (node.hasBadLink() || node.rating.isSuspect() || node.rating.wasSlow()) {
                ask(node, false);
            }
        }
        if (!nodes.isEmpty() || connections.keySet().stream().anyMatch(TcpTransport::isBusy)) {
            checkSoon();
        }
    }

    /** The long polls of a busy topic never wait for long, even at a node that is drained. */
    private void checkNodeOf(TcpTransport connection) {
        boolean wasSlow = connection.takeSlowReplies();
        if (isSuspicious
                || wasSlow
                || connection.isAtSpare()
                || connection.hasWaited(connection.hasPolled() ? 0 : CHECK_MILLIS)) {
            ask(need(connection.endpoint()), wasSlow && !connection.hasPolled());
        }
    }

    private Node need(Endpoint endpoint) {
        Node node =
                nodes.computeIfAbsent(
                        endpoint.key(),
                        key -> new Node(new NodeProbe(endpoint, shared, options, this::decide)));
        node.neededAtCheck = checks;
        return node;
    }

    private void ask(Node node, boolean isThorough) {
        if (node.askedAtCheck != checks) {
            node.askedAtCheck = checks;
            node.probe.check(isThorough);
        }
    }

    /** Acts on the latest ratings. */
    private void decide() {
        List<Node> others =
                nodes.values().stream()
                        .filter(node -> node.isCandidate && checks - node.askedAtCheck <= 1)
                        .toList();
        nodes.values().forEach(node -> rateLink(node, others));
        boolean needsCandidates = false;
        for (var open : connections.entrySet()) {
            TcpTransport connection = open.getKey();
            Node node = nodes.get(connection.endpoint().key());
            if (node == null) {
                continue;
            }
            needsCandidates |= node.rating.isSuspect() || connection.isAtSpare();
            if (open.getValue().isDirect()) {
                closeIfAvoided(connection, open.getValue());
            } else {
                moveIfBetter(connection, node, others);
            }
        }
        if (needsCandidates) {
            options.getAddresses().forEach(this::checkCandidates);
            shared.members().spares().forEach(this::checkCandidates);
        }
    }

    private static void rateLink(Node node, List<Node> others) {
        for (Node other : others) {
            if (node.rating.hasWorseLinkThan(other.rating)) {
                node.betterLink = other.rating;
            }
        }
        if (node.betterLink != null && node.rating.isAsGoodAs(node.betterLink)) {
            node.betterLink = null;
        }
    }

    private void checkCandidates(String address) {
        TcpConnector.resolve(ServerAddress.parse(address), options, shared.hosts())
                .onSuccess(all -> all.forEach(one -> checkCandidate(new Endpoint(address, one))));
    }

    private void checkCandidate(Endpoint endpoint) {
        if (!isClosed) {
            Node node = need(endpoint);
            node.isCandidate = true;
            ask(node, false);
        }
    }

    /** A connection to a leader has nowhere to move, so its senders choose another one. */
    private void closeIfAvoided(TcpTransport connection, Role role) {
        Node node = nodes.get(connection.endpoint().key());
        if (node != null && isAvoided(connection.address(), role)) {
            connection.moveTo(connection.endpoint(), graceMillis(node));
        }
    }

    private void moveIfBetter(TcpTransport connection, Node from, List<Node> others) {
        boolean hasGoodLink =
                others.stream()
                        .anyMatch(one -> !one.hasBadLink() && from.rating.isWorseThan(one.rating));
        for (Node other : others) {
            Endpoint to = other.probe.endpoint;
            if (from.rating.isWorseThan(other.rating) && (!other.hasBadLink() || !hasGoodLink)) {
                logMove(from, to);
                move(connection, to, graceMillis(from));
                return;
            }
            if (connection.isAtSpare()
                    && options.getAddresses().contains(to.address())
                    && other.rating.isAsGoodAs(from.rating)) {
                move(connection, to, Integer.MAX_VALUE);
                return;
            }
        }
    }

    /** The entries of an abandoned take are not redelivered until their hold expires. */
    private static long graceMillis(Node node) {
        return node.rating.isSilent() ? 0 : CHECK_MILLIS / 2;
    }

    private void move(TcpTransport connection, Endpoint to, long graceMillis) {
        firstAddress = to.address();
        shared.hosts().tryFirst(to.resolved());
        connection.moveTo(to, graceMillis);
    }

    private void logMove(Node from, Endpoint to) {
        if (from.isMoveLogged) {
            return;
        }
        from.isMoveLogged = true;
        String reason =
                from.rating.isSick()
                        ? "is sick or cut off from its cluster"
                        : "responds slowly or not at all";
        // Whoever limits the rounds, such as the command line, reports its own failures.
        ClientLog.LOGGER.log(
                options.getConnectRoundsMax() == 0 ? Level.WARNING : Level.DEBUG,
                "The Walrus client moves to %s, because %s %s"
                        .formatted(to.key(), from.probe.endpoint.key(), reason));
    }

    void close() {
        isClosed = true;
        connections.clear();
        nodes.values().forEach(node -> node.probe.close());
        nodes.clear();
        greeters.forEach(TcpTransport::closeNow);
    }
}
