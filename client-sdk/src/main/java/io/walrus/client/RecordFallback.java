package io.walrus.client;

import io.vertx.core.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Asks for records with one verb, and with an older one if the node does not know it. This class is
 * thread-safe.
 */
final class RecordFallback {

    /** Short, because the node may be upgraded, and payloads alone would then lose keys. */
    private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LongSupplier nanoClock;
    private final long recheckNanos;
    private volatile long olderUntilNanos;

    /** Falls back to payloads. */
    RecordFallback(LongSupplier nanoClock) {
        this(nanoClock, RECHECK_NANOS);
    }

    RecordFallback(LongSupplier nanoClock, long recheckNanos) {
        this.recheckNanos = recheckNanos;
        this.nanoClock = nanoClock;
        this.olderUntilNanos = nanoClock.getAsLong();
    }

    <T> Future<T> send(Supplier<Future<T>> newer, Supplier<Future<T>> older) {
        if (olderUntilNanos - nanoClock.getAsLong() > 0) {
            return older.get();
        }
        return newer.get()
                .recover(
                        failure -> {
                            if (!UnsupportedVerb.isCauseOf(failure)) {
                                return Future.failedFuture(failure);
                            }
                            olderUntilNanos = nanoClock.getAsLong() + recheckNanos;
                            return older.get();
                        });
    }
}
