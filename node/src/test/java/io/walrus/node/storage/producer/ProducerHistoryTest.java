package io.walrus.node.storage.producer;

import static io.walrus.node.storage.producer.ProducerHistoryFormat.decode;
import static io.walrus.node.storage.producer.ProducerHistoryFormat.encode;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.metadata.ProducerCheckpoint;
import io.walrus.node.storage.Golden;
import io.walrus.node.storage.engine.StorageObserver;
import io.walrus.node.storage.format.ProducerEpoch;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.producer.ProducerHistory.Producer;
import io.walrus.node.storage.producer.ProducerHistory.Run;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.SystemScheduler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ProducerHistoryTest {

    private static final Scheduler CLOCK = new SystemScheduler("test-timer");

    private static final ProducerHistory GOLDEN =
            new ProducerHistory(
                    Map.of(
                            7L,
                            new Producer(
                                    1_800_000_000_000L,
                                    3,
                                    List.of(new Run(3, 2, 4, 0), new Run(9, 300, 6, 70_000))),
                            Long.MAX_VALUE,
                            new Producer(5, 0, List.of(new Run(1L << 31, 1, 1, 1)))),
                    true,
                    2,
                    List.of(5));

    @Test
    void theGoldenCheckpointIsReadAndWritten() throws IOException {
        byte[] golden = Golden.lines("producers-1.hex").get(0);
        assertThat(decode(golden)).isEqualTo(GOLDEN);
        assertThat(encode(GOLDEN)).isEqualTo(golden);
    }

    @Test
    void segmentWithAKafkaProducerMatchesItsGoldenBytes() throws IOException {
        byte[] golden = Golden.lines("producers-kafka-1.hex").get(0);
        var table = new ProducerTable();
        table.stored(table.begin(new ProducerEpoch(1, (short) 2).at(0), 3), 5);

        assertThat(table.history(4)).contains(decode(golden));
        assertThat(encode(table.history(4).orElseThrow())).isEqualTo(golden);
    }

    @Test
    void otherBytesAreRefused() {
        byte[] whole = encode(GOLDEN);
        assertThatThrownBy(() -> decode(Arrays.copyOf(whole, whole.length - 1)))
                .hasMessageContaining("is incomplete");
        assertThatThrownBy(() -> decode(new byte[] {2}))
                .hasMessageContaining("expected version 1, found 2");
    }

    @Test
    void fiveBatchesOfAnySizeAreKeptAndAnOlderOneIsNeverTakenAgain() {
        ProducerHistory history = ProducerHistory.NONE;
        for (int segment = 1; segment <= 6; segment++) {
            history =
                    history.with(
                            segment, of(new Run((segment - 1) * 10_000L, 10_000, segment, 0)), 0);
        }
        history = decode(encode(history));
        assertThat(look(history, 0)).isEqualTo(ProducerTable.Look.FORGOTTEN);
        assertThat(look(history, 10_000)).isEqualTo(ProducerTable.Look.EARLIER);
        assertThat(look(history, 60_000)).isEqualTo(ProducerTable.Look.NEXT);
    }

    @Test
    void kafkaProducerKeepsFiveBatchesHoweverManySegmentsTheyAreIn() {
        var kafka = new ProducerEpoch(7, (short) 0);
        ProducerHistory history = ProducerHistory.NONE;
        for (int segment = 1; segment <= 20; segment++) {
            var table = new ProducerTable();
            table.stored(table.begin(kafka.at(segment), 1), 0);
            table.stored(table.begin(new ProducerSequence(1, segment), 1), 1);
            history =
                    history.with(segment, decode(encode(table.history(segment).orElseThrow())), 0);
        }

        assertThat(history.producers().values())
                .extracting(producer -> producer.runs().size())
                .containsExactly(20, 5);
    }

    @Test
    void thousandsOfSmallBatchesInFlightAreKept() {
        Run[] runs =
                IntStream.range(0, ProducerTable.SEQUENCES_MAX)
                        .mapToObj(i -> new Run(i, 1, 1, 100L * i))
                        .toArray(Run[]::new);
        ProducerHistory history = ProducerHistory.NONE.with(1, of(runs), 0);
        assertThat(decode(encode(history))).isEqualTo(history);
    }

    @Test
    void aFullCheckpointDropsTheIdlestProducersAndAdmitsThemAgain() {
        var producers = new HashMap<Long, Producer>();
        for (long id = 1; id <= 10_000; id++) {
            long base = 100 * id;
            producers.put(
                    id,
                    new Producer(
                            0,
                            0,
                            IntStream.range(0, 9)
                                    .mapToObj(i -> new Run(i, 1, 1, base + 2L * i))
                                    .toList()));
        }
        byte[] bytes = encode(new ProducerHistory(producers, false, 0, List.of()));
        ProducerHistory kept = decode(bytes);
        assertThat(bytes.length)
                .isBetween(ProducerCheckpoint.BYTES_MAX - 1_000, ProducerCheckpoint.BYTES_MAX);
        assertThat(kept.producers()).containsKey(10_000L).doesNotContainKey(1L);
        assertThat(kept.producers().values()).allMatch(one -> one.runs().size() >= 5);
        assertThat(look(kept, 9)).isEqualTo(ProducerTable.Look.NEXT);
    }

    @Test
    void aProducerExpiresAfterADay() {
        ProducerHistory history = ProducerHistory.NONE.with(1, of(new Run(0, 1, 1, 0)), 1_000);
        assertThat(
                        look(
                                history.withoutExpired(
                                        1_000 + ProducerHistory.EXPIRY_MILLIS, id -> false),
                                5))
                .isEqualTo(ProducerTable.Look.GAP);
        assertThat(
                        look(
                                history.withoutExpired(
                                        1_001 + ProducerHistory.EXPIRY_MILLIS, id -> false),
                                5))
                .isEqualTo(ProducerTable.Look.NEXT);
    }

    @Test
    void anUndatedProducerExpiresADayAfterItIsDated() {
        ProducerHistory undated =
                ProducerHistory.NONE
                        .with(1, of(new Run(0, 1, 1, 0)), 1_000)
                        .with(2, of(new Run(1, 1, 2, 0)), ProducerHistory.UNDATED);
        long now = 5 * ProducerHistory.EXPIRY_MILLIS;
        ProducerHistory dated = decode(ProducerHistoryFormat.encode(undated)).datedAt(now);

        assertThat(
                        dated.withoutExpired(now + ProducerHistory.EXPIRY_MILLIS, id -> false)
                                .producers())
                .hasSize(1);
        assertThat(
                        dated.withoutExpired(now + ProducerHistory.EXPIRY_MILLIS + 1, id -> false)
                                .producers())
                .isEmpty();
    }

    @Test
    void aSegmentThatIsReadLateTakesItsPlaceAndTheFirstCopyWins() {
        ProducerHistory history =
                ProducerHistory.NONE
                        .withUnread(1)
                        .with(2, of(new Run(2, 4, 2, 0)), 0)
                        .with(1, of(new Run(0, 3, 1, 8)), 0);
        assertThat(history).isEqualTo(of(new Run(0, 3, 1, 8), new Run(3, 3, 2, 1)));
    }

    @Test
    void theListOfUnreadSegmentsHasALimit() {
        ProducerHistory history = ProducerHistory.NONE;
        for (int segment = 1; segment <= ProducerHistory.UNREAD_MAX + 2; segment++) {
            history = history.withUnread(segment);
        }
        assertThat(history.unread()).hasSize(ProducerHistory.UNREAD_MAX);
        assertThat(history.lostSegment()).isEqualTo(2);
    }

    private static ProducerHistory of(Run... runs) {
        return new ProducerHistory(
                Map.of(1L, new Producer(0, 0, List.of(runs))), false, 0, List.of());
    }

    /** How a new segment treats a record of producer 1. */
    private static ProducerTable.Look look(ProducerHistory earlier, long sequence) {
        var request =
                AppendRequest.ofRecords(
                        List.of(ByteBuffer.allocate(1)), new ProducerSequence(1, sequence), 0);
        return new ProducerTable()
                .look(
                        new QueuedAppend(
                                request,
                                earlier,
                                new AppendPipeline(),
                                outcome -> {},
                                StorageObserver.NONE,
                                CLOCK));
    }
}
