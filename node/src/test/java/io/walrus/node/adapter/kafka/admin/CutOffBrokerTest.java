package io.walrus.node.adapter.kafka.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.adapter.kafka.KafkaCluster;
import io.walrus.node.adapter.kafka.RawKafkaClient;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What a node that cannot reach a majority tells Kafka clients. */
@Tag("slow")
final class CutOffBrokerTest {

    @RegisterExtension
    static final KafkaCluster CLUSTER =
            KafkaCluster.nodes(3).with(draft -> draft.rpcTimeoutMillis = 1_500);

    @Test
    void nodeWithoutMajorityRefersClientsToEachOtherNodeInTurn() throws Exception {
        CLUSTER.admin().createTopics(List.of(new NewTopic("orders", 1, (short) 3))).all().get();
        RawKafkaClient client = CLUSTER.connect(1);
        Awaitility.await().until(() -> metadata(client).brokers().size() == 3);

        KafkaCluster.await(CLUSTER.node(2).stop());
        KafkaCluster.await(CLUSTER.node(3).stop());

        List<MetadataResponseData> replies = List.of(metadata(client), metadata(client));
        assertThat(replies)
                .allSatisfy(
                        reply ->
                                assertThat(reply.brokers())
                                        .extracting(MetadataResponseBroker::nodeId)
                                        .containsExactly(1, 2, 3))
                .extracting(reply -> reply.topics().find("orders").partitions().get(0).leaderId())
                .containsExactlyInAnyOrder(2, 3);
    }

    private static MetadataResponseData metadata(RawKafkaClient client) throws IOException {
        var request =
                new MetadataRequestData()
                        .setTopics(List.of(new MetadataRequestTopic().setName("orders")));
        return client.call(request, 12, MetadataResponseData.class);
    }
}
