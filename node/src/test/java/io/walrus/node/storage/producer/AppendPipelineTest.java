package io.walrus.node.storage.producer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.engine.AppendOutcome;
import io.walrus.node.storage.engine.AppendOutcome.Appended;
import io.walrus.node.storage.engine.AppendOutcome.NotHere;
import io.walrus.node.storage.engine.StorageObserver;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.PackOptions;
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
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A lease that is lost and found again while appends wait in the writer's queue. */
class AppendPipelineTest {

    private static final StoredSegment SEGMENT = new StoredSegment(new StoredTopic("events", 1), 1);

    @TempDir private Path dir;

    private final AtomicBoolean holdsLease = new AtomicBoolean();

    @Test
    void afterAnAppendWasRefusedNothingMoreOfItsPipelineIsWritten() {
        var store =
                new SegmentStore(
                        new StorageOptions(
                                dir,
                                FsyncPolicy.none(),
                                100,
                                1 << 20,
                                1,
                                Backend.AUTO,
                                PackOptions.DEFAULTS),
                        (segment, epoch) -> holdsLease.get(),
                        full -> {},
                        StorageObserver.NONE,
                        new SystemScheduler("test-timer"));
        store.open(Runnable::run, Wal::open);
        try {
            store.writers()
                    .openSegment(SEGMENT, 1, DurableQuorum.of(1, List.of(1), 1), ReplicaFeed.NONE)
                    .toCompletableFuture()
                    .join();
            var pipeline = new AppendPipeline();
            assertThat(append(store, "a", pipeline)).isInstanceOf(NotHere.class);
            holdsLease.set(true);
            assertThat(append(store, "b", pipeline)).isInstanceOf(NotHere.class);
            assertThat(append(store, "a", new AppendPipeline()))
                    .isEqualTo(new Appended(SEGMENT.id(), 0, 1));
        } finally {
            store.close();
        }
    }

    private static AppendOutcome append(
            SegmentStore store, String payload, AppendPipeline pipeline) {
        var outcome = new CompletableFuture<AppendOutcome>();
        store.writers()
                .append(
                        SEGMENT,
                        AppendRequest.of(List.of(ByteBuffer.wrap(payload.getBytes(UTF_8)))),
                        ProducerHistory.NONE,
                        pipeline,
                        outcome::complete)
                .run();
        return outcome.join();
    }
}
