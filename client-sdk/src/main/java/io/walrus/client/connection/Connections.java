package io.walrus.client.connection;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.client.CommandTransport;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.common.Credentials;
import io.walrus.client.common.Leaders;
import io.walrus.client.common.ReconnectBackoff;
import io.walrus.client.common.RequestMeter;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * All TCP connections of one client. The <em>home</em> connection leads to any node, and takes the
 * application's calls. The others are opened when they are needed: to leaders, for long polls, and
 * for requests that must not wait behind others. Any thread may call.
 */
public final class Connections {

    private final Context eventLoop;
    private final long timeoutMillis;
    private final TimeoutClock appendClock = new TimeoutClock(System::nanoTime);
    private final Set<ConnectionRouter> open = ConcurrentHashMap.newKeySet();
    private final Promise<Void> allEnded = Promise.promise();
    private final ConnectionRouter home;

    public Connections(
            Context eventLoop,
            WalrusClientOptions options,
            Credentials credentials,
            RequestMeter meter) {
        this.eventLoop = eventLoop;
        this.timeoutMillis = options.getRequestTimeoutMillis();
        var backoff =
                new ReconnectBackoff(
                        options.getReconnectPauseMillisMin(),
                        options.getReconnectPauseMillisMax(),
                        new Random());
        var shared =
                new TcpTransport.Shared(
                        eventLoop,
                        new ClientLogin(eventLoop, options, credentials, backoff, System::nanoTime),
                        backoff,
                        new RankedHosts(eventLoop.owner()),
                        new ClusterMembers(options.getAddresses(), System::nanoTime));
        var client =
                new ConnectionRouter.Client(new NodeFailover(shared, options), meter, this::track);
        this.home = ConnectionRouter.home(shared, client, options, appendClock);
    }

    private void track(ConnectionRouter connection) {
        open.add(connection);
        connection.ended().onComplete(ended -> forget(connection));
    }

    private void forget(ConnectionRouter connection) {
        open.remove(connection);
        if (open.isEmpty()) {
            allEnded.tryComplete();
        }
    }

    /** Returns the transport for everything except idempotent appends. */
    public CommandTransport transport() {
        return home;
    }

    /** Sends a call whose timeout began at that time of the {@link #appendClock}. */
    public Future<Reply> send(Command command, long calledNanos) {
        long usedMillis = TimeUnit.NANOSECONDS.toMillis(appendClock.getAsLong() - calledNanos);
        return home.send(command, timeoutMillis - usedMillis);
    }

    /** Creates the connections for idempotent appends, which their producers must close. */
    public Leaders connectToLeaders() {
        return new LeaderConnections(
                home,
                home::toLeader,
                home.members(),
                System::nanoTime,
                (millis, work) -> ContextTimers.after(eventLoop, millis, work));
    }

    /** Returns the clock for the timeouts of appends, which pauses while a quota delays them. */
    public LongSupplier appendClock() {
        return appendClock;
    }

    /** Completes when the {@link #transport} has been closed, and sends nothing any more. */
    public Future<Void> transportEnded() {
        return home.ended();
    }

    public Future<Void> allEnded() {
        return allEnded.future();
    }

    /** Closes every connection without waiting for replies, so all pending requests fail. */
    public void closeNow() {
        open.forEach(ConnectionRouter::closeNow);
    }
}
