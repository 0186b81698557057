package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.walrus.client.WalrusClientException.Kind;
import java.time.Duration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A {@link GroupWorker} whose handler may block, and may call the {@link BlockingClient}. {@link
 * BlockingGroup#work} and {@link BlockingTopic#work} start it.
 *
 * <p>The worker has up to {@code concurrency} virtual threads of its own. A handler may take any
 * length of time, because the event loop keeps extending the hold. It runs with its entry's Vert.x
 * {@link Context}, so its appends continue the entry's trace.
 *
 * <p>Close the worker before its client, which waits only briefly for running handlers.
 */
@SuppressWarnings("exports")
public final class BlockingWorker implements AutoCloseable {

    /** Handles entries, on several threads at once unless the concurrency is 1. */
    @FunctionalInterface
    public interface EntryHandler<E> {
        /**
         * Returning acknowledges the entry. Throwing has it redelivered, unless the exception is a
         * {@link DeadLetterException}.
         */
        void handle(E entry) throws Exception;
    }

    /** Handles each entry in a transaction. */
    @FunctionalInterface
    public interface AtomicHandler<E> {
        /**
         * Returning commits the transaction, which acknowledges the entry, and throwing aborts it.
         * The commit waits for the futures of the changes, so you can ignore them.
         */
        void handle(E entry, Transaction transaction) throws Exception;
    }

    private static final Duration GRACE = Duration.ofSeconds(30);
    private static final Duration WAIT_AFTER_INTERRUPT = Duration.ofSeconds(10);

    private final TopicGroup group;
    private final HandlerThreads threads;
    private final GroupWorker worker;

    BlockingWorker(
            TopicGroup group,
            GroupWorkerOptions options,
            Function<HandlerThreads, GroupWorker> start) {
        this.group = group;
        this.threads = new HandlerThreads("walrus-worker of " + group, options.getConcurrency());
        this.worker = BlockingClient.callFromEventLoop(() -> start.apply(threads));
        worker.whenClosed(threads::shutdown);
    }

    /** Returns the underlying worker, which can be closed on an event loop. */
    public GroupWorker async() {
        return worker;
    }

    /**
     * Sets the {@linkplain GroupWorker#exceptionHandler handler for failures}. It runs on an event
     * loop, so it must not block.
     */
    public BlockingWorker exceptionHandler(@Nullable Handler<Throwable> handler) {
        worker.exceptionHandler(handler);
        return this;
    }

    /** Calls {@link #close(Duration)} with 30 seconds. */
    @Override
    public void close() {
        close(GRACE);
    }

    /**
     * Stops taking entries, and waits until the running handlers have finished and their entries
     * are acknowledged. If one of the worker's own handlers calls this method, it does not wait.
     *
     * @param grace the time after which the remaining handlers are interrupted
     * @throws WalrusClientException with {@link Kind#TIMED_OUT} if the worker has not stopped ten
     *     seconds after that, or could not acknowledge its last entries
     */
    public void close(Duration grace) {
        BlockingClient.requireMayWait();
        Future<Void> closed = worker.close();
        if (threads.includeCaller()) {
            return;
        }
        if (awaitEnd(grace)) {
            if (closed.cause() instanceof WalrusClientException unconfirmed) {
                throw unconfirmed.withCallersStack();
            }
            return;
        }
        String message =
                "the worker of %s did not stop within %d seconds of interrupting its handlers; check that they end when interrupted, and that the cluster is reachable"
                        .formatted(group, WAIT_AFTER_INTERRUPT.toSeconds());
        throw WalrusClientException.notSent(Kind.TIMED_OUT, message, null).withCallersStack();
    }

    private boolean awaitEnd(Duration grace) {
        try {
            if (threads.awaitEnd(grace)) {
                return true;
            }
            threads.interrupt();
            return threads.awaitEnd(WAIT_AFTER_INTERRUPT);
        } catch (InterruptedException interrupted) {
            throw BlockingClient.interruption(interrupted);
        }
    }
}
