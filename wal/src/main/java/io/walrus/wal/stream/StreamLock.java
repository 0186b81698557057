package io.walrus.wal.stream;

import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.concurrent.locks.AbstractQueuedSynchronizer;

/**
 * A reentrant lock that remembers its last owner. {@code ReentrantLock} stores its owner on every
 * acquisition, and G1 then scans that part of the heap. With thousands of streams, this costs more
 * than the checksums and copies of their appends.
 *
 * <p>A thread dump therefore lists the lock under its last owner, even if it is free.
 */
final class StreamLock extends AbstractQueuedSynchronizer {
    private static final long serialVersionUID = 1;
    private static final AtomicIntegerFieldUpdater<StreamLock> HOLDS =
            AtomicIntegerFieldUpdater.newUpdater(StreamLock.class, "holds");

    /** Set after the owner, so that the previous owner cannot mistake the lock for its own. */
    private volatile int holds;

    void lock() {
        acquire(1);
    }

    boolean tryLock() {
        return tryAcquire(1);
    }

    void unlock() {
        release(1);
    }

    boolean isHeldByAnotherThread() {
        return getState() != 0 && !isHeldExclusively();
    }

    @Override
    protected boolean isHeldExclusively() {
        return holds > 0 && isLastOwner();
    }

    @Override
    protected boolean tryAcquire(int unused) {
        if (compareAndSetState(0, 1)) {
            if (!isLastOwner()) {
                setExclusiveOwnerThread(Thread.currentThread());
            }
        } else if (!isHeldExclusively()) {
            return false;
        }
        HOLDS.lazySet(this, holds + 1);
        return true;
    }

    @Override
    protected boolean tryRelease(int unused) {
        if (!isHeldExclusively()) {
            throw new IllegalMonitorStateException("this thread does not hold the stream's lock");
        }
        int remaining = holds - 1;
        HOLDS.lazySet(this, remaining);
        if (remaining == 0) {
            setState(0);
        }
        return remaining == 0;
    }

    private boolean isLastOwner() {
        return getExclusiveOwnerThread() == Thread.currentThread();
    }
}
