package io.walrus.node.adapter.kafka.admin;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaRights;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.task.Stages;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListConfigResourcesRequest;

/** Answers ListConfigResources, with which tools find groups that have only configs. */
final class ConfigResources {

    private final KafkaServices services;

    ConfigResources(KafkaServices services) {
        this.services = services;
    }

    /** Kafka requires a right on the cluster, and its tools continue without the list. */
    CompletionStage<ListConfigResourcesResponseData> list(KafkaRequest request) {
        // The list names every topic, so a token must be an administrator.
        KafkaRights rights = request.rights();
        rights.requireOnCluster(rights.isToken() ? Operation.ALTER : Operation.DESCRIBE_CONFIGS);
        Set<Byte> supported =
                ((ListConfigResourcesRequest) request.body()).supportedResourceTypes();
        List<Byte> asked = request.data(ListConfigResourcesRequestData.class).resourceTypes();
        if (!supported.containsAll(asked)) {
            throw Errors.UNSUPPORTED_VERSION.exception();
        }
        List<Byte> types =
                (asked.isEmpty() ? supported : asked).stream().distinct().sorted().toList();
        var calls = new ClusterCalls(services, request);
        return calls.currentView()
                .thenCompose(
                        view -> Stages.each(types, type -> resourcesOf(request, calls, view, type)))
                .thenApply(lists -> lists.stream().flatMap(List::stream).toList())
                .thenApply(new ListConfigResourcesResponseData()::setConfigResources);
    }

    private CompletionStage<List<ListConfigResourcesResponseData.ConfigResource>> resourcesOf(
            KafkaRequest request, ClusterCalls calls, ClusterMetadata view, byte type) {
        return namesOf(request, calls, view, ConfigResource.Type.forId(type))
                .thenApply(names -> resources(type, names));
    }

    private CompletionStage<List<String>> namesOf(
            KafkaRequest request,
            ClusterCalls calls,
            ClusterMetadata view,
            ConfigResource.Type type) {
        return switch (type) {
            case GROUP -> calls.groupConfigs().list(view);
            case TOPIC ->
                    CompletableFuture.completedStage(
                            KafkaTopics.all(view).stream().map(TopicMetadata::name).toList());
            case BROKER ->
                    CompletableFuture.completedStage(
                            services.brokers(request).all(view).stream()
                                    .map(broker -> broker.idString())
                                    .toList());
            default -> CompletableFuture.completedStage(List.of());
        };
    }

    private static List<ListConfigResourcesResponseData.ConfigResource> resources(
            byte type, List<String> names) {
        return names.stream()
                .map(
                        name ->
                                new ListConfigResourcesResponseData.ConfigResource()
                                        .setResourceType(type)
                                        .setResourceName(name))
                .toList();
    }
}
