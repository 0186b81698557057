package io.walrus.client;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;

/**
 * Chooses the connection for each request. Replies come in order, so long polls and {@link
 * ColdReads} leave the main connection, and urgent requests bypass it while it is throttled. A
 * quota or a download can delay those other connections too, so each has a router of its own.
 *
 * <p>Any thread may send and close. Everything else happens on the connection's context.
 */
final class ConnectionRouter implements NodeConnection, TcpTransport.Owner, ColdReads.Owner {

    /** The requests of workers and transactions, whose deadlines keep running on the node. */
    private static final Set<Verb> URGENT =
            EnumSet.of(
                    Verb.EXTEND,
                    Verb.ACK,
                    Verb.GIVEBACK,
                    Verb.TXINIT,
                    Verb.TXAPPEND,
                    Verb.TXCURSOR,
                    Verb.TXACK,
                    Verb.TXEND,
                    Verb.TXSTATE);

    private final TcpTransport.Shared shared;
    private final NodeFailover failover;
    private final WalrusClientOptions options;
    private final Set<Verb> urgent;
    private final TcpTransport main;
    private final ThrottleProbe probe;
    private final ColdReads coldReads;
    private final ConnectionPool longPolls;

    /** For cold reads and urgent requests. They stay open until the pending requests have ended. */
    private final ConnectionPool siblings;

    private final UndeployHook verticleEnd;
    private LongConsumer whenThrottled = nanos -> {};

    static ConnectionRouter create(Context eventLoop, WalrusClientOptions options) {
        var login = new ClientLogin(eventLoop, options, System::nanoTime);
        // If appends keep their order with other requests, only EXTEND may overtake them.
        Set<Verb> urgent = options.isStoredOnce() ? URGENT : Set.of(Verb.EXTEND);
        var shared = new TcpTransport.Shared(eventLoop, login);
        return new ConnectionRouter(shared, new NodeFailover(shared, options), options, 0, urgent);
    }

    private ConnectionRouter(
            TcpTransport.Shared shared,
            NodeFailover failover,
            WalrusClientOptions options,
            int addressIndex,
            Set<Verb> urgent) {
        Context context = shared.context();
        this.shared = shared;
        this.failover = failover;
        this.options = options;
        this.urgent = urgent;
        this.main = new TcpTransport(shared, options, addressIndex, this);
        this.probe =
                new ThrottleProbe(context, this::connectProbe, main::isBusy, this::onThrottled);
        this.coldReads = new ColdReads(this, main.delivery());
        this.siblings = new ConnectionPool(context, this::connectSibling);
        this.longPolls = new ConnectionPool(context, this::connectLongPoll);
        this.verticleEnd = UndeployHook.of(context, this::closeNow);
    }

    /** Returns the same client's connection to a leader. */
    ConnectionRouter toLeader(String address) {
        if (!options.isStraightToLeaders() || options.getAddresses().equals(List.of(address))) {
            return this;
        }
        var leader =
                new ConnectionRouter(
                        shared.withOwnOutages(),
                        failover,
                        oneRound().setAddresses(List.of(address)),
                        0,
                        urgent);
        leader.whenThrottled = whenThrottled;
        return leader;
    }

    /** Stops another clock together with its own. Call it before the first request. */
    ConnectionRouter alsoStopping(TimeoutClock clock) {
        whenThrottled = clock::stopFor;
        return this;
    }

    @Override
    public Future<Reply> send(Command command) {
        return Measurements.request(options.getMetrics(), command, false, main.send(command));
    }

    @Override
    public Future<Reply> sendTry(Command command) {
        Future<Reply> reply = main.send(command, (options.getRequestTimeoutMillis() + 1) / 2);
        return Measurements.request(options.getMetrics(), command, false, reply);
    }

    /** Sends a command on the main connection, and reports it as a long poll. */
    Future<Reply> poll(Command command) {
        return Measurements.request(options.getMetrics(), command, true, main.send(command));
    }

    /** Uses one connection for all callers, since a failover can bring thousands of them. */
    @Override
    public Future<Reply> resend(Command command) {
        return longPolls.sendShared("resent", command);
    }

    @Override
    public Future<Reply> sendApart(Command.Wait command) {
        return longPolls.exchange(connection -> connection.poll(command));
    }

    @Override
    public Future<Reply> sendApart(GroupCommand.Take command) {
        return longPolls.exchange(connection -> connection.poll(command));
    }

    @Override
    public Future<Reply> sendApart(PinnedCommand command) {
        return longPolls.exchange(connection -> connection.poll(command));
    }

    @Override
    public Future<Reply> sendApart(Command.Wait wait, Command.Read read) {
        return longPolls.exchange(connection -> connection.pollAndRead(wait, read));
    }

    @Override
    public Future<Reply> sendApart(PinnedCommand wait, PinnedCommand read) {
        return longPolls.exchange(connection -> connection.pollAndRead(wait, read));
    }

    /**
     * One round trip: the server starts the READ when the WAIT is over. An older server answers it
     * at once, which costs the reader another round.
     */
    private Future<Reply> pollAndRead(Command wait, Command read) {
        Future<Reply> waited = poll(wait);
        Future<Reply> found = poll(read);
        return Future.join(waited, found)
                .transform(
                        both ->
                                waited.failed() || waited.result() instanceof Reply.Err
                                        ? waited
                                        : found);
    }

    @Override
    public int compressedBytesMax() {
        return main.compressedBytesMax();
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
        if (!probe.isThrottled() || !urgent.contains(request.command.verb())) {
            return false;
        }
        // Each group of verbs has a connection, so a transaction's appends delay no
        // acknowledgement.
        main.whenAnsweredElsewhere(
                siblings.sendShared(request.command.verb().group(), request.command),
                answer -> main.delivery().complete(request, answer));
        return true;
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
        return coldReads.holdBack(request);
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
        return coldReads.takesReply(request, reply, inFlight, waiting);
    }

    @Override
    public boolean isThrottled() {
        return probe.isThrottled();
    }

    @Override
    public void onLate() {
        probe.start();
        failover.onLate(main);
    }

    @Override
    public void onConnected(boolean isSharedName) {
        failover.onConnected(main, options.getAddresses(), isSharedName);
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
        verticleEnd.cancel();
        probe.stop();
        siblings.close();
        coldReads.drainTo(unanswered);
    }

    /** Returns a connection that starts at the same node, and neither logs nor counts anything. */
    private ConnectionRouter connectSibling() {
        var quiet = oneRound().setMetrics(ClientMetrics.NONE);
        return new ConnectionRouter(
                shared.withOwnOutages(), failover, quiet, main.addressIndex(), Set.of());
    }

    private ConnectionRouter connectLongPoll() {
        return new ConnectionRouter(
                shared,
                failover,
                options,
                failover.firstIndex() % options.getAddresses().size(),
                urgent);
    }

    private TcpTransport connectProbe() {
        return TcpTransport.probeOf(main.endpoint(), shared, options);
    }

    private WalrusClientOptions oneRound() {
        return new WalrusClientOptions(options).setConnectRoundsMax(1);
    }
}
