package io.walrus.metadata.raft.replication;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A member's own threads: one that owns all the bookkeeping (leases, proposals, membership) and its
 * timers, a few that carry the library's requests, and one that runs our callers' callbacks, so
 * that a slow one delays no lease.
 */
public final class MemberThreads {
    private static final System.Logger LOG = System.getLogger(MemberThreads.class.getName());
    private static final int WORK_THREADS = 4;
    private static final int WORK_QUEUE_MAX = 10_000;

    private final SingleThreadExecutor owner;
    private final ThreadPoolExecutor work;
    private final ThreadPoolExecutor callbacks;

    public MemberThreads(int nodeId) {
        owner = new SingleThreadExecutor("metadata-" + nodeId);
        work = pool(WORK_THREADS, WORK_QUEUE_MAX, "metadata-" + nodeId + "-work");
        callbacks = pool(1, Integer.MAX_VALUE, "metadata-" + nodeId + "-callbacks");
    }

    public SingleThreadExecutor owner() {
        return owner;
    }

    public Executor work() {
        return work;
    }

    /** Where our callers' stages complete and their listeners run. */
    public Executor callbacks() {
        return callbacks;
    }

    /** Ends all; returns when their threads are gone. Not to be called on one of them. */
    public void close() throws InterruptedException {
        work.shutdown();
        boolean ended = owner.close();
        ended &= work.awaitTermination(10, TimeUnit.SECONDS);
        callbacks.shutdown();
        ended &= callbacks.awaitTermination(10, TimeUnit.SECONDS);
        SharedPools.releaseIdleThreads();
        if (!ended) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "A thread of the metadata member did not stop within 10 s");
        }
    }

    private static ThreadPoolExecutor pool(int threads, int queueMax, String name) {
        ThreadPoolExecutor pool =
                new ThreadPoolExecutor(
                        threads,
                        threads,
                        10,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(queueMax),
                        SingleThreadExecutor.named(name));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }
}
