package io.walrus.node.storage.producer;

import static io.walrus.node.storage.producer.ProducerTable.Look.EARLIER;
import static io.walrus.node.storage.producer.ProducerTable.Look.FENCED;
import static io.walrus.node.storage.producer.ProducerTable.Look.GAP;
import static io.walrus.node.storage.producer.ProducerTable.Look.KNOWN;
import static io.walrus.node.storage.producer.ProducerTable.Look.NEXT;
import static io.walrus.node.storage.producer.ProducerTable.Look.OVERTAKEN;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.storage.engine.StorageObserver;
import io.walrus.node.storage.format.ProducerEpoch;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.ProducerSequence.Origin;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.SystemScheduler;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's rules for epochs and unknown producers, within a segment and across rollovers. */
final class ProducerEpochTest {

    private static final Scheduler CLOCK = new SystemScheduler("test-timer");

    private ProducerTable table = new ProducerTable();
    private ProducerHistory earlier = ProducerHistory.NONE;
    private int segment = 1;
    private long offset;

    @Test
    void epochIsStoredAsRelease020StoredIt() {
        var last = new ProducerEpoch(ProducerEpoch.ID_END - 1, Short.MAX_VALUE);

        assertThat(batch(3, 0).producer()).isEqualTo(0x4000_0000_0003_8003L);
        assertThat(last.at(0).producer()).isEqualTo(Long.MAX_VALUE);
        assertThat(ProducerEpoch.unpack(Long.MAX_VALUE)).isEqualTo(last);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void laterEpochFencesNewAndRepeatedBatchesOfEarlierOnes(boolean rollsOver) {
        store(batch(0, 0), 1);
        store(batch(2, 0), 1);
        rollOverIf(rollsOver);

        assertThat(List.of(batch(0, 0), batch(0, 1), batch(1, 0), oldest(1, 9)))
                .allSatisfy(late -> assertThat(look(late)).isEqualTo(FENCED));
        assertThat(table.fenced(append(batch(1, 0))))
                .startsWith("expected producer 7 at epoch 2 or later, got epoch 1");
        assertThat(look(batch(2, 0))).isEqualTo(rollsOver ? EARLIER : KNOWN);
        assertThat(look(batch(2, 1))).isEqualTo(NEXT);
    }

    @Test
    void lateBatchThatRelease020StoredDoesNotLiftTheFence() {
        store(batch(1, 0), 1);
        rollOverIf(true);
        table.stored(table.begin(batch(0, 0), 1), 0);

        assertThat(look(batch(0, 1))).isEqualTo(FENCED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void newEpochOfAKnownProducerStartsAtZero(boolean rollsOver) {
        earlier = new ProducerHistory(earlier.producers(), true, 0, List.of());
        store(batch(0, 0), 5);
        rollOverIf(rollsOver);

        assertThat(look(oldest(1, 5))).isEqualTo(GAP);
        assertThat(look(oldest(0, 6))).isEqualTo(GAP);
        assertThat(look(batch(1, 0))).isEqualTo(NEXT);
    }

    @Test
    void epochThatStoredNothingFencesNothing() {
        store(batch(0, 0), 1);
        table.undo(batch(1, 0), table.begin(batch(1, 0), 1));
        table.refused(batch(2, 0));

        assertThat(look(batch(0, 1))).isEqualTo(NEXT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void otherProducersAreNotFenced(boolean rollsOver) {
        store(batch(Short.MAX_VALUE, 0), 1);
        rollOverIf(rollsOver);

        assertThat(look(new ProducerEpoch(6, Short.MAX_VALUE).at(0))).isEqualTo(NEXT);
        assertThat(look(new ProducerEpoch(8, (short) 0).at(4).from(Origin.KAFKA_OLDEST)))
                .isEqualTo(NEXT);
        assertThat(look(batch(0, 0).from(Origin.NATIVE))).isEqualTo(NEXT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void unknownProducerStartsAnywhereWithItsOldestBatchOnly(boolean rollsOver) {
        assertThat(look(batch(4, 9))).isEqualTo(GAP);
        assertThat(look(batch(4, 9).from(Origin.NATIVE))).isEqualTo(GAP);

        store(oldest(4, 9), 2);
        rollOverIf(rollsOver);

        assertThat(look(oldest(4, 9))).isEqualTo(rollsOver ? EARLIER : KNOWN);
        assertThat(look(oldest(4, 8))).isEqualTo(OVERTAKEN);
        assertThat(look(oldest(4, 12))).isEqualTo(GAP);
        assertThat(look(batch(4, 11))).isEqualTo(NEXT);
    }

    @Test
    void unknownProducerDoesNotPassABatchThatWasRefused() {
        table.refused(append(oldest(0, 9)));

        assertThat(look(oldest(0, 10))).isEqualTo(GAP);
        assertThat(look(oldest(0, 9))).isEqualTo(NEXT);
    }

    @Test
    void producerContinuesAfterALostSegmentAndStaysFenced() {
        store(batch(1, 0), 1);
        rollOverIf(true);
        earlier = earlier.withLost(segment);

        assertThat(look(batch(1, 9))).isEqualTo(GAP);
        assertThat(look(oldest(1, 9))).isEqualTo(NEXT);
        assertThat(look(oldest(2, 9))).isEqualTo(NEXT);
        assertThat(look(oldest(0, 9))).isEqualTo(FENCED);
    }

    @Test
    void expiredProducerIsUnknown() {
        store(batch(1, 0), 1);
        rollOverIf(true);
        earlier = earlier.withoutExpired(ProducerHistory.EXPIRY_MILLIS + 1, id -> false);

        assertThat(look(oldest(1, 1))).isEqualTo(NEXT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void numbersWrapWithinABatchAndANewEpochStartsOver(boolean rollsOver) {
        store(oldest(0, Integer.MAX_VALUE - 1), 3);
        rollOverIf(rollsOver);
        store(batch(0, 1), 1);

        assertThat(look(batch(0, Integer.MAX_VALUE - 1))).isEqualTo(rollsOver ? EARLIER : KNOWN);
        assertThat(look(oldest(0, 3))).isEqualTo(GAP);
        assertThat(table.firstOf(append(batch(1, 0))).sequence()).isZero();
        store(batch(1, 0), 1);
        assertThat(look(batch(0, 2))).isEqualTo(FENCED);
    }

    private static ProducerSequence batch(int epoch, int sequence) {
        return new ProducerEpoch(7, (short) epoch).at(sequence);
    }

    private static ProducerSequence oldest(int epoch, int sequence) {
        return batch(epoch, sequence).from(Origin.KAFKA_OLDEST);
    }

    private void store(ProducerSequence first, int count) {
        assertThat(look(first)).isEqualTo(NEXT);
        table.stored(table.begin(table.firstOf(append(first)), count), offset);
        offset += count;
    }

    private void rollOverIf(boolean rollsOver) {
        if (rollsOver) {
            ProducerHistory merged = earlier.with(segment, table.history(segment).orElseThrow(), 0);
            earlier = ProducerHistoryFormat.decode(ProducerHistoryFormat.encode(merged));
            table = new ProducerTable();
            segment++;
            offset = 0;
        }
    }

    private ProducerTable.Look look(ProducerSequence first) {
        return table.look(append(first));
    }

    private QueuedAppend append(ProducerSequence first) {
        return new QueuedAppend(
                AppendRequest.ofRecords(List.of(ByteBuffer.allocate(1)), first, 0),
                earlier,
                new AppendPipeline(),
                outcome -> {},
                StorageObserver.NONE,
                CLOCK);
    }
}
