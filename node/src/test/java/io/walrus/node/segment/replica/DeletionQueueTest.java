package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.operation.backup.Restores;
import io.walrus.node.storage.OpenStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.ManualScheduler;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DeletionQueueTest {

    private static final StoredTopic OLD = new StoredTopic("old", 1);
    private static final StoredSegment BUSY = new StoredTopic("busy", 2).segment(1);
    private static final int SEGMENTS = 300;

    private final ManualScheduler scheduler = new ManualScheduler();
    private final Queue<Runnable> workers = new ConcurrentLinkedQueue<>();
    private OpenStore open;
    private DeletionQueue queue;
    private boolean isNearlyFull;

    @BeforeEach
    void storeManySegments(@TempDir Path dir) {
        open = OpenStore.in(dir, workers::add);
        open.store().shareFilesAbove(1);
        for (int number = 1; number <= SEGMENTS; number++) {
            append(OLD.segment(number));
        }
        assertThat(left()).isEqualTo(SEGMENTS);
        queue = new DeletionQueue(open.store(), scheduler, () -> isNearlyFull);
    }

    @AfterEach
    void close() {
        open.close();
    }

    @Test
    void idleNodeDeletesWithoutPauses() {
        deleteAll();

        assertThat(left()).isZero();
    }

    @Test
    void segmentThatIsNeededAgainBeforeItsTurnStays() {
        queue.add(OLD.segment(1));
        queue.add(OLD.segment(2));

        queue.unless(OLD.segment(2)::equals);
        advance(0);

        assertThat(open.store().segments()).contains(OLD.segment(2)).doesNotContain(OLD.segment(1));
    }

    @Test
    void appendsGetAPauseAfterEachBatch() {
        append(BUSY);
        deleteAll();

        assertThat(left()).isEqualTo(SEGMENTS - 4);
        advance(115);
        assertThat(left()).isEqualTo(SEGMENTS - 4);
        advance(10);
        assertThat(left()).isEqualTo(SEGMENTS - 8);
        assertThat(queue.millisFor(32)).isEqualTo(1_000);
    }

    @Test
    void stopEndsTheDeletionsWithoutAFailure() {
        var failures = new AtomicInteger();
        queue.whenFailed(failures::incrementAndGet);
        for (int number = 1; number <= SEGMENTS; number++) {
            queue.add(OLD.segment(number));
        }

        queue.stop();
        open.store().close();
        advance(0);

        assertThat(failures).hasValue(0);
        assertThat(queue.isIdle()).isTrue();
        assertThat(queue.backlog()).isPositive();
    }

    @Test
    void nearlyFullDiskGetsItsSpaceAtOnce() {
        append(BUSY);
        isNearlyFull = true;
        deleteAll();

        assertThat(left()).isZero();
    }

    @Test
    void deletionStaysAheadOfAThousandNewSegmentsPerSecond() {
        append(BUSY);
        queue.created(500);
        deleteAll();
        advance(100);

        assertThat(left()).isZero();
    }

    @Test
    @SuppressWarnings("NullAway") // A forwarded check involves only this node.
    void restoreWaitsForQueuedDeletionsThatCouldRemoveItsData() {
        var restores = new Restores(null, null, open.store(), queue, null, Set::of, 1);
        deleteAll();
        queue.created(1);
        for (int id = 1; id <= 100; id++) {
            queue.add(new StoredTopic("elsewhere", id));
        }

        var early = restores.step(Buffer.buffer(), true);
        advance(0);
        assertThat(open.store().topics()).isEmpty();
        assertThat(early).isCompletedExceptionally();

        advance(1_000);
        advance(1_000);
        var late = restores.step(Buffer.buffer(), true);
        advance(0);
        assertThat(late).isCompleted();
    }

    private void deleteAll() {
        for (int number = 1; number <= SEGMENTS; number++) {
            queue.add(OLD.segment(number));
        }
        assertThat(workers).as("the other workers stay free").hasSize(1);
        advance(0);
    }

    private void append(StoredSegment segment) {
        open.store().replicas().store(segment, 0, List.of(ByteBuffer.allocate(8)), Instant.EPOCH);
        advance(0);
    }

    private void advance(long millis) {
        scheduler.advance(millis);
        while (!workers.isEmpty()) {
            workers.remove().run();
        }
    }

    private long left() {
        return open.store().segments().stream().filter(one -> one.topic().equals(OLD)).count();
    }
}
