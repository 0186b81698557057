package io.walrus.metadata.raft.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.raft.membership.VoterPlan.Condition;
import io.walrus.metadata.raft.membership.VoterPlan.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Each word is a member, numbered from 1. Its letter is the zone, in upper case for a voter, and X
 * is no zone. A suffix marks it as lost (!), unavailable (?) or draining (~). Member 1 leads.
 */
final class VoterPlanTest {

    @ParameterizedTest
    @CsvSource({
        "X X X X X x x, 0",
        "A A A B B c c, 6",
        "A A B B C c a, 0",
        "A A A A B b c, 7",
        "A A A B B x, 0",
        "A A A B B c? c~, 0",
        "A A A B B? c, 0",
        "A A B B C! a c, 7",
        "A A B B C! c?, 0",
        "A A A A A B c, 0"
    })
    void swapsInALearnerOnlyIfThatHelps(String members, int expected) {
        assertThat(plan(members).toSwapIn().map(Member::id).orElse(0)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "X X X X X x, 0",
        "X X X X X X X, 7",
        "A A B C D E, 2",
        "A A A B? B C, 4",
        "A A! A B? B C, 2",
        "A A A B B C~, 6",
        "X X X X? X? X? X?, 0"
    })
    void demotesTheLeastUsefulVoterWhileAMajorityRemains(String members, int expected) {
        assertThat(plan(members).toDemote().map(Member::id).orElse(0)).isEqualTo(expected);
    }

    @Test
    void fillsAVacancyFromTheZoneWithTheFewestVoters() {
        assertThat(plan("A A B B a c? c").toFillVacancy().map(Member::id)).contains(7);
        assertThat(plan("A A B B C c").toFillVacancy()).isEmpty();
    }

    @Test
    void successorComesFromTheZoneThatLosesAVoter() {
        VoterPlan plan = plan("A A B B C c b");
        assertThat(plan.toSucceed(5).map(Member::id)).contains(6);
        assertThat(plan("A A B B C a b").toSucceed(3).map(Member::id)).contains(7);
        assertThat(plan.toSucceed(7)).isEmpty();
    }

    private static VoterPlan plan(String words) {
        List<Member> members = new ArrayList<>();
        for (String word : words.split(" ", -1)) {
            Condition condition =
                    switch (word.substring(1)) {
                        case "!" -> Condition.LOST;
                        case "?" -> Condition.UNAVAILABLE;
                        case "~" -> Condition.DRAINING;
                        default -> Condition.HEALTHY;
                    };
            String zone = word.substring(0, 1).toLowerCase(Locale.ROOT).replace("x", "");
            int id = members.size() + 1;
            boolean isVoter = Character.isUpperCase(word.charAt(0));
            members.add(new Member(id, "host:" + id, zone, isVoter, condition));
        }
        return new VoterPlan(members, 1);
    }
}
