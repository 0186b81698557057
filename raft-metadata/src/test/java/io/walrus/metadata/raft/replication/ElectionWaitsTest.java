package io.walrus.metadata.raft.replication;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ElectionWaitsTest {
    private final ElectionWaits waits = new ElectionWaits(500);

    @Test
    void splitVoteOnFastDisksAddsNoDelay() {
        for (long term : new long[] {7, 7, 8, 8}) {
            waits.stored(term, 0);
        }
        assertThat(waits.opposedMillis()).isEqualTo(500);
        assertThat(waits.voterDelayMillis()).isZero();
    }

    @Test
    void memberExpectsOthersToBeAsSlowAsItselfUnlessItStalled() {
        waits.stored(1, 1_000);
        assertThat(waits.opposedMillis()).isEqualTo(3_500);
        assertThat(waits.voterDelayMillis()).isEqualTo(1_000);
        waits.stored(1, 60_000);
        assertThat(waits.voterDelayMillis()).isEqualTo(2_000);
    }

    @Test
    void failedElectionsLengthenTheWaitsUntilThereIsALeader() {
        for (long term = 1; term < 100; term++) {
            waits.stored(term, 0);
        }
        assertThat(waits.opposedMillis()).isEqualTo(12_000);
        waits.leaderKnown();
        waits.stored(100, 0);
        assertThat(waits.opposedMillis()).isEqualTo(500);
    }

    @Test
    void longElectionTimeoutIsNotShortened() {
        assertThat(new ElectionWaits(60_000).opposedMillis()).isEqualTo(60_000);
    }
}
