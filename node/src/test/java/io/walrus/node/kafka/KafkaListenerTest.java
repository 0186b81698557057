package io.walrus.node.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class KafkaListenerTest {

    @RegisterExtension static final KafkaCluster CLUSTER = KafkaCluster.nodes(1);

    @Test
    void metadataCreatesATopic() {
        assertThat(CLUSTER.consumer().partitionsFor("first")).hasSize(1);
    }
}
