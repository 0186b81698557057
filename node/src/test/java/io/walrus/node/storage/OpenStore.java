package io.walrus.node.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.walrus.node.storage.engine.AppendOutcome;
import io.walrus.node.storage.engine.StorageObserver;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.producer.AppendPipeline;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.write.StorageOptions;
import io.walrus.node.task.SystemScheduler;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.Wal;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** A segment store without a verticle around it, for tests of the packages above. */
public final class OpenStore implements AutoCloseable {

    /** A segment is full with so many; nobody is told. */
    public static final int SEGMENT_ENTRIES = 1_000;

    private final SegmentStore store;

    private OpenStore(SegmentStore store) {
        this.store = store;
    }

    /**
     * @param workers runs what the store does on workers
     */
    public static OpenStore in(Path dir, Executor workers) {
        return in(dir, workers, PackOptions.DEFAULTS);
    }

    public static OpenStore in(Path dir, Executor workers, PackOptions packing) {
        return in(dir, workers, 1, packing);
    }

    public static OpenStore in(Path dir, Executor workers, int workerCount, PackOptions packing) {
        var store =
                new SegmentStore(
                        new StorageOptions(
                                dir,
                                FsyncPolicy.none(),
                                SEGMENT_ENTRIES,
                                1 << 20,
                                workerCount,
                                Backend.AUTO,
                                packing),
                        (segment, epoch) -> true,
                        full -> {},
                        StorageObserver.NONE,
                        new SystemScheduler("test-timer"));
        store.open(workers, Wal::open);
        return new OpenStore(store);
    }

    public SegmentStore store() {
        return store;
    }

    /** Appends an entry to a segment that this store may write, and waits until it is there. */
    public void append(StoredSegment segment, String payload) {
        var outcome = new CompletableFuture<AppendOutcome>();
        store.writers()
                .append(
                        segment,
                        AppendRequest.of(List.of(ByteBuffer.wrap(payload.getBytes(UTF_8)))),
                        ProducerHistory.NONE,
                        new AppendPipeline(),
                        outcome::complete)
                .run();
        AppendOutcome told = outcome.orTimeout(1, TimeUnit.MINUTES).join();
        if (!(told instanceof AppendOutcome.Appended)) {
            throw new IllegalStateException("not appended: " + told);
        }
    }

    @Override
    public void close() {
        store.close();
    }
}
