package io.walrus.node.segment.replica;

import static io.walrus.node.segment.replica.PackingPlan.TURN_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.segment.replica.PackingPlan.Copy;
import io.walrus.node.segment.replica.PackingPlan.Pack;
import io.walrus.node.segment.replica.PackingPlan.Wait;
import io.walrus.node.segment.replica.PackingPlan.Waited;
import io.walrus.node.segment.replica.PackingStatus.State;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class PackingPlanTest {

    private static final long PACKING_MILLIS = 7_000;
    private static final PackingStatus QUEUED = new PackingStatus(State.QUEUED, false, 1, true, 0);
    private static final PackingStatus PACKING = new PackingStatus(State.PACKING, true, 1, true, 0);
    private static final PackingStatus PACKED = new PackingStatus(State.PACKED, true, 1, true, 9);

    @Test
    void firstReplicaWaitsForNoPromise() {
        assertThat(plan(1, Map.of(2, QUEUED, 3, QUEUED), 0)).isEqualTo(new Pack());
    }

    @Test
    void replicasTakeOverOneAfterTheOther() {
        Map<Integer, PackingStatus> others = Map.of(1, QUEUED, 2, QUEUED, 3, QUEUED);

        assertThat(plan(2, others, TURN_MILLIS - 1)).isEqualTo(Wait.FOR_START);
        assertThat(plan(2, others, TURN_MILLIS)).isEqualTo(new Pack());
        assertThat(plan(3, others, TURN_MILLIS)).isEqualTo(Wait.FOR_START);
        assertThat(plan(3, others, 2 * TURN_MILLIS)).isEqualTo(new Pack());
    }

    @Test
    void replicaWaitsForAnyThatHasBegunUnlessThatIsTooSlow() {
        long limitMillis = TURN_MILLIS + PACKING_MILLIS;

        assertThat(plan(1, Map.of(3, PACKING), limitMillis - 1)).isEqualTo(new Wait(true, true));
        assertThat(plan(1, Map.of(3, PACKING), limitMillis)).isEqualTo(new Pack());
    }

    @Test
    void timeInABacklogDoesNotCountAgainstAReplicaThatHasBegun() {
        var waited = new Waited(100 * TURN_MILLIS, 0);

        assertThat(PackingPlan.choose(2, List.of(1, 2), Map.of(1, PACKING), waited, PACKING_MILLIS))
                .isEqualTo(new Wait(true, true));
    }

    @Test
    void finishedBlocksEndAnyWait() {
        assertThat(plan(2, Map.of(1, PACKING, 3, PACKED), 0)).isEqualTo(new Copy(3, PACKED));
    }

    private static PackingPlan plan(int self, Map<Integer, PackingStatus> others, long waited) {
        return PackingPlan.choose(
                self, List.of(1, 2, 3), others, new Waited(waited, waited), PACKING_MILLIS);
    }
}
