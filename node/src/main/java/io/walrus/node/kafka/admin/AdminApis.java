package io.walrus.node.kafka.admin;

import io.walrus.node.kafka.api.KafkaApi;
import io.walrus.node.kafka.api.KafkaReply;
import io.walrus.node.kafka.api.KafkaRequest;
import io.walrus.node.kafka.api.KafkaServices;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.protocol.ApiKeys;

/** The rows of Metadata and of the administrative APIs. */
public final class AdminApis {

    private final MetadataApi metadata;
    private final TopicApis topics;
    private final ConfigApis configs;

    public AdminApis(KafkaServices services) {
        var topicConfigs = new TopicConfigs(services.options(), services.memory().recordBytesMax());
        this.metadata = new MetadataApi(services);
        this.topics = new TopicApis(services, topicConfigs);
        this.configs = new ConfigApis(services, topicConfigs);
    }

    public List<KafkaApi> apis() {
        return List.of(
                KafkaApi.query(ApiKeys.METADATA, 0, 13, metadata::metadata),
                KafkaApi.of(ApiKeys.DESCRIBE_CLUSTER, 0, 2, metadata::describeCluster),
                KafkaApi.of(ApiKeys.CREATE_TOPICS, 2, 7, topics::createTopics),
                KafkaApi.of(ApiKeys.CREATE_PARTITIONS, 0, 3, topics::createPartitions),
                KafkaApi.of(ApiKeys.DELETE_TOPICS, 1, 6, topics::deleteTopics),
                KafkaApi.of(ApiKeys.DELETE_RECORDS, 0, 2, topics::deleteRecords),
                KafkaApi.query(ApiKeys.DESCRIBE_CONFIGS, 1, 4, configs::describe),
                KafkaApi.of(ApiKeys.INCREMENTAL_ALTER_CONFIGS, 0, 1, configs::alterIncrementally),
                KafkaApi.of(ApiKeys.ALTER_CONFIGS, 0, 2, configs::replace),
                new KafkaApi(ApiKeys.DESCRIBE_ACLS, 1, 3, AdminApis::refuseAcls),
                new KafkaApi(ApiKeys.CREATE_ACLS, 1, 3, AdminApis::refuseAcls),
                new KafkaApi(ApiKeys.DELETE_ACLS, 1, 3, AdminApis::refuseAcls));
    }

    /** Tools expect this error from a broker without an authorizer, and continue without ACLs. */
    private static CompletionStage<KafkaReply> refuseAcls(KafkaRequest request) {
        return CompletableFuture.failedStage(
                new SecurityDisabledException(
                        "Walrus has no ACLs; rights are set in the node's tokens file"));
    }
}
