package io.walrus.client;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.SocketAddress;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.protocol.BatchCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandWriter;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;

/**
 * Commands over one TCP connection at a time, to the first address that is reachable.
 *
 * <p>{@link #send} may be called by any thread and only puts the request into an inbox; everything
 * else happens on one context, which takes all that one turn brought and writes it at once.
 * Requests wait here while there is no connection, and none that was written is ever written again,
 * unless the node has refused it; see {@link ColdReads} and {@link EndedLogin}.
 */
final class TcpTransport implements NodeConnection, TcpSession.Owner, ColdReads.Owner {

    private final Vertx vertx;
    private final Context context;
    private final WalrusClientOptions options;
    private final boolean isForLongPolls;
    private final List<SocketAddress> addresses;
    private final ClientLogin login;
    private final TcpConnector connector;
    private final TimeoutClock nanoClock;
    private final ThrottleProbe probe;
    private final BypassConnections bypass;
    private final ReconnectBackoff pause;
    private final AdmissionGate gate;
    private final ReplyDelivery delivery;
    private final LongPollConnections longPolls;
    private final ColdReads coldReads;

    /** Unlike those for long polls, these stay open until the pending requests have ended. */
    private final LongPollConnections coldConnections;

    private final ConnectFailures connectFailures = new ConnectFailures();

    /** Shared with the connections for long polls, so that a client logs each outage once. */
    private final AtomicBoolean isOutageLogged;

    private final Queue<PendingRequest> inbox = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean turnIsComing = new AtomicBoolean();
    private final AtomicBoolean closed = new AtomicBoolean();
    private final Promise<Void> ended = Promise.promise();
    private final UndeployHook verticleEnd;
    private volatile Future<Void> longPollsEnded = Future.succeededFuture();

    // From here on: read and written on the context only.
    private final Deque<PendingRequest> waiting = new ArrayDeque<>();
    private TcpSession session;
    private Runnable stopRenewal = () -> {};
    private Future<Reply> latestRenewal = Future.succeededFuture();
    private boolean connecting;
    private boolean ending;
    private boolean timerIsSet;
    private long timerId;
    private long timerDueNanos;
    private int addressIndex;
    private int failedRounds;
    private long heardNanos;
    private long lastDeadlineNanos;
    private long probedNanos;

    /** False for the connections of a probe and between nodes, which no quota delays. */
    private boolean mayBeThrottled = true;

    private boolean mayBypass = true;
    private LongConsumer whenThrottled = nanos -> {};

    static TcpTransport create(Vertx vertx, Context eventLoop, WalrusClientOptions options) {
        var login = new ClientLogin(eventLoop, options, System::nanoTime);
        return new TcpTransport(
                options, eventLoop, new HostLookups(vertx), login, new AtomicBoolean(), false);
    }

    /** Returns another connection of the same client. */
    TcpTransport another(WalrusClientOptions changed) {
        return new TcpTransport(
                changed, context, new HostLookups(vertx), login, new AtomicBoolean(), false);
    }

    private TcpTransport(
            WalrusClientOptions options,
            Context context,
            HostLookups hosts,
            ClientLogin login,
            AtomicBoolean isOutageLogged,
            boolean isForLongPolls) {
        this.isOutageLogged = isOutageLogged;
        this.login = login;
        this.isForLongPolls = isForLongPolls;
        this.vertx = context.owner();
        this.context = context;
        this.connector = new TcpConnector(context, options, hosts, login);
        this.options = options;
        this.addresses = options.socketAddresses();
        this.nanoClock = new TimeoutClock(System::nanoTime);
        this.probedNanos = nanoClock.getAsLong();
        this.probe =
                new ThrottleProbe(
                        context,
                        this::connectProbe,
                        () -> mayBeThrottled && session != null && firstDue() != null,
                        this::onThrottled);
        this.bypass =
                new BypassConnections(
                        !options.isStoredOnce(), () -> sibling(options.getAddresses()));
        this.pause =
                new ReconnectBackoff(
                        options.getReconnectPauseMillisMin(),
                        options.getReconnectPauseMillisMax(),
                        new Random());
        this.gate = new AdmissionGate(options.getPendingMax(), options.getPendingBytesMax());
        this.delivery = new ReplyDelivery(context, gate);
        this.coldReads = new ColdReads(this, delivery);
        this.coldConnections =
                new LongPollConnections(context, () -> sibling(options.getAddresses()));
        this.longPolls =
                new LongPollConnections(
                        context,
                        () ->
                                new TcpTransport(
                                        options, context, hosts, login, isOutageLogged, true));
        this.verticleEnd = UndeployHook.of(context, this::endWithVerticle);
    }

    @Override
    public Future<Reply> send(Command command) {
        return send(command, options.getRequestTimeoutMillis());
    }

    @Override
    public Future<Reply> sendTry(Command command) {
        return send(command, (options.getRequestTimeoutMillis() + 1) / 2);
    }

    private Future<Reply> send(Command command, long patienceMillis) {
        return Measurements.request(
                options.getMetrics(), command, isForLongPolls, enqueue(command, patienceMillis));
    }

    private Future<Reply> enqueue(Command command, long patienceMillis) {
        long bytes = CommandWriter.bodyBytesMax(command);
        int limit = CommandWriter.bodyBytesLimit(command, options.getFrameBytesMax());
        if (bytes > Math.max(limit, CommandWriter.SMALL_BODY_BYTES_MAX)) {
            return refuse(
                    Kind.INVALID,
                    "a request must be at most "
                            + options.getFrameBytesMax()
                            + " bytes (frameBytesMax), got "
                            + bytes
                            + "; send smaller entries");
        }
        if (!gate.tryEnter(bytes)) {
            askForATurnIfEnding();
            return refuse(
                    Kind.OVERLOADED,
                    gate + " are already pending; wait for some to complete before sending more");
        }
        // Looked at after the gate: close() waits for all that passed it.
        if (closed.get()) {
            gate.leave(bytes);
            askForATurnIfEnding();
            return refuse(Kind.CLOSED, "the client is closed");
        }
        PendingRequest request =
                new PendingRequest(
                        command,
                        bytes,
                        nanoClock.getAsLong(),
                        patienceMillis,
                        Contexts.currentOr(context));
        inbox.add(request);
        askForATurn();
        return request.promise.future();
    }

    @Override
    public Future<Reply> resend(Command command) {
        return longPolls.sendShared(command);
    }

    /** On a connection that has no other request at that time. */
    @Override
    public Future<Reply> sendApart(Command.Wait command) {
        return longPolls.send(command);
    }

    @Override
    public Future<Reply> sendApart(GroupCommand.Take command) {
        return longPolls.send(command);
    }

    @Override
    public Future<Reply> sendApart(Command.Wait wait, Command.Read read) {
        return longPolls.exchange(connection -> connection.sendTogether(wait, read));
    }

    @Override
    public Future<Reply> sendApart(PinnedCommand command) {
        return longPolls.send(command);
    }

    @Override
    public Future<Reply> sendApart(PinnedCommand wait, PinnedCommand read) {
        return longPolls.exchange(connection -> connection.sendTogether(wait, read));
    }

    /**
     * One round trip: the server starts the READ when the WAIT is over. An older server answers it
     * at once, which costs the reader another round.
     */
    private Future<Reply> sendTogether(Command wait, Command read) {
        Future<Reply> waited = send(wait);
        Future<Reply> found = send(read);
        return Future.join(waited, found)
                .transform(
                        both ->
                                waited.failed() || waited.result() instanceof Reply.Err
                                        ? waited
                                        : found);
    }

    /** Ends at once: what has no reply fails. */
    Future<Void> closeNow() {
        closed.set(true);
        context.runOnContext(
                turn -> {
                    takeTurn();
                    ending = true;
                    bypass.close();
                    coldConnections.close();
                    coldReads.drainTo(waiting);
                    waiting.forEach(
                            request ->
                                    delivery.fail(
                                            request,
                                            WalrusClientException.notSent(
                                                    Kind.CLOSED, "the client is closed", null)));
                    waiting.clear();
                    delivery.flush();
                    if (session != null) {
                        session.abandon("the client is closed", null);
                    }
                    pump();
                });
        return ended.future();
    }

    private void endWithVerticle() {
        longPollsEnded = longPolls.close();
        closeNow();
    }

    /** Completes when nothing is sent any more: closed, or ended with its verticle. */
    Future<Void> ended() {
        return ended.future();
    }

    @Override
    public Future<Void> close() {
        if (closed.compareAndSet(false, true)) {
            longPollsEnded = longPolls.close();
            context.runOnContext(
                    turn -> {
                        ending = true;
                        takeTurn();
                    });
        }
        return ended.future().eventually(() -> longPollsEnded);
    }

    @Override
    public void onReply(TcpSession from, PendingRequest request, Reply reply) {
        coldReads.onReply(request, reply, from.inFlight(), waiting);
    }

    @Override
    public void repeat(PendingRequest request, Handler<AsyncResult<Reply>> whenAnswered) {
        long millis = millisLeft(request);
        whenAnsweredElsewhere(
                millis > 0
                        ? coldConnections.exchange(
                                connection -> connection.send(request.command, millis))
                        : Future.failedFuture(notSentInTime()),
                whenAnswered);
    }

    @Override
    public void requeue(PendingRequest request) {
        if (millisLeft(request) > 0) {
            setDeadline(request);
            waiting.add(request);
        } else {
            delivery.fail(request, notSentInTime());
        }
    }

    private long millisLeft(PendingRequest request) {
        return TimeUnit.NANOSECONDS.toMillis(request.deadlineNanos - nanoClock.getAsLong());
    }

    @Override
    public void onReplies(TcpSession from) {
        if (isOutageLogged.get()) {
            isOutageLogged.set(false);
            PullLoop.LOGGER.log(Level.INFO, "The Walrus client has connected to " + from.address());
        }
        failedRounds = 0;
        heardNanos = nanoClock.getAsLong();
        probe.onProgress();
        pump();
    }

    @Override
    public void onHello(Reply reply) {
        probe.onHello(reply);
    }

    @Override
    public void onWritable(TcpSession from) {
        pump();
    }

    @Override
    public void onLoginEnded(String token, EndedLogin refused) {
        login.refused(token);
        // The random pause keeps a user's connections from logging in all at once.
        failedRounds = 1;
        if (!coldReads.isHoldingBack()) {
            lastDeadlineNanos += refused.moveTo(waiting);
        }
    }

    @Override
    public void onLost(TcpSession from, String why, Throwable cause) {
        if (from == session) {
            session = null;
            probe.onLost();
            stopRenewal.run();
        }
        String whyThere = why + " (" + from.address() + ")";
        connectFailures.lost(from.address(), why);
        if (!from.hasHeard()) {
            // With TLS 1.3, this is how a server refuses the client's certificate.
            connector.reloadCertificates();
            // A balancer or a forwarded port may stand before a server that is gone.
            addressIndex = (addressIndex + 1) % addresses.size();
            failedRounds++;
            if (failedRounds >= addresses.size()) {
                logOutage();
            }
        }
        failInFlight(from, whyThere, cause);
        coldReads.onLost();
        failNumbered(whyThere, cause);
        pump();
    }

    private static Future<Reply> refuse(Kind kind, String message) {
        return Future.failedFuture(WalrusClientException.notSent(kind, message, null));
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
        takeInbox();
        pump();
    }

    private void takeInbox() {
        for (PendingRequest request = inbox.poll(); request != null; request = inbox.poll()) {
            if (!tryBypass(request)) {
                setDeadline(request);
                if (!coldReads.holdBack(request)) {
                    waiting.add(request);
                }
            }
        }
    }

    /** Does what can be done now: write, connect, watch the clock, end. */
    private void pump() {
        if (session != null) {
            // A backlog that never drains could make every new token expire before it arrives.
            if (!probe.isThrottled() || latestRenewal.isComplete()) {
                session.write(waiting);
            }
        } else if (!waiting.isEmpty() && !connecting) {
            connectSoon();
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
        verticleEnd.cancel();
        probe.stop();
        bypass.close();
        coldConnections.close();
        stopRenewal.run();
        TcpSession last = session;
        session = null;
        if (last != null) {
            last.abandon("the client is closed", null);
        }
        connector.close().onComplete(done -> ended.tryComplete());
    }

    private void connectSoon() {
        connecting = true;
        if (failedRounds == 0) {
            connect(0);
        } else {
            vertx.setTimer(pause.millis(failedRounds), timer -> connect(0));
        }
    }

    private void connect(int tried) {
        if (waiting.isEmpty()) {
            connecting = false;
            failedRounds = 0;
            return;
        }
        SocketAddress address = addresses.get(addressIndex);
        connector
                .open(address, options.getServerCheck() == null ? null : this::checkServer)
                .onComplete(
                        opened -> onConnected(opened, address),
                        failure -> onConnectFailed(address, failure, tried));
    }

    private void onConnected(TcpConnector.Opened opened, SocketAddress address) {
        if (ended.future().isComplete()) {
            opened.socket().close();
            return;
        }
        TcpSession fresh = new TcpSession(opened, address.toString(), options, delivery, this);
        fresh.start();
        connecting = false;
        heardNanos = nanoClock.getAsLong();
        probedNanos = heardNanos;
        session = fresh;
        if (options.renewsTokens()) {
            var renewal =
                    new TokenRenewal(
                            context,
                            options.suppliedTokens(),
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

    @Override
    public int compressedBytesMax() {
        return session == null ? 0 : session.compressedBytesMax();
    }

    private void onConnectFailed(SocketAddress address, Throwable failure, int tried) {
        options.getMetrics().connectionFailed();
        connectFailures.refused(address.toString(), failure);
        addressIndex = (addressIndex + 1) % addresses.size();
        Reply.Err refusal = login.replyAfter(failure);
        if (refusal != null) {
            onLoginRefused(refusal);
            return;
        }
        if (tried + 1 < addresses.size()) {
            connect(tried + 1);
            return;
        }
        failedRounds++;
        connecting = false;
        logOutage();
        if (options.getConnectRoundsMax() > 0 && failedRounds >= options.getConnectRoundsMax()) {
            failedRounds = 0;
            failWaiting(failure);
        }
        pump();
    }

    /** The waiting requests get the reason, and never run as an anonymous client's. */
    private void onLoginRefused(Reply.Err refusal) {
        failedRounds++;
        connecting = false;
        for (PendingRequest request = waiting.poll(); request != null; request = waiting.poll()) {
            delivery.reply(request, refusal);
        }
        delivery.flush();
        pump();
    }

    /**
     * Streams, tables and transactions retry for a minute or more before they fail. Whoever limits
     * the rounds, such as the command line, gets the failures promptly and reports them.
     */
    private void logOutage() {
        if (options.getConnectRoundsMax() == 0
                && !closed.get()
                && !isOutageLogged.getAndSet(true)) {
            PullLoop.LOGGER.log(
                    Level.WARNING,
                    "The Walrus client keeps retrying, but " + cannotConnect(null).getMessage());
        }
    }

    private void failWaiting(Throwable cause) {
        for (PendingRequest request = waiting.poll(); request != null; request = waiting.poll()) {
            delivery.fail(request, cannotConnect(cause));
        }
        delivery.flush();
    }

    private void failInFlight(TcpSession from, String why, Throwable cause) {
        Deque<PendingRequest> orphans = from.inFlight();
        for (PendingRequest request = orphans.poll(); request != null; request = orphans.poll()) {
            delivery.fail(
                    request,
                    WalrusClientException.sent(Kind.CONNECTION_LOST, request.command, why, cause));
        }
        delivery.flush();
    }

    /** They must not pass those that were in flight. */
    private void failNumbered(String why, Throwable cause) {
        takeInbox();
        waiting.removeIf(
                request -> {
                    boolean isNumbered = isNumbered(request.command.unpinned());
                    if (isNumbered) {
                        delivery.fail(
                                request,
                                WalrusClientException.notSent(Kind.CONNECTION_LOST, why, cause));
                    }
                    return isNumbered;
                });
        delivery.flush();
    }

    private static boolean isNumbered(Command command) {
        return command instanceof Command.AppendNumbered
                || (command instanceof RecordCommand.Append records && records.segment() != 0)
                || (command instanceof RecordCommand.Conditional append && append.segment() != 0)
                || (command instanceof BatchCommand.Append batch && batch.segment() != 0);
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

    /** Only another node is told the store. */
    private Optional<String> checkServer(JsonObject hello) {
        mayBeThrottled &= !hello.containsKey("store");
        probe.onHello(hello);
        return options.getServerCheck().mismatch(hello);
    }

    /** Stops another clock together with its own. Call it before the first request. */
    TcpTransport alsoStopping(TimeoutClock clock) {
        whenThrottled = clock::stopFor;
        return this;
    }

    @Override
    public boolean checkThrottled() {
        probedNanos = nanoClock.getAsLong();
        probe.start();
        return probe.isThrottled();
    }

    private TcpTransport connectProbe() {
        TcpTransport connection = sibling(List.of(options.getAddresses().get(addressIndex)));
        connection.mayBeThrottled = false;
        return connection;
    }

    /** Returns a connection that starts at the same node, and neither logs nor counts anything. */
    private TcpTransport sibling(List<String> to) {
        var quiet =
                new WalrusClientOptions(options)
                        .setAddresses(to)
                        .setConnectRoundsMax(1)
                        .setMetrics(ClientMetrics.NONE);
        TcpTransport connection = another(quiet);
        connection.addressIndex = addressIndex % to.size();
        connection.mayBypass = false;
        return connection;
    }

    private void onThrottled(long stopNanos) {
        nanoClock.stopFor(stopNanos);
        whenThrottled.accept(stopNanos);
        waiting.removeIf(this::tryBypass);
    }

    private boolean tryBypass(PendingRequest request) {
        if (!probe.isThrottled() || !mayBypass || !bypass.takes(request.command)) {
            return false;
        }
        whenAnsweredElsewhere(
                bypass.send(request.command), answer -> delivery.complete(request, answer));
        return true;
    }

    private void whenAnsweredElsewhere(Future<Reply> reply, Handler<AsyncResult<Reply>> handler) {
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
    private long probeNanos(PendingRequest request) {
        long expectedNanos =
                request.calledNanos + TimeUnit.MILLISECONDS.toNanos(request.command.waitMillis());
        return probedNanos
                + Math.max(0, expectedNanos - probedNanos)
                + ThrottleProbe.INTERVAL_NANOS;
    }

    private void watchTheClock() {
        PendingRequest next = firstDue();
        if (next == null) {
            return;
        }
        long dueNanos = next.deadlineNanos;
        if (mayBeThrottled && probeNanos(next) - dueNanos < 0) {
            dueNanos = probeNanos(next);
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
                vertx.setTimer(
                        Math.max(1, TimeUnit.NANOSECONDS.toMillis(nanos) + 1),
                        timer -> {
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
            delivery.fail(request, session == null ? cannotConnect(null) : notSentInTime());
        }
        PendingRequest next = firstDue();
        if (next != null && (probe.isThrottled() || probeNanos(next) - now <= 0)) {
            checkThrottled();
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
        addressIndex = (addressIndex + 1) % addresses.size();
        silent.abandon("an earlier request timed out", null);
    }

    @Override
    public void closeIfSilent(long millis) {
        PendingRequest oldest = session == null ? null : session.inFlight().peek();
        if (oldest == null || probe.isThrottled()) {
            return;
        }
        long now = nanoClock.getAsLong();
        long silentNanos = Math.min(now - heardNanos, now - oldest.calledNanos);
        if (silentNanos >= TimeUnit.MILLISECONDS.toNanos(millis)) {
            addressIndex = (addressIndex + 1) % addresses.size();
            session.abandon(
                    "no reply for " + millis + " ms, although other nodes are responding", null);
        }
    }

    private static boolean isDue(PendingRequest request, long nowNanos) {
        return request != null && request.deadlineNanos - nowNanos <= 0;
    }

    private WalrusClientException cannotConnect(Throwable cause) {
        return WalrusClientException.notSent(
                Kind.CANNOT_CONNECT,
                "cannot connect to "
                        + String.join(", ", options.getAddresses())
                        + ": "
                        + connectFailures,
                cause);
    }

    private WalrusClientException notSentInTime() {
        return WalrusClientException.notSent(
                Kind.TIMED_OUT,
                "waited "
                        + options.getRequestTimeoutMillis()
                        + " ms behind other requests and was not sent",
                null);
    }
}
