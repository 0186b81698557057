package io.walrus.node.adapter.kafka.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.adapter.kafka.data.ShareAcknowledgements.Range;
import io.walrus.node.adapter.kafka.data.ShareSession.Holding;
import io.walrus.node.adapter.kafka.data.ShareSession.PartitionId;
import io.walrus.node.operation.plane.WorkQueue;
import io.walrus.node.segment.LeaderPins;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.ManualScheduler;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Shares;
import io.walrus.protocol.Receipt;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** What a session holds while its acknowledgements are in flight. */
final class ShareSessionTest {
    private static final PartitionId KEY = new PartitionId(new Uuid(1, 1), 0);
    private static final WorkQueue QUEUE = new WorkQueue(new StoredTopic("jobs", 1), "workers", 2);

    private final MemoryBudget readAhead = new MemoryBudget(1 << 20);
    private final ShareMemory memory = new ShareMemory(readAhead);
    private final LeaderPins pins = new LeaderPins();
    private final ManualScheduler scheduler = new ManualScheduler();
    private final ShareSession session = open();

    @Test
    void sessionAndItsRecordsCountTowardsTheReadAhead() {
        long idleBytes = readAhead.usedBytes();
        deliver(0, 9, 1);

        assertThat(idleBytes).isPositive().isLessThan(readAhead.usedBytes());
        session.close();
        assertThat(readAhead.usedBytes()).isZero();
    }

    @Test
    void renewedRecordsKeepTheirMemoryThoughOthersTakeTheRest() {
        deliver(0, 9, 1);
        ShareSession other = open();
        Holding renewing = session.remove(KEY, List.of(accepting(0, 9)));
        while (other.reserve(KEY, 1, Integer.MAX_VALUE, 0) > 0) {
            assertThat(memory.usedRatio()).isLessThanOrEqualTo(1);
        }

        session.restore(KEY, renewing);
        other.close();

        assertThat(session.close()).containsExactly(renewing);
        assertThat(memory.usedRatio()).isZero();
    }

    @Test
    void redeliveryKeepsItsReceiptWhenAnEarlierAcknowledgementFails() {
        deliver(0, 4, 1);
        double used = memory.usedRatio();
        Holding failing = session.remove(KEY, List.of(accepting(0, 4)));
        deliver(2, 3, 2);

        session.restore(KEY, failing);

        assertThat(memory.usedRatio()).isEqualTo(used);
        assertThat(Held.receiptsOf(session.remove(KEY, List.of(accepting(1, 4))).records()))
                .containsExactly(
                        new Receipt(1, 1, 1),
                        new Receipt(1, 2, 2),
                        new Receipt(1, 3, 2),
                        new Receipt(1, 4, 1));
    }

    @Test
    void moveWaitsForATakeInFlight() {
        int reserved = session.reserve(KEY, 5, 100, 0);

        assertMoveWaitsFor(() -> session.hold(KEY, new Holding(QUEUE, List.of()), reserved));
    }

    @Test
    void moveWaitsForAnAcknowledgementInFlight() {
        deliver(0, 4, 1);
        Holding storing = session.remove(KEY, List.of(accepting(0, 4)));

        assertMoveWaitsFor(() -> session.release(KEY, storing));
    }

    @Test
    void stuckMovePausesDeliveriesForALimitedTime() {
        var _ = pins.moveWhenIdle(QUEUE.partition(), scheduler, CompletableFuture::new);
        assertThat(session.reserve(KEY, 1, 100, scheduler.nanoTime())).isZero();

        scheduler.advance(15_000);

        assertThat(session.reserve(KEY, 1, 100, scheduler.nanoTime())).isOne();
    }

    private void assertMoveWaitsFor(Runnable finish) {
        var moved =
                pins.moveWhenIdle(
                        QUEUE.partition(), scheduler, () -> CompletableFuture.completedStage(null));
        scheduler.advance(1_000);
        assertThat(moved).isNotDone();

        finish.run();
        scheduler.advance(100);
        assertThat(moved).isCompleted();
    }

    private ShareSession open() {
        var opened = new ShareSession("workers", Shares.EXEMPT, memory, pins);
        opened.add(KEY);
        opened.use(KEY, QUEUE);
        return opened;
    }

    private void deliver(long first, long last, int deliveries) {
        var run = new Held(first, last, new Receipt(1, first, deliveries), 1);
        session.hold(
                KEY, new Holding(QUEUE, List.of(run)), session.reserve(KEY, run.count(), 100, 0));
    }

    private static Range accepting(long first, long last) {
        return new Range(first, last, List.of(AcknowledgeType.ACCEPT.id));
    }
}
