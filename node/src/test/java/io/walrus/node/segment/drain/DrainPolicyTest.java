package io.walrus.node.segment.drain;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.segment.drain.DrainPolicy.Facts;
import io.walrus.node.segment.drain.DrainPolicy.State;
import io.walrus.node.segment.drain.DrainPolicy.Symptoms;
import io.walrus.node.storage.engine.WriteFault;
import io.walrus.node.task.SickNodes.Finding;
import io.walrus.node.task.Sickness;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** When a node of a cluster with three replicas is drained, and when it leads again. */
final class DrainPolicyTest {

    private static final Optional<WriteFault> FULL = Optional.of(WriteFault.DISK_FULL);
    private static final Optional<WriteFault> FAILED = Optional.of(WriteFault.LOG_FAILED);
    private static final Facts WELL = sick(false, false, true);
    private static final Facts SICK = sick(true, false, true);

    private final DrainPolicy policy = new DrainPolicy();
    private long nowMillis;

    @Test
    void briefFaultDrainsNothing() {
        assertThat(policy.update(faulty(FULL, 2), 0)).isEqualTo(State.SUSPECT);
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
            nowMillis += round == 7 ? DrainPolicy.RELAPSE_MILLIS : 0;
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
    void waitOfASickNodeGrowsToHalfAnHour() {
        List<Integer> waits = new ArrayList<>();
        for (int round = 0; round < 6; round++) {
            secondsUntil(true, sick(true, true, true));
            waits.add(secondsUntil(false, WELL).orElseThrow());
        }

        assertThat(waits).containsExactly(150, 300, 600, 1_200, 1_800, 1_800);
    }

    @Test
    void nodeThatWasSickWithoutWorkReturnsSoonAfterItsRecovery() {
        secondsUntil(true, sick(true, true, true));
        assertThat(secondsUntil(false, SICK)).isEmpty();

        assertThat(secondsUntil(false, WELL)).contains(3);
    }

    @Test
    void writeFaultDoesNotEndASicknessOrSpareTheProbation() {
        secondsUntil(true, SICK);
        assertThat(secondsUntil(false, faulty(Optional.of(WriteFault.DISK_HANGS), 2))).isEmpty();

        assertThat(policy.finding()).isEqualTo(SICK.symptoms().finding());
        assertThat(secondsUntil(false, WELL)).contains(3);
        assertThat(policy.state()).isEqualTo(State.PROBATION);
    }

    @Test
    void waitEndsIfTheOtherNodesDoNoBetter() {
        secondsUntil(true, sick(true, true, true));

        assertThat(secondsUntil(false, sick(false, true, false))).contains(3);
        assertThat(policy.state()).isEqualTo(State.HEALTHY);
    }

    @Test
    void probationDoublesTheLeadersUpToTheNodesShare() {
        secondsUntil(true, SICK);
        secondsUntil(false, WELL);
        List<Integer> room = new ArrayList<>();
        while (policy.state() == State.PROBATION) {
            room.add(policy.limit().orElseThrow());
            nowMillis += 10_000;
            policy.update(WELL, nowMillis);
        }

        assertThat(room).containsExactly(1, 2, 4, 8);
    }

    private static Facts sick(boolean isSick, boolean hasLoad, boolean isReplaceable) {
        var finding = Optional.of(new Finding(Sickness.LINK_SLOW, "", false)).filter(one -> isSick);
        var symptoms = new Symptoms(finding, isSick, isReplaceable, hasLoad, false);
        return new Facts(Optional.empty(), true, 2, 2, symptoms, 0, 5);
    }

    private static Facts faulty(Optional<WriteFault> fault, int successors) {
        return new Facts(fault, false, successors, 2, Symptoms.NONE, 0, 5);
    }

    /** Empty if the decision is not made within an hour. */
    private Optional<Integer> secondsUntil(boolean drains, Facts facts) {
        for (int seconds = 0; seconds < 3_600; seconds++) {
            nowMillis += 1_000;
            if ((policy.update(facts, nowMillis) == State.DRAINED) == drains) {
                return Optional.of(seconds);
            }
        }
        return Optional.empty();
    }
}
