package io.walrus.node.kafka.admin;

import io.walrus.node.kafka.api.KafkaApi;
import io.walrus.node.kafka.api.KafkaServices;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;

/** The rows of Metadata and of the administrative APIs. */
public final class AdminApis {

    private final MetadataApi metadata;

    public AdminApis(KafkaServices services) {
        this.metadata = new MetadataApi(services, new TopicChanges(services));
    }

    public List<KafkaApi> apis() {
        return List.of(
                KafkaApi.of(ApiKeys.METADATA, 0, 13, metadata::metadata),
                KafkaApi.of(ApiKeys.DESCRIBE_CLUSTER, 0, 2, metadata::describeCluster));
    }
}
