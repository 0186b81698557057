package io.walrus.node.task;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.task.NodeMemory.Use;
import io.walrus.testing.MemoryIsReturned;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** These tests leak on purpose, so {@link MemoryIsReturned} must not know their node. */
final class MemoryAuditTest {

    private final NodeMemory memory =
            new NodeMemory(new MemoryPlan(1 << 30, 16 << 20), 1 << 20, System::nanoTime);
    private final MemoryBudget replies = memory.budget(Use.REPLIES);
    private final MemoryAudit audit = MemoryAudit.open();

    MemoryAuditTest() {
        audit.add(7, memory);
    }

    @AfterEach
    void close() {
        audit.close();
    }

    @Test
    void runningNodeIsReportedUntilItIsAtZero() {
        Reservation inFlight = replies.newReservation();
        inFlight.add(3);
        assertThat(audit.findings()).containsExactly("node 7 has not returned {REPLIES=3}");

        inFlight.close();

        assertThat(audit.findings()).isEmpty();
    }

    @Test
    void stopDoesNotHideAReservationThatNothingCouldClose() {
        replies.newReservation().add(3);

        MemoryAudit.beforeStop(memory);

        assertThat(audit.findings()).containsExactly("node 7 has not returned {REPLIES=3}");
    }

    @Test
    void workThatAStopAbandonsIsNoLeak() {
        replies.newReservation().close();
        Reservation inFlight = replies.newReservation();
        inFlight.add(3);

        MemoryAudit.beforeStop(memory);
        replies.newReservation().add(inFlight.bytes());
        MemoryAudit.beforeStop(memory);

        assertThat(audit.findings()).isEmpty();
    }

    @Test
    void endOfAConnectionReleasesALeakButDoesNotHideIt() {
        var connection = new MemoryOwner();
        connection.newReservation(memory.budget(Use.UNPARSED));
        connection.newReservation(replies).add(3);

        connection.closeExpectingEmpty();
        MemoryAudit.beforeStop(memory);

        assertThat(memory.usedBytes()).isEmpty();
        assertThat(audit.findings())
                .containsExactly("node 7 held {REPLIES=3} until a connection closed");
    }
}
