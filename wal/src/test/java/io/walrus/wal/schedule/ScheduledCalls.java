package io.walrus.wal.schedule;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What scheduled classes call in place of the JDK's methods that block, or whose results differ
 * between runs. If the engine begins to use another such method, add it here. Otherwise a run hangs
 * or does not repeat.
 */
public final class ScheduledCalls {

    private static final long YIELD_NANOS = 20_000;

    /** Replaces the method of the same name. Its receiver, if any, is the first parameter. */
    @Retention(RetentionPolicy.RUNTIME)
    @interface Replaces {
        Class<?>[] value();
    }

    private ScheduledCalls() {}

    public static void beforeSharedAccess() {
        Scheduler.current().step();
    }

    public static void beforeMonitor(Object monitor) {
        Scheduler.current().awaitMonitor(monitor);
    }

    public static void beforeClassInitializer() {
        Scheduler.current().initializing(1);
    }

    public static void afterClassInitializer() {
        Scheduler.current().initializing(-1);
    }

    @Replaces(System.class)
    public static long nanoTime() {
        return Scheduler.current().nanoTime();
    }

    /** The engine sizes its buffers by the heap. */
    @Replaces(Runtime.class)
    public static long maxMemory(Runtime runtime) {
        return 1L << 30;
    }

    @Replaces(Thread.class)
    @SuppressWarnings("NamedLikeContextualKeyword") // The name selects the replaced method.
    public static void yield() {
        Scheduler.current().giveWay(YIELD_NANOS);
    }

    @Replaces(LockSupport.class)
    public static void park(Object blocker) {
        Scheduler.current().park(Long.MAX_VALUE);
    }

    @Replaces(LockSupport.class)
    public static void parkNanos(long nanos) {
        Scheduler.current().park(nanos);
    }

    @Replaces(LockSupport.class)
    public static void parkNanos(Object blocker, long nanos) {
        Scheduler.current().park(nanos);
    }

    @Replaces(LockSupport.class)
    public static void unpark(Thread thread) {
        Scheduler.current().unpark(thread);
    }

    @Replaces({Lock.class, ReentrantLock.class})
    public static void lock(Lock lock) {
        Scheduler.current().acquire(lock::tryLock);
    }

    @Replaces({Lock.class, ReentrantLock.class})
    public static void unlock(Lock lock) {
        lock.unlock();
        Scheduler.current().unlocked();
    }

    @Replaces(Semaphore.class)
    public static void acquireUninterruptibly(Semaphore semaphore) {
        Scheduler.current().await(() -> semaphore.availablePermits() > 0);
        semaphore.acquireUninterruptibly();
    }

    @Replaces(CompletableFuture.class)
    public static <T> T join(CompletableFuture<T> future) {
        Scheduler.current().await(future::isDone);
        return future.join();
    }

    /** A concurrent map holds a hidden lock during the function, so its monitor stands for that. */
    @Replaces(Map.class)
    public static <K, V> V computeIfAbsent(Map<K, V> map, K key, Function<K, V> function) {
        beforeChangeOf(map);
        synchronized (map) {
            return map.computeIfAbsent(key, function);
        }
    }

    @Replaces(Map.class)
    public static <K, V> @Nullable V remove(Map<K, V> map, K key) {
        beforeChangeOf(map);
        return map.remove(key);
    }

    @Replaces(Map.class)
    public static <K, V> boolean remove(Map<K, V> map, K key, V value) {
        beforeChangeOf(map);
        return map.remove(key, value);
    }

    private static void beforeChangeOf(Map<?, ?> map) {
        if (map instanceof ConcurrentHashMap) {
            beforeMonitor(map);
        }
    }

    /** A weak reference that the seed clears, and not the garbage collector. */
    public static final class SeededReference<T> extends WeakReference<T> {
        private static final int READS_PER_COLLECTION = 16;

        private @Nullable T kept;

        public SeededReference(@Nullable T referent) {
            super(null);
            kept = referent;
        }

        @Override
        public @Nullable T get() {
            if (Scheduler.current().nextInt() % READS_PER_COLLECTION == 0) {
                clear();
            }
            return kept;
        }

        @Override
        public void clear() {
            kept = null;
        }
    }
}
