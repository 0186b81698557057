package io.walrus.node.storage.write;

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
import io.walrus.node.storage.producer.AppendPipeline;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.task.SystemScheduler;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.Wal;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whoever hears of a segment may throw, for want of memory say: that is the end of nothing. */
class BrokenListenerTest {

    private static final StoredSegment SEGMENT = new StoredSegment(new StoredTopic("events", 1), 1);
    private static final int ENTRIES_MAX = 4;
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    @TempDir private Path dir;

    private final Queue<Runnable> work = new ArrayDeque<>();
    private boolean isHeld;
    private BooleanSupplier holdsLease = () -> true;
    private SegmentStore store;

    @BeforeEach
    void open() {
        store =
                new SegmentStore(
                        new StorageOptions(
                                dir,
                                FsyncPolicy.none(),
                                ENTRIES_MAX,
                                1 << 20,
                                1,
                                Backend.AUTO,
                                PackOptions.DEFAULTS),
                        (segment, epoch) -> holdsLease.getAsBoolean(),
                        full -> fail(),
                        new StorageObserver() {
                            @Override
                            public void appended(String topic, int entries, long b, long nanos) {
                                fail();
                            }
                        },
                        new SystemScheduler("test-timer"));
        store.open(task -> run(task), Wal::open);
        store.writers().whenAcked(topic -> fail());
        store.writers()
                .openSegment(SEGMENT, 1, DurableQuorum.of(1, List.of(1), 1), ReplicaFeed.NONE)
                .toCompletableFuture()
                .join();
    }

    @Test
    void behindAListenerThatThrowsAllOthersAreAnsweredAndTheSegmentIsSealed() {
        isHeld = true;
        append("a", outcome -> fail());
        CompletableFuture<AppendOutcome> sameWrite = append("b");
        letGo();
        assertThat(sameWrite).succeedsWithin(PATIENCE).isEqualTo(new Appended(SEGMENT.id(), 1, 1));
        assertThat(append("c"))
                .succeedsWithin(PATIENCE)
                .isEqualTo(new Appended(SEGMENT.id(), 2, 1));
        assertSealedAt(3);
    }

    @Test
    void behindARefusalWhoseListenerThrowsAllOthersAreAnswered() {
        holdsLease = () -> false;
        append("a", outcome -> fail());
        assertThat(append("b")).succeedsWithin(PATIENCE).isInstanceOf(NotHere.class);
        holdsLease = () -> true;
        assertThat(append("c"))
                .succeedsWithin(PATIENCE)
                .isEqualTo(new Appended(SEGMENT.id(), 0, 1));
        assertSealedAt(1);
    }

    @Test
    void aFullSegmentWhoseListenerThrowsAnswersWhatComesAfterIt() {
        for (int i = 0; i < ENTRIES_MAX; i++) {
            assertThat(append("a")).succeedsWithin(PATIENCE).isInstanceOf(Appended.class);
        }
        assertThat(append("b")).succeedsWithin(PATIENCE).isInstanceOf(NotHere.class);
        assertSealedAt(ENTRIES_MAX);
    }

    @Test
    void exceptionInTheWriteGateStoresNothing() {
        holdsLease =
                () -> {
                    throw memoryIsFull();
                };
        assertThat(append("a")).succeedsWithin(PATIENCE).isInstanceOf(NotHere.class);
        holdsLease = () -> true;
        assertThat(append("b"))
                .succeedsWithin(PATIENCE)
                .isEqualTo(new Appended(SEGMENT.id(), 0, 1));
        assertSealedAt(1);
    }

    /** The store can be closed after that; before, it would wait for ever. */
    private void assertSealedAt(long count) {
        assertThat(store.writers().seal(SEGMENT)).succeedsWithin(PATIENCE).isEqualTo(count);
        store.close();
    }

    private static void fail() {
        throw memoryIsFull();
    }

    private static Error memoryIsFull() {
        return new OutOfMemoryError("Java heap space, says this test");
    }

    private void run(Runnable task) {
        if (isHeld) {
            work.add(task);
        } else {
            task.run();
        }
    }

    private void letGo() {
        isHeld = false;
        work.forEach(Runnable::run);
    }

    private CompletableFuture<AppendOutcome> append(String payload) {
        var outcome = new CompletableFuture<AppendOutcome>();
        append(payload, outcome::complete);
        return outcome;
    }

    private void append(String payload, Consumer<AppendOutcome> whenDone) {
        store.writers()
                .append(
                        SEGMENT,
                        AppendRequest.of(List.of(ByteBuffer.wrap(payload.getBytes(UTF_8)))),
                        ProducerHistory.NONE,
                        new AppendPipeline(),
                        whenDone)
                .run();
    }
}
