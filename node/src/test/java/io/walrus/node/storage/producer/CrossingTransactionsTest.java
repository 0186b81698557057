package io.walrus.node.storage.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.storage.producer.CrossingTransactions.Start;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class CrossingTransactionsTest {
    private static final long PRODUCER = 7;

    @Test
    void keepsOnlyTheFirstTransactionOfAProducerHoweverOftenItIsMerged() {
        var merged = new CrossingTransactions.Builder();
        for (long first = 100; first < 1_000; first += 100) {
            var input = new CrossingTransactions.Builder();
            for (long number = first; number < first + 100; number++) {
                commit(input, number, PRODUCER);
            }
            merged.add(input.build(false), first, 1);
        }

        assertThat(merged.build(false))
                .isEqualTo(new CrossingTransactions(Map.of(), Map.of(PRODUCER, 100L), true, 0));
        assertThat(merged.build(true)).isEqualTo(CrossingTransactions.NONE);
    }

    @Test
    void markerThatArrivesLateStillCounts() {
        var segment = new CrossingTransactions.Builder();
        segment.addRecord(1, PRODUCER, 0);
        commit(segment, 2, PRODUCER);
        segment.addMarker(1, true);

        assertThat(segment.build(false).ended()).containsValue(1L);
    }

    @Test
    void transactionEndsInALaterInputThatHasOnlyItsMarker() {
        var later = new CrossingTransactions.Builder();
        later.addMarker(1, true);
        later.addRecord(2, PRODUCER, 3);
        var merged = new CrossingTransactions.Builder();
        merged.addRecord(1, PRODUCER, 0);
        merged.add(later.build(false), 10, 1);

        assertThat(merged.build(false).unfinished()).isEqualTo(Map.of(2L, new Start(PRODUCER, 13)));
        assertThat(merged.build(false).ended()).isEqualTo(Map.of(PRODUCER, 1L));
    }

    @Test
    void transactionThatAFullListMayOmitBecomesUnknownInsteadOfUnfinished() {
        var crowded = new CrossingTransactions.Builder();
        for (long number = 2; number < CrossingTransactions.ENDED_MAX + 3; number++) {
            commit(crowded, number, PRODUCER + number);
        }
        var merged = new CrossingTransactions.Builder();
        merged.addRecord(1, PRODUCER, 0);
        merged.add(crowded.build(false), 1, 5_000);

        CrossingTransactions result = merged.build(false);
        assertThat(result.ended()).hasSize(CrossingTransactions.ENDED_MAX);
        assertThat(result.listsAllEnded()).isFalse();
        assertThat(result.unfinished()).isEmpty();
        assertThat(result.unknownUntilMillis()).isEqualTo(5_000);
    }

    private static void commit(
            CrossingTransactions.Builder segment, long transaction, long producer) {
        segment.addRecord(transaction, producer, 0);
        segment.addMarker(transaction, true);
    }
}
