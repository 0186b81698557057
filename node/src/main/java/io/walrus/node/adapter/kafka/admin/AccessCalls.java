package io.walrus.node.adapter.kafka.admin;

import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ChangeAccess;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.operation.access.AccessAdmin;
import io.walrus.node.operation.access.ChangeRules;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.Tokens;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnacceptableCredentialException;
import org.apache.kafka.common.requests.ApiError;

/** The calls that one request makes to read or change the cluster's users, ACLs and quotas. */
final class AccessCalls {

    private final ClusterCalls calls;
    private final AccessAdmin admin;
    private final AccessGate gate;

    AccessCalls(KafkaServices services, KafkaRequest request) {
        this.calls = new ClusterCalls(services, request);
        this.admin = new AccessAdmin(services.metadata());
        this.gate = request.rights().gate();
    }

    /** Returns the policy on the event loop, including changes made on other nodes. */
    CompletionStage<AccessPolicy> currentPolicy() {
        return calls.currentView().thenApply(ClusterMetadata::access);
    }

    /**
     * Likewise, if that policy allows the client an operation on the cluster.
     *
     * @param action what the client attempts, such as "describing users"
     */
    CompletionStage<AccessPolicy> currentPolicy(Operation operation, String action) {
        return currentPolicy()
                .thenApply(
                        policy -> {
                            require(operation, action);
                            return policy;
                        });
    }

    private void require(Operation operation, String action) {
        if (gate.mayOnCluster(operation)) {
            return;
        }
        if (operation == Operation.ALTER || operation == Operation.ALTER_CONFIGS) {
            gate.control().audit().record(gate.login(), action, ErrorCode.FORBIDDEN.name());
        }
        throw new ClusterAuthorizationException(
                gate.isToken()
                        ? action + " requires the 'admin' right on *"
                        : "%s requires an ACL that allows %s on the cluster"
                                .formatted(action, operation));
    }

    /**
     * Makes the change of each valid item, and returns the outcome of every item. The changes are
     * stored together, because one of them may take away the right to make the others.
     *
     * @param changeOf throws Kafka's exception if the item is malformed
     */
    <T> CompletionStage<Map<T, ApiError>> changeEach(
            Collection<T> items, Function<T, ChangeAccess> changeOf, boolean validateOnly) {
        Map<T, ApiError> outcomes = new LinkedHashMap<>();
        List<ChangeAccess> changes = new ArrayList<>();
        for (T item : items) {
            try {
                changes.add(checked(changeOf.apply(item)));
                outcomes.put(item, ApiError.NONE);
            } catch (ApiException invalid) {
                outcomes.put(item, RequestParts.errorOf(invalid));
            }
        }
        if (validateOnly || changes.isEmpty()) {
            return CompletableFuture.completedStage(outcomes);
        }
        return store(changes)
                .thenApply(
                        stored -> {
                            outcomes.replaceAll((item, own) -> own.isFailure() ? own : stored);
                            return outcomes;
                        });
    }

    private ChangeAccess checked(ChangeAccess change) {
        Tokens tokens = gate.control().rules().tokens();
        try {
            change.added().forEach(ChangeRules::check);
            change.credentials().forEach(one -> ChangeRules.check(one, tokens));
            change.quotas().forEach(ChangeRules::check);
            return change;
        } catch (RefusedException invalid) {
            throw change.credentials().isEmpty()
                    ? new InvalidRequestException(invalid.message())
                    : new UnacceptableCredentialException(invalid.message());
        }
    }

    private CompletionStage<ApiError> store(Collection<ChangeAccess> parts) {
        var change =
                new ChangeAccess(
                        joined(parts, ChangeAccess::added),
                        joined(parts, ChangeAccess::removed),
                        joined(parts, ChangeAccess::credentials),
                        joined(parts, ChangeAccess::quotas),
                        Optional.empty());
        return calls.call(plane -> admin.change(gate, change))
                .thenApply(stored -> ApiError.NONE)
                .exceptionally(RequestParts::errorOf);
    }

    private static <T> List<T> joined(
            Collection<ChangeAccess> parts, Function<ChangeAccess, List<T>> listOf) {
        return parts.stream().map(listOf).flatMap(List::stream).toList();
    }
}
