package io.walrus.node.observe.status;

import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Computes a costly value at most once a second, however many metrics ask for it. Any thread may
 * call; two that call at once may both compute it.
 */
public final class RecentValue<T> implements Supplier<T> {

    private static final long AGE_NANOS_MAX = 1_000_000_000L;

    private record Computed<T>(T value, long atNanos) {}

    private final Supplier<T> source;
    private final LongSupplier clockNanos;
    private volatile @Nullable Computed<T> last;

    public RecentValue(Supplier<T> source, LongSupplier clockNanos) {
        this.source = source;
        this.clockNanos = clockNanos;
    }

    @Override
    public T get() {
        long now = clockNanos.getAsLong();
        Computed<T> recent = last;
        if (recent == null || now - recent.atNanos() >= AGE_NANOS_MAX) {
            recent = new Computed<>(source.get(), now);
            last = recent;
        }
        return recent.value();
    }
}
