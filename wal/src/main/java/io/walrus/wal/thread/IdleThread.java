package io.walrus.wal.thread;

/**
 * A thread that would only sleep until its append is durable, and so can run the commit itself.
 * That saves waking the committer, and being woken by it.
 */
public interface IdleThread {

    /** Set on the threads that offer this. */
    ThreadLocal<IdleThread> CURRENT = new ThreadLocal<>();

    /** Returns whether the thread has nothing else to do. Ask once for each append. */
    boolean isIdle();

    /**
     * Runs work that may block, as soon as the thread's current tasks have ended and it holds no
     * lock. Call it only after {@link #isIdle} has returned true.
     */
    void runAfterTasks(Runnable work);
}
