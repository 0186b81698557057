package io.walrus.node.command;

import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.util.internal.ThreadExecutorMap;
import io.walrus.wal.thread.IdleThread;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * An event loop that lends its thread to the log while it serves only one client. A single thread
 * then reads a durable append, syncs it and replies, as in Redis.
 *
 * <p>The thread leaves the loop for the sync, when the loop has no task left. A disk that has been
 * fast so far can still hang, so a standby thread runs the loop if the sync takes long, and returns
 * it when the sync has ended. Go's scheduler treats a slow system call in the same way. At most one
 * of the two threads is in the loop, and they hand it over through {@link #loan}.
 */
final class LendingEventLoop extends SingleThreadIoEventLoop implements IdleThread {

    /**
     * The standby takes over if it finds the same loan at two checks in a row. On a busy host, more
     * frequent checks would mistake the wait for a processor for a slow disk.
     */
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

    /** As in Netty's own loop, tasks yield to I/O after this time. */
    private static final long TASKS_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

    private static final long NOT_LENT = 0;
    private static final long TAKEN_OVER = -1;
    private static final long WANTED_BACK = -2;

    /** The positive number of the loan that has left the loop without a thread, or else a state. */
    private final AtomicLong loan = new AtomicLong(NOT_LENT);

    private final ThreadFactory threads;
    private volatile long lastLoan;
    private volatile boolean isStandbyAsleep;
    private volatile boolean isEnded;

    /** The thread that is in the loop, if any. */
    private volatile @Nullable Thread current;

    // These belong to the thread that is in the loop.
    private @Nullable Runnable work;
    private boolean hasAppended;
    private boolean hasOtherEvents;

    LendingEventLoop(IoEventLoopGroup group, ThreadFactory threads, IoHandlerFactory io) {
        super(group, threads, io);
        this.threads = threads;
    }

    @Override
    public boolean inEventLoop(Thread thread) {
        return thread.equals(current);
    }

    /** The loop is idle if no socket has been ready since the previous append. */
    @Override
    public boolean isIdle() {
        if (!inEventLoop()) {
            return false;
        }
        boolean isIdle = !hasAppended && !hasOtherEvents && !isShuttingDown();
        hasAppended = true;
        return isIdle;
    }

    @Override
    public void runAfterTasks(Runnable blocking) {
        work = blocking;
    }

    @Override
    protected void run() {
        Thread own = Thread.currentThread();
        current = own;
        CURRENT.set(this);
        ioHandler().initialize();
        Thread standby = threads.newThread(ThreadExecutorMap.apply(() -> standBy(own), this));
        standby.start();
        try {
            do {
                iterate();
                while (work != null) {
                    lendThread(work, standby);
                    runAllTasks(TASKS_NANOS_MAX);
                }
            } while (!confirmShutdown());
        } finally {
            isEnded = true;
            LockSupport.unpark(standby);
        }
    }

    private void iterate() {
        hasAppended = false;
        int events = runIo();
        if (isShuttingDown()) {
            ioHandler().prepareToDestroy();
        }
        runAllTasks(TASKS_NANOS_MAX);
        hasOtherEvents = hasAppended ? events > 1 : hasOtherEvents || events > 0;
    }

    private void lendThread(Runnable blocking, Thread standby) {
        work = null;
        long number = lastLoan + 1;
        lastLoan = number;
        current = null;
        loan.set(number);
        if (isStandbyAsleep) {
            isStandbyAsleep = false;
            LockSupport.unpark(standby);
        }
        try {
            blocking.run();
        } finally {
            if (!loan.compareAndSet(number, NOT_LENT)) {
                awaitReturn();
            }
            current = Thread.currentThread();
        }
    }

    private void awaitReturn() {
        loan.compareAndSet(TAKEN_OVER, WANTED_BACK);
        // The standby may be waiting for I/O.
        execute(() -> {});
        while (loan.get() != NOT_LENT) {
            LockSupport.park(this);
        }
    }

    private void standBy(Thread own) {
        while (!isEnded) {
            long seen = lastLoan;
            LockSupport.parkNanos(this, CHECK_NANOS);
            if (seen != NOT_LENT && loan.compareAndSet(seen, TAKEN_OVER)) {
                runInPlaceOf(own);
            } else if (lastLoan == seen) {
                sleepUntilNextLoan();
            }
        }
    }

    private void runInPlaceOf(Thread own) {
        current = Thread.currentThread();
        try {
            while (loan.get() == TAKEN_OVER) {
                iterate();
            }
        } finally {
            current = null;
            loan.set(NOT_LENT);
            LockSupport.unpark(own);
        }
    }

    /** An idle node has no timer running for this. */
    private void sleepUntilNextLoan() {
        isStandbyAsleep = true;
        if (loan.get() == NOT_LENT && !isEnded) {
            LockSupport.park(this);
        }
        isStandbyAsleep = false;
    }
}
