package io.walrus.client;

import io.vertx.core.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Asks for records, and for payloads instead if the node is of a release without records. This
 * class is thread-safe.
 */
final class RecordFallback {

    /** Short, because the node may be upgraded, and payloads alone would then lose keys. */
    private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LongSupplier nanoClock;
    private volatile long payloadsUntilNanos;

    RecordFallback(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.payloadsUntilNanos = nanoClock.getAsLong();
    }

    <T> Future<T> send(Supplier<Future<T>> forRecords, Supplier<Future<T>> forPayloads) {
        if (payloadsUntilNanos - nanoClock.getAsLong() > 0) {
            return forPayloads.get();
        }
        return forRecords
                .get()
                .recover(
                        failure -> {
                            if (!UnsupportedVerb.isCauseOf(failure)) {
                                return Future.failedFuture(failure);
                            }
                            payloadsUntilNanos = nanoClock.getAsLong() + RECHECK_NANOS;
                            return forPayloads.get();
                        });
    }
}
