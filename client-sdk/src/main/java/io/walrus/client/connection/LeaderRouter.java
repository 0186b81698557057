package io.walrus.client.connection;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.walrus.client.WalrusClientException;
import io.walrus.client.common.ReplyContents;
import io.walrus.client.connection.ConnectionRouter.Role;
import io.walrus.client.connection.RequestOrder.Category;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import io.walrus.protocol.internal.Order;
import io.walrus.protocol.internal.Routing;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Sends reads, takes and acknowledgements to the leader of their partition, so that no node has to
 * relay them. Everything else uses the client's home connection, as does a request whose leader is
 * unknown or cannot be used. Used on the client's event loop.
 *
 * <p>These requests do not share the {@link LeaderConnections} of appends, because a node never
 * overlaps the reads and appends of one connection. A request counts as pending on the home
 * connection wherever it goes, which limits the queue.
 */
final class LeaderRouter {

    /** A client without streams asks for the members once it has read this much. */
    private static final int DISCOVERY_BYTES = 64 << 10;

    private static final long DISCOVERY_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long REDISCOVERY_NANOS = TimeUnit.MINUTES.toNanos(5);
    private static final long BLOCKED_MILLIS = 100;

    private final Context context;
    private final ConnectionRouter home;
    private final TcpTransport main;
    private final ClusterMembers members;
    private final PartitionLeaders leaders;
    private final Map<String, ConnectionRouter> connections = new HashMap<>();
    private final RequestOrder<ConnectionRouter> order = new RequestOrder<>();

    /** The first of these waits for a request on another connection. */
    private final Deque<PendingRequest> blocked = new ArrayDeque<>();

    private final Set<ConnectionRouter> nudged = new HashSet<>();
    private long readBytes;
    private long discoveredNanos = System.nanoTime() - DISCOVERY_PAUSE_NANOS;

    /** Readers and workers start by asking for the id of their topic. */
    private boolean hasStreams;

    private boolean isDiscovering;
    private boolean isTimerSet;
    private boolean isClosed;
    private int longPolls;

    LeaderRouter(Context context, ConnectionRouter home, ClusterMembers members) {
        this.context = context;
        this.home = home;
        this.main = home.main();
        this.members = members;
        this.leaders = new PartitionLeaders(home::lookUp, System::nanoTime);
        members.whenRemoved(this::disconnect);
        members.whenLeaderFound(leaders::learn);
    }

    /** Returns the connection that serves a partition now; one node's partitions share it. */
    ConnectionRouter connectionFor(Partition partition) {
        int node =
                members.isCluster() && members.mayReachAny() && !isClosed
                        ? leaders.of(partition)
                        : PartitionLeaders.UNKNOWN;
        if (node == PartitionLeaders.UNKNOWN) {
            return home;
        }
        if (!members.knows(node)) {
            discoverAfter(DISCOVERY_PAUSE_NANOS);
            return home;
        }
        String address = members.addressOf(node, Role.READS);
        return address == null || home.isOnlyAt(address)
                ? home
                : connections.computeIfAbsent(address, first -> home.toMember(address, Role.READS));
    }

    private ConnectionRouter connectionFor(Command command) {
        return goesToLeaderApart(command) ? connectionFor(RequestOrder.partitionOf(command)) : home;
    }

    /** A long poll in one partition goes there too, once it needs no order among other calls. */
    private static boolean goesToLeaderApart(Command command) {
        Order order = Routing.of(command.verb()).order();
        return order == Order.WAIT || order == Order.TAKE || Category.of(command).goesToLeader();
    }

    /** Sends a request in the order of the calls. */
    void send(PendingRequest request) {
        if (request.command instanceof Command.Auth) {
            // Other connections would lack a login that the application sends itself.
            members.useOnlyForAppends();
        }
        if (!blocked.isEmpty() || !tryStart(request)) {
            blocked.add(request);
            watchBlocked();
        }
    }

    /** Sends the blocked requests whose predecessors have been answered. */
    void sendUnblocked() {
        while (!blocked.isEmpty() && tryStart(blocked.element())) {
            blocked.remove();
        }
    }

    private boolean tryStart(PendingRequest request) {
        ConnectionRouter connection =
                Category.of(request.command).goesToLeader() ? connectionFor(request.command) : home;
        boolean mayStart = order.mayStart(request.command, connection);
        if (mayStart) {
            start(request, connection);
        }
        return mayStart;
    }

    private void start(PendingRequest request, ConnectionRouter connection) {
        var ticket = order.start(request.command, connection);
        request.whenAnswered = () -> onAnswered(request.command, ticket);
        long millis = main.millisLeft(request);
        if (millis < 0 || request.isTooLateToTake(millis)) {
            home.answerWith(request, Future.failedFuture(main.notSentInTime()));
        } else if (connection.equals(home)) {
            home.sendHere(request);
        } else {
            main.whenAnsweredElsewhere(
                    connection.main().send(request.command, millis),
                    answer -> onLeaderAnswer(request, connection, answer));
        }
    }

    private void onLeaderAnswer(
            PendingRequest request, ConnectionRouter leader, AsyncResult<Reply> answer) {
        if (fallsBack(request.command, leader, answer) && main.millisLeft(request) > 0) {
            request.whenAnswered.run();
            start(request, home);
        } else {
            main.delivery().complete(request, answer);
        }
    }

    private void onAnswered(Command command, RequestOrder<ConnectionRouter>.Ticket ticket) {
        ticket.release();
        if (changesMetadata(command)) {
            leaders.onChanged(command);
        }
        if (!blocked.isEmpty()) {
            main.askForATurn();
        }
    }

    private static boolean changesMetadata(Command command) {
        return Routing.of(command.verb()).order() == Order.METADATA;
    }

    /** Runs an exchange that has no order among the other requests. */
    Future<Reply> sendApart(
            Command command, long timeoutMillis, ConnectionRouter.Exchange exchange) {
        int polls = command.waitMillis() > 0 ? 1 : 0;
        if (longPolls + polls > ConnectionPool.CONNECTIONS_MAX) {
            return Future.failedFuture(ConnectionPool.exhausted());
        }
        if (polls > 0 && hasStreams) {
            discover();
        }
        ConnectionRouter connection = connectionFor(command);
        long calledNanos = main.nowNanos();
        Future<Reply> reply = exchange.with(connection, timeoutMillis);
        longPolls += polls;
        return reply.transform(
                        answer -> {
                            long patienceMillis =
                                    timeoutMillis
                                            - TimeUnit.NANOSECONDS.toMillis(
                                                    main.nowNanos() - calledNanos);
                            boolean hasTime =
                                    patienceMillis + command.waitMillis() > timeoutMillis / 10;
                            return fallsBack(command, connection, answer) && hasTime
                                    ? exchange.with(home, patienceMillis)
                                    : reply;
                        })
                .andThen(answer -> longPolls -= polls);
    }

    /**
     * Notes a leader's failure, and returns whether to repeat the request on the home connection,
     * where the caller would not have seen it. A group redelivers what a lost take has taken.
     */
    private boolean fallsBack(Command command, ConnectionRouter leader, AsyncResult<Reply> answer) {
        if (leader.equals(home) || isClosed) {
            return false;
        }
        if (answer.cause() instanceof WalrusClientException failure) {
            members.onUnreachable(leader.main().address());
            return !failure.mayHaveHappened() || failure.mayRetry() || command.waitMillis() > 0;
        }
        if (answer.result() instanceof Reply.Err err && err.code() == ErrorCode.NO_LEADER) {
            // A later request at the same shared cursor may have succeeded.
            return Category.of(command) != Category.SHARED_CURSOR
                    && !connectionFor(command).equals(leader);
        }
        boolean isTurnedAway =
                answer.result() instanceof Reply.Err err
                        && (err.code() == ErrorCode.STOPPING
                                || err.code() == ErrorCode.BUSY
                                || err.code() == ErrorCode.UNAUTHORIZED);
        if (isTurnedAway) {
            members.onUnreachable(leader.main().address());
        }
        return isTurnedAway;
    }

    private void watchBlocked() {
        if (!isTimerSet && !blocked.isEmpty()) {
            isTimerSet = true;
            PendingRequest first = blocked.element();
            ContextTimers.after(context, BLOCKED_MILLIS, () -> checkBlocked(first));
        }
    }

    /** As on one connection, requests may pass those that wait for a quota or a download. */
    private void checkBlocked(PendingRequest formerFirst) {
        isTimerSet = false;
        if (home.isThrottled()
                || connections.values().stream().anyMatch(ConnectionRouter::isThrottled)) {
            blocked.removeIf(home::sendIfUrgent);
            main.askForATurn();
        }
        if (formerFirst.equals(blocked.peek())) {
            nudge(home);
            connections.values().forEach(this::nudge);
        }
        watchBlocked();
    }

    /** Any later request makes {@link ColdReads} give way, and its reply shows that they have. */
    private void nudge(ConnectionRouter connection) {
        var reads = order.readsOn(connection);
        if (!reads.isEmpty() && nudged.add(connection)) {
            main.whenAnsweredElsewhere(
                    connection.main().send(new Command.Hello()),
                    answer -> {
                        nudged.remove(connection);
                        if (answer.succeeded()) {
                            reads.forEach(ticket -> ticket.giveWay());
                            sendUnblocked();
                        }
                    });
        }
    }

    /** Notes a reply on the home connection. */
    void onReply(Command command, Reply reply) {
        if (!hasStreams && (command.verb() == Verb.STATE || command.verb() == Verb.GROUP)) {
            hasStreams = ReplyContents.number(ReplyContents.jsonOrEmpty(reply), "topic_id") > 0;
        } else if (Category.of(command).goesToLeader()) {
            readBytes += ReplyContents.bytesOf(ReplyContents.entriesOf(command.unpinned(), reply));
            if (readBytes >= DISCOVERY_BYTES) {
                readBytes = 0;
                discover();
            }
        }
    }

    /** The configured address may lead to another cluster from now on. */
    void onHomeLost() {
        if (members.isCluster()) {
            members.markStale();
            leaders.clear();
            home.endLookups();
        }
    }

    private void discover() {
        discoverAfter(members.isStale() ? DISCOVERY_PAUSE_NANOS : REDISCOVERY_NANOS);
    }

    private void discoverAfter(long pauseNanos) {
        if (!isDiscovering && System.nanoTime() - discoveredNanos >= pauseNanos) {
            isDiscovering = true;
            home.lookUp(new Command.Metrics()).onComplete(this::onDiscovered);
        }
    }

    private void onDiscovered(AsyncResult<Reply> metrics) {
        isDiscovering = false;
        discoveredNanos = System.nanoTime();
        if (metrics.succeeded()) {
            members.learn(metrics.result());
        }
        if (!members.isCluster()) {
            home.endLookups();
        }
    }

    private void disconnect(String address) {
        ConnectionRouter former = connections.remove(address);
        if (former != null) {
            former.close();
        }
    }

    /** Closes the connections to leaders, and hands over the requests that were never sent. */
    void close(Deque<PendingRequest> unanswered) {
        isClosed = true;
        unanswered.addAll(blocked);
        blocked.clear();
        connections.values().forEach(ConnectionRouter::closeNow);
        connections.clear();
    }
}
