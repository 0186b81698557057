package io.walrus.node.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.CursorPosition;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A shared cursor that moves for long gives up its older places, and no move waits for that. */
class CursorLogTest {

    private static final StoredTopic TOPIC = new StoredTopic("events", 1);
    private static final String STREAM = SegmentStreams.cursorStreamOf(TOPIC);
    private static final int PLACES_KEPT = 1_000;

    @TempDir private Path dir;

    /** What waits for a storage worker. */
    private final Queue<Runnable> work = new ArrayDeque<>();

    private Wal wal;
    private CursorLog cursor;
    private int moves;

    @BeforeEach
    void open() {
        wal = Wal.open(WalOptions.in(dir).fsync(FsyncPolicy.none()));
        cursor = CursorLog.open(wal, work::add, TOPIC);
    }

    @AfterEach
    void close() {
        wal.close();
    }

    @Test
    void olderPlacesAreGivenUpByAWorkerBehindTheAnswer() {
        move(PLACES_KEPT);
        assertThat(wal.startOffset(STREAM)).isZero();
        work.remove().run();
        assertThat(wal.startOffset(STREAM)).isEqualTo(PLACES_KEPT - 1);
        assertThat(CursorLog.open(wal, work::add, TOPIC).place()).isEqualTo(cursor.place());
    }

    @Test
    void placesAreGivenUpByOneWorkerAtATime() {
        move(2 * PLACES_KEPT);
        assertThat(work).hasSize(1);
        work.remove().run();
        move(PLACES_KEPT);
        assertThat(work).hasSize(1);
    }

    @Test
    void placesThatCannotBeGivenUpStayUntilTheNextTime() {
        move(PLACES_KEPT);
        wal.delete(STREAM);
        wal.create(STREAM);
        work.remove().run();
        move(PLACES_KEPT);
        work.remove().run();
        assertThat(wal.startOffset(STREAM)).isEqualTo(PLACES_KEPT - 1);
    }

    @Test
    void onlyTheFirstMoveCreatesTheLog() {
        assertThat(cursor.place()).isEqualTo(CursorPosition.START);
        assertThat(cursor.tryAdvance(1, new CursorPosition(1, 1))).isNull();
        assertThat(wal.exists(STREAM)).isFalse();
        move(1);
        assertThat(wal.exists(STREAM)).isTrue();
    }

    @Test
    void readingACursorThatNeverMovedNeedsNoWorker() {
        assertThat(new CursorLogs(wal, work::add).read(TOPIC, CursorLog::place))
                .isCompletedWithValue(CursorPosition.START);
        assertThat(wal.topics()).isEmpty();
    }

    private void move(int times) {
        for (int i = 0; i < times; i++) {
            moves++;
            cursor.move(new CursorPosition(1, moves)).toCompletableFuture().join();
        }
    }
}
