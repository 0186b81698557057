package io.walrus.node.storage.remote;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The threads of each lane of a {@link RemoteStore}. They exist only while there are requests. */
public final class StoreThreads {
    /** Catalogs are small, so their rate depends on how many requests are in flight. */
    public static final int CATALOG_THREADS = 8;

    private static final int READ_THREADS = 16;
    private static final int BACKGROUND_THREADS = 3;
    private static final int QUEUED_MAX = 1_024;
    private static final long IDLE_SECONDS = 10;

    private final Pool reads;
    private final Pool background;
    private final Pool catalogs;

    public StoreThreads(int nodeId) {
        reads = new Pool("walrus-remote-read-" + nodeId, READ_THREADS);
        background = new Pool("walrus-remote-write-" + nodeId, BACKGROUND_THREADS);
        catalogs = new Pool("walrus-remote-catalog-" + nodeId, CATALOG_THREADS);
    }

    public Executor of(RemoteStore.Lane lane) {
        return switch (lane) {
            case READS -> reads;
            case BACKGROUND -> background;
            case CATALOGS -> catalogs;
        };
    }

    /**
     * Interrupts the threads, and completes when they have ended, which a hung one may never do.
     * Close the store first, so that the queued calls fail instead of running.
     */
    public CompletionStage<Void> stop() {
        reads.shutdownNow().forEach(Runnable::run);
        background.shutdownNow().forEach(Runnable::run);
        catalogs.shutdownNow().forEach(Runnable::run);
        return CompletableFuture.allOf(reads.ended, background.ended, catalogs.ended);
    }

    private static final class Pool extends ThreadPoolExecutor {
        final CompletableFuture<Boolean> ended = new CompletableFuture<>();

        Pool(String name, int threads) {
            super(
                    threads,
                    threads,
                    IDLE_SECONDS,
                    TimeUnit.SECONDS,
                    new LinkedBlockingQueue<>(QUEUED_MAX),
                    work -> {
                        var thread = new Thread(work, name);
                        thread.setDaemon(true);
                        return thread;
                    });
            allowCoreThreadTimeOut(true);
        }

        @Override
        protected void terminated() {
            ended.complete(true);
        }
    }
}
