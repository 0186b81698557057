package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class MemoryBudgetTest {

    private final MemoryBudget budget = new MemoryBudget(100);
    private final List<String> granted = new ArrayList<>();

    @Test
    void refusesWhatDoesNotFitUntilMemoryIsReleased() {
        assertThat(budget.tryReserve(60)).isTrue();
        assertThat(budget.tryReserve(41)).isFalse();
        assertThat(budget.tryReserve(40)).isTrue();

        budget.release(60);

        assertThat(budget.tryReserve(41)).isTrue();
        assertThat(budget.usedBytes()).isEqualTo(81);
    }

    @Test
    void smallReservationsDoNotStarveALargeOneThatWaits() {
        budget.reserve(50);
        waitFor(80, false, "large");

        assertThat(budget.tryReserve(1)).isFalse();
        budget.release(50);

        assertThat(granted).containsExactly("large");
        assertThat(budget.tryReserve(1)).isTrue();
    }

    @Test
    void moreThanTheLimitIsGrantedToOneWaiterAtATime() {
        budget.reserve(1);
        waitFor(500, false, "first");
        waitFor(500, false, "second");
        assertThat(granted).containsExactly("first");

        budget.release(500);

        assertThat(granted).containsExactly("first", "second");
    }

    @Test
    void oldestAndNewestWaitersTakeTurns() {
        budget.reserve(100);
        List.of("a", "b", "c", "d").forEach(name -> waitFor(10, true, name));

        budget.release(100);

        assertThat(granted).containsExactly("a", "d", "b", "c");
    }

    @Test
    void waitersThatMayNotOvertakeKeepTheirOrder() {
        budget.reserve(100);
        List.of("a", "b", "c", "d").forEach(name -> waitFor(10, false, name));

        budget.release(100);

        assertThat(granted).containsExactly("a", "b", "c", "d");
    }

    @Test
    void waitersThatReleaseAtOnceDoNotOverflowTheStack() {
        budget.reserve(100);
        for (int i = 0; i < 100_000; i++) {
            Reservation next = budget.newReservation();
            next.addLater(100, false, next::close);
        }

        budget.release(100);

        assertThat(budget.waiting()).isZero();
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void waiterThatThrowsDoesNotBlockTheOthers() {
        budget.reserve(100);
        budget.newReservation()
                .addLater(
                        10,
                        false,
                        () -> {
                            throw new IllegalStateException("thrown by a test");
                        });
        waitFor(10, false, "next");

        budget.release(100);

        assertThat(granted).containsExactly("next");
    }

    @Test
    void sharesOfConnectionsAddUpToTheBudget() {
        var memory = new NodeMemory(new MemoryPlan(1 << 30, 16 << 20), 1 << 20, System::nanoTime);

        assertThat(
                        Arrays.stream(NodeMemory.Use.values())
                                .filter(use -> use != NodeMemory.Use.BACKGROUND)
                                .mapToLong(use -> memory.budget(use).limitBytes())
                                .sum())
                .isEqualTo(16 << 20);
    }

    @Test
    void expectedEntrySizeFallsAgainAfterALargeRead() {
        var nanos = new AtomicLong();
        var memory = new NodeMemory(new MemoryPlan(1 << 30, 256 << 20), 1 << 20, nanos::get);

        memory.noteEntry(16 << 20);
        nanos.addAndGet(NodeMemory.LARGE_ENTRY_NANOS - 1);
        memory.noteEntry(15 << 20);
        nanos.addAndGet(NodeMemory.LARGE_ENTRY_NANOS - 1);
        memory.noteEntry(2 << 20);
        assertThat(memory.entryBytesMax()).isEqualTo(16 << 20);

        nanos.incrementAndGet();
        assertThat(memory.entryBytesMax()).isEqualTo(1 << 20);
        memory.noteEntry(2 << 20);
        assertThat(memory.entryBytesMax()).isEqualTo(2 << 20);
    }

    @Test
    void limitOfANodeFollowsTheHeapAndTheDirectMemory() {
        assertThat(MemoryPlan.of(300, 300, 0).budgetBytes()).isEqualTo(100);
        assertThat(MemoryPlan.of(300, 60, 0).budgetBytes()).isEqualTo(30);
    }

    private void waitFor(long bytes, boolean mayOvertake, String name) {
        budget.newReservation().addLater(bytes, mayOvertake, () -> granted.add(name));
    }
}
