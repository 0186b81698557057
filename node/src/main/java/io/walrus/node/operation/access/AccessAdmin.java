package io.walrus.node.operation.access;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ChangeAccess;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.node.security.access.AccessControl;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.AuditLog;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Authorizes, validates, stores and audits the changes of rights for both protocols. */
public final class AccessAdmin {
    /** Any user can cause a refusal, so it must not fill the audit log. */
    private static final int REFUSED_ACTIONS_MAX = 5;

    private final MetadataService metadata;
    private final Function<AccessGate, AccessControl> controlOf;
    private final Executor worker;

    public AccessAdmin(MetadataService metadata) {
        this(metadata, AccessGate::control, Runnable::run);
    }

    /**
     * @param controlOf returns the node's own rules, which a trusted gate does not know
     */
    AccessAdmin(
            MetadataService metadata,
            Function<AccessGate, AccessControl> controlOf,
            Executor worker) {
        this.metadata = metadata;
        this.controlOf = controlOf;
        this.worker = worker;
    }

    /**
     * Completes once this node applies the change, or fails with a {@code RefusedException}. A
     * change is atomic unless it has to be {@linkplain ChangeParts split}.
     */
    public CompletionStage<Void> change(AccessGate gate, ChangeAccess change) {
        return prepare(gate, change, () -> change).thenCompose(valid -> store(gate, valid));
    }

    /**
     * Returns the change as it would be stored, or audits its refusal.
     *
     * @param outline the change, in which verifiers may be placeholders
     * @param complete derives the verifiers, and is only called for an administrator
     */
    CompletionStage<ChangeAccess> prepare(
            AccessGate gate, ChangeAccess outline, Supplier<ChangeAccess> complete) {
        CompletionStage<ChangeAccess> prepared;
        try {
            authorize(gate, outline);
            ChangeAccess valid = ChangeRules.checked(complete.get(), controlOf.apply(gate));
            prepared =
                    Refusals.caughtUp(metadata)
                            .thenApplyAsync(current -> forCluster(gate, valid), worker);
        } catch (RefusedException refused) {
            prepared = CompletableFuture.failedStage(refused);
        }
        return prepared.whenComplete(
                (valid, failure) -> {
                    if (failure != null) {
                        auditRefusal(gate, outline, failure);
                    }
                });
    }

    private static void authorize(AccessGate gate, ChangeAccess change) {
        if (!change.equals(ChangeAccess.ofQuotas(change.quotas()))
                || (change.quotas().isEmpty() && !gate.mayOnCluster(Operation.ALTER_CONFIGS))) {
            require(gate, Operation.ALTER, "change users and ACLs");
        }
        if (!change.quotas().isEmpty()) {
            require(gate, Operation.ALTER_CONFIGS, "change quotas");
        }
    }

    /** Refuses a caller that lacks an operation on the cluster. */
    static void require(AccessGate gate, Operation operation, String action) {
        if (!gate.mayOnCluster(operation)) {
            String needed =
                    gate.isToken()
                            ? "the 'admin' right on *"
                            : "the operation '%s' on the cluster"
                                    .formatted(PolicyForms.wordOf(operation));
            throw new RefusedException(
                    ErrorCode.FORBIDDEN,
                    "'%s' is not allowed to %s, which requires %s"
                            .formatted(gate.login().identity().user(), action, needed));
        }
    }

    private ChangeAccess forCluster(AccessGate gate, ChangeAccess change) {
        // A node that was behind may only now have learned that the caller lost its rights.
        authorize(gate, change);
        ClusterMetadata view = metadata.view();
        if (view.featureLevel() < change.featureLevel()) {
            throw new RefusedException(
                    ErrorCode.UNSUPPORTED,
                    "users, ACLs and quotas require feature level %d, but the cluster is at level %d; upgrade all nodes, and then run 'walrus cluster upgrade'"
                            .formatted(change.featureLevel(), view.featureLevel()));
        }
        change.credentials().forEach(one -> ChangeRules.checkExistence(one, view.access()));
        boolean isFirst =
                view.access().users().isEmpty()
                        && view.access().acls().isEmpty()
                        && !view.access().isEnforced()
                        && (!change.added().isEmpty() || ChangeRules.setsPassword(change));
        // Otherwise, a node that is restarted without its tokens file would admit everyone.
        return isFirst && gate.isToken() && change.enforced().isEmpty()
                ? change.enforcing(true)
                : change;
    }

    /** Stores a change that {@link #prepare} has returned. */
    CompletionStage<Void> store(AccessGate gate, ChangeAccess change) {
        CompletionStage<Void> stored = CompletableFuture.completedStage(null);
        for (ChangeAccess part : ChangeParts.split(change)) {
            stored = stored.thenCompose(earlier -> propose(gate, part));
        }
        return stored;
    }

    private CompletionStage<Void> propose(AccessGate gate, ChangeAccess part) {
        return Refusals.appliedNewFeature(metadata.propose(part), "it is safe to repeat the change")
                .whenCompleteAsync(
                        (applied, failure) ->
                                ChangeParts.actionsOf(part)
                                        .forEach(action -> audit(gate, action, failure)),
                        worker);
    }

    private void auditRefusal(AccessGate gate, ChangeAccess change, Throwable failure) {
        List<String> actions =
                ChangeParts.actionsOf(change).limit(REFUSED_ACTIONS_MAX + 1).toList();
        audit(
                gate,
                actions.size() > REFUSED_ACTIONS_MAX
                        ? String.join("; ", actions.subList(0, REFUSED_ACTIONS_MAX)) + "; and more"
                        : String.join("; ", actions),
                failure);
    }

    void audit(AccessGate gate, String action, @Nullable Throwable failure) {

        controlOf
                .apply(gate)
                .audit()
                .record(
                        gate.login(),
                        action,
                        failure == null ? AuditLog.OK : AuditLog.outcomeOf(Refusals.of(failure)));
    }
}
