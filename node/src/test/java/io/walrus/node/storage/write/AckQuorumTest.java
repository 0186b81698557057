package io.walrus.node.storage.write;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.engine.AppendOutcome;
import io.walrus.node.storage.engine.StorageObserver;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.producer.AppendPipeline;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.task.SystemScheduler;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.Wal;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The writer acknowledges what enough copies hold, in order, and shows nothing before. */
class AckQuorumTest {

    private static final StoredSegment SEGMENT = new StoredSegment(new StoredTopic("events", 1), 1);

    @TempDir private Path dir;

    private final List<AppendOutcome> told = new CopyOnWriteArrayList<>();

    @Test
    void anEntryThatTooFewCopiesHoldIsNeitherAcknowledgedNorRead() {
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
                        (segment, epoch) -> true,
                        full -> {},
                        StorageObserver.NONE,
                        new SystemScheduler("test-timer"));
        store.open(Runnable::run, Wal::open);
        try {
            DurableQuorum quorum = DurableQuorum.of(1, List.of(1, 2), 2);
            store.writers()
                    .openSegment(SEGMENT, 1, quorum, ReplicaFeed.NONE)
                    .toCompletableFuture()
                    .join();
            append(store, "a");
            append(store, "b");
            await().until(() -> store.stats().entriesAppended() == 2);
            assertThat(told).isEmpty();
            assertThat(store.reads().readableCount(SEGMENT)).isZero();
            quorum.durable(2, 1);
            await().until(() -> told.size() == 1);
            assertThat(store.reads().readableCount(SEGMENT)).isEqualTo(1);
            quorum.durable(2, 2);
            await().until(() -> told.size() == 2);
            assertThat(told)
                    .containsExactly(
                            new AppendOutcome.Appended(SEGMENT.id(), 0, 1),
                            new AppendOutcome.Appended(SEGMENT.id(), 1, 1));
        } finally {
            store.close();
        }
    }

    private void append(SegmentStore store, String payload) {
        store.writers()
                .append(
                        SEGMENT,
                        AppendRequest.of(List.of(ByteBuffer.wrap(payload.getBytes(UTF_8)))),
                        ProducerHistory.NONE,
                        new AppendPipeline(),
                        told::add)
                .run();
    }
}
