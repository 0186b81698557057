package io.walrus.node.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.producer.AppendPipeline;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.write.DurableQuorum;
import io.walrus.node.storage.write.ReplicaFeed;
import io.walrus.node.storage.write.StorageOptions;
import io.walrus.node.task.SystemScheduler;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.Wal;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A segment that is written without syncs is on the disk for the most part when it is sealed. */
final class GradualSyncTest {

    private static final StoredSegment SEGMENT = new StoredSegment(new StoredTopic("events", 1), 1);
    private static final int ENTRY_BYTES = 1 << 20;

    @TempDir private Path dir;
    private final ExecutorService workers = Executors.newFixedThreadPool(2);

    @AfterEach
    void stop() {
        workers.shutdownNow();
    }

    @Test
    void manyBytesAreSyncedBeforeTheSegmentIsSealed() throws InterruptedException {
        var synced = new CountDownLatch(1);
        StorageObserver observer =
                new StorageObserver() {
                    @Override
                    public void synced(long nanos) {
                        synced.countDown();
                    }
                };
        var options =
                new StorageOptions(
                        dir,
                        FsyncPolicy.none(),
                        1_000,
                        1L << 30,
                        1,
                        Backend.AUTO,
                        PackOptions.DEFAULTS);
        var store =
                new SegmentStore(
                        options,
                        (segment, epoch) -> true,
                        full -> {},
                        observer,
                        new SystemScheduler("test-timer"));
        store.open(workers, Wal::open);
        store.writers()
                .openSegment(SEGMENT, 1, DurableQuorum.of(1, List.of(1), 1), ReplicaFeed.NONE)
                .toCompletableFuture()
                .join();

        for (int i = 0; i < 40; i++) {
            append(store);
        }

        assertThat(synced.await(30, TimeUnit.SECONDS)).isTrue();
        store.close();
    }

    private static void append(SegmentStore store) {
        var outcome = new CompletableFuture<AppendOutcome>();
        store.writers()
                .append(
                        SEGMENT,
                        AppendRequest.of(List.of(ByteBuffer.allocate(ENTRY_BYTES))),
                        ProducerHistory.NONE,
                        new AppendPipeline(),
                        outcome::complete)
                .run();
        assertThat(outcome.join()).isInstanceOf(AppendOutcome.Appended.class);
    }
}
