package io.walrus.node.storage.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.node.segment.read.EntryCollector;
import io.walrus.node.segment.read.EntryForm;
import io.walrus.node.storage.OpenStore;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.engine.AppendOutcome;
import io.walrus.node.storage.engine.AppendOutcome.Appended;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.AppendPipeline;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.producer.QueuedAppend;
import io.walrus.node.storage.read.ReadResult;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Small appends need no worker while the log has memory for them, and keep their order. */
final class WriteOnCallersThreadTest {

    private static final StoredSegment SEGMENT = new StoredSegment(new StoredTopic("events", 1), 1);
    private static final int ENTRIES = 900;

    @TempDir private Path dir;

    /** Work for the workers, which run when the test says so; at once while null. */
    private Queue<Runnable> held;

    private int workerTasks;
    private OpenStore opened;
    private SegmentStore store;

    @BeforeEach
    void open() {
        Executor workers =
                task -> {
                    workerTasks++;
                    if (held == null) {
                        task.run();
                    } else {
                        held.add(task);
                    }
                };
        opened = OpenStore.in(dir, workers);
        store = opened.store();
        store.writers()
                .openSegment(SEGMENT, 1, DurableQuorum.of(1, List.of(1), 1), ReplicaFeed.NONE)
                .toCompletableFuture()
                .join();
    }

    @AfterEach
    void close() {
        opened.close();
    }

    @Test
    void mostOfManySmallAppendsNeedNoWorker() {
        workerTasks = 0;
        var outcomes = new ArrayList<AppendOutcome>();
        for (int i = 0; i < ENTRIES; i++) {
            append(1_000, outcomes);
            assertThat(outcomes).last().isEqualTo(new Appended(SEGMENT.id(), i, 1));
        }
        assertThat(workerTasks).isLessThan(ENTRIES / 2);
    }

    @Test
    void whatCannotBeWrittenAtOnceIsWrittenByAWorkerBeforeWhatFollows() {
        held = new ArrayDeque<>();
        var outcomes = new ArrayList<AppendOutcome>();
        for (int i = 0; i < ENTRIES; i++) {
            append(i % 50 == 7 ? QueuedAppend.AT_ONCE_BYTES_MAX + 1 : 100, outcomes);
            if (i % 10 == 9) {
                runHeld();
                assertThat(outcomes).hasSize(i + 1);
            }
        }
        for (int i = 0; i < ENTRIES; i++) {
            assertThat(outcomes.get(i)).isEqualTo(new Appended(SEGMENT.id(), i, 1));
        }
        held = null;
    }

    @Test
    void oldEntriesThatAreReadOneByOneRarelyNeedAWorker() {
        for (int i = 0; i < ENTRIES; i++) {
            opened.append(SEGMENT, "entry " + i);
        }
        store.writers().seal(SEGMENT).toCompletableFuture().join();
        workerTasks = 0;
        for (int i = 0; i < ENTRIES; i++) {
            assertThat(readOne(i)).containsExactly(Buffer.buffer("entry " + i));
        }
        assertThat(workerTasks).isLessThan(ENTRIES / 2);

        workerTasks = 0;
        assertThat(readOne(ENTRIES)).isEmpty();
        assertThat(workerTasks).isZero();
    }

    private void runHeld() {
        Runnable next;
        while ((next = held.poll()) != null) {
            next.run();
        }
    }

    private void append(int bytes, List<AppendOutcome> outcomes) {
        store.writers()
                .append(
                        SEGMENT,
                        AppendRequest.of(List.of(ByteBuffer.allocate(bytes))),
                        ProducerHistory.NONE,
                        new AppendPipeline(),
                        outcomes::add)
                .run();
    }

    private List<Buffer> readOne(long offset) {
        var sink = EntryCollector.of(EntryForm.PAYLOAD, 1, 1);
        ReadResult result = store.reads().read(SEGMENT, offset, sink).toCompletableFuture().join();
        return sink.finish(new CursorPosition(1, offset), result).entries();
    }
}
