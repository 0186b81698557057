package io.walrus.cli.bench;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.load.Load;
import io.walrus.cli.load.LoadOptions;
import io.walrus.cli.load.LoadReport;
import io.walrus.cli.load.LoadWarmUp;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ShutdownHook;
import io.walrus.client.WalrusClientOptions;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Runs a load on event loops of its own and tells every second how far it is. */
final class BenchRun implements AutoCloseable {

    private static final long NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The run ends even if the server answers nothing more. */
    private static final int REPORT_SECONDS_MAX = 5;

    private final WalrusCommand root;
    private final String verb;
    private final Vertx vertx;
    private final LoadOptions options;
    private final Load load;
    private final ShutdownHook atSignal;

    BenchRun(WalrusCommand root, WalrusClientOptions client, LoadOptions options, String verb) {
        this.root = root;
        this.verb = verb;
        this.options = options;
        int processors = Runtime.getRuntime().availableProcessors();
        vertx = ServerConnection.plainVertx(Math.min(options.clients(), processors));
        load = new Load(vertx, client, options, System::nanoTime);
        atSignal = new ShutdownHook(load::stop, REPORT_SECONDS_MAX);
    }

    Load load() {
        return load;
    }

    /** Blocks until the load is over; Ctrl-C ends it early, and what it did until then counts. */
    LoadReport measure() {
        warmUp();
        Future<LoadReport> running = start(load);
        CountDownLatch over = new CountDownLatch(1);
        running.onComplete(done -> over.countDown());
        long start = System.nanoTime();
        long before = 0;
        while (!isOverWithinASecond(over)) {
            long soFar = load.entriesSoFar();
            root.note(
                    "%4d s %,12d %ss/s %,15d in total"
                            .formatted(
                                    (System.nanoTime() - start) / NANOS,
                                    soFar - before,
                                    verb,
                                    soFar));
            before = soFar;
        }
        return ServerConnection.await(running);
    }

    /** If it fails, the measurement only starts cold. */
    private void warmUp() {
        root.note("warming up");
        CountDownLatch over = new CountDownLatch(1);
        LoadWarmUp.run(vertx, options, this::start).onComplete(done -> over.countDown());
        boolean isOver = false;
        while (!isOver && !load.isStopped()) {
            isOver = isOverWithinASecond(over);
        }
    }

    private Future<LoadReport> start(Load which) {
        return verb.equals("put") ? which.put() : which.get();
    }

    private boolean isOverWithinASecond(CountDownLatch over) {
        try {
            return over.await(1, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            if (load.isStopped()) {
                throw CliFailure.interrupted();
            }
            load.stop();
            return false;
        }
    }

    @Override
    public void close() {
        atSignal.close();
        vertx.close();
    }
}
