package io.walrus.metadata;

import java.util.Collections;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;

/**
 * The outcomes of one store's most recent proposals. They ensure that a proposal is applied at most
 * once, and let the proposer look up the result.
 *
 * @param storeId the proposing store
 * @param outcomes the latest outcomes, by sequence number
 */
public record ProposalHistory(String storeId, SortedMap<Long, Outcome> outcomes) {
    /** The number of outcomes kept per store. A proposer always has fewer proposals in flight. */
    public static final int OUTCOMES_MAX = 128;

    /** The number of outcomes kept per store at {@link FeatureLevel#BATCHES}. */
    public static final int BATCHED_OUTCOMES_MAX = 1_024;

    public ProposalHistory {
        Objects.requireNonNull(storeId, "storeId");
        outcomes = ClusterMetadata.shared(outcomes);
    }

    /** The outcome of that proposal, if this history remembers it. */
    Optional<Outcome> outcomeOf(ProposalId id) {
        return storeId.equals(id.storeId())
                ? Optional.ofNullable(outcomes.get(id.sequence()))
                : Optional.empty();
    }

    /**
     * Whether the proposal is older than everything kept: nobody can know any more whether it was
     * applied before, so it must not be applied now.
     */
    boolean hasForgotten(ProposalId id) {
        return storeId.equals(id.storeId())
                && outcomes.size() >= OUTCOMES_MAX
                && id.sequence() < outcomes.firstKey();
    }

    ProposalHistory with(ProposalId id, Outcome outcome, int featureLevel) {
        SortedMap<Long, Outcome> kept =
                ClusterMetadata.with(
                        storeId.equals(id.storeId()) ? outcomes : Collections.emptySortedMap(),
                        id.sequence(),
                        outcome);
        int countMax = featureLevel >= FeatureLevel.BATCHES ? BATCHED_OUTCOMES_MAX : OUTCOMES_MAX;
        return new ProposalHistory(
                id.storeId(),
                kept.size() > countMax ? ClusterMetadata.without(kept, kept.firstKey()) : kept);
    }
}
