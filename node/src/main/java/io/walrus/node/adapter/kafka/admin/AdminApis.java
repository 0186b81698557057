package io.walrus.node.adapter.kafka.admin;

import io.walrus.node.adapter.kafka.api.KafkaApi;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;

/** The rows of Metadata and of the administrative APIs. */
public record AdminApis(KafkaServices services) {

    public List<KafkaApi> apis() {
        var topicConfigs = new TopicConfigs(services.options(), services.memory().recordBytesMax());
        topicConfigs.warnAboutAll(services.metadata().view());
        var logDirs = new LogDirsApi(services);
        var quorum = new QuorumApi(services);
        var elections = new ElectionApi(services);
        var reassignments = new ReassignmentApis(services);
        var metadata = new MetadataApi(services);
        var topics = new TopicApis(services, topicConfigs);
        var configs = new ConfigApis(services, topicConfigs);
        var resources = new ConfigResources(services);
        var acls = new AclApis(services);
        var users = new ScramUsersApi(services);
        var quotas = new QuotaApis(services);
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
                KafkaApi.query(ApiKeys.LIST_CONFIG_RESOURCES, 0, 1, resources::list),
                KafkaApi.query(ApiKeys.DESCRIBE_LOG_DIRS, 1, 4, logDirs::describe),
                KafkaApi.query(ApiKeys.DESCRIBE_QUORUM, 0, 1, quorum::describe),
                KafkaApi.query(ApiKeys.ELECT_LEADERS, 0, 2, elections::elect),
                KafkaApi.of(ApiKeys.ALTER_PARTITION_REASSIGNMENTS, 0, 1, reassignments::alter),
                KafkaApi.query(ApiKeys.LIST_PARTITION_REASSIGNMENTS, 0, 0, reassignments::list),
                KafkaApi.query(ApiKeys.DESCRIBE_ACLS, 1, 3, acls::describe),
                KafkaApi.of(ApiKeys.CREATE_ACLS, 1, 3, acls::create),
                KafkaApi.of(ApiKeys.DELETE_ACLS, 1, 3, acls::delete),
                KafkaApi.query(ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS, 0, 0, users::describe),
                KafkaApi.of(ApiKeys.ALTER_USER_SCRAM_CREDENTIALS, 0, 0, users::alter),
                KafkaApi.query(ApiKeys.DESCRIBE_CLIENT_QUOTAS, 0, 1, quotas::describe),
                KafkaApi.of(ApiKeys.ALTER_CLIENT_QUOTAS, 0, 1, quotas::alter));
    }
}
