package io.walrus.node.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.segment.DrainPolicy.Facts;
import io.walrus.node.storage.engine.WriteFault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** When a node of a cluster with three replicas is drained because it cannot write. */
final class DrainPolicyTest {

    private static final Optional<WriteFault> FULL = Optional.of(WriteFault.DISK_FULL);
    private static final Optional<WriteFault> FAILED = Optional.of(WriteFault.LOG_FAILED);
    private static final Facts WELL = new Facts(Optional.empty(), true, 2, 2);

    private final DrainPolicy policy = new DrainPolicy();
    private long nowNanos;

    @Test
    void briefFaultDrainsNothing() {
        assertThat(policy.drains(faulty(FULL, 2), 0)).isFalse();
        assertThat(secondsUntil(true, WELL)).isEmpty();
    }

    @Test
    void nodeIsNotDrainedUnlessAQuorumCanTakeOver() {
        assertThat(secondsUntil(true, faulty(FULL, 1))).isEmpty();
        assertThat(secondsUntil(true, faulty(FAILED, 1))).isEmpty();
        assertThat(secondsUntil(true, faulty(FULL, 2))).contains(1);
    }

    @Test
    void fullNodeReturnsWhenItIsNeededForAQuorum() {
        secondsUntil(true, faulty(FULL, 2));

        assertThat(secondsUntil(false, faulty(FULL, 1))).contains(3);
    }

    @Test
    void failedNodeReturnsOnlyIfThereIsNoOther() {
        secondsUntil(true, faulty(FAILED, 2));

        assertThat(secondsUntil(false, faulty(FAILED, 1))).isEmpty();
        assertThat(secondsUntil(false, faulty(FAILED, 0))).contains(3);
    }

    @Test
    void everyRelapseDoublesTheWaitUntilTheNodeHasBeenWellForLong() {
        List<Integer> waits = new ArrayList<>();
        for (int round = 0; round < 8; round++) {
            nowNanos += round == 7 ? DrainPolicy.RELAPSE.toNanos() : 0;
            secondsUntil(true, faulty(FULL, 2));
            waits.add(secondsUntil(false, WELL).orElseThrow());
        }

        assertThat(waits).containsExactly(3, 6, 12, 24, 48, 60, 60, 3);
    }

    @Test
    void fullNodeSucceedsOnlyOneWhoseLogHasStopped() {
        Map<Integer, Optional<WriteFault>> others = Map.of(1, Optional.empty(), 2, FULL, 3, FAILED);

        assertThat(DrainPolicy.successors(FULL, others)).containsExactly(1);
        assertThat(DrainPolicy.successors(FAILED, others)).containsExactly(1, 2);
    }

    private static Facts faulty(Optional<WriteFault> fault, int successors) {
        return new Facts(fault, false, successors, 2);
    }

    /** Empty if the decision is not made within 100 seconds. */
    private Optional<Integer> secondsUntil(boolean drains, Facts facts) {
        for (int seconds = 0; seconds < 100; seconds++) {
            nowNanos += Duration.ofSeconds(1).toNanos();
            if (policy.drains(facts, nowNanos) == drains) {
                return Optional.of(seconds);
            }
        }
        return Optional.empty();
    }
}
