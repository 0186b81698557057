package io.walrus.node.adapter.kafka.group;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The thread of a node's group coordinator, which exists only while there is work. */
public final class GroupThread implements Executor, AutoCloseable {

    static final long CLOSE_SECONDS_MAX = 10;

    private static final long IDLE_SECONDS = 30;

    /** Work that arrives after the close runs in its caller, where it only fails its request. */
    private final ThreadPoolExecutor pool =
            new ThreadPoolExecutor(
                    0,
                    1,
                    IDLE_SECONDS,
                    TimeUnit.SECONDS,
                    new LinkedBlockingQueue<>(),
                    GroupThread::newThread,
                    (work, executor) -> work.run());

    private static Thread newThread(Runnable work) {
        var thread = new Thread(work, "walrus-kafka-groups");
        thread.setDaemon(true);
        return thread;
    }

    @Override
    public void execute(Runnable work) {
        pool.execute(work);
    }

    /** Waits briefly for the queued work. Close the {@link GroupApis} first. */
    @Override
    public void close() {
        pool.shutdown();
        try {
            pool.awaitTermination(CLOSE_SECONDS_MAX, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
