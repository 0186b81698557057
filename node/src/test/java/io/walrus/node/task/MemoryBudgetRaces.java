package io.walrus.node.task;

import java.util.ArrayList;
import java.util.List;

/** The races of {@link MemoryBudget} that {@code RacesTest} checks. */
public final class MemoryBudgetRaces {

    private MemoryBudgetRaces() {}

    static final class TwoReserve extends Race {
        private final MemoryBudget budget = new MemoryBudget(100);

        @Override
        protected void first() {
            budget.tryReserve(60);
        }

        @Override
        protected void second() {
            budget.tryReserve(60);
        }

        @Override
        protected void verify() {
            expect(budget.usedBytes() == 60, "exactly one caller gets the memory");
        }
    }

    static final class ReleaseWhileTwoWait extends Race {
        private final MemoryBudget budget = new MemoryBudget(100);
        private final List<Integer> grants = new ArrayList<>();
        private final Reservation second = budget.newReservation();

        ReleaseWhileTwoWait() {
            budget.reserve(100);
            budget.newReservation().addLater(40, false, () -> grants.add(1));
        }

        @Override
        protected void first() {
            budget.release(100);
        }

        @Override
        protected void second() {
            second.addLater(40, false, () -> grants.add(2));
        }

        @Override
        protected void verify() {
            expect(grants.equals(List.of(1, 2)), "each waiter is served once, in order");
            expect(budget.usedBytes() == 80 && budget.waiting() == 0, "both grants are counted");
        }
    }

    static final class CloseWhileGranted extends Race {
        private final MemoryBudget budget = new MemoryBudget(100);
        private final MemoryOwner connection = new MemoryOwner();

        CloseWhileGranted() {
            budget.reserve(100);
            connection.newReservation(budget).addLater(40, false, () -> {});
        }

        @Override
        protected void first() {
            budget.release(100);
        }

        @Override
        protected void second() {
            connection.close();
        }

        @Override
        protected void verify() {
            expect(budget.usedBytes() == 0 && budget.waiting() == 0, "nothing is leaked");
        }
    }
}
