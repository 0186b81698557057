package io.walrus.node.storage.remote;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.StoreClaims;
import io.walrus.metadata.Tiering;
import java.util.Optional;

/**
 * How far a cluster may change its objects, given what it knows of its copies. It can always read.
 */
public enum Ownership {
    /** There is no sign of another cluster. */
    SOLE,
    /** The nodes have recently changed their addresses, so a stopped original may still return. */
    MOVED,
    /** Another cluster has objected to deletions, or has adopted the objects. */
    DISPUTED,
    /** The claims have not been listed yet, or the nodes have moved since the latest one. */
    UNCONFIRMED,
    /** The store has a claim that this cluster has not made. */
    OUTDATED;

    public static Ownership of(ClusterMetadata view, Optional<ClaimListing> listed) {
        StoreClaims claims = view.tiering().map(Tiering::claims).orElse(StoreClaims.NONE);
        Optional<String> owner = view.tiering().map(Tiering::owner);
        Optional<ClaimListing> listing =
                listed.filter(one -> owner.equals(Optional.of(one.tiering().owner())));
        if (listing.filter(ClaimListing::hasForeignClaim).isPresent()) {
            return OUTDATED;
        }
        if ((listing.isEmpty() && claims.number() > 0) || claims.haveMoved(view.nodes().values())) {
            return UNCONFIRMED;
        }
        if (listing.filter(ClaimListing::isDisputed).isPresent()) {
            return DISPUTED;
        }
        return claims.number() < claims.deletesFrom() ? MOVED : SOLE;
    }

    public boolean mayWrite() {
        return this != UNCONFIRMED && this != OUTDATED;
    }

    /** Returns whether the objects of segments and manifests may be deleted. */
    public boolean mayDelete() {
        return this == SOLE;
    }
}
