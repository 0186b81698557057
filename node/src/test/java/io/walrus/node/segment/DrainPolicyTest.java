package io.walrus.node.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.segment.DrainPolicy.Facts;
import io.walrus.node.segment.DrainPolicy.Syncs;
import io.walrus.node.storage.engine.WriteFault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** When a node of a cluster with three replicas is drained because of its disk. */
final class DrainPolicyTest {

    private static final Optional<WriteFault> FULL = Optional.of(WriteFault.DISK_FULL);
    private static final Optional<WriteFault> FAILED = Optional.of(WriteFault.LOG_FAILED);
    private static final Syncs UNKNOWN = new Syncs(0, Duration.ZERO, List.of(), 3);
    private static final long IDLE = -1;
    private static final Facts WELL = new Facts(Optional.empty(), true, 2, 2, UNKNOWN, false);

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

    @Test
    void diskMustBeSlowBothAbsolutelyAndAgainstAMajority() {
        assertThat(secondsUntil(true, syncing(99, 0, 0))).isEmpty();
        assertThat(secondsUntil(true, syncing(500, 200, 200))).isEmpty();
        assertThat(secondsUntil(true, syncing(500, 1))).isEmpty();
        assertThat(secondsUntil(true, syncing(500, 500, 500, 1, 1))).isEmpty();
        assertThat(secondsUntil(true, syncing(500, 500, 1, 1, 1))).contains(5);
    }

    @Test
    void nodesThatReportNoSyncsDoNotProveADiskSlow() {
        assertThat(secondsUntil(true, syncing(500, IDLE, IDLE))).isEmpty();
        assertThat(policy.needsSyncs(nowNanos)).isFalse();
        assertThat(secondsUntil(true, syncing(500, IDLE, 1))).isPresent();
    }

    @Test
    void diskNearAThresholdStaysDrained() {
        secondsUntil(true, syncing(100, 25, 25));

        assertThat(secondsUntil(false, syncing(90, 30, 30))).isEmpty();
        assertThat(secondsUntil(false, syncing(30, 30, 30))).contains(3);
    }

    @Test
    void slowNodeReturnsWhenAnotherBecomesAsSlow() {
        secondsUntil(true, syncing(500, 1, 1));

        assertThat(secondsUntil(false, syncing(500, 500, 1))).contains(10);
    }

    private static Facts syncing(long ownMillis, long... othersMillis) {
        List<Optional<Long>> others =
                Arrays.stream(othersMillis)
                        .mapToObj(its -> Optional.of(its).filter(known -> known != IDLE))
                        .toList();
        var syncs = new Syncs(ownMillis, Duration.ZERO, others, others.size() + 1);
        return new Facts(Optional.empty(), true, others.size(), 2, syncs, false);
    }

    private static Facts faulty(Optional<WriteFault> fault, int successors) {
        return new Facts(fault, false, successors, 2, UNKNOWN, false);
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
