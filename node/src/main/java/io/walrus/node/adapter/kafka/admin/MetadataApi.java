package io.walrus.node.adapter.kafka.admin;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.Brokers;
import io.walrus.node.adapter.kafka.api.ClientLibrary;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.KafkaTopics;
import io.walrus.node.adapter.kafka.api.PartitionReplicas;
import io.walrus.node.operation.topic.NewTopic;
import io.walrus.node.segment.Refusals;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.MetadataRequest;

/**
 * Answers Metadata and DescribeCluster. Every node accepts administrative requests, so each names
 * itself as the controller while it can serve.
 */
final class MetadataApi {

    /** A request creates this many topics at most; its client asks again for the others. */
    private static final int CREATIONS_MAX = 100;

    private static final int FIRST_VERSION_WITH_IDS = 12;
    private static final byte BROKER_ENDPOINTS = 1;

    private final KafkaServices services;

    MetadataApi(KafkaServices services) {
        this.services = services;
    }

    /** Catches up first, so that a client sees its changes whichever node it asks. */
    CompletionStage<MetadataResponseData> metadata(KafkaRequest request) {
        List<MetadataRequestTopic> asked = askedTopics(request);
        return catchUp(request)
                .thenCompose(
                        isCurrent ->
                                createMissing(request, asked, isCurrent)
                                        .thenApply(
                                                missing ->
                                                        reply(request, asked, missing, isCurrent)));
    }

    CompletionStage<DescribeClusterResponseData> describeCluster(KafkaRequest request) {
        DescribeClusterRequestData data = request.data(DescribeClusterRequestData.class);
        var reply = new DescribeClusterResponseData();
        if (data.endpointType() != BROKER_ENDPOINTS) {
            return CompletableFuture.completedStage(
                    reply.setErrorCode(Errors.MISMATCHED_ENDPOINT_TYPE.code())
                            .setErrorMessage(
                                    "Walrus has no controller endpoints; use bootstrap.servers"));
        }
        if (data.includeClusterAuthorizedOperations()) {
            reply.setClusterAuthorizedOperations(request.rights().operationsOnCluster());
        }
        return catchUp(request).thenApply(isCurrent -> withBrokers(request, reply, isCurrent));
    }

    private DescribeClusterResponseData withBrokers(
            KafkaRequest request, DescribeClusterResponseData reply, boolean isCurrent) {
        ClusterMetadata view = services.metadata().view();
        Brokers brokers = services.brokers(request);
        Brokers.Listing listing = brokers.listing(view, isCurrent);
        // The listing also has drained or stopped nodes that producers have yet to leave.
        List<Node> live = isCurrent ? brokers.all(view) : listing.all();
        boolean listsFenced = request.data(DescribeClusterRequestData.class).includeFencedBrokers();
        for (Node broker : listsFenced ? brokers.members(view) : live) {
            reply.brokers()
                    .add(
                            new DescribeClusterBroker()
                                    .setBrokerId(broker.id())
                                    .setIsFenced(!live.contains(broker))
                                    .setHost(broker.host())
                                    .setPort(broker.port())
                                    .setRack(broker.rack()));
        }
        return reply.setClusterId(view.clusterId()).setControllerId(controllerOf(request, listing));
    }

    /**
     * Sarama fails a call if the controller is down, and an unknown library might too. A cut-off
     * node cannot rule that out, so it only disconnects such a client.
     */
    private int controllerOf(KafkaRequest request, Brokers.Listing listing) {
        return switch (ClientLibrary.of(request)) {
            case JAVA, LIBRDKAFKA, FRANZ_GO -> listing.controllerId();
            case SARAMA, OTHER ->
                    services.isCutOff(request) ? services.nodeId() : listing.controllerId();
        };
    }

    /** Continues on the event loop, so that a large reply does not hold up a metadata thread. */
    private CompletionStage<Boolean> catchUp(KafkaRequest request) {
        return RequestParts.onEventLoop(request, services.catchUpIfServing(request));
    }

    private static List<MetadataRequestTopic> askedTopics(KafkaRequest request) {
        List<MetadataRequestTopic> topics = request.data(MetadataRequestData.class).topics();
        if (topics == null) {
            return List.of();
        }
        if (request.version() < FIRST_VERSION_WITH_IDS
                && topics.stream().anyMatch(MetadataApi::hasId)) {
            throw new InvalidRequestException("topic ids require version 12 of Metadata");
        }
        Map<Object, MetadataRequestTopic> distinct = new LinkedHashMap<>();
        topics.forEach(topic -> distinct.put(hasId(topic) ? topic.topicId() : topic.name(), topic));
        return List.copyOf(distinct.values());
    }

    /** Returns the error for each named topic that still does not exist. */
    private CompletionStage<Map<String, Errors>> createMissing(
            KafkaRequest request, List<MetadataRequestTopic> asked, boolean isCurrent) {
        ClusterMetadata view = services.metadata().view();
        boolean creates =
                services.options().createsTopics()
                        && request.data(MetadataRequestData.class).allowAutoTopicCreation();
        Map<String, Errors> errors = Collections.synchronizedMap(new HashMap<>());
        List<String> toCreate = new ArrayList<>();
        for (MetadataRequestTopic topic : asked) {
            String name = topic.name();
            if (hasId(topic)
                    || !request.rights().mayDescribe(name)
                    || KafkaTopics.topic(view, name).isPresent()) {
                continue;
            }
            if (!KafkaTopics.isVisible(name)) {
                errors.put(name, Errors.INVALID_TOPIC_EXCEPTION);
            } else if (creates && !request.rights().mayCreate(name)) {
                errors.put(name, Errors.TOPIC_AUTHORIZATION_FAILED);
            } else if (creates || !isCurrent) {
                errors.put(name, Errors.LEADER_NOT_AVAILABLE);
                if (creates && toCreate.size() < CREATIONS_MAX && servesKafka(view)) {
                    toCreate.add(name);
                }
            }
        }
        // A client that should leave needs the list of brokers now, and asks one of them again.
        if (toCreate.isEmpty() || services.state(request).evictsClients()) {
            return CompletableFuture.completedStage(errors);
        }
        CompletionStage<?> created =
                new ConcurrencyLimit(RequestParts.CONCURRENT_MAX)
                        .each(
                                toCreate,
                                name ->
                                        create(name, request)
                                                .thenAccept(error -> errors.put(name, error)));
        return RequestParts.onEventLoop(request, created.thenApply(all -> errors));
    }

    /** Returns the error to report if the topic does not exist afterwards. */
    private CompletionStage<Errors> create(String name, KafkaRequest request) {
        return services.dataPlane()
                .create(
                        new NewTopic(name, services.options().partitions(), 0)
                                .chargedTo(request.rights().chargedUser()))
                .thenApply(isNew -> Errors.LEADER_NOT_AVAILABLE)
                .exceptionally(
                        failure ->
                                Refusals.from(failure).code() == ErrorCode.AT_LIMIT
                                        ? Errors.POLICY_VIOLATION
                                        : Errors.LEADER_NOT_AVAILABLE);
    }

    private MetadataResponseData reply(
            KafkaRequest request,
            List<MetadataRequestTopic> asked,
            Map<String, Errors> missing,
            boolean isCurrent) {
        ClusterMetadata view = services.metadata().view();
        Brokers.Listing brokers = services.brokers(request).listing(view, isCurrent);
        var describer = new Describer(request, view, brokers.leaders(), services.liveNodes().get());
        var reply =
                new MetadataResponseData()
                        .setClusterId(view.clusterId())
                        .setControllerId(controllerOf(request, brokers));
        for (Node broker : brokers.all()) {
            reply.brokers()
                    .add(
                            new MetadataResponseBroker()
                                    .setNodeId(broker.id())
                                    .setHost(broker.host())
                                    .setPort(broker.port())
                                    .setRack(broker.rack()));
        }
        if (((MetadataRequest) request.body()).isAllTopics()) {
            KafkaTopics.all(view).stream()
                    .filter(topic -> request.rights().mayDescribe(topic.name()))
                    .forEach(topic -> reply.topics().add(describer.describe(topic)));
        }
        for (MetadataRequestTopic topic : asked) {
            reply.topics()
                    .add(
                            hasId(topic)
                                    ? describer.byId(topic.topicId())
                                    : describer.byName(topic.name(), missing));
        }
        if (request.data(MetadataRequestData.class).includeClusterAuthorizedOperations()) {
            reply.setClusterAuthorizedOperations(request.rights().operationsOnCluster());
        }
        return reply;
    }

    /** Describes topics by one view of the cluster. */
    private final class Describer {
        private final KafkaRequest request;
        private final ClusterMetadata view;
        private final List<Node> brokers;
        private final Set<Integer> live;

        Describer(
                KafkaRequest request, ClusterMetadata view, List<Node> brokers, Set<Integer> live) {
            this.request = request;
            this.view = view;
            this.brokers = brokers;
            this.live = live;
        }

        MetadataResponseTopic byName(String name, Map<String, Errors> missing) {
            if (!request.rights().mayDescribe(name)) {
                return failed(Errors.TOPIC_AUTHORIZATION_FAILED).setName(name);
            }
            Errors otherwise = missing.getOrDefault(name, Errors.UNKNOWN_TOPIC_OR_PARTITION);
            return KafkaTopics.topic(view, name)
                    .map(this::describe)
                    .orElseGet(() -> failed(otherwise).setName(name));
        }

        MetadataResponseTopic byId(Uuid id) {
            Optional<TopicMetadata> topic = services.topics().topic(view, id);
            if (topic.isPresent() && request.rights().mayDescribe(topic.get().name())) {
                return describe(topic.get());
            }
            return failed(
                            topic.isEmpty()
                                    ? Errors.UNKNOWN_TOPIC_ID
                                    : Errors.TOPIC_AUTHORIZATION_FAILED)
                    .setName(null)
                    .setTopicId(id);
        }

        MetadataResponseTopic describe(TopicMetadata topic) {
            if (!servesKafka(view)) {
                return failed(Errors.LEADER_NOT_AVAILABLE).setName(topic.name());
            }
            var described =
                    new MetadataResponseTopic()
                            .setName(topic.name())
                            .setTopicId(services.topics().idOf(topic))
                            .setPartitions(
                                    view.partitionsOf(topic.name()).stream()
                                            .map(this::describePartition)
                                            .toList());
            if (request.data(MetadataRequestData.class).includeTopicAuthorizedOperations()) {
                described.setTopicAuthorizedOperations(
                        request.rights().operationsOnTopic(topic.name()));
            }
            return described;
        }

        private MetadataResponsePartition describePartition(TopicMetadata partition) {
            Optional<Node> leader = Brokers.leader(brokers, partition);
            var replicas = PartitionReplicas.of(view, partition, live);
            // Clients of version 0 look up every replica among the brokers, so Kafka sends an
            // error.
            boolean omitsOffline = request.version() == 0 && !replicas.offline().isEmpty();
            Errors ifLed = omitsOffline ? Errors.REPLICA_NOT_AVAILABLE : Errors.NONE;
            return new MetadataResponsePartition()
                    .setErrorCode((leader.isPresent() ? ifLed : Errors.LEADER_NOT_AVAILABLE).code())
                    .setPartitionIndex(partition.partition())
                    .setLeaderId(leader.map(Node::id).orElse(-1))
                    .setLeaderEpoch(Brokers.leaderEpoch(partition))
                    .setReplicaNodes(omitsOffline ? replicas.online() : replicas.all())
                    .setIsrNodes(replicas.inSync())
                    .setOfflineReplicas(replicas.offline());
        }
    }

    /** Clients are told to wait while a node of an earlier release is in the cluster. */
    private static boolean servesKafka(ClusterMetadata view) {
        return view.featureLevel() >= FeatureLevel.RECORDS;
    }

    private static boolean hasId(MetadataRequestTopic topic) {
        return topic.name() == null || !Uuid.ZERO_UUID.equals(topic.topicId());
    }

    private static MetadataResponseTopic failed(Errors error) {
        return new MetadataResponseTopic().setErrorCode(error.code());
    }
}
