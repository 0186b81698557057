package io.walrus.metadata.raft.membership;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.raft.membership.VoterPlan.Condition;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;

/** Chooses the voters of a simulated cluster with the real {@link VoterPlan}. */
public final class SimulatedVoters {

    private static final long LOST_MILLIS = TimeUnit.NANOSECONDS.toMillis(Voters.LOST_NANOS);

    private final Set<Integer> voters = new TreeSet<>();
    private final Map<Integer, Long> availableMillis = new HashMap<>();

    /** Returns the voters. Up to five members all vote, as soon as they are registered. */
    public Set<Integer> in(ClusterMetadata state) {
        Set<Integer> members = state.nodes().keySet();
        voters.retainAll(members);
        if (members.size() <= VoterPlan.VOTERS_MAX || voters.isEmpty()) {
            members.stream().limit(VoterPlan.VOTERS_MAX).forEach(voters::add);
        }
        return voters;
    }

    public void copyFrom(SimulatedVoters original) {
        voters.addAll(original.voters);
    }

    /** Makes the next change that a leader with a majority would make. */
    public void review(
            ClusterMetadata state, int leader, IntPredicate isAvailable, long nowMillis) {
        if (state.nodes().size() <= VoterPlan.VOTERS_MAX) {
            return;
        }
        Set<Integer> current = in(state);
        var plan =
                new VoterPlan(
                        state.nodes().keySet().stream()
                                .map(
                                        id ->
                                                new VoterPlan.Member(
                                                        id,
                                                        "",
                                                        state.traitsOf(id).zone(),
                                                        current.contains(id),
                                                        conditionOf(
                                                                state,
                                                                id,
                                                                isAvailable.test(id),
                                                                nowMillis)))
                                .toList(),
                        leader);
        plan.toDemote()
                .ifPresentOrElse(
                        voter -> voters.remove(voter.id()),
                        () ->
                                plan.toFillVacancy()
                                        .or(plan::toSwapIn)
                                        .ifPresent(learner -> voters.add(learner.id())));
    }

    private Condition conditionOf(
            ClusterMetadata state, int id, boolean isAvailable, long nowMillis) {
        if (isAvailable) {
            availableMillis.put(id, nowMillis);
            return state.isDraining(id) ? Condition.DRAINING : Condition.HEALTHY;
        }
        long silentMillis = nowMillis - availableMillis.computeIfAbsent(id, first -> nowMillis);
        return silentMillis > LOST_MILLIS ? Condition.LOST : Condition.UNAVAILABLE;
    }
}
