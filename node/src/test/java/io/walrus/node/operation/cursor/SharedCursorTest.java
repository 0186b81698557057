package io.walrus.node.operation.cursor;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.read.EntryCollector;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.node.segment.read.ReadBatches;
import io.walrus.testing.Effort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** When the shared cursor is stored, before entries are handed out or after. */
class SharedCursorTest {

    private static final int RACES = Effort.of(10_000, 50_000);

    private final FakeSource source = new FakeSource();
    private final List<String> got = new ArrayList<>();
    private boolean atLeastOnce;
    private int behind;
    private SharedCursor cursor = new SharedCursor(source, () -> atLeastOnce, () -> behind++);

    /** The owner died, and another one goes on from what is stored. */
    private void die() {
        cursor = new SharedCursor(source, () -> atLeastOnce, () -> behind++);
    }

    private void get() {
        cursor.read(
                SharedCursor.Read.one(
                        (entries, failure) ->
                                got.add(
                                        failure != null
                                                ? failure.getMessage()
                                                : entries.isEmpty()
                                                        ? "EMPTY"
                                                        : entries.get(0).toString())));
    }

    private void get(int count) {
        for (int i = 0; i < count; i++) {
            get();
        }
    }

    @Test
    void atMostOnceStoresTheCursorBeforeItReturnsAnEntry() {
        source.storing = new CompletableFuture<>();
        get();
        assertThat(got).isEmpty();
        assertThat(source.asked).isEqualTo(new CursorPosition(1, 1));
        source.storing.complete(null);
        assertThat(got).containsExactly("e0");
        die();
        get();
        assertThat(got).containsExactly("e0", "e1");
    }

    @Test
    void atMostOnceReturnsNothingIfTheCursorCannotBeStored() {
        source.storing = CompletableFuture.failedFuture(new IllegalStateException("disk"));
        get();
        assertThat(got).containsExactly("disk");
    }

    @Test
    void atLeastOnceHandsOutFirstAndSkipsNoneWhenItsOwnerDies() {
        atLeastOnce = true;
        get(3);
        assertThat(got).containsExactly("e0", "e1", "e2");
        assertThat(source.stored).isEqualTo(CursorPosition.START);
        die();
        get();
        assertThat(got).endsWith("e2", "e0");
    }

    @Test
    void aCursorReportsThatItsStoredPositionIsBehindAndOnlyThen() {
        get(3);
        assertThat(behind).isZero();
        atLeastOnce = true;
        get(2);
        assertThat(behind).isPositive();
    }

    @Test
    void deliveredEntriesAreNotRepeatedAfterTheCursorIsStored() {
        atLeastOnce = true;
        get(3);
        cursor.settle();
        assertThat(source.stored).isEqualTo(new CursorPosition(1, 3));
        die();
        get();
        assertThat(got).endsWith("e2", "e3");
    }

    @Test
    void atLeastOnceStoresTheCursorAfterItsLimitOfEntries() {
        atLeastOnce = true;
        source.size = SharedCursor.UNSTORED_MAX + 10;
        get(SharedCursor.UNSTORED_MAX + 1);
        assertThat(source.stored).isEqualTo(new CursorPosition(1, SharedCursor.UNSTORED_MAX));
    }

    @Test
    void aFrozenCursorIsStoredAndStandsStill() {
        atLeastOnce = true;
        get(2);
        source.storing = new CompletableFuture<>();
        CompletionStage<Void> frozen = cursor.freeze(1);
        get();
        assertThat(frozen.toCompletableFuture()).isNotDone();
        source.storing.complete(null);
        assertThat(frozen.toCompletableFuture()).isDone();
        assertThat(source.stored).isEqualTo(new CursorPosition(1, 2));
        assertThat(got).containsExactly("e0", "e1");
        cursor.thaw(1);
        assertThat(got).containsExactly("e0", "e1", "e2");
    }

    @Test
    void changeToAtMostOnceStoresTheCursorWithTheNextRead() {
        atLeastOnce = true;
        get(2);
        atLeastOnce = false;
        get();
        assertThat(source.stored).isEqualTo(new CursorPosition(1, 3));
        assertThat(got).containsExactly("e0", "e1", "e2");
    }

    @Test
    void aReadThatFailsBringsNothingAgainButALostOwnershipMay() {
        atLeastOnce = true;
        get(2);
        source.failure = new IllegalStateException("node 3 is away");
        get();
        source.failure = null;
        get();
        assertThat(got).containsExactly("e0", "e1", "node 3 is away", "e2");
        source.failure = new CursorSource.NotOwnerException("events", "");
        get();
        source.failure = null;
        get();
        assertThat(got).endsWith("e0");
    }

    @Test
    void entriesAreDeliveredAgainIfTheCursorCannotBeStored() {
        atLeastOnce = true;
        get(2);
        source.storing = CompletableFuture.failedFuture(new IllegalStateException("disk"));
        cursor.settle();
        source.storing = CompletableFuture.completedFuture(null);
        get();
        assertThat(got).containsExactly("e0", "e1", "e0");
    }

    @Test
    void movedCursorIsStoredAndReadOnFrom() {
        atLeastOnce = true;
        get(2);
        var moving = new CompletableFuture<CursorPosition>();
        var found = new ArrayList<CursorPosition>();
        CompletionStage<CursorPosition> moved =
                cursor.move(
                        () -> {
                            found.add(source.stored);
                            return moving;
                        });
        get();
        assertThat(found).containsExactly(new CursorPosition(1, 2));
        assertThat(got).containsExactly("e0", "e1");
        source.stored = new CursorPosition(1, 7);
        moving.complete(source.stored);
        assertThat(moved.toCompletableFuture()).isCompletedWithValue(source.stored);
        assertThat(got).containsExactly("e0", "e1", "e7");
    }

    @Test
    void failedMoveLeavesTheCursorInPlace() {
        get();
        assertThat(
                        cursor.move(
                                        () ->
                                                CompletableFuture.failedFuture(
                                                        new IllegalStateException()))
                                .toCompletableFuture())
                .isCompletedExceptionally();
        get();
        cursor.freeze(1);
        var begun = new ArrayList<String>();
        CompletionStage<String> moved =
                cursor.move(
                        () -> {
                            begun.add("moved");
                            return CompletableFuture.completedFuture("moved");
                        });
        assertThat(moved.toCompletableFuture())
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(RefusedException.class)
                .withMessageContaining("cannot move until");
        assertThat(begun).isEmpty();
        cursor.thaw(1);
        get();
        assertThat(got).containsExactly("e0", "e1", "e2");
    }

    /** Nothing else may come that would set the cursor going again. */
    @Test
    void aMoveThatComesJustWhenTheCursorGetsIdleIsMade() throws Exception {
        var handed = new AtomicReference<SharedCursor>();
        Future<?> other =
                ForkJoinPool.commonPool()
                        .submit(
                                () -> {
                                    for (int race = 0; race < RACES; race++) {
                                        SharedCursor one = null;
                                        while (one == null) {
                                            one = handed.getAndSet(null);
                                        }
                                        one.thaw(1);
                                    }
                                });
        for (int race = 0; race < RACES; race++) {
            var one = new SharedCursor(new FakeSource(), () -> false, () -> {});
            handed.set(one);
            for (int turn = race % 50; turn > 0; turn--) {
                Thread.onSpinWait();
            }
            assertThat(one.move(() -> CompletableFuture.completedFuture("moved")))
                    .succeedsWithin(Duration.ofSeconds(10));
            while (handed.get() != null) {
                Thread.onSpinWait();
            }
        }
        other.get(60, TimeUnit.SECONDS);
    }

    @Test
    void newTermStartsAtTheStoredPosition() {
        get(2);
        source.term = 5;
        source.stored = new CursorPosition(1, 7);
        get();
        assertThat(got).containsExactly("e0", "e1", "e7");
    }

    @Test
    void concurrentReadersShareOneCursorMove() {
        var sizes = new ArrayList<Integer>();
        SharedCursor.Reader counts = (entries, failure) -> sizes.add(entries.size());
        cursor.freeze(1);
        get();
        cursor.read(SharedCursor.Read.many(3, 4 << 20, counts));
        get();
        cursor.read(SharedCursor.Read.many(9, 4 << 20, counts));
        cursor.read(SharedCursor.Read.many(9, 4 << 20, counts));
        source.storing = new CompletableFuture<>();
        cursor.thaw(1);
        assertThat(source.asked).isEqualTo(new CursorPosition(1, 10));
        source.storing.complete(null);
        assertThat(got).containsExactly("e0", "e4");
        assertThat(sizes).containsExactly(3, 5, 0);
    }

    @Test
    void cancelledReaderTakesNoEntry() {
        var leaving = new Leaving();
        cursor.freeze(1);
        get();
        cursor.read(SharedCursor.Read.one(leaving));
        get();
        cursor.read(SharedCursor.Read.many(5, 1_000, leaving));
        get();
        source.reading = new CompletableFuture<>();
        cursor.thaw(1);
        leaving.isConnected = false;
        source.reading.complete(null);
        assertThat(got).containsExactly("e0", "e1", "e2");
        assertThat(leaving.told).isEqualTo(2);
        assertThat(source.stored).isEqualTo(new CursorPosition(1, 3));
    }

    @Test
    void thousandsOfReadersThatFailAtOnceAllGetTheErrorAndTheCursorGoesOn() {
        source.reading = new CompletableFuture<>();
        get();
        var refused = new AtomicInteger();
        for (int i = 0; i < 20_000; i++) {
            cursor.read(SharedCursor.Read.peek((entries, failure) -> refused.incrementAndGet()));
        }
        source.failure = new IllegalStateException("no lease");
        source.reading.complete(null);
        assertThat(refused).hasValue(20_000);

        source.failure = null;
        get();
        assertThat(got).containsExactly("e0", "e1");
    }

    private static final class Leaving implements SharedCursor.Reader {
        private boolean isConnected = true;
        private int told;

        @Override
        public void done(List<Buffer> entries, Throwable failure) {
            assertThat(entries).isEmpty();
            told++;
        }

        @Override
        public boolean isConnected() {
            return isConnected;
        }
    }

    /** One segment with entries e0, e1 …, and a disk that stores when the test says. */
    private static final class FakeSource implements SharedCursor.Source {
        private CursorPosition stored = CursorPosition.START;
        private CursorPosition asked;
        private CompletableFuture<Void> storing = CompletableFuture.completedFuture(null);
        private CompletableFuture<Void> reading = CompletableFuture.completedFuture(null);
        private RuntimeException failure;
        private int size = 10;
        private int term = 1;

        @Override
        public int term() {
            return term;
        }

        @Override
        public CompletionStage<CursorPosition> cursor(int asOf) {
            return CompletableFuture.completedFuture(stored);
        }

        @Override
        public CompletionStage<Void> moveCursor(int asOf, CursorPosition place) {
            asked = place;
            return storing.thenRun(() -> stored = place);
        }

        @Override
        public long removedBetween(CursorPosition from, CursorPosition next) {
            return 0;
        }

        @Override
        public CompletionStage<ReadBatch> read(
                int asOf, CursorPosition place, EntryCollector collector) {
            if (failure != null) {
                return CompletableFuture.failedFuture(failure);
            }
            int from = (int) place.offset();
            List<Buffer> entries =
                    IntStream.range(from, Math.min(size, from + collector.entriesMax()))
                            .mapToObj(i -> Buffer.buffer("e" + i))
                            .toList();
            return reading.thenApply(done -> ReadBatches.consecutive(place, entries));
        }
    }
}
