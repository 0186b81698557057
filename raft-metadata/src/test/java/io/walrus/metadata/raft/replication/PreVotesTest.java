package io.walrus.metadata.raft.replication;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.core.State;
import org.junit.jupiter.api.Test;

final class PreVotesTest {
    private long nowMillis;
    private final PreVotes preVotes = new PreVotes(500, () -> nowMillis);

    @Test
    void ordinaryFailoverIsNotDelayed() {
        preVotes.stored(2_000);
        preVotes.leaderKnown(false);
        assertThat(preVotes.mayCampaign()).isTrue();
        assertThat(preVotes.refuses(State.STATE_FOLLOWER, "b")).isFalse();
    }

    @Test
    void sickMemberCampaignsOnlyIfNoOtherWins() {
        preVotes.leaderKnown(true);
        nowMillis = 1_999;
        assertThat(preVotes.mayCampaign()).isFalse();
        nowMillis = 2_000;
        assertThat(preVotes.mayCampaign()).isTrue();
    }

    @Test
    void leaderDoesNotHelpToDeposeItself() {
        assertThat(preVotes.refuses(State.STATE_LEADER, "b")).isTrue();
    }

    @Test
    void candidateRefusesOnlyItsVotersOfThisTerm() {
        preVotes.supportedBy("b");
        preVotes.stored(0);
        preVotes.supportedBy("c");
        assertThat(preVotes.refuses(State.STATE_CANDIDATE, "b")).isFalse();
        assertThat(preVotes.refuses(State.STATE_CANDIDATE, "c")).isTrue();
    }

    @Test
    void slowVoterWaitsForTheWinnerForALimitedTime() {
        preVotes.stored(60_000);
        assertThat(preVotes.refuses(State.STATE_FOLLOWER, "b")).isTrue();
        nowMillis = 2_000;
        assertThat(preVotes.refuses(State.STATE_FOLLOWER, "b")).isFalse();
    }
}
