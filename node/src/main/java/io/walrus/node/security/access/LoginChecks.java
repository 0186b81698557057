package io.walrus.node.security.access;

import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * What the logins of a node share. Both executors reject work when their queue is full.
 *
 * @param passwords derives keys from passwords
 * @param signatures verifies OIDC tokens, so that guessed passwords cannot delay a renewal
 */
public record LoginChecks(
        PrincipalRules certificates,
        Optional<IdentityProvider> provider,
        Executor passwords,
        Executor signatures) {
    /** Has no provider, and checks passwords on the calling thread. */
    public static final LoginChecks INLINE =
            new LoginChecks(PrincipalRules.DEFAULT, Optional.empty(), Runnable::run, Runnable::run);

    static final int QUEUED_MAX = 512;

    /** Returns an executor with a bounded queue, whose threads exist only while it has work. */
    public static Executor workers(String name, int threads) {
        ThreadFactory factory =
                work -> {
                    var thread = new Thread(work, name);
                    thread.setDaemon(true);
                    return thread;
                };
        var pool =
                new ThreadPoolExecutor(
                        threads,
                        threads,
                        1,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(QUEUED_MAX),
                        factory);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }
}
