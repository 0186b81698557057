package io.walrus.node.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class KafkaListenerTest {

    @RegisterExtension static final KafkaCluster CLUSTER = KafkaCluster.nodes(1);

    @Test
    void producerCreatesItsTopicAndAConsumerReadsIt() throws Exception {
        CLUSTER.producer().send(new ProducerRecord<>("first", "key", "value")).get();

        var consumer = CLUSTER.consumer();
        consumer.assign(List.of(new TopicPartition("first", 0)));
        assertThat(consumer.poll(Duration.ofSeconds(60)))
                .singleElement()
                .satisfies(record -> assertThat(record.value()).isEqualTo("value"));
    }
}
