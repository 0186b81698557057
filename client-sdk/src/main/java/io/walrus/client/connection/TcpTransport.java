package io.walrus.client.connection;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.walrus.client.ClientMetrics;
import io.walrus.client.ServerCheck;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.common.AdmissionGate;
import io.walrus.client.common.Contexts;
import io.walrus.client.common.ReconnectBackoff;
import io.walrus.client.common.ReplyContents;
import io.walrus.client.common.ServerAddress;
import io.walrus.client.common.SuppliedTokens;
import io.walrus.client.connection.Reconnector.Endpoint;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandWriter;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Commands over one TCP connection at a time, to the first address that is reachable.
 *
 * <p>{@link #send} may be called by any thread and only puts the request into an inbox; everything
 * else happens on one context, which takes all that one turn brought and writes it at once.
 * Requests wait here while there is no connection, and none that was written is ever written again,
 * unless the node has refused it or it changes nothing; see {@link Owner#takesReply}, {@link
 * #moveTo} and {@link EndedLogin}.
 */
final class TcpTransport implements TcpSession.Owner, Reconnector.Owner {

    /** This many replies that each took this long are a reason to check the node. */
    private static final int SLOW_REPLIES_MIN = 3;

    private static final long SLOW_REPLY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** A node that is merely slow answers a commit sooner, and one that is cut off never does. */
    private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** May move requests to other connections; by default, it moves none. Called on the context. */
    interface Owner {
        /** Returns whether it has sent an unsent request on another connection. */
        default boolean tryBypass(PendingRequest request) {
            return false;
        }

        /** Returns whether it keeps a new request, to {@link TcpTransport#requeue} it later. */
        default boolean holdBack(PendingRequest request) {
            return false;
        }

        /** Called in each turn, before new requests are offered. */
        default void onTurn() {}

        default boolean isHoldingBack() {
            return false;
        }

        /** Returns whether it answers the request itself. It may also take waiting requests. */
        default boolean takesReply(
                PendingRequest request,
                Reply reply,
                Deque<PendingRequest> inFlight,
                Deque<PendingRequest> waiting) {
            return false;
        }

        default boolean isThrottled() {
            return false;
        }

        /** Called each second while a reply is overdue. */
        default void onLate() {}

        /** The argument is true if the host name also leads to other nodes. */
        default void onConnected(boolean isSharedName) {}

        /** Called when requests may have been written. */
        default void onBusy() {}

        default void onHello(JsonObject hello) {}

        default void onProgress() {}

        default void onLost() {}

        /** Returns whether the unsent requests of a lost connection wait for the next one. */
        default boolean keepsUnsent() {
            return true;
        }

        /** Adds the requests that it still keeps, which then fail. May be called twice. */
        default void onEnd(Deque<PendingRequest> unanswered) {}
    }

    /** Connections that share this look each host up once, and log each outage once. */
    record Shared(
            Context context,
            ClientLogin login,
            ReconnectBackoff backoff,
            RankedHosts hosts,
            ClusterMembers members,
            AtomicBoolean isOutageLogged) {
        Shared(
                Context context,
                ClientLogin login,
                ReconnectBackoff backoff,
                RankedHosts hosts,
                ClusterMembers members) {
            this(context, login, backoff, hosts, members, new AtomicBoolean());
        }

        Shared withOwnOutages() {
            return new Shared(context, login, backoff, hosts, members);
        }
    }

    private final Vertx vertx;
    private final Context context;
    private final WalrusClientOptions options;
    private final Owner owner;
    private final ClientLogin login;
    private final Reconnector reconnector;
    private final TimeoutClock nanoClock = new TimeoutClock(System::nanoTime);
    private final AdmissionGate gate;
    private final ReplyDelivery delivery;

    private final Queue<PendingRequest> inbox = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean turnIsComing = new AtomicBoolean();
    private final AtomicBoolean closed = new AtomicBoolean();
    private final Promise<Void> ended = Promise.promise();

    // From here on: read and written on the context only.
    private final Deque<PendingRequest> waiting = new ArrayDeque<>();
    private TcpSession session;

    /** Where the latest session was opened. */
    private Endpoint endpoint;

    /** Where the next session goes, while the current one is being left; otherwise null. */
    private Endpoint destination;

    /** The oldest request that the current read has answered. */
    private PendingRequest firstAnswered;

    private Runnable stopRenewal = () -> {};
    private Future<Reply> latestRenewal = Future.succeededFuture();
    private boolean ending;
    private boolean timerIsSet;
    private long timerId;
    private long timerDueNanos;
    private boolean hasPolled;
    private long slowReplies;
    private long graceEndNanos;
    private long heardNanos;
    private long lastDeadlineNanos;
    private long reportedLateNanos = nanoClock.getAsLong();

    TcpTransport(Shared shared, WalrusClientOptions options, String firstAddress, Owner owner) {
        this.context = shared.context();
        this.vertx = context.owner();
        this.login = shared.login();
        this.options = options;
        this.owner = owner;
        ServerCheck check = options.getServerCheck() == null ? null : this::checkServer;
        this.reconnector = new Reconnector(shared, options, firstAddress, check, this);
        this.gate = new AdmissionGate(options.getPendingMax(), options.getPendingBytesMax());
        this.delivery = new ReplyDelivery(context, gate);
    }

    /**
     * Returns a connection to exactly that node, which neither logs nor counts anything. Neither a
     * quota nor a download delays a HELLO, so it needs no router.
     */
    static TcpTransport probeOf(Endpoint node, Shared shared, WalrusClientOptions options) {
        RankedHosts fixed = shared.hosts().only(node.resolved());
        var own =
                new Shared(
                        shared.context(),
                        shared.login(),
                        shared.backoff(),
                        fixed,
                        shared.members());
        return probeOf(node.address(), own, options);
    }

    static TcpTransport probeOf(String address, Shared shared, WalrusClientOptions options) {
        var quiet =
                new WalrusClientOptions(options)
                        .setConnectRoundsMax(1)
                        .setMetrics(ClientMetrics.NONE)
                        .setStraightToLeaders(false)
                        .setAddresses(List.of(address));
        return new TcpTransport(shared.withOwnOutages(), quiet, address, new Owner() {});
    }

    /** Sends a call of the application, for which the owner may choose another node. */
    Future<Reply> call(Command command, long patienceMillis) {
        return send(command, patienceMillis, true);
    }

    Future<Reply> send(Command command) {
        return send(command, options.getRequestTimeoutMillis());
    }

    Future<Reply> send(Command command, long patienceMillis) {
        return send(command, patienceMillis, false);
    }

    private Future<Reply> send(Command command, long patienceMillis, boolean isCall) {
        long bytes = CommandWriter.bodyBytesMax(command);
        int limit = CommandWriter.bodyBytesLimit(command, options.getFrameBytesMax());
        if (bytes > Math.max(limit, CommandWriter.SMALL_BODY_BYTES_MAX)) {
            return Future.failedFuture(Unsent.tooLarge(bytes, options));
        }
        if (!gate.tryEnter(bytes)) {
            askForATurnIfEnding();
            return Future.failedFuture(Unsent.overloaded(gate));
        }
        // Looked at after the gate: close() waits for all that passed it.
        if (closed.get()) {
            gate.leave(bytes);
            askForATurnIfEnding();
            return Future.failedFuture(Unsent.closed());
        }
        PendingRequest request =
                new PendingRequest(
                        command,
                        bytes,
                        nanoClock.getAsLong(),
                        patienceMillis,
                        Contexts.currentOr(context));
        request.isCall = isCall;
        inbox.add(request);
        askForATurn();
        return request.promise.future();
    }

    /** Ends at once: what has no reply fails. */
    Future<Void> closeNow() {
        closed.set(true);
        context.runOnContext(
                turn -> {
                    takeTurn();
                    ending = true;
                    owner.onEnd(waiting);
                    delivery.failAll(waiting, request -> Unsent.closed());
                    if (session != null) {
                        session.abandon("the client is closed", null);
                    }
                    pump();
                });
        return ended.future();
    }

    Future<Void> ended() {
        return ended.future();
    }

    /** Refuses new requests, and ends when the pending ones are answered. */
    Future<Void> close() {
        if (closed.compareAndSet(false, true)) {
            context.runOnContext(
                    turn -> {
                        ending = true;
                        takeTurn();
                    });
        }
        return ended.future();
    }

    @Override
    public void onReply(TcpSession from, PendingRequest request, Reply reply) {
        if (firstAnswered == null) {
            firstAnswered = request;
            hasPolled |= request.command.waitMillis() > 0;
        }
        if (destination != null
                && from.inFlight().isEmpty()
                && !owner.isHoldingBack()
                && reply instanceof Reply.Err err
                && err.code() == ErrorCode.NO_LEADER) {
            // Nothing was sent after this request, so it keeps its place in the order.
            putBack(List.of(request));
        } else if (!owner.takesReply(request, reply, from.inFlight(), waiting)) {
            delivery.reply(request, reply);
        }
    }

    /** Queues a request that the owner has kept. */
    void requeue(PendingRequest request) {
        if (millisLeft(request) > 0) {
            setDeadline(request);
            waiting.add(request);
        } else {
            delivery.fail(request, notSentInTime());
        }
    }

    /** Queues a request that the owner has kept, with the deadline that it has. */
    void enqueue(PendingRequest request) {
        waiting.add(request);
    }

    /** Returns the time of the clock that measures timeouts. */
    long nowNanos() {
        return nanoClock.getAsLong();
    }

    /** A poll that is sent late, or again, still leaves half of the timeout for its reply. */
    @Override
    public long waitMillisMax(PendingRequest poll) {
        return millisLeft(poll) - options.getRequestTimeoutMillis() / 2;
    }

    long millisLeft(PendingRequest request) {
        return TimeUnit.NANOSECONDS.toMillis(request.deadlineNanos - nanoClock.getAsLong());
    }

    @Override
    public void onReplies(TcpSession from) {
        reconnector.onReplies(from);
        heardNanos = nanoClock.getAsLong();
        if (firstAnswered != null && heardNanos - firstAnswered.calledNanos >= SLOW_REPLY_NANOS) {
            slowReplies++;
        }
        firstAnswered = null;
        owner.onProgress();
        pump();
    }

    @Override
    public void onHello(Reply reply) {
        if (reply instanceof Reply.Json) {
            owner.onHello(ReplyContents.jsonOrEmpty(reply));
        }
    }

    @Override
    public void onWritable(TcpSession from) {
        pump();
    }

    @Override
    public void onLoginEnded(String token, EndedLogin refused) {
        login.refused(token);
        reconnector.onLoginEnded();
        if (!owner.isHoldingBack()) {
            refused.moveTo(waiting);
        }
    }

    @Override
    public void onLost(TcpSession from, String why, Throwable cause) {
        if (from == session) {
            session = null;
            stopRenewal.run();
        }
        String whyThere = why + " (" + from.address() + ")";
        reconnector.onLost(from, why);
        if (destination != null) {
            reconnector.continueAt(destination);
            destination = null;
        } else if (!from.hasHeard() && reconnector.onHungUp(endpoint)) {
            logOutage();
        }
        delivery.failAll(
                from.inFlight(),
                request ->
                        WalrusClientException.sent(
                                Kind.CONNECTION_LOST, request.command, whyThere, cause));
        owner.onLost();
        failUnsent(whyThere, cause);
        pump();
    }

    /**
     * Continues at another node. Nothing more is written here, and the changes in flight are
     * awaited, so that no later request overtakes them. Reads are then repeated there. Idempotent
     * appends fail as after a lost connection, which their producers resolve. So do the requests of
     * workers that are still unanswered after the grace period, and stuck commits.
     */
    void moveTo(Endpoint other, long graceMillis) {
        if (session == null) {
            return;
        }
        long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(graceMillis);
        if (destination == null || endNanos - graceEndNanos < 0) {
            graceEndNanos = endNanos;
        }
        destination = other;
        askForATurn();
    }

    private void leaveIfSettled() {
        Deque<PendingRequest> inFlight = session.inFlight();
        if (inFlight.stream().anyMatch(this::isAwaited)) {
            return;
        }
        if (!owner.isHoldingBack()) {
            putBack(inFlight.stream().filter(PendingRequest::isRead).toList());
            inFlight.removeIf(PendingRequest::isRead);
        }
        session.abandon("the node is sick, slow or cut off from its cluster", null);
    }

    private boolean isAwaited(PendingRequest request) {
        boolean isStuck =
                request.isResolvable()
                        && nanoClock.getAsLong() - request.calledNanos >= STUCK_NANOS;
        return request.isWork() || isStuck
                ? graceEndNanos - System.nanoTime() > 0
                : request.isUnnumberedChange();
    }

    private void putBack(List<PendingRequest> requests) {
        PendingRequest.putBack(new ArrayDeque<>(requests), waiting);
    }

    /** The end waits for an empty gate, and a refused request may just have stood in it. */
    private void askForATurnIfEnding() {
        if (closed.get() && !ended.future().isComplete()) {
            askForATurn();
        }
    }

    @Override
    public void askForATurn() {
        if (turnIsComing.compareAndSet(false, true)) {
            context.runOnContext(turn -> takeTurn());
        }
    }

    private void takeTurn() {
        turnIsComing.set(false);
        owner.onTurn();
        takeInbox();
        pump();
    }

    private void takeInbox() {
        for (PendingRequest request = inbox.poll(); request != null; request = inbox.poll()) {
            if (!owner.tryBypass(request)) {
                setDeadline(request);
                if (!owner.holdBack(request)) {
                    waiting.add(request);
                }
            }
        }
    }

    /** Does what can be done now: write, connect, watch the clock, end. */
    private void pump() {
        if (session != null && destination != null) {
            leaveIfSettled();
        } else if (session != null) {
            owner.onBusy();
            // A backlog that never drains could make every new token expire before it arrives.
            if (!owner.isThrottled() || latestRenewal.isComplete()) {
                session.write(waiting);
            }
        } else if (!waiting.isEmpty()) {
            reconnector.connectSoon();
        }
        watchTheClock();
        if (ending && gate.isEmpty()) {
            end();
        }
    }

    private void end() {
        if (ended.future().isComplete()) {
            return;
        }
        owner.onEnd(waiting);
        stopRenewal.run();
        TcpSession last = session;
        session = null;
        if (last != null) {
            last.abandon("the client is closed", null);
        }
        reconnector.close().onComplete(done -> ended.tryComplete());
    }

    @Override
    public boolean needsConnection() {
        return !waiting.isEmpty();
    }

    @Override
    public void onConnected(TcpConnector.Opened opened, Endpoint reached) {
        if (ended.future().isComplete()) {
            opened.socket().close();
            return;
        }
        String address = ServerAddress.parse(reached.address()).toString();
        TcpSession fresh = new TcpSession(opened, address, options, delivery, this);
        endpoint = reached;
        fresh.start();
        heardNanos = nanoClock.getAsLong();
        reportedLateNanos = heardNanos;
        session = fresh;
        owner.onConnected(reconnector.isSharedName());
        failWaiting(request -> request.isTooLateToTake(millisLeft(request)), this::notSentInTime);
        waiting.removeIf(owner::tryBypass);
        SuppliedTokens renewed = login.credentials().renewed();
        if (renewed != null) {
            var renewal =
                    new TokenRenewal(
                            context,
                            renewed,
                            options.getRequestTimeoutMillis(),
                            opened.token(),
                            next -> renew(fresh, next));
            stopRenewal = renewal::stop;
        } else if (opened.needsAuth()) {
            authenticate(fresh, opened.token())
                    .expecting(Reply.Ok.class::isInstance)
                    .onSuccess(ok -> login.accepted());
        }
        pump();
    }

    private Future<Reply> renew(TcpSession open, String text) {
        latestRenewal = authenticate(open, text).onComplete(answered -> askForATurn());
        return latestRenewal;
    }

    private Future<Reply> authenticate(TcpSession open, String text) {
        PendingRequest auth =
                new PendingRequest(
                        new Command.Auth(text),
                        0,
                        nanoClock.getAsLong(),
                        options.getRequestTimeoutMillis(),
                        context);
        gate.enterBeyondLimit();
        setDeadline(auth);
        open.writeLogin(auth);
        watchTheClock();
        return auth.promise.future();
    }

    @Override
    public PendingRequest helloBefore(PendingRequest next) {
        var hello =
                new PendingRequest(
                        new Command.Hello(), 0, next.calledNanos, next.patienceMillis, context);
        hello.deadlineNanos = next.deadlineNanos;
        gate.enterBeyondLimit();
        return hello;
    }

    int joinedBytesMax(boolean isSeparable) {
        return session == null ? 0 : session.joinedBytesMax(isSeparable);
    }

    @Override
    public void onRoundFailed(@Nullable Throwable finalFailure) {
        logOutage();
        if (finalFailure != null) {
            delivery.failAll(waiting, request -> reconnector.cannotConnect(finalFailure));
        }
        pump();
    }

    /** The waiting requests get the reason, and never run as an anonymous client's. */
    @Override
    public void onLoginRefused(Reply.Err refusal) {
        for (PendingRequest request = waiting.poll(); request != null; request = waiting.poll()) {
            delivery.reply(request, refusal);
        }
        delivery.flush();
        pump();
    }

    private void logOutage() {
        if (!closed.get()) {
            reconnector.logOutage();
        }
    }

    /** Numbered appends must not pass those that were in flight. */
    private void failUnsent(String why, Throwable cause) {
        takeInbox();
        boolean failsAll = !owner.keepsUnsent();
        failWaiting(
                request -> failsAll || request.isNumbered(),
                () -> WalrusClientException.notSent(Kind.CONNECTION_LOST, why, cause));
    }

    private void failWaiting(
            Predicate<PendingRequest> fails, Supplier<WalrusClientException> failure) {
        var failed = new ArrayDeque<PendingRequest>();
        for (int left = waiting.size(); left > 0; left--) {
            PendingRequest request = waiting.remove();
            (fails.test(request) ? failed : waiting).add(request);
        }
        delivery.failAll(failed, request -> failure.get());
    }

    private void setDeadline(PendingRequest request) {
        long millis = request.patienceMillis + request.command.waitMillis();
        long deadline = request.calledNanos + TimeUnit.MILLISECONDS.toNanos(millis);
        boolean isBehindOthers =
                !waiting.isEmpty() || session != null && !session.inFlight().isEmpty();
        // Replies come in order, so no request times out before the one in front, such as a WAIT.
        request.deadlineNanos =
                isBehindOthers && lastDeadlineNanos - deadline > 0 ? lastDeadlineNanos : deadline;
        lastDeadlineNanos = request.deadlineNanos;
    }

    private Optional<String> checkServer(JsonObject hello) {
        owner.onHello(hello);
        return options.getServerCheck().mismatch(hello);
    }

    String address() {
        return reconnector.address();
    }

    boolean isConnected() {
        return session != null;
    }

    /** Returns whether it is connected to a member whose address is not in its options. */
    boolean isAtSpare() {
        return session != null && !options.getAddresses().contains(endpoint.address());
    }

    /** Returns whether several replies were slow since it last returned true. */
    boolean takeSlowReplies() {
        boolean areSeveral = slowReplies >= SLOW_REPLIES_MIN;
        slowReplies = areSeveral ? 0 : slowReplies;
        return areSeveral;
    }

    /** Returns whether it has carried a long poll, whose reply is meant to be slow. */
    boolean hasPolled() {
        return hasPolled;
    }

    Endpoint endpoint() {
        return endpoint;
    }

    /** Returns whether a request, which may be a long poll, has been unanswered for this long. */
    boolean hasWaited(long millis) {
        return isBusy()
                && nanoClock.getAsLong() - firstDue().calledNanos
                        >= TimeUnit.MILLISECONDS.toNanos(millis);
    }

    ReplyDelivery delivery() {
        return delivery;
    }

    /** Returns whether it is connected and has unanswered requests. */
    boolean isBusy() {
        return session != null && firstDue() != null;
    }

    void reportLate() {
        reportedLateNanos = nanoClock.getAsLong();
        owner.onLate();
    }

    /** Also offers the unsent requests to the owner again. */
    void pauseTimeouts(long nanos) {
        nanoClock.stopFor(nanos);
        waiting.removeIf(owner::tryBypass);
    }

    /** Runs a handler that answers or queues requests, in a later turn of the context. */
    void whenAnsweredElsewhere(Future<Reply> reply, Handler<AsyncResult<Reply>> handler) {
        reply.onComplete(
                answer ->
                        context.runOnContext(
                                turn -> {
                                    handler.handle(answer);
                                    delivery.flush();
                                    pump();
                                }));
    }

    /** Returns when a request is late enough to ask whether a quota delays it. */
    private long lateNanos(PendingRequest request) {
        long expectedNanos =
                request.calledNanos + TimeUnit.MILLISECONDS.toNanos(request.command.waitMillis());
        return reportedLateNanos
                + Math.max(0, expectedNanos - reportedLateNanos)
                + ThrottleProbe.INTERVAL_NANOS;
    }

    private void watchTheClock() {
        PendingRequest next = firstDue();
        if (next == null) {
            return;
        }
        long dueNanos = next.deadlineNanos;
        if (lateNanos(next) - dueNanos < 0) {
            dueNanos = lateNanos(next);
        }
        if (timerIsSet && timerDueNanos - dueNanos <= 0) {
            return;
        }
        if (timerIsSet) {
            vertx.cancelTimer(timerId);
        }
        timerIsSet = true;
        timerDueNanos = dueNanos;
        long nanos = dueNanos - nanoClock.getAsLong();
        timerId =
                ContextTimers.after(
                        context,
                        Math.max(1, TimeUnit.NANOSECONDS.toMillis(nanos) + 1),
                        () -> {
                            timerIsSet = false;
                            expire();
                            pump();
                        });
    }

    private PendingRequest firstDue() {
        return session != null && !session.inFlight().isEmpty()
                ? session.inFlight().peek()
                : waiting.peek();
    }

    private void expire() {
        long now = nanoClock.getAsLong();
        if (session != null && isDue(session.inFlight().peek(), now)) {
            giveUpSilent(session, now);
        }
        while (isDue(waiting.peek(), now)) {
            PendingRequest request = waiting.poll();
            delivery.fail(
                    request, session == null ? reconnector.cannotConnect(null) : notSentInTime());
        }
        PendingRequest next = firstDue();
        if (next != null && (owner.isThrottled() || lateNanos(next) - now <= 0)) {
            reportLate();
        }
        delivery.flush();
    }

    /**
     * A server that is silent for so long may be gone without closing the connection: the next
     * request goes elsewhere, if it can.
     */
    private void giveUpSilent(TcpSession silent, long nowNanos) {
        String why = "timed out waiting for a reply from " + silent.address();
        while (isDue(silent.inFlight().peek(), nowNanos)) {
            PendingRequest request = silent.inFlight().poll();
            delivery.fail(
                    request,
                    WalrusClientException.sent(Kind.TIMED_OUT, request.command, why, null));
        }
        reconnector.skip(endpoint);
        silent.abandon("an earlier request timed out", null);
    }

    void closeIfSilent(long millis) {
        PendingRequest oldest = session == null ? null : session.inFlight().peek();
        if (oldest == null) {
            return;
        }
        long now = nanoClock.getAsLong();
        long silentNanos = Math.min(now - heardNanos, now - oldest.calledNanos);
        if (silentNanos >= TimeUnit.MILLISECONDS.toNanos(millis)) {
            reconnector.skip(endpoint);
            session.abandon(
                    "no reply for " + millis + " ms, although other nodes are responding", null);
        }
    }

    private static boolean isDue(PendingRequest request, long nowNanos) {
        return request != null && request.deadlineNanos - nowNanos <= 0;
    }

    WalrusClientException notSentInTime() {
        return WalrusClientException.notSent(
                Kind.TIMED_OUT,
                "waited "
                        + options.getRequestTimeoutMillis()
                        + " ms behind other requests and was not sent",
                null);
    }
}
