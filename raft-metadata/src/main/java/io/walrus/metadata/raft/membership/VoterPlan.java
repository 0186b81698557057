package io.walrus.metadata.raft.membership;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides which members vote, one change at a time. A voter is replaced in two steps: a learner is
 * promoted first, and the next decision demotes the voter that is then least useful.
 *
 * @param members the voters and learners
 * @param leaderId the metadata leader, which is never demoted
 */
record VoterPlan(List<Member> members, int leaderId) {
    /** Five voters survive two failures. Each additional one makes commits and leases slower. */
    static final int VOTERS_MAX = 5;

    /** How well a member could vote, from worst to best. */
    enum Condition {
        /** It has been down for so long that a learner should take its vote. */
        LOST,
        /** It is down, or its log is behind. */
        UNAVAILABLE,
        /** It is up to date, but may be about to stop or leave. */
        DRAINING,
        HEALTHY
    }

    /** A member; its zone is empty if it has reported none. */
    record Member(int id, String raftName, String zone, boolean isVoter, Condition condition) {
        boolean isAvailable() {
            return condition == Condition.HEALTHY || condition == Condition.DRAINING;
        }
    }

    /** Returns the learner that fills a vacant seat. */
    Optional<Member> toFillVacancy() {
        return voters().count() < VOTERS_MAX ? bestLearner(learner -> true, 0) : Optional.empty();
    }

    /** Returns the learner to promote before the given member is removed. */
    Optional<Member> toSucceed(int leavingId) {
        boolean leavesVacancy =
                voters().count() <= VOTERS_MAX
                        && voters().anyMatch(voter -> voter.id() == leavingId);
        return leavesVacancy ? bestLearner(learner -> true, leavingId) : Optional.empty();
    }

    /** Returns a learner that should replace a lost voter, or one in a crowded zone. */
    Optional<Member> toSwapIn() {
        if (voters().count() != VOTERS_MAX) {
            return Optional.empty();
        }
        if (voters().anyMatch(voter -> voter.condition() == Condition.LOST)) {
            return bestLearner(learner -> true, 0);
        }
        if (!voters().allMatch(voter -> voter.condition() == Condition.HEALTHY)) {
            return Optional.empty();
        }
        long crowded = voters().mapToLong(voter -> availableIn(voter.zone(), 0)).max().orElse(0);
        // A node reports its zone after it has joined, so an empty zone is not a new one.
        return bestLearner(
                learner ->
                        !learner.zone().isEmpty() && availableIn(learner.zone(), 0) + 1 < crowded,
                0);
    }

    /** Returns the voter to demote, if there are too many and a majority would remain available. */
    Optional<Member> toDemote() {
        long remaining = voters().count() - 1;
        if (remaining < VOTERS_MAX) {
            return Optional.empty();
        }
        long available = voters().filter(Member::isAvailable).count();
        return voters().filter(voter -> voter.id() != leaderId)
                .min(
                        Comparator.comparing(Member::condition)
                                .thenComparingLong(voter -> -availableIn(voter.zone(), 0))
                                .thenComparingInt(voter -> -voter.id()))
                .filter(voter -> available - (voter.isAvailable() ? 1 : 0) > remaining / 2);
    }

    private Optional<Member> bestLearner(Predicate<Member> isWanted, int leavingId) {
        return members.stream()
                .filter(member -> !member.isVoter() && member.condition() == Condition.HEALTHY)
                .filter(isWanted)
                .min(
                        Comparator.<Member>comparingLong(
                                        learner -> availableIn(learner.zone(), leavingId))
                                .thenComparingInt(Member::id));
    }

    /** Counts the available voters of a zone, except the one that leaves (0 for none). */
    private long availableIn(String zone, int leavingId) {
        return voters().filter(voter -> voter.id() != leavingId && voter.isAvailable())
                .filter(voter -> voter.zone().equals(zone))
                .count();
    }

    private Stream<Member> voters() {
        return members.stream().filter(Member::isVoter);
    }
}
