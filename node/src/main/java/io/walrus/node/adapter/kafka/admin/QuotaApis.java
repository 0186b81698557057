package io.walrus.node.adapter.kafka.admin;

import static org.apache.kafka.common.requests.DescribeClientQuotasRequest.MATCH_TYPE_EXACT;
import static org.apache.kafka.common.requests.DescribeClientQuotasRequest.MATCH_TYPE_SPECIFIED;

import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ChangeAccess;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.QuotaEntity;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.AlterClientQuotasRequest;
import org.apache.kafka.common.requests.AlterClientQuotasResponse;
import org.apache.kafka.common.requests.DescribeClientQuotasResponse;
import org.jspecify.annotations.Nullable;

/**
 * Answers DescribeClientQuotas and AlterClientQuotas. A quota that no node would enforce is
 * refused.
 */
final class QuotaApis {
    private final KafkaServices services;

    QuotaApis(KafkaServices services) {
        this.services = services;
    }

    CompletionStage<DescribeClientQuotasResponseData> describe(KafkaRequest request) {
        var calls = new AccessCalls(services, request);
        AccessGate gate = request.rights().gate();
        Predicate<QuotaEntity> filter =
                filterOf(request.data(DescribeClientQuotasRequestData.class));
        if (gate.isToken() && !gate.mayOnCluster(Operation.DESCRIBE_CONFIGS)) {
            // Any token may ask, but it does not learn the names of other users.
            var visible = Arrays.asList(null, QuotaEntity.DEFAULT, gate.login().identity().user());
            Predicate<QuotaEntity> own = filter.and(entity -> visible.contains(entity.user()));
            return calls.currentPolicy().thenApply(policy -> listOf(policy, own));
        }
        return calls.currentPolicy(Operation.DESCRIBE_CONFIGS, "describing quotas")
                .thenApply(policy -> listOf(policy, filter));
    }

    private static Predicate<QuotaEntity> filterOf(DescribeClientQuotasRequestData data) {
        Set<String> types = new HashSet<>();
        Predicate<QuotaEntity> filter =
                entity -> !data.strict() || types.containsAll(namesOf(entity).keySet());
        for (ComponentData component : data.components()) {
            String type = component.entityType();
            if (!ClientQuotaEntity.isValidEntityType(type)) {
                throw new UnsupportedVersionException(
                        "expected the entity type user, client-id or ip, got '%.100s'"
                                .formatted(type));
            }
            if (!types.add(type) || (types.size() > 1 && types.contains(ClientQuotaEntity.IP))) {
                throw new InvalidRequestException(
                        "a filter must name each entity type once, and cannot combine ip with another");
            }
            byte match = component.matchType();
            if (match < MATCH_TYPE_EXACT
                    || match > MATCH_TYPE_SPECIFIED
                    || (match == MATCH_TYPE_EXACT) == (component.match() == null)) {
                throw new InvalidRequestException(
                        "expected match type 0 with a name, or 1 or 2 without one; got " + match);
            }
            filter = filter.and(entity -> matches(component, namesOf(entity)));
        }
        return filter;
    }

    private static boolean matches(ComponentData component, Map<String, @Nullable String> names) {
        return names.containsKey(component.entityType())
                && (component.matchType() == MATCH_TYPE_SPECIFIED
                        || Objects.equals(component.match(), names.get(component.entityType())));
    }

    private static DescribeClientQuotasResponseData listOf(
            AccessPolicy policy, Predicate<QuotaEntity> filter) {
        Map<ClientQuotaEntity, Map<String, Double>> found = new LinkedHashMap<>();
        for (var quota : policy.quotas().entrySet()) {
            QuotaEntity entity = QuotaEntity.ofKey(quota.getKey());
            if (filter.test(entity)) {
                found.put(new ClientQuotaEntity(namesOf(entity)), quota.getValue());
            }
        }
        return DescribeClientQuotasResponse.fromQuotaEntities(found, 0).data();
    }

    /** Returns the name for each type of entity. Kafka uses null for the default. */
    private static Map<String, @Nullable String> namesOf(QuotaEntity entity) {
        Map<String, @Nullable String> names = new HashMap<>();
        names.put(ClientQuotaEntity.USER, entity.user());
        names.put(ClientQuotaEntity.CLIENT_ID, entity.clientId());
        names.values().removeIf(Objects::isNull);
        names.keySet().forEach(type -> names.replace(type, QuotaEntity.DEFAULT, null));
        return names;
    }

    CompletionStage<AlterClientQuotasResponseData> alter(KafkaRequest request) {
        var body = (AlterClientQuotasRequest) request.body();
        var calls = new AccessCalls(services, request);
        Map<ClientQuotaEntity, List<ClientQuotaAlteration.Op>> ops = new LinkedHashMap<>();
        for (ClientQuotaAlteration one : body.entries()) {
            ops.computeIfAbsent(one.entity(), entity -> new ArrayList<>()).addAll(one.ops());
        }
        Function<ClientQuotaEntity, ChangeAccess> change =
                entity -> changeOf(keyOf(entity), ops.getOrDefault(entity, List.of()));
        return calls.currentPolicy(Operation.ALTER_CONFIGS, "changing quotas")
                .thenCompose(policy -> calls.changeEach(ops.keySet(), change, body.validateOnly()))
                .thenApply(
                        outcomes ->
                                AlterClientQuotasResponse.fromQuotaEntities(outcomes, 0).data());
    }

    private static String keyOf(ClientQuotaEntity given) {
        var names = new HashMap<>(given.entries());
        names.replaceAll((type, name) -> name == null ? QuotaEntity.DEFAULT : name);
        var entity =
                new QuotaEntity(
                        names.get(ClientQuotaEntity.USER), names.get(ClientQuotaEntity.CLIENT_ID));
        // Other types, empty names and reserved names would not be listed as they were given.
        if (namesOf(entity).isEmpty()
                || !namesOf(QuotaEntity.ofKey(entity.key())).equals(given.entries())) {
            throw new InvalidRequestException(
                    "a quota must name a user, a client-id or both, got %.200s"
                            .formatted(given.entries()));
        }
        return entity.key();
    }

    private static ChangeAccess changeOf(String key, List<ClientQuotaAlteration.Op> ops) {
        Map<String, ChangeAccess.Quota> quotas = new LinkedHashMap<>();
        for (ClientQuotaAlteration.Op op : ops) {
            Double limit = op.value();
            if (limit != null
                    && !(limit >= 1 && limit <= (double) Long.MAX_VALUE && limit % 1 == 0)) {
                throw new InvalidRequestException(
                        "a quota must be a positive whole number of bytes per second, got "
                                + limit);
            }
            if (quotas.put(
                            op.key(),
                            new ChangeAccess.Quota(key, op.key(), Optional.ofNullable(limit)))
                    != null) {
                throw new InvalidRequestException(
                        "the request changes a quota of this entity more than once");
            }
        }
        return ChangeAccess.ofQuotas(List.copyOf(quotas.values()));
    }
}
