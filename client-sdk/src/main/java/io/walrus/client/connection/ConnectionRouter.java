package io.walrus.client.connection;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import io.walrus.client.ClientMetrics;
import io.walrus.client.CommandTransport;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.common.Contexts;
import io.walrus.client.common.NodeConnection;
import io.walrus.client.common.RequestMeter;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import io.walrus.protocol.internal.Routing;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the connection for each request. Replies come in order, so long polls and {@link
 * ColdReads} leave the main connection, and urgent requests bypass it while it is throttled. A
 * quota or a download can delay those other connections too, so each has a router of its own.
 *
 * <p>Any thread may send and close. Everything else happens on the connection's context.
 */
final class ConnectionRouter
        implements CommandTransport, NodeConnection, TcpTransport.Owner, ColdReads.Owner {

    /** Which nodes a connection may use. */
    enum Role {
        /** Any node that serves, preferably at a configured address. */
        ANY,
        /** Only the configured addresses, whatever the state of their nodes. */
        CONFIGURED,
        /** One node, for the appends to the partitions that it leads. */
        APPENDS,
        /** One node, for the reads and takes from the partitions that it leads. */
        READS;

        boolean isDirect() {
            return this == APPENDS || this == READS;
        }
    }

    /** Sends requests that have no order among the others. */
    interface Exchange {
        /** The patience is what is left of the timeout, apart from the wait of a long poll. */
        Future<Reply> with(ConnectionRouter node, long patienceMillis);
    }

    /** What all routers of a client have in common. */
    record Client(NodeFailover failover, RequestMeter meter, Consumer<ConnectionRouter> onOpened) {
        Client unmetered() {
            return new Client(failover, RequestMeter.NONE, onOpened);
        }
    }

    private static final Set<Verb> URGENT =
            Stream.of(Verb.values())
                    .filter(verb -> Routing.of(verb).order().isUrgent())
                    .collect(Collectors.toUnmodifiableSet());

    private static final String LOOKUPS = "lookups";

    private final TcpTransport.Shared shared;
    private final Client client;
    private final NodeFailover failover;
    private final WalrusClientOptions options;
    private final Role role;
    private final Set<Verb> urgent;
    private final TcpTransport main;
    private final ThrottleProbe probe;
    private final ColdReads coldReads;
    private final ConnectionPool longPolls;

    /** For cold reads and urgent requests. They stay open until the pending requests have ended. */
    private final ConnectionPool siblings;

    private LongConsumer whenThrottled = nanos -> {};
    private Runnable whenEnding = () -> {};
    private boolean hasMoved;

    /** Only a client's home connection has one, and only if its options allow that. */
    private @Nullable LeaderRouter leaders;

    /** Carries the requests about one node while the main connection is at a spare address. */
    private @Nullable ConnectionRouter configured;

    /** Creates a client's home connection, which stops the other clock together with its own. */
    static ConnectionRouter home(
            TcpTransport.Shared shared,
            Client client,
            WalrusClientOptions options,
            TimeoutClock appendClock) {
        // If appends keep their order with other requests, only EXTEND may overtake them.
        Set<Verb> urgent = options.isStoredOnce() ? URGENT : Set.of(Verb.EXTEND);
        NodeFailover failover = client.failover();
        var home =
                new ConnectionRouter(
                        shared, client, options, failover.firstAddress(), Role.ANY, urgent);
        home.whenThrottled = appendClock::stopFor;
        home.whenEnding = failover::close;
        if (options.isStoredOnce() && options.isStraightToLeaders()) {
            shared.members().setChecks(failover);
            home.leaders = new LeaderRouter(shared.context(), home, shared.members());
        }
        return home;
    }

    private ConnectionRouter(
            TcpTransport.Shared shared,
            Client client,
            WalrusClientOptions options,
            String firstAddress,
            Role role,
            Set<Verb> urgent) {
        Context context = shared.context();
        this.shared = shared;
        this.client = client;
        this.failover = client.failover();
        this.options = options;
        this.role = role;
        this.urgent = urgent;
        this.main = new TcpTransport(shared, options, firstAddress, this);
        this.probe =
                new ThrottleProbe(context, this::connectProbe, main::isBusy, this::onThrottled);
        this.coldReads = new ColdReads(this, main.delivery());
        this.siblings = new ConnectionPool(context, this::connectSibling);
        this.longPolls = new ConnectionPool(context, this::connectLongPoll);
        client.onOpened().accept(this);
    }

    /** Returns a connection for the appends to a leader, which may be this one. */
    ConnectionRouter toLeader(String address) {
        return !options.isStraightToLeaders() || isOnlyAt(address)
                ? this
                : toMember(address, Role.APPENDS);
    }

    boolean isOnlyAt(String address) {
        return options.getAddresses().equals(List.of(address)) && main.address().equals(address);
    }

    ConnectionRouter toMember(String address, Role use) {
        ConnectionRouter member = confinedTo(oneRound().setAddresses(List.of(address)), use);
        // Calls may be waiting here for the reads that a quota delays there.
        member.whenThrottled = use == Role.READS ? this::onThrottled : whenThrottled;
        return member;
    }

    private ConnectionRouter confinedTo(WalrusClientOptions own, Role use) {
        own.setStraightToLeaders(false);
        return new ConnectionRouter(
                shared.withOwnOutages(), client, own, own.getAddresses().get(0), use, urgent);
    }

    TcpTransport main() {
        return main;
    }

    ClusterMembers members() {
        return shared.members();
    }

    @Override
    public Future<Reply> send(Command command) {
        return send(command, options.getRequestTimeoutMillis());
    }

    /** Sends a call that has already used a part of its timeout. */
    Future<Reply> send(Command command, long patienceMillis) {
        return patienceMillis > 0
                ? client.meter().measure(command, false, main.call(command, patienceMillis))
                : Future.failedFuture(main.notSentInTime());
    }

    @Override
    public Future<Reply> sendTry(Command command) {
        Future<Reply> reply =
                hasMoved
                        ? Future.failedFuture(Unsent.moved())
                        : main.send(command, (options.getRequestTimeoutMillis() + 1) / 2);
        return client.meter()
                .measure(
                        command,
                        false,
                        reply.isComplete() ? Contexts.queued(shared.context(), reply) : reply);
    }

    /** Sends a command on the main connection, and reports it as a long poll. */
    Future<Reply> poll(Command command, long patienceMillis) {
        return client.meter().measure(command, true, main.send(command, patienceMillis));
    }

    /** Uses one connection for all callers, since a failover can bring thousands of them. */
    @Override
    public Future<Reply> resend(Command command) {
        return apart(
                command, (node, millis) -> node.longPolls.sendShared("resent", command, millis));
    }

    @Override
    public Future<Reply> sendApart(Command.Wait command) {
        return longPoll(command);
    }

    @Override
    public Future<Reply> sendApart(GroupCommand.Take command) {
        return longPoll(command);
    }

    @Override
    public Future<Reply> sendApart(PinnedCommand command) {
        return longPoll(command);
    }

    @Override
    public Future<Reply> sendApart(Command.Wait wait, Command.Read read) {
        return longPoll(wait, (node, millis) -> node.pollAndRead(wait, read, millis));
    }

    @Override
    public Future<Reply> sendApart(PinnedCommand wait, PinnedCommand read) {
        return longPoll(wait, (node, millis) -> node.pollAndRead(wait, read, millis));
    }

    private Future<Reply> longPoll(Command wait) {
        return longPoll(wait, (node, millis) -> node.poll(wait, millis));
    }

    private Future<Reply> longPoll(Command wait, Exchange requests) {
        return apart(
                wait,
                (node, millis) -> node.longPolls.exchange(lent -> requests.with(lent, millis)));
    }

    private Future<Reply> apart(Command command, Exchange exchange) {
        long timeoutMillis = options.getRequestTimeoutMillis();
        LeaderRouter router = leaders;
        if (router == null || ended().isComplete()) {
            return exchange.with(this, timeoutMillis);
        }
        Context context = shared.context();
        Promise<Reply> reply = Promise.promise();
        Runnable send = () -> router.sendApart(command, timeoutMillis, exchange).onComplete(reply);
        Contexts.run(context, () -> Contexts.dispatch(context, send));
        return Contexts.on(Contexts.currentOr(context), reply.future());
    }

    /** Asks a question of the client's own, which neither delays nor waits for other requests. */
    Future<Reply> lookUp(Command question) {
        return siblings.sendShared(LOOKUPS, question, options.getRequestTimeoutMillis());
    }

    void endLookups() {
        siblings.closeShared(LOOKUPS);
    }

    /**
     * One round trip: the server starts the READ when the WAIT is over. An older server answers it
     * at once, which costs the reader another round.
     */
    private Future<Reply> pollAndRead(Command wait, Command read, long patienceMillis) {
        Future<Reply> waited = poll(wait, patienceMillis);
        Future<Reply> found = poll(read, patienceMillis);
        return Future.join(waited, found)
                .transform(
                        both ->
                                waited.failed() || waited.result() instanceof Reply.Err
                                        ? waited
                                        : found);
    }

    @Override
    public int joinedBytesMax(boolean isSeparable) {
        return main.joinedBytesMax(isSeparable);
    }

    @Override
    public boolean checkThrottled() {
        main.reportLate();
        return probe.isThrottled();
    }

    private void onThrottled(long stopNanos) {
        whenThrottled.accept(stopNanos);
        main.pauseTimeouts(stopNanos);
    }

    @Override
    public boolean tryBypass(PendingRequest request) {
        if (request.isCall && isAboutOneNode(request.command.verb()) && main.isAtSpare()) {
            if (configured == null) {
                configured = confinedTo(new WalrusClientOptions(options), Role.CONFIGURED);
            }
            answerWith(request, configured.main.send(request.command));
            return true;
        }
        return probe.isThrottled() && sendIfUrgent(request);
    }

    private static boolean isAboutOneNode(Verb verb) {
        return Routing.of(verb).scope() == Routing.Scope.NODE;
    }

    /**
     * Each group of verbs has a connection, so a transaction's appends delay no acknowledgement.
     */
    boolean sendIfUrgent(PendingRequest request) {
        Verb verb = request.command.verb();
        if (!urgent.contains(verb)) {
            return false;
        }
        answerWith(
                request,
                siblings.sendShared(verb.group(), request.command, request.patienceMillis));
        return true;
    }

    void answerWith(PendingRequest request, Future<Reply> reply) {
        main.whenAnsweredElsewhere(reply, answer -> main.delivery().complete(request, answer));
    }

    @Override
    public void repeat(PendingRequest request, Handler<AsyncResult<Reply>> whenAnswered) {
        long millis = main.millisLeft(request);
        main.whenAnsweredElsewhere(
                millis > 0
                        ? siblings.exchange(sibling -> sibling.main.send(request.command, millis))
                        : Future.failedFuture(main.notSentInTime()),
                whenAnswered);
    }

    @Override
    public void requeue(PendingRequest request) {
        main.requeue(request);
    }

    @Override
    public boolean holdBack(PendingRequest request) {
        if (leaders == null || !request.isCall) {
            return coldReads.holdBack(request);
        }
        leaders.send(request);
        return true;
    }

    /** Sends a call for which {@link LeaderRouter} has chosen this connection. */
    void sendHere(PendingRequest request) {
        if (!tryBypass(request) && !coldReads.holdBack(request)) {
            main.enqueue(request);
        }
    }

    @Override
    public void onTurn() {
        if (leaders != null) {
            leaders.sendUnblocked();
        }
    }

    @Override
    public boolean isHoldingBack() {
        return coldReads.isHoldingBack();
    }

    @Override
    public boolean takesReply(
            PendingRequest request,
            Reply reply,
            Deque<PendingRequest> inFlight,
            Deque<PendingRequest> waiting) {
        failover.onReply(reply);
        if (leaders != null && request.isCall) {
            leaders.onReply(request.command, reply);
        }
        return coldReads.takesReply(request, reply, inFlight, waiting);
    }

    @Override
    public boolean isThrottled() {
        return probe.isThrottled();
    }

    @Override
    public void onLate() {
        probe.start();
        if (role.isDirect()) {
            // A node with a stale view may have named this leader.
            failover.suspectAll();
        }
    }

    @Override
    public void onConnected(boolean isSharedName) {
        failover.onConnected(main, role, isSharedName);
    }

    @Override
    public void onBusy() {
        failover.checkSoon();
    }

    @Override
    public void onHello(JsonObject hello) {
        probe.onHello(hello);
    }

    @Override
    public void onProgress() {
        probe.onProgress();
    }

    @Override
    public void onLost() {
        failover.onLost(main);
        probe.onLost();
        coldReads.onLost();
        if (leaders != null) {
            leaders.onHomeLost();
        }
    }

    /** Unsent reads must not pass those that {@link LeaderRouter} repeats elsewhere. */
    @Override
    public boolean keepsUnsent() {
        return role == Role.APPENDS
                ? !failover.isAvoided(main.address(), role)
                : role != Role.READS;
    }

    @Override
    public void closeIfSilent(long millis) {
        if (!probe.isThrottled()) {
            main.closeIfSilent(millis);
        }
    }

    @Override
    public Future<Void> close() {
        return Future.join(main.close(), longPolls.close()).mapEmpty();
    }

    @Override
    public void closeAsMoved() {
        hasMoved = true;
        close();
    }

    /** Closes without waiting for replies, so all pending requests fail. */
    Future<Void> closeNow() {
        longPolls.close();
        return main.closeNow();
    }

    /** Completes when nothing is sent any more: closed, or ended with its verticle. */
    Future<Void> ended() {
        return main.ended();
    }

    @Override
    public void onEnd(Deque<PendingRequest> unanswered) {
        whenEnding.run();
        probe.stop();
        siblings.close();
        coldReads.drainTo(unanswered);
        if (leaders != null) {
            leaders.close(unanswered);
        }
        if (configured != null) {
            configured.closeNow();
        }
    }

    /** Returns a connection that starts at the same node, and neither logs nor counts anything. */
    private ConnectionRouter connectSibling() {
        var quiet = oneRound().setMetrics(ClientMetrics.NONE);
        return new ConnectionRouter(
                shared.withOwnOutages(), client.unmetered(), quiet, main.address(), role, Set.of());
    }

    private ConnectionRouter connectLongPoll() {
        return new ConnectionRouter(shared, client, options, failover.firstAddress(), role, urgent);
    }

    private TcpTransport connectProbe() {
        return TcpTransport.probeOf(main.endpoint(), shared, options);
    }

    private WalrusClientOptions oneRound() {
        return new WalrusClientOptions(options).setConnectRoundsMax(1);
    }
}
