package io.walrus.metadata.raft.replication;

import com.alipay.sofa.jraft.rpc.RpcUtils;
import com.alipay.sofa.jraft.util.ThreadPoolsFactory;
import java.lang.reflect.Field;
import java.util.List;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Ends the idle threads of the pools that JRaft shares among all Raft nodes in a JVM. JRaft itself
 * keeps them until the JVM exits.
 *
 * <p>The pools are never shut down, because they cannot be recreated, and because other members or
 * the application's own Raft nodes may be using them. They start new threads on demand. JRaft has
 * no API for these pools, so they are found by reflection.
 */
final class SharedPools {
    private static final System.Logger LOG = System.getLogger(SharedPools.class.getName());

    /** Ends the threads that a late callback starts after its member has stopped. */
    private static final long KEEP_ALIVE_MILLIS = 1_000;

    /** Limits the wait for pools that other Raft nodes keep busy. */
    private static final int WAIT_MILLIS_MAX = 50;

    private static final List<ThreadPoolExecutor> POOLS = find();

    private SharedPools() {}

    /** Ends the threads that are idle now, and lets all others expire. Blocks briefly. */
    static synchronized void releaseIdleThreads() {
        for (ThreadPoolExecutor pool : POOLS) {
            pool.setKeepAliveTime(1, TimeUnit.NANOSECONDS);
            pool.allowCoreThreadTimeOut(true);
        }
        for (int waited = 0; waited < WAIT_MILLIS_MAX && hasThreads(); waited++) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
        POOLS.forEach(pool -> pool.setKeepAliveTime(KEEP_ALIVE_MILLIS, TimeUnit.MILLISECONDS));
    }

    private static boolean hasThreads() {
        return POOLS.stream().anyMatch(pool -> pool.getPoolSize() > 0);
    }

    private static List<ThreadPoolExecutor> find() {
        String nested = ThreadPoolsFactory.class.getName() + "$";
        try {
            return List.of(
                    pool(Class.forName(nested + "GlobalThreadPoolHolder"), "INSTANCE"),
                    pool(Class.forName(nested + "InternalClosureExecutorHolder"), "INSTANCE"),
                    pool(RpcUtils.class, "RPC_CLOSURE_EXECUTOR"));
        } catch (ReflectiveOperationException e) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "Cannot find the thread pools of this JRaft version, so their idle threads"
                            + " will remain until the JVM exits",
                    e);
            return List.of();
        }
    }

    private static ThreadPoolExecutor pool(Class<?> owner, String name)
            throws ReflectiveOperationException {
        Field field = owner.getDeclaredField(name);
        field.setAccessible(true);
        return (ThreadPoolExecutor) field.get(null);
    }
}
