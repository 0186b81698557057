package io.walrus.wal.uring;

import io.netty.channel.IoEvent;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.IoRegistration;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.uring.IoUringIoEvent;
import io.netty.channel.uring.IoUringIoHandle;
import io.netty.channel.uring.IoUringIoHandler;
import io.netty.channel.uring.IoUringIoHandlerConfig;
import io.walrus.wal.thread.EngineThreads;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * One io_uring and its thread. Others hand requests over and wait; what comes while the thread is
 * busy is submitted with one call. A ring belongs to the thread that began it, because the kernel
 * knows it by a number of that thread.
 *
 * <p>An unexpected failure on that thread, such as a linkage error with an incompatible Netty, ends
 * the ring. All requests then fail, so that no caller waits forever.
 */
final class Ring implements UringFile.Requests, Closeable {

    private static final int ENTRIES = 2_048;

    /**
     * Fewer than the ring holds, so that it never submits half of what one caller asked for: a link
     * between two requests would end there.
     */
    private static final int UNDER_WAY_MAX = ENTRIES - 64;

    /** Threads of the kernel, for what it cannot do at once: syncs, and writes on most systems. */
    private static final int KERNEL_THREADS_MAX = 64;

    private static final int IO_ERROR = -5;

    private final SingleThreadIoEventLoop loop;
    private final IoRegistration registration;

    /** Fails if the thread ends before it has registered the ring. */
    private final CompletableFuture<IoRegistration> registered = new CompletableFuture<>();

    /** What has ended the ring unexpectedly. Only the ring's thread writes it. */
    private volatile Throwable failure;

    private final Semaphore room = new Semaphore(UNDER_WAY_MAX);
    private volatile Thread thread;
    private volatile boolean closed;

    /** Requests without a result, by the number that comes back with it. The ring's thread only. */
    private final Pending[] pending = new Pending[ENTRIES];

    /** Numbers that no request has. The ring's thread only. */
    private final int[] free = new int[ENTRIES];

    private int freeCount = ENTRIES;

    /** Requests that were submitted and have no result yet. The ring's thread only. */
    private int inKernel;

    /** A request and who waits for it. */
    private record Pending(Request request, Together together) {}

    /** What one caller waits for. */
    private static final class Together implements Runnable {

        private final Thread caller = Thread.currentThread();

        /** The ring's thread only. */
        private int left;

        private volatile boolean done;

        Together(int requests) {
            left = requests;
        }

        void oneDone() {
            left--;
            if (left == 0) {
                done = true;
                LockSupport.unpark(caller);
            }
        }

        /** Waits; an interrupt does not end it, because the kernel still uses the memory. */
        @Override
        public void run() {
            boolean interrupted = false;
            while (!done) {
                LockSupport.park(this);
                interrupted |= Thread.interrupted();
            }
            if (interrupted) {
                caller.interrupt();
            }
        }
    }

    private final class Results implements IoUringIoHandle {

        @Override
        @SuppressWarnings("deprecation") // The Netty of Vert.x 5.0 lacks userData().
        public void handle(IoRegistration from, IoEvent event) {
            inKernel--;
            try {
                var result = (IoUringIoEvent) event;
                complete(result.data(), result.res());
            } catch (RuntimeException | Error unexpected) {
                abort(unexpected);
            }
            endIfFailed();
        }

        @Override
        public void close() {}
    }

    /**
     * @throws RuntimeException if the kernel refuses
     * @throws LinkageError if Netty's library is missing
     */
    Ring() {
        this(
                IoUringIoHandler.newFactory(
                        new IoUringIoHandlerConfig()
                                .setRingSize(ENTRIES)
                                .setMaxBoundedWorker(KERNEL_THREADS_MAX)));
    }

    Ring(IoHandlerFactory handlers) {
        for (int number = 0; number < ENTRIES; number++) {
            free[number] = number;
        }
        loop =
                new SingleThreadIoEventLoop(
                        null, this::begin, owner -> new FileIoHandler(handlers.newHandler(owner)));
        try {
            registration = register();
            tryOut();
        } catch (IOException | RuntimeException | Error refused) {
            close();
            throw new IllegalStateException(
                    "could not start io_uring", failure == null ? refused : failure);
        }
    }

    /** Registers on the ring's thread, where Netty would otherwise swallow a linkage error. */
    private IoRegistration register() {
        loop.execute(
                () -> {
                    try {
                        registered.complete(
                                loop.register(new Results()).syncUninterruptibly().getNow());
                    } catch (RuntimeException | Error unexpected) {
                        registered.completeExceptionally(unexpected);
                    }
                });
        return registered.join();
    }

    /** Sends one request through the parts of Netty that all others use. Its result is ignored. */
    private void tryOut() throws IOException {
        start(List.of(Request.read(-1, 0, ByteBuffer.allocateDirect(1)))).run();
        // Netty still completes requests while it shuts down after a failure.
        if (loop.isShuttingDown()) {
            throw refusal();
        }
    }

    private Thread begin(Runnable work) {
        thread = EngineThreads.named("io-uring").newThread(() -> runLoop(work));
        return thread;
    }

    /** Netty runs all accepted tasks before it returns, so every waiting request is pending. */
    private void runLoop(Runnable work) {
        try {
            work.run();
        } finally {
            if (failure == null) {
                failure = loop.terminationFuture().cause();
            }
            registered.completeExceptionally(refusal());
            for (int number = 0; number < ENTRIES; number++) {
                if (pending[number] != null) {
                    complete(number, IO_ERROR);
                }
            }
        }
    }

    /** Requests fail only when the thread ends, because the kernel may still use their memory. */
    private void abort(Throwable cause) {
        if (failure == null) {
            failure = cause;
        }
        endIfFailed();
    }

    private void endIfFailed() {
        if (failure != null && inKernel == 0) {
            loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
    }

    /** They are done in any order, but for linked ones. Only the calling thread can wait. */
    @Override
    public Runnable start(List<Request> requests) throws IOException {
        room.acquireUninterruptibly(requests.size());
        var together = new Together(requests.size());
        if (closed || failure != null || !accepts(() -> submit(requests, together))) {
            room.release(requests.size());
            throw refusal();
        }
        return together;
    }

    private IOException refusal() {
        return failure == null
                ? new IOException("the log was closed")
                : new IOException("io_uring failed: " + failure, failure);
    }

    private boolean accepts(Runnable task) {
        try {
            loop.execute(task);
            return true;
        } catch (RejectedExecutionException ended) {
            // The reason is only known when the thread has ended.
            EngineThreads.join(thread);
            return false;
        }
    }

    private void submit(List<Request> requests, Together together) {
        for (Request request : requests) {
            freeCount--;
            int number = free[freeCount];
            pending[number] = new Pending(request, together);
            try {
                if (failure == null) {
                    registration.submit(request.forKernel((short) number));
                    inKernel++;
                }
            } catch (RuntimeException | Error unexpected) {
                abort(unexpected);
            }
        }
    }

    private void complete(int number, int result) {
        Pending done = pending[number];
        pending[number] = null;
        free[freeCount] = number;
        freeCount++;
        room.release();
        done.request().result = result;
        done.together().oneDone();
    }

    /** Waits for what is under way, and ends the thread. */
    @Override
    public void close() {
        room.acquireUninterruptibly(UNDER_WAY_MAX);
        closed = true;
        room.release(UNDER_WAY_MAX);
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        if (thread != null) {
            EngineThreads.join(thread);
        }
    }
}
