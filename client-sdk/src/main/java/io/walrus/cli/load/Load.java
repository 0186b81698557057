package io.walrus.cli.load;

import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.client.WalrusClientOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * One benchmark run, which starts its sessions, waits for the last reply and reports the results.
 */
public final class Load {

    private final Vertx vertx;
    private final WalrusClientOptions clientOptions;
    private final LoadOptions options;
    private final LongSupplier nanoClock;
    private final SentEntries account;
    private final ReceivedEntries taken;
    private final LongAdder entriesSoFar = new LongAdder();
    private volatile boolean isStopped;

    /** Creates a run on the given Vert.x instance. Its clients use {@code clientOptions}. */
    public Load(
            Vertx vertx,
            WalrusClientOptions clientOptions,
            LoadOptions options,
            LongSupplier nanoClock) {
        this.vertx = vertx;
        this.clientOptions = clientOptions;
        this.options = options;
        this.nanoClock = nanoClock;
        this.account =
                new SentEntries(
                        EntryStamp.run(ThreadLocalRandom.current().nextInt()), options.clients());
        this.taken = new ReceivedEntries(options.clients());
    }

    /** Appends entries until the duration or the request limit is reached. */
    public Future<LoadReport> put() {
        return run(new PutOperation(options, account));
    }

    /**
     * Consumes entries until the duration or the request limit is reached, or the topic is empty.
     */
    public Future<LoadReport> get() {
        return run(new GetOperation(options, taken));
    }

    /**
     * Stops sending requests. The run ends when all replies have arrived. Any thread may call this.
     */
    public void stop() {
        isStopped = true;
    }

    /** Returns whether the run was stopped early. */
    public boolean isStopped() {
        return isStopped;
    }

    /** Returns the number of entries completed so far. Any thread may call this. */
    public long entriesSoFar() {
        return entriesSoFar.sum();
    }

    /** Returns the outcome of each appended entry. It is complete once the run has ended. */
    public SentEntries account() {
        return account;
    }

    /** Returns the consumed entries, if they are tracked. It is complete once the run has ended. */
    public ReceivedEntries taken() {
        return taken;
    }

    private Future<LoadReport> run(Operation operation) {
        List<Future<?>> started = new ArrayList<>();
        List<SessionVerticle> sessions = new ArrayList<>();
        for (int number = 0; number < options.clients(); number++) {
            SessionVerticle session =
                    new SessionVerticle(
                            number,
                            options,
                            clientOptions,
                            operation,
                            nanoClock,
                            entriesSoFar,
                            this::isStopped);
            sessions.add(session);
            started.add(vertx.deployVerticle(session, new DeploymentOptions()));
        }
        return Future.all(started)
                .compose(all -> Future.join(sessions.stream().map(SessionVerticle::ended).toList()))
                .map(all -> LoadReport.sum(all.list()));
    }
}
