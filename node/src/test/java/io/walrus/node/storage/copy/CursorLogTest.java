package io.walrus.node.storage.copy;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.CursorPosition;
import io.walrus.node.storage.engine.DamageRecord;
import io.walrus.node.storage.engine.HeldStreams;
import io.walrus.node.storage.format.SegmentStreams;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.Wal;
import io.walrus.wal.WalObserver;
import io.walrus.wal.WalOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.stream.Stream;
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
        assertThat(new CursorLogs(wal, work::add).position(TOPIC))
                .isCompletedWithValue(CursorPosition.START);
        assertThat(wal.topics()).isEmpty();
    }

    @Test
    void crashDuringARepairDoesNotHideTheDamage(@TempDir Path crashed) throws IOException {
        var place = new CursorPosition(1, 0x0102030405060708L);
        cursor.move(CursorLog.NO_TERM, place).toCompletableFuture().join();
        wal.close();
        damage("\1\2\3\4\5\6\7\10");
        var crashAfterDeletion =
                new WalObserver() {
                    @Override
                    public void deleted(String stream) {
                        if (stream.equals(STREAM)) {
                            copyTo(crashed);
                        }
                    }
                };
        wal = Wal.open(WalOptions.in(dir).observer(crashAfterDeletion));
        CursorLog.open(wal, work::add, TOPIC).repair(1, place).toCompletableFuture().join();
        wal.close();

        wal = Wal.open(WalOptions.in(crashed));
        assertThat(wal.exists(STREAM)).isFalse();
        var logs = new CursorLogs(wal, Runnable::run);
        logs.stored().toCompletableFuture().join().forEach(logs::position);
        assertThat(logs.damaged()).containsExactly(TOPIC);
        assertThat(new DamageRecord(wal).segments()).isEmpty();

        logs.repair(TOPIC, 1, place).toCompletableFuture().join();
        assertThat(wal.topics()).containsExactly(STREAM);
        cursor = CursorLog.open(wal, work::add, TOPIC);
        assertThat(cursor.isDamaged()).isFalse();
        assertThat(cursor.place()).isEqualTo(place);
    }

    @Test
    void markerOfAnInterruptedRepairIsDeletedWithItsTopic() {
        wal.create(SegmentStreams.cursorMarkerOf(TOPIC));
        HeldStreams.delete(wal, SegmentStreams.cursorStreamsOf(TOPIC));
        assertThat(wal.topics()).isEmpty();
    }

    private void damage(String stored) throws IOException {
        try (Stream<Path> files = Files.walk(dir.resolve("streams"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String bytes = Files.readString(file, StandardCharsets.ISO_8859_1);
                Files.writeString(
                        file,
                        bytes.replace(stored, "?".repeat(stored.length())),
                        StandardCharsets.ISO_8859_1);
            }
        }
    }

    private void copyTo(Path target) {
        try (Stream<Path> files = Files.walk(dir)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Path copy = target.resolve(dir.relativize(file));
                Files.createDirectories(copy.getParent());
                try {
                    Files.copy(file, copy);
                } catch (NoSuchFileException removedInTheBackground) {
                    // A crash would not have preserved it either.
                }
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private void move(int times) {
        for (int i = 0; i < times; i++) {
            moves++;
            cursor.move(CursorLog.NO_TERM, new CursorPosition(1, moves))
                    .toCompletableFuture()
                    .join();
        }
    }
}
