package io.walrus.node.adapter.tcp;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import io.walrus.metadata.MetadataService;
import io.walrus.node.adapter.membership.MembershipChanges;
import io.walrus.node.adapter.verb.NativeVerbs;
import io.walrus.node.observe.page.ClusterQuery;
import io.walrus.node.observe.report.NodeReports;
import io.walrus.node.observe.status.ConnectionCounts;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.security.access.AccessControl;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.ConnectionShare;
import io.walrus.node.security.access.Quotas;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.OutOfMemory;
import io.walrus.protocol.ErrorCode;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Listens for clients; deploy one instance per event loop, all on one shared port.
 *
 * <p>Errors: the deployment fails if the address cannot be listened on.
 */
public final class ProtocolVerticle extends VerticleBase {

    private static final System.Logger LOG = System.getLogger(ProtocolVerticle.class.getName());
    private static final long CHECKS_PER_LIMIT = 4;
    private static final long CHECKS_PER_IDLE_LIMIT = 16;
    private static final long NO_TIMER = -1;

    /** A consumer that does not read its replies must not keep the node from stopping. */
    private static final long CONSUMERS_MILLIS_MAX = 2_000;

    private static final long CONSUMERS_CHECK_MILLIS = 10;

    private final ProtocolOptions options;
    private final ListeningPort port;
    private final Services services;

    private final ConnectionCounts counts;
    private final long rpcMillis;
    private final LongSupplier clockNanos;
    private final Set<ClientSession> sessions = new HashSet<>();
    private NetServer server;
    private boolean isStopping;

    /** The timer of the next check, or {@link #NO_TIMER}. */
    private long timerId = NO_TIMER;

    /** Whether that check is due within {@link #checkMillis}. */
    private boolean isCheckSoon;

    /**
     * @param port the port to share
     * @param services where requests are sent
     * @param counts counts the connections of all instances of a node
     * @param rpcMillis how long a stop waits for a read that was forwarded to a shared cursor
     */
    public ProtocolVerticle(
            ProtocolOptions options,
            ListeningPort port,
            Services services,
            ConnectionCounts counts,
            long rpcMillis,
            LongSupplier clockNanos) {
        this.options = options;
        this.port = port;
        this.services = services;
        this.counts = counts;
        this.rpcMillis = rpcMillis;
        this.clockNanos = clockNanos;
    }

    @Override
    public Future<?> start() {

        return port.listen(
                        vertx,
                        created ->
                                created.connectHandler(this::serve)
                                        .exceptionHandler(this::onHandshakeFailure))
                .onSuccess(listening -> server = listening);
    }

    /** Known once it is deployed. */
    public Context eventLoop() {
        return context;
    }

    private long checkMillis() {
        return Math.max(
                1,
                Math.min(ClientProgress.STALL_MILLIS, options.shortestLimitMillis())
                        / CHECKS_PER_LIMIT);
    }

    private void checkSoon() {
        if (!isCheckSoon) {
            isCheckSoon = true;
            checkAfter(checkMillis());
        }
    }

    private void checkAfter(long millis) {
        if (timerId != NO_TIMER) {
            vertx.cancelTimer(timerId);
        }
        timerId = vertx.setTimer(millis, due -> checkTimes());
    }

    /** Runs often while a connection is active, and otherwise only for the idle timeout. */
    private void checkTimes() {
        timerId = NO_TIMER;
        isCheckSoon = false;
        long now = clockNanos.getAsLong();
        int evicted = 0;
        for (ClientSession session : sessions) {
            if (session.isLate(now)) {
                counts.late();
            } else if (session.evictIfStalled(now)) {
                counts.late();
                evicted++;
            }
            if (!session.rest()) {
                checkSoon();
            }
        }
        if (!isCheckSoon && options.idleMillis() > 0 && !sessions.isEmpty()) {
            checkAfter(Math.max(checkMillis(), options.idleMillis() / CHECKS_PER_IDLE_LIMIT));
        }
        if (evicted > 0) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "closed {0} stalled client connection(s), because other clients were waiting for their memory; if those clients are merely slow, raise the heap or memoryBytesMax",
                    evicted);
        }
    }

    /** What requests are brought to. */
    public record Services(
            DataPlane plane,
            NativeVerbs verbs,
            NodeReports reports,
            ClusterQuery.Factory queries,
            MembershipChanges membership,
            AccessControl access,
            Quotas quotas,
            Predicate<String> peerTokens,
            NodeMemory memory,
            BatchChecks batches,
            Executor workers,
            MetadataService metadata) {
        boolean isPeerToken(String token) {
            return peerTokens.test(token);
        }
    }

    private void onHandshakeFailure(Throwable failure) {
        OutOfMemory.check(failure);
        services.access().audit().failedHandshake(port.listener(), failure);
    }

    private void serve(NetSocket socket) {
        Context context = vertx.getOrCreateContext();
        counts.opened();
        AccessGate gate = services.access().newGate(port.originOf(socket));
        var share = new ConnectionShare(gate, () -> options.connectionsMax() - counts.open());
        var dispatcher = new RequestDispatcher(context, services, gate, true);
        var session =
                new ClientSession(
                        socket,
                        context,
                        dispatcher,
                        options,
                        services.memory(),
                        counts,
                        this::checkSoon,
                        clockNanos.getAsLong());
        dispatcher
                .logins()
                .chargeWith(share::charge, why -> session.refuseAndClose(ErrorCode.BUSY, why));
        sessions.add(session);
        if (isStopping) {
            session.stopConsuming();
        }
        checkSoon();
        socket.handler(read -> session.onRead(read, clockNanos.getAsLong()));
        socket.drainHandler(drained -> session.onDrain());
        socket.exceptionHandler(
                failure -> {
                    OutOfMemory.check(failure);
                    socket.close();
                });
        socket.closeHandler(
                closed -> {
                    share.close();
                    counts.closed();
                    sessions.remove(session);
                    session.onClosed();
                });
        if (counts.open() > options.connectionsMax()) {
            counts.refused();
            session.refuseAndClose(
                    ErrorCode.BUSY,
                    "this node has reached its limit of "
                            + options.connectionsMax()
                            + " connections");
        } else {
            share.charge().ifPresent(why -> session.refuseAndClose(ErrorCode.BUSY, why));
        }
    }

    /** Clients resend other requests, but a shared cursor does not deliver its entries again. */
    @Override
    public Future<?> stop() {
        isStopping = true;
        sessions.forEach(ClientSession::stopConsuming);
        return awaitNone(ClientSession::awaitsSharedCursor, rpcMillis)
                .compose(read -> awaitNone(ClientSession::isConsuming, CONSUMERS_MILLIS_MAX))
                .eventually(server::close);
    }

    private Future<Void> awaitNone(Predicate<ClientSession> isBusy, long millisLeft) {
        return millisLeft > 0 && sessions.stream().anyMatch(isBusy)
                ? vertx.timer(CONSUMERS_CHECK_MILLIS)
                        .compose(due -> awaitNone(isBusy, millisLeft - CONSUMERS_CHECK_MILLIS))
                : Future.succeededFuture();
    }
}
