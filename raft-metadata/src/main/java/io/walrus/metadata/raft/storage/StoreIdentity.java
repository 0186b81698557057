package io.walrus.metadata.raft.storage;

import java.util.Objects;

/**
 * Whose data directory this is, and of which cluster.
 *
 * @param clusterId the cluster, for ever
 * @param storeId this directory, for ever
 * @param nodeId the node, for ever
 * @param raftAddress what the Raft group calls it, for ever: the address that it joined with,
 *     unless another member had that name already
 * @param stage how far this store has come
 * @param boots its latest boot, see {@link io.walrus.metadata.BootHistory}
 */
public record StoreIdentity(
        String clusterId, String storeId, int nodeId, String raftAddress, Stage stage, long boots) {

    /**
     * A store becomes a member once, and never goes back: what a member lost must not look like a
     * new store.
     */
    public enum Stage {
        /** Founding a new cluster of one; nobody was promised anything yet. */
        FOUNDING,
        /** Asking members to take it in. */
        JOINING,
        /** A voter or learner, with a log that must be there at every start. */
        MEMBER
    }

    public StoreIdentity {
        Objects.requireNonNull(clusterId, "clusterId");
        Objects.requireNonNull(storeId, "storeId");
        Objects.requireNonNull(raftAddress, "raftAddress");
        Objects.requireNonNull(stage, "stage");
    }

    public StoreIdentity at(Stage newStage) {
        return new StoreIdentity(clusterId, storeId, nodeId, raftAddress, newStage, boots);
    }

    public StoreIdentity inBoot(long boot) {
        return new StoreIdentity(clusterId, storeId, nodeId, raftAddress, stage, boot);
    }
}
