package io.walrus.metadata;

import java.util.Objects;

/**
 * Uniquely identifies a proposal, so that its outcome can be looked up in the state.
 *
 * @param nodeId the proposing node
 * @param storeId that node's store
 * @param sequence a number that increases with every proposal from the store, including across
 *     restarts
 */
public record ProposalId(int nodeId, String storeId, long sequence) {
    public ProposalId {
        Objects.requireNonNull(storeId, "storeId");
    }
}
