package io.walrus.wal.engine;

import io.walrus.wal.WalException;
import io.walrus.wal.health.DiskErrors;
import io.walrus.wal.thread.EnginePool;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Tests whether the log could write now. A probe has its own thread, so it waits only for the disk
 * and for the threads that sync. It adds no sync of its own.
 */
public final class DiskProbe {

    private final Engine engine;
    private final LongSupplier clockNanos;
    private final EnginePool thread;

    DiskProbe(Engine engine, EnginePool thread, LongSupplier clockNanos) {
        this.engine = engine;
        this.thread = thread;
        this.clockNanos = clockNanos;
    }

    /** See {@link io.walrus.wal.Wal#probe}. */
    public CompletionStage<Long> run(long bytes) {
        if (bytes < 0) {
            throw new IllegalArgumentException("expected at least 0 bytes, got " + bytes);
        }
        return onThread(() -> probe(bytes));
    }

    /** See {@link io.walrus.wal.Wal#probeSync}. */
    public CompletionStage<Duration> runSync() {
        return onThread(this::timeSync);
    }

    private Duration timeSync() {
        long started = clockNanos.getAsLong();
        engine.whileOpen(() -> engine.reserve().rewriteAndSync());
        return Duration.ofNanos(clockNanos.getAsLong() - started);
    }

    private <T> CompletionStage<T> onThread(Supplier<T> work) {
        engine.health().requireOpen();
        try {
            return CompletableFuture.supplyAsync(work, thread);
        } catch (RejectedExecutionException closing) {
            engine.health().requireOpen();
            throw closing;
        }
    }

    private long probe(long bytes) {
        engine.whileOpen(
                () -> {
                    if (engine.isEach()) {
                        engine.awaitAcks();
                    }
                    engine.flusher().call(() -> {});
                    // The last free space is left to those who need it.
                    if (bytes > 0 && bytes <= freeBytes() / 2) {
                        write(bytes);
                    }
                });
        return freeBytes();
    }

    private void write(long bytes) {
        try {
            engine.reserve().tryToGrow(bytes);
        } catch (WalException refused) {
            // Running out of files says nothing about the disk.
            if (refused.kind() != WalException.Kind.BUSY) {
                throw refused;
            }
        }
    }

    private long freeBytes() {
        Path dir = engine.options().directory();
        try {
            return engine.disk().availableBytes(dir);
        } catch (IOException refused) {
            throw DiskErrors.of("measure the free space", dir, refused);
        }
    }

    void close() {
        thread.close();
    }
}
