package io.walrus.node.operation.access;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ChangeAccess;
import io.walrus.metadata.MetadataService;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.segment.Refusals;
import io.walrus.protocol.ErrorCode;
import java.util.concurrent.CompletionStage;

/** Authorizes, validates, stores and audits the changes of rights for both protocols. */
public final class AccessAdmin {
    private final MetadataService metadata;

    public AccessAdmin(MetadataService metadata) {
        this.metadata = metadata;
    }

    /** Completes once this node applies the change, or fails with a {@code RefusedException}. */
    public CompletionStage<Void> change(AccessGate gate, ChangeAccess change) {
        boolean isOfQuotas = change.equals(ChangeAccess.ofQuotas(change.quotas()));
        if (!gate.mayOnCluster(isOfQuotas ? Operation.ALTER_CONFIGS : Operation.ALTER)) {
            return Refusals.failed(
                    ErrorCode.FORBIDDEN,
                    "changing rights requires an administrator of the cluster");
        }
        return Refusals.appliedNewFeature(
                metadata.propose(change), "it is safe to repeat the change");
    }
}
