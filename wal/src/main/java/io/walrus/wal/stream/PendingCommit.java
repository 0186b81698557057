package io.walrus.wal.stream;

import io.walrus.wal.WalException;
import io.walrus.wal.file.StreamFile;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/**
 * An append, a cursor move or a bare sync that waits to be durable. Created by the caller,
 * completed once, by an engine thread.
 */
public final class PendingCommit {

    /** The next older one while it is in the queue. */
    public PendingCommit next;

    /** How many were in the queue with it when it was put there. */
    public int depth;

    /** Whose frame or cursor; null for a bare sync. */
    public final Stream stream;

    /** The frame's file. It is null if there is no frame, or if a shared log has submitted it. */
    public StreamFile file;

    public int position;
    public int frameBytes;

    /** The frame's bytes, from {@link #at} on; they stay as they are. */
    public ByteBuffer frame;

    public int at;

    /** Whether {@link #frame} is borrowed until this commit is settled. */
    boolean holdsScratch;

    /** Null unless a shared log may add further frames to this commit. */
    public FrameRun run;

    /** What readers may see once this is durable. */
    public long endOffset;

    public int count;
    public long payloadBytes;

    /** The cursor's slot, or -1. */
    public int slot = -1;

    public long cursorValue;

    /** The future's result. */
    public long result;

    /** The future's callbacks return at once, so that any engine thread may run them. */
    boolean isQuick;

    private final Thread waiter;
    private final CompletableFuture<Long> future;
    private volatile boolean settled;
    private volatile boolean asleep;
    private WalException failure;

    private PendingCommit(Stream stream, Thread waiter, CompletableFuture<Long> future) {
        this.stream = stream;
        this.waiter = waiter;
        this.future = future;
    }

    /** The current thread waits for it. */
    public static PendingCommit sync(Stream stream) {
        return new PendingCommit(stream, Thread.currentThread(), null);
    }

    public static PendingCommit async(Stream stream, CompletableFuture<Long> future) {
        return new PendingCommit(stream, null, future);
    }

    public CompletableFuture<Long> future() {
        return future;
    }

    /** Whether a thread is blocked on this. */
    public boolean hasWaiter() {
        return waiter != null;
    }

    public boolean isQuick() {
        return isQuick;
    }

    public boolean isSettled() {
        return settled;
    }

    /** Records the result, null for success, and wakes the waiting thread. */
    public void settle(WalException failed) {
        if (holdsScratch) {
            holdsScratch = false;
            stream.returnScratch(frame);
        }
        failure = failed;
        settled = true;
        if (asleep) {
            LockSupport.unpark(waiter);
        }
    }

    /** Completes the future; its callbacks run on this thread. */
    void complete() {
        if (failure == null) {
            future.complete(result);
        } else {
            future.completeExceptionally(failure);
        }
    }

    /** Waits for the result. An interrupt does not end the wait and is restored. */
    public void await() {
        if (!settled) {
            sleep();
        }
        if (failure != null) {
            throw failure;
        }
    }

    private void sleep() {
        boolean interrupted = false;
        asleep = true;
        while (!settled) {
            LockSupport.park(this);
            interrupted |= Thread.interrupted();
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
