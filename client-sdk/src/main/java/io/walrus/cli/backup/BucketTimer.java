package io.walrus.cli.backup;

import io.walrus.internal.store.OutageRetries;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The waits and the periodic work of one command in a bucket. Tests replace them. */
interface BucketTimer {

    void pause(int seconds) throws IOException;

    /** Runs a task on another thread, with this pause before each run. */
    default void repeat(int seconds, Runnable task) {}

    default void stopRepeating() {}

    /** Stops waiting for the end of an outage. */
    default void stopWaiting() {}

    /** Uses the real time, and starts its thread only when it is needed. */
    final class Real implements BucketTimer {
        private final OutageRetries retries;
        private final ScheduledThreadPoolExecutor thread =
                new ScheduledThreadPoolExecutor(
                        1, Real::newThread, new ThreadPoolExecutor.DiscardPolicy());

        Real(OutageRetries retries) {
            this.retries = retries;
        }

        @Override
        public void pause(int seconds) throws IOException {
            try {
                TimeUnit.SECONDS.sleep(seconds);
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("the command was interrupted");
            }
        }

        @Override
        public void repeat(int seconds, Runnable task) {
            var _ = thread.scheduleWithFixedDelay(task, seconds, seconds, TimeUnit.SECONDS);
        }

        @Override
        public void stopRepeating() {
            thread.shutdownNow();
        }

        @Override
        public void stopWaiting() {
            retries.stop();
        }

        private static Thread newThread(Runnable work) {
            var thread = new Thread(work, "walrus-backup-lock");
            thread.setDaemon(true);
            return thread;
        }
    }
}
