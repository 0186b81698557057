package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ReservationTest {

    private final MemoryBudget budget = new MemoryBudget(100);
    private final MemoryBudget other = new MemoryBudget(100);
    private final MemoryOwner connection = new MemoryOwner();

    @Test
    void ownerReleasesEverythingBelowItExactlyOnce() {
        budget.newReservation().add(7);
        Reservation request = holding(connection, 10);
        holding(connection, 20).close();
        holding(connection, 30).remove(1_000);
        request.newReservation(other).add(40);

        connection.close();
        connection.close();
        request.close();
        request.remove(10);

        assertThat(budget.usedBytes()).isEqualTo(7);
        assertThat(other.usedBytes()).isZero();
    }

    @Test
    void nothingCanBeReservedAfterTheOwnerHasEnded() {
        Reservation earlier = connection.newReservation(budget);
        connection.close();

        for (Reservation late : List.of(earlier, connection.newReservation(budget))) {
            late.add(10);
            late.resize(20);
            late.addLater(30, true, () -> {});
            assertThat(late.tryAdd(40)).isFalse();
        }
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void waiterWhoseOwnerEndsNoLongerBlocksTheOthers() {
        List<String> granted = new ArrayList<>();
        budget.newReservation().add(50);
        connection.newReservation(budget).addLater(80, false, () -> granted.add("large"));
        budget.newReservation().addLater(10, false, () -> granted.add("small"));

        connection.close();

        assertThat(granted).containsExactly("small");
        assertThat(budget.waiting()).isZero();
        assertThat(budget.usedBytes()).isEqualTo(60);
    }

    @Test
    void runningRequestOutlivesItsConnectionButNotTheNode() {
        var node = new MemoryOwner();
        holding(connection, 10).moveTo(node);
        Reservation late = holding(new MemoryOwner(), 20);

        connection.close();
        assertThat(budget.usedBytes()).isEqualTo(30);
        node.close();
        late.moveTo(node);

        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void workReleasesItsMemoryWhetherItFailsOrThrows() {
        var work = new CompletableFuture<Void>();
        var _ = holding(connection, 10).closeAfter(() -> work);
        assertThatThrownBy(
                        () ->
                                holding(connection, 20)
                                        .closeAfter(
                                                () -> {
                                                    throw new IllegalStateException(
                                                            "thrown by a test");
                                                }))
                .hasMessage("thrown by a test");
        assertThat(budget.usedBytes()).isEqualTo(10);

        work.completeExceptionally(new IllegalStateException());

        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void bytesMoveToAnotherBudgetAndAreReleasedThere() {
        holding(connection, 10).chargeTo(other);
        assertThat(List.of(budget.usedBytes(), other.usedBytes())).containsExactly(0L, 10L);

        connection.close();

        assertThat(other.usedBytes()).isZero();
    }

    @Test
    void grantsThatRaceWithTheEndOfTheirOwnerLeakNothing() {
        IntStream.range(0, 50_000)
                .parallel()
                .forEach(
                        round -> {
                            var owner = new MemoryOwner();
                            Reservation request = holding(owner, round % 50);
                            request.newReservation(budget)
                                    .addLater(60, round % 2 == 0, () -> request.add(5));
                            owner.close();
                        });

        assertThat(budget.usedBytes()).isZero();
        assertThat(budget.waiting()).isZero();
    }

    @Test
    void waitersThatLeaveFromTheMiddleKeepTheOthersInOrder() {
        List<Integer> granted = new ArrayList<>();
        Reservation blocker = holding(new MemoryOwner(), 100);
        for (int i = 0; i < 6; i++) {
            int number = i;
            Reservation waiter =
                    i % 2 == 0 ? budget.newReservation() : connection.newReservation(budget);
            waiter.addLater(10, false, () -> granted.add(number));
        }

        connection.close();
        blocker.close();

        assertThat(granted).containsExactly(0, 2, 4);
    }

    private Reservation holding(MemoryOwner owner, long bytes) {
        Reservation reservation = owner.newReservation(budget);
        reservation.add(bytes);
        return reservation;
    }
}
