package io.walrus.node.adapter.kafka.admin;

import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ChangeAccess;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.security.access.IpAddresses;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** Answers DescribeAcls, CreateAcls and DeleteAcls. */
final class AclApis {
    /** Limits the time for which the filters of one request occupy the event loop. */
    private static final int COMPARISONS_MAX = 100 * AccessPolicy.ACLS_MAX;

    private final KafkaServices services;

    AclApis(KafkaServices services) {
        this.services = services;
    }

    CompletionStage<DescribeAclsResponseData> describe(KafkaRequest request) {
        AclBindingFilter filter = normalized(((DescribeAclsRequest) request.body()).filter());
        return new AccessCalls(services, request)
                .currentPolicy(Operation.DESCRIBE, "describing ACLs")
                .thenApply(policy -> bindingsOf(policy).filter(filter::matches).toList())
                .thenApply(DescribeAclsResponse::aclsResources)
                .thenApply(new DescribeAclsResponseData().setErrorMessage(null)::setResources);
    }

    CompletionStage<CreateAclsResponseData> create(KafkaRequest request) {
        var calls = new AccessCalls(services, request);
        List<AclCreation> creations = request.data(CreateAclsRequestData.class).creations();
        return calls.currentPolicy(Operation.ALTER, "creating ACLs")
                .thenCompose(policy -> calls.changeEach(creations, AclApis::additionOf, false))
                .thenApply(
                        outcomes ->
                                creations.stream()
                                        .map(outcomes::get)
                                        .map(AclApis::resultOf)
                                        .toList())
                .thenApply(new CreateAclsResponseData()::setResults);
    }

    private static ChangeAccess additionOf(AclCreation creation) {
        try {
            return ChangeAccess.ofAcls(
                    List.of(aclOf(CreateAclsRequest.aclBinding(creation))), List.of());
        } catch (IllegalArgumentException isFilter) {
            throw new InvalidRequestException(
                    "expected a rule, got a filter or an unknown code: " + isFilter.getMessage());
        }
    }

    private static AclCreationResult resultOf(ApiError outcome) {
        return new AclCreationResult()
                .setErrorCode(outcome.error().code())
                .setErrorMessage(outcome.message());
    }

    CompletionStage<DeleteAclsResponseData> delete(KafkaRequest request) {
        var calls = new AccessCalls(services, request);
        List<AclBindingFilter> filters = ((DeleteAclsRequest) request.body()).filters();
        return calls.currentPolicy(Operation.ALTER, "deleting ACLs")
                .thenCompose(policy -> remove(calls, matchesOf(filters, policy)))
                .thenApply(new DeleteAclsResponseData()::setFilterResults);
    }

    /** As in Kafka, a rule is listed under every filter that matches it. */
    private static List<List<AclBinding>> matchesOf(
            List<AclBindingFilter> filters, AccessPolicy policy) {
        List<AclBinding> all = bindingsOf(policy).toList();
        if ((long) filters.size() * all.size() > COMPARISONS_MAX) {
            throw new InvalidRequestException(
                    "expected at most %d filters for %d ACLs, got %d; split the request"
                            .formatted(COMPARISONS_MAX / all.size(), all.size(), filters.size()));
        }
        var matches = new ArrayList<List<AclBinding>>();
        int count = 0;
        for (AclBindingFilter filter : filters) {
            List<AclBinding> matched = all.stream().filter(normalized(filter)::matches).toList();
            matches.add(matched);
            count += matched.size();
            if (count > AccessPolicy.ACLS_MAX) {
                throw new InvalidRequestException(
                        "the filters have more than %d matches; split the request"
                                .formatted(AccessPolicy.ACLS_MAX));
            }
        }
        return matches;
    }

    private static CompletionStage<List<DeleteAclsFilterResult>> remove(
            AccessCalls calls, List<List<AclBinding>> matches) {
        return calls.changeEach(
                        matches.stream().flatMap(List::stream).distinct().toList(),
                        binding -> ChangeAccess.ofAcls(List.of(), List.of(aclOf(binding))),
                        false)
                .thenApply(
                        outcomes ->
                                matches.stream()
                                        .map(matched -> filterResultOf(matched, outcomes))
                                        .toList());
    }

    private static DeleteAclsFilterResult filterResultOf(
            List<AclBinding> matched, Map<AclBinding, ApiError> outcomes) {
        var result = new DeleteAclsFilterResult().setErrorMessage(null);
        for (AclBinding binding : matched) {
            result.matchingAcls()
                    .add(DeleteAclsResponse.matchingAcl(binding, outcomes.get(binding)));
        }
        return result;
    }

    /** An address is stored in one spelling, and a filter may use another. */
    private static AclBindingFilter normalized(AclBindingFilter filter) {
        AccessControlEntryFilter entry = filter.entryFilter();
        String host = entry.host() == null ? null : IpAddresses.normalized(entry.host());
        return new AclBindingFilter(
                filter.patternFilter(),
                new AccessControlEntryFilter(
                        entry.principal(), host, entry.operation(), entry.permissionType()));
    }

    private static Stream<AclBinding> bindingsOf(AccessPolicy policy) {
        return policy.acls().stream().map(AclApis::bindingOf);
    }

    private static AclBinding bindingOf(Acl acl) {
        return new AclBinding(
                new ResourcePattern(
                        ResourceType.valueOf(acl.resource().name()),
                        acl.name(),
                        PatternType.valueOf(acl.pattern().name())),
                new AccessControlEntry(
                        acl.principal(),
                        acl.host(),
                        AclOperation.valueOf(acl.operation().name()),
                        AclPermissionType.valueOf(acl.permission().name())));
    }

    private static Acl aclOf(AclBinding binding) {
        ResourcePattern pattern = binding.pattern();
        AccessControlEntry entry = binding.entry();
        return new Acl(
                entry.principal(),
                entry.host(),
                Acl.Resource.valueOf(pattern.resourceType().name()),
                Acl.Pattern.valueOf(pattern.patternType().name()),
                pattern.name(),
                Operation.valueOf(entry.operation().name()),
                Acl.Permission.valueOf(entry.permissionType().name()));
    }
}
