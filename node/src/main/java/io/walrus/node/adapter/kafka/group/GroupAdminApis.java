package io.walrus.node.adapter.kafka.group;

import io.walrus.metadata.Acl.Operation;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaRights;
import io.walrus.node.task.Stages;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DescribeGroupsResponse;

/** The requests that list, describe and delete groups. */
final class GroupAdminApis {

    private final Coordinators coordinators;

    GroupAdminApis(Coordinators coordinators) {
        this.coordinators = coordinators;
    }

    /** Lists the groups of this node only; clients ask every broker. */
    CompletionStage<ListGroupsResponseData> list(KafkaRequest request) {
        return coordinators
                .runAll(shard -> shard.confirm(list(shard, request)))
                .thenApply(
                        lists ->
                                new ListGroupsResponseData()
                                        .setGroups(lists.stream().flatMap(List::stream).toList()))
                .exceptionally(
                        failure -> {
                            // NOT_COORDINATOR is not valid here, and a partial list would mislead.
                            Errors error = Errors.forException(failure);
                            return new ListGroupsResponseData()
                                    .setErrorCode(
                                            (error == Errors.NOT_COORDINATOR
                                                            ? Errors.COORDINATOR_NOT_AVAILABLE
                                                            : error)
                                                    .code());
                        });
    }

    private static List<ListedGroup> list(Shard shard, KafkaRequest request) {
        var data = request.data(ListGroupsRequestData.class);
        KafkaRights rights = request.rights();
        boolean listsAll = rights.mayListAll();
        return shard
                .kafka()
                .listGroups(data.statesFilter(), data.typesFilter(), Shard.LATEST)
                .stream()
                .filter(
                        group ->
                                listsAll
                                        || shard.allows(
                                                rights, Operation.DESCRIBE, group.groupId()))
                .map(request.replyMemory()::keep)
                .toList();
    }

    CompletionStage<DescribeGroupsResponseData> describeClassic(KafkaRequest request) {
        var data = request.data(DescribeGroupsRequestData.class);
        return forEach(
                        request,
                        data.groups(),
                        Operation.DESCRIBE,
                        (shard, group) -> {
                            var found =
                                    shard.kafka()
                                            .describeGroups(
                                                    request.context(), List.of(group), Shard.LATEST)
                                            .get(0);
                            if (data.includeAuthorizedOperations()) {
                                found.setAuthorizedOperations(
                                        operations(shard, group, request.rights()));
                            }
                            return shard.confirm(request.replyMemory().keep(found));
                        },
                        (group, error) ->
                                DescribeGroupsResponse.groupError(
                                        group,
                                        error.error(),
                                        request.version() >= 6 ? error.message() : null))
                .thenApply(groups -> new DescribeGroupsResponseData().setGroups(groups));
    }

    CompletionStage<ConsumerGroupDescribeResponseData> describeConsumer(KafkaRequest request) {
        var data = request.data(ConsumerGroupDescribeRequestData.class);
        return forEach(
                        request,
                        data.groupIds(),
                        Operation.DESCRIBE,
                        (shard, group) -> {
                            var found =
                                    shard.kafka()
                                            .consumerGroupDescribe(List.of(group), Shard.LATEST)
                                            .get(0);
                            requireVisibleTopics(assignedTopics(found), request.rights());
                            if (data.includeAuthorizedOperations()) {
                                found.setAuthorizedOperations(
                                        operations(shard, group, request.rights()));
                            }
                            return shard.confirm(request.replyMemory().keep(found));
                        },
                        (group, error) ->
                                new ConsumerGroupDescribeResponseData.DescribedGroup()
                                        .setGroupId(group)
                                        .setErrorCode(error.error().code())
                                        .setErrorMessage(error.message()))
                .thenApply(groups -> new ConsumerGroupDescribeResponseData().setGroups(groups));
    }

    static void requireVisibleTopics(Stream<String> topics, KafkaRights rights) {
        if (!topics.allMatch(rights::mayDescribe)) {
            throw new TopicAuthorizationException(
                    rights.explain(
                            Operation.DESCRIBE,
                            "every topic that the group reads",
                            "the group reads a topic on which this token has no right"));
        }
    }

    private static Stream<String> assignedTopics(
            ConsumerGroupDescribeResponseData.DescribedGroup group) {
        return group.members().stream()
                .flatMap(member -> Stream.of(member.assignment(), member.targetAssignment()))
                .flatMap(assignment -> assignment.topicPartitions().stream())
                .map(ConsumerGroupDescribeResponseData.TopicPartitions::topicName);
    }

    /** Returns Kafka's bit set of what a client that may describe a group may do with it. */
    private static int operations(Shard shard, String group, KafkaRights rights) {
        return rights.operationsOnGroup(operation -> shard.allows(rights, operation, group));
    }

    CompletionStage<DeleteGroupsResponseData> delete(KafkaRequest request) {
        return forEach(
                        request,
                        request.data(DeleteGroupsRequestData.class).groupsNames(),
                        Operation.DELETE,
                        (shard, group) ->
                                shard.store(
                                                shard.kafka()
                                                        .deleteGroups(
                                                                request.context(), List.of(group)))
                                        .thenApply(
                                                results -> results.iterator().next().duplicate()),
                        (group, error) ->
                                new DeletableGroupResult()
                                        .setGroupId(group)
                                        .setErrorCode(error.error().code()))
                .thenApply(
                        results -> {
                            var response = new DeleteGroupsResponseData();
                            results.forEach(response.results()::add);
                            return response;
                        });
    }

    <T> CompletionStage<List<T>> forEach(
            KafkaRequest request,
            List<String> groups,
            Operation operation,
            BiFunction<Shard, String, CompletionStage<T>> work,
            BiFunction<String, ApiError, T> refusal) {
        return Stages.each(
                Batches.distinct(groups, group -> group),
                group ->
                        coordinators
                                .run(request, operation, group, shard -> work.apply(shard, group))
                                .exceptionally(
                                        failure ->
                                                refusal.apply(
                                                        group, ApiError.fromThrowable(failure))));
    }
}
