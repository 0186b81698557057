package io.walrus.node.adapter.kafka.group;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaRights;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.task.ConcurrencyLimit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.protocol.Errors;

/**
 * Lists, describes and deletes share groups. Every work queue is one, whichever protocol has
 * created it. It may have the same id as a consumer group, which then takes precedence.
 * DeleteGroups spares the queues that no Kafka client has created, because tools for consumer
 * groups send it too.
 */
final class ShareAdminApis {
    private static final String TYPE = "share";

    /**
     * Each deletion pauses to find waiting workers, so a request deletes several groups at once.
     */
    private static final int DELETIONS_MAX = 32;

    private final KafkaServices services;
    private final Coordinators coordinators;
    private final GroupAdminApis consumerGroups;

    ShareAdminApis(
            KafkaServices services, Coordinators coordinators, GroupAdminApis consumerGroups) {
        this.services = services;
        this.coordinators = coordinators;
        this.consumerGroups = consumerGroups;
    }

    /**
     * Lists the groups of both kinds that this node coordinates. Share groups without members are
     * listed only if the request names their type.
     */
    CompletionStage<ListGroupsResponseData> list(KafkaRequest request) {
        var data = request.data(ListGroupsRequestData.class);
        return consumerGroups
                .list(request)
                .thenCompose(
                        reply -> {
                            if (reply.errorCode() != Errors.NONE.code()
                                    || !matches(data.typesFilter(), TYPE)) {
                                return CompletableFuture.completedStage(reply);
                            }
                            return listShareGroups(request)
                                    .handle(
                                            (found, failure) ->
                                                    failure == null
                                                            ? withShareGroups(reply, found)
                                                            : new ListGroupsResponseData()
                                                                    .setErrorCode(
                                                                            Errors
                                                                                    .COORDINATOR_NOT_AVAILABLE
                                                                                    .code()));
                        });
    }

    private static ListGroupsResponseData withShareGroups(
            ListGroupsResponseData reply, List<ListedGroup> shared) {
        var byId = new LinkedHashMap<String, ListedGroup>();
        Stream.concat(reply.groups().stream(), shared.stream())
                .forEach(one -> byId.putIfAbsent(one.groupId(), one));
        return reply.setGroups(List.copyOf(byId.values()));
    }

    /**
     * Until there are coordinators, no group has members, and the first broker lists all queues.
     */
    private CompletionStage<List<ListedGroup>> listShareGroups(KafkaRequest request) {
        ClusterMetadata view = services.metadata().view();
        // A script that deletes all empty groups must not reach the queues of native workers.
        boolean wantsEmpty = !request.data(ListGroupsRequestData.class).typesFilter().isEmpty();
        // Only a token's rights depend on the topics of a group.
        Map<String, List<TopicMetadata>> queues =
                wantsEmpty || request.rights().gate().isToken()
                        ? ShareQueues.partitionsByGroup(view)
                        : Map.of();
        Set<String> wanted = wantsEmpty ? queues.keySet() : Set.of();
        if (!CoordinatorTopic.KAFKA_OFFSETS.existsIn(view)) {
            boolean isFirst = services.brokers(request).all(view).get(0).id() == services.nodeId();
            return CompletableFuture.completedStage(
                    listed(request, queues, isFirst ? wanted : Set.of(), Optional.empty()));
        }
        return coordinators
                .runAll(
                        shard -> {
                            var names = new TreeSet<>(shard.shareMembers().names());
                            wanted.stream()
                                    .filter(name -> CoordinatorTopic.indexOf(name) == shard.index())
                                    .forEach(names::add);
                            return shard.confirm(
                                    listed(request, queues, names, Optional.of(shard)));
                        })
                .thenApply(lists -> lists.stream().flatMap(List::stream).toList());
    }

    private static List<ListedGroup> listed(
            KafkaRequest request,
            Map<String, List<TopicMetadata>> queues,
            Set<String> names,
            Optional<Shard> shard) {
        KafkaRights rights = request.rights();
        List<String> states = request.data(ListGroupsRequestData.class).statesFilter();
        return names.stream()
                .filter(
                        name ->
                                rights.mayListAll()
                                        || (mayOnQueues(
                                                        rights,
                                                        Operation.DESCRIBE,
                                                        name,
                                                        queues.getOrDefault(name, List.of()))
                                                && shard.stream()
                                                        .allMatch(
                                                                own ->
                                                                        own.allows(
                                                                                rights,
                                                                                Operation.DESCRIBE,
                                                                                name))))
                .map(
                        name ->
                                new ListedGroup()
                                        .setGroupId(name)
                                        .setGroupType(TYPE)
                                        .setProtocolType(TYPE)
                                        .setGroupState(
                                                stateOf(
                                                        shard.flatMap(
                                                                own ->
                                                                        own.shareMembers()
                                                                                .find(name)))))
                .filter(group -> matches(states, group.groupState()))
                .toList();
    }

    private static boolean matches(List<String> filter, String value) {
        return filter.isEmpty()
                || filter.stream().anyMatch(one -> one.strip().equalsIgnoreCase(value));
    }

    private static String stateOf(Optional<ShareMembers.Group> group) {
        return group.isPresent() ? "Stable" : "Empty";
    }

    /**
     * A token's rights on a group follow from those on its topics, which include those of its
     * queues.
     */
    private static boolean mayOnQueues(
            KafkaRights rights, Operation operation, String group, List<TopicMetadata> partitions) {
        return rights.mayOnGroup(operation, group, () -> ShareQueues.topicsOf(partitions));
    }

    /**
     * Returns the partitions of a group's queues, or throws Kafka's exception if the client may not
     * use the group.
     */
    static List<TopicMetadata> allowedPartitions(
            KafkaServices services, KafkaRights rights, Operation operation, String group) {
        List<TopicMetadata> partitions =
                ShareQueues.partitionsOf(services.metadata().view(), group);
        if (!mayOnQueues(rights, operation, group, partitions)) {
            throw rights.refusalOnGroup(operation, group);
        }
        return partitions;
    }

    /** Like {@link #allowedPartitions}, but also throws unless the group has queues or members. */
    private static List<TopicMetadata> partitionsOfExisting(
            KafkaServices services,
            Shard shard,
            KafkaRights rights,
            Operation operation,
            String group) {
        List<TopicMetadata> partitions = allowedPartitions(services, rights, operation, group);
        if (partitions.isEmpty() && shard.shareMembers().find(group).isEmpty()) {
            throw new GroupIdNotFoundException(
                    "share group %s has neither members nor a work queue in any topic"
                            .formatted(group));
        }
        return partitions;
    }

    /** Like {@link #partitionsOfExisting}, but also throws if the group has members. */
    static List<TopicMetadata> deletablePartitions(
            KafkaServices services, Shard shard, KafkaRights rights, String group) {
        List<TopicMetadata> partitions =
                partitionsOfExisting(services, shard, rights, Operation.DELETE, group);
        requireEmpty(shard, group);
        return partitions;
    }

    static void requireEmpty(Shard shard, String group) {
        if (shard.shareMembers().find(group).isPresent()) {
            throw new GroupNotEmptyException(
                    "share group %s has members; stop its consumers first".formatted(group));
        }
    }

    CompletionStage<ShareGroupDescribeResponseData> describe(KafkaRequest request) {
        List<String> names = request.data(ShareGroupDescribeRequestData.class).groupIds();
        return services.metadata()
                .catchUp()
                .thenCompose(
                        isCurrent ->
                                consumerGroups.forEach(
                                        request,
                                        names,
                                        Operation.DESCRIBE,
                                        (shard, name) ->
                                                shard.confirm(
                                                        request.replyMemory()
                                                                .keep(
                                                                        describe(
                                                                                request, shard,
                                                                                name))),
                                        (name, error) ->
                                                new DescribedGroup()
                                                        .setGroupId(name)
                                                        .setErrorCode(error.error().code())
                                                        .setErrorMessage(error.message())))
                .thenApply(groups -> new ShareGroupDescribeResponseData().setGroups(groups));
    }

    private DescribedGroup describe(KafkaRequest request, Shard shard, String name) {
        KafkaRights rights = request.rights();
        List<TopicMetadata> partitions =
                partitionsOfExisting(services, shard, rights, Operation.DESCRIBE, name);
        Optional<ShareMembers.Group> group = shard.shareMembers().find(name);
        List<ShareMembers.Member> members =
                group.stream().flatMap(one -> one.members.values().stream()).toList();
        GroupAdminApis.requireVisibleTopics(
                members.stream().flatMap(member -> member.topics.stream()), rights);
        int epoch = group.map(one -> one.epoch).orElse(0);
        var described =
                new DescribedGroup()
                        .setGroupId(name)
                        .setGroupState(stateOf(group))
                        .setGroupEpoch(epoch)
                        .setAssignmentEpoch(epoch)
                        .setAssignorName("all")
                        .setMembers(members.stream().map(ShareAdminApis::describe).toList());
        if (request.data(ShareGroupDescribeRequestData.class).includeAuthorizedOperations()) {
            described.setAuthorizedOperations(
                    rights.operationsOnGroup(
                            operation ->
                                    shard.allows(rights, operation, name)
                                            && mayOnQueues(rights, operation, name, partitions)));
        }
        return described;
    }

    private static ShareGroupDescribeResponseData.Member describe(ShareMembers.Member member) {
        List<ShareGroupDescribeResponseData.TopicPartitions> assigned =
                member.assignment.stream()
                        .map(
                                one ->
                                        new ShareGroupDescribeResponseData.TopicPartitions()
                                                .setTopicId(one.topicId())
                                                .setTopicName(one.topic())
                                                .setPartitions(one.indexes()))
                        .toList();
        return new ShareGroupDescribeResponseData.Member()
                .setMemberId(member.id)
                .setMemberEpoch(member.epoch)
                .setRackId(member.rack)
                .setClientId(member.clientId)
                .setClientHost(member.host)
                .setSubscribedTopicNames(member.topics)
                .setAssignment(
                        new ShareGroupDescribeResponseData.Assignment()
                                .setTopicPartitions(assigned));
    }

    /**
     * Deletes the queues of those groups that are not consumer groups. Their dead letters remain.
     */
    CompletionStage<DeleteGroupsResponseData> delete(KafkaRequest request) {
        return consumerGroups
                .delete(request)
                .thenCompose(reply -> deleteShareGroups(request, reply).thenApply(done -> reply));
    }

    private CompletionStage<?> deleteShareGroups(
            KafkaRequest request, DeleteGroupsResponseData reply) {
        List<DeletableGroupResult> unknown =
                reply.results().stream()
                        .filter(one -> one.errorCode() == Errors.GROUP_ID_NOT_FOUND.code())
                        .toList();
        if (unknown.isEmpty()) {
            return CompletableFuture.completedStage(null);
        }
        var limit = new ConcurrencyLimit(DELETIONS_MAX);
        return services.metadata()
                .catchUp()
                .thenCompose(isCurrent -> limit.each(unknown, result -> delete(request, result)));
    }

    /** Native queues affect neither the result nor the rights that the client needs. */
    private List<TopicMetadata> partitionsToDelete(Shard shard, KafkaRights rights, String group) {
        List<TopicMetadata> partitions =
                ShareQueues.createdByKafka(services.metadata().view(), group);
        if (!mayOnQueues(rights, Operation.DELETE, group, partitions)) {
            throw rights.refusalOnGroup(Operation.DELETE, group);
        }
        requireEmpty(shard, group);
        if (partitions.isEmpty()) {
            throw Errors.GROUP_ID_NOT_FOUND.exception();
        }
        return partitions;
    }

    private CompletionStage<Void> delete(KafkaRequest request, DeletableGroupResult result) {
        String group = result.groupId();
        return coordinators
                .run(
                        request,
                        Operation.DELETE,
                        group,
                        shard -> shard.confirm(partitionsToDelete(shard, request.rights(), group)))
                .thenCompose(
                        partitions ->
                                new ShareQueues(services, request, group)
                                        .deleteUnlessAwaited(partitions))
                .handle(
                        (done, failure) ->
                                failure == null ? Errors.NONE : Errors.forException(failure))
                .thenAccept(
                        error ->
                                result.setErrorCode(
                                        (error == Errors.TOPIC_AUTHORIZATION_FAILED
                                                        ? Errors.GROUP_AUTHORIZATION_FAILED
                                                        : error)
                                                .code()));
    }
}
