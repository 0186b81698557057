package io.walrus.wal.thread;

/**
 * Drives the committer or the flusher. A loop with its own thread calls {@link Body#run}, which
 * sleeps on the body's queue and therefore needs no notifications. A loop without a thread calls
 * {@link Body#turn} whenever work is due.
 */
public interface EngineLoop {

    /** Returned by {@link Body#nanosUntilDue} if only a new request can cause more work. */
    long NEVER = Long.MAX_VALUE;

    /** The work of a loop. */
    interface Body {

        /** Takes turns, and sleeps between them, until the body is closed. */
        void run();

        /** Does all work that is due, without sleeping. Returns false if there was none. */
        boolean turn();

        /** Returns the time until the next turn is needed: 0 if work is queued. */
        long nanosUntilDue();
    }

    void start();

    /** Reports that the next turn may be due earlier than before. */
    default void reschedule() {}

    /**
     * Reports that the caller is about to block on work that it has queued. A loop without a thread
     * does that work now.
     */
    default void beforeWait() {}

    /** Waits until the body, which must be closing, has finished its queued work. */
    void join();
}
