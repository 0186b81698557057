package io.walrus.node.task;

import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tells a node that its code, or that of another node in the JVM, has run out of memory, or that
 * the heap is exhausted. A large allocation that fails in the host application does not count.
 */
public final class OutOfMemoryWatch {

    private static final System.Logger LOG = System.getLogger(OutOfMemoryWatch.class.getName());

    private static final long CHECK_MILLIS = 1_000;

    private final Vertx vertx;
    private final HeapProbe probe = new HeapProbe(true);
    private volatile @Nullable OutOfMemoryError error;

    @SuppressWarnings("UnnecessaryLambda") // The same instance must be added and removed.
    private final Consumer<OutOfMemoryError> listener = caught -> error = caught;

    private volatile long timer = -1;

    public OutOfMemoryWatch(Vertx vertx) {
        this.vertx = vertx;
    }

    /** Remembers errors from now on. */
    public void start() {
        OutOfMemory.addListener(listener);
    }

    /**
     * Calls the handler after an error, repeatedly until {@link #stop}. It is called from a timer,
     * since the thread that caught the error may hold locks.
     */
    public void whenCaught(Consumer<OutOfMemoryError> handler) {
        timer =
                vertx.setPeriodic(
                        CHECK_MILLIS,
                        tick -> {
                            probe.poll();
                            OutOfMemoryError caught = error;
                            if (caught != null) {
                                handler.accept(caught);
                            }
                        });
    }

    public void stop() {
        OutOfMemory.removeListener(listener);
        vertx.cancelTimer(timer);
    }

    /** The same verticle, with the errors watched that Vert.x catches in its handlers. */
    public Deployable watched(Deployable verticle) {
        return new Deployable() {
            @Override
            public Future<?> deploy(Context context) throws Exception {
                context.exceptionHandler(OutOfMemoryWatch.this::onUncaught);
                return verticle.deploy(context);
            }

            @Override
            public Future<?> undeploy(Context context) throws Exception {
                return verticle.undeploy(context);
            }
        };
    }

    /** Then does what Vert.x does for a context without a handler. */
    private void onUncaught(Throwable thrown) {
        OutOfMemory.check(thrown);
        Handler<Throwable> ofHost = vertx.exceptionHandler();
        if (ofHost == null) {
            LOG.log(System.Logger.Level.ERROR, "unhandled exception in a Vert.x handler", thrown);
        } else {
            ofHost.handle(thrown);
        }
    }
}
