package io.walrus.metadata.raft.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand.Barrier;
import io.walrus.metadata.lease.LateHeartbeats;
import io.walrus.metadata.lease.LeaseTerms;
import io.walrus.metadata.lease.Standstill;
import io.walrus.metadata.raft.replication.PublishedView;
import io.walrus.metadata.raft.replication.StateHashes;
import io.walrus.metadata.raft.transport.PortMessages;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The holder's deadline, with a clock turned by hand. */
final class LeaseKeeperTest {
    private static final long MILLI = 1_000_000L;
    private long nowNanos = 5_000 * MILLI;
    private final PublishedView published = new PublishedView(Runnable::run, Runnable::run);
    private final LeaseKeeper lease =
            new LeaseKeeper(new LeaseTerms(1000, 100), () -> nowNanos, published);

    @Test
    void beginsWithoutALease() {
        assertThat(LeaseTerms.isReached(lease.deadlineNanos(), nowNanos)).isTrue();
    }

    @Test
    void countsFromSendingAndStopsAMarginEarly() {
        lease.answered(nowNanos, reply(true, 0));
        assertThat(lease.deadlineNanos()).isEqualTo(nowNanos + 900 * MILLI);
    }

    @Test
    void olderAnswerNeverShortensIt() {
        lease.answered(nowNanos, reply(true, 0));
        lease.answered(nowNanos - 300 * MILLI, reply(true, 0));
        lease.answered(nowNanos + 50 * MILLI, reply(false, 0));
        assertThat(lease.deadlineNanos()).isEqualTo(nowNanos + 900 * MILLI);
    }

    @Test
    void lateAnswerOfAFormerLeaderKeepsTheLiveNodes() {
        lease.answered(nowNanos, replyListing(List.of(2, 3)));
        lease.answered(nowNanos - 300 * MILLI, replyListing(List.of(1)));
        assertThat(lease.standing().live()).containsExactly(2, 3);

        lease.answered(nowNanos + MILLI, replyListing(List.of(1, 2, 3)));
        assertThat(lease.standing().live()).containsExactly(1, 2, 3);
    }

    private static PortMessages.HeartbeatReply replyListing(List<Integer> live) {
        var standing =
                new PortMessages.GroupStatus(
                        live.get(0), List.of("voter"), List.of(), live, new TreeMap<>());
        return new PortMessages.HeartbeatReply(false, "", 0, standing, List.of());
    }

    @Test
    void doesNotCountBeforeTheViewHasWhatTheLeaderHad() {
        lease.answered(nowNanos, reply(true, 1));
        assertThat(LeaseTerms.isReached(lease.deadlineNanos(), nowNanos)).isTrue();
        published.publish(ClusterMetadata.EMPTY.apply(new Barrier()).next());
        assertThat(lease.deadlineNanos()).isEqualTo(nowNanos + 900 * MILLI);
    }

    @Test
    void asksForNoLeaseWhileItsViewIsStuckBehindTheLeader() {
        for (int tick = 0; tick < Standstill.TICKS; tick++) {
            lease.answered(nowNanos, reply(true, 2));
            assertThat(lease.wantsLease()).isTrue();
        }
        lease.answered(nowNanos, reply(true, 2));
        assertThat(lease.wantsLease()).isFalse();
        lease.answered(nowNanos, reply(false, 2));

        published.publish(ClusterMetadata.EMPTY.apply(new Barrier()).next());
        assertThat(lease.wantsLease()).as("it is still behind, but advances").isTrue();
    }

    @Test
    void asksForNoLeaseWhileLeasesExpireBeforeTheyArrive() {
        for (int late = 0; late < LateHeartbeats.IN_A_ROW_MAX; late += 2) {
            assertThat(lease.wantsLease()).isTrue();
            lease.answered(nowNanos - 900 * MILLI, reply(true, 0));
            lease.ended(nowNanos - 1_000 * MILLI);
        }
        assertThat(lease.wantsLease()).isFalse();

        lease.answered(nowNanos - 899 * MILLI, reply(false, 0));
        assertThat(lease.wantsLease()).isTrue();
    }

    @Test
    void longElectionIsNotTakenForAStuckView() {
        lease.answered(nowNanos, reply(true, 1));
        for (int tick = 0; tick < 2 * Standstill.TICKS; tick++) {
            assertThat(lease.wantsLease()).isTrue();
        }
    }

    /** If no member can write its log, the leases keep the consumers working. */
    @Test
    void keepsAskingWhileNothingIsCommitted() {
        for (int tick = 0; tick < 2 * Standstill.TICKS; tick++) {
            lease.answered(nowNanos, reply(true, 0));
            assertThat(lease.wantsLease()).isTrue();
        }
    }

    @Test
    void stoppedLeaseNeverComesBack() {
        lease.answered(nowNanos, reply(true, 0));
        lease.stop();
        lease.answered(nowNanos, reply(true, 0));
        assertThat(LeaseTerms.isReached(lease.deadlineNanos(), nowNanos)).isTrue();
    }

    @Test
    void hashesThatDifferAreFoundAndOthersSayNothing() {
        StateHashes ours = new StateHashes();
        StateHashes theirs = new StateHashes();
        ClusterMetadata state = ClusterMetadata.EMPTY;
        for (int i = 0; i < 2 * StateHashes.EVERY; i++) {
            state = state.apply(new Barrier()).next();
            ours.see(state);
            theirs.see(state);
        }
        assertThat(ours.marks()).hasSize(2);
        assertThat(ours.divergence(theirs.marks())).isEmpty();
        assertThat(ours.divergence(List.of(new PortMessages.StateHash(5 * StateHashes.EVERY, 1))))
                .isEmpty();
        assertThat(ours.divergence(List.of(new PortMessages.StateHash(StateHashes.EVERY, 1))))
                .isPresent();
    }

    private static PortMessages.HeartbeatReply reply(boolean granted, long requiredVersion) {
        return new PortMessages.HeartbeatReply(
                granted, "", requiredVersion, PortMessages.GroupStatus.UNKNOWN, List.of());
    }
}
