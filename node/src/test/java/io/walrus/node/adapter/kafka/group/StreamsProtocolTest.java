package io.walrus.node.adapter.kafka.group;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.node.adapter.kafka.KafkaCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.internals.AsyncKafkaConsumer;
import org.apache.kafka.clients.consumer.internals.StreamsRebalanceData;
import org.apache.kafka.clients.consumer.internals.StreamsRebalanceListener;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Uses the consumer that Kafka Streams creates for {@code group.protocol=streams}. */
@Tag("slow")
final class StreamsProtocolTest {

    @RegisterExtension static final KafkaCluster CLUSTER = KafkaCluster.nodes(1);

    @Test
    void clientFailsWithAnErrorThatNamesTheProtocol() {
        var config =
                new ConsumerConfig(
                        Map.of(
                                "bootstrap.servers",
                                CLUSTER.bootstrapServers(),
                                "group.id",
                                "application",
                                "group.protocol",
                                "consumer",
                                "key.deserializer",
                                StringDeserializer.class,
                                "value.deserializer",
                                StringDeserializer.class));
        var application =
                new StreamsRebalanceData(
                        UUID.randomUUID(),
                        Optional.empty(),
                        Optional.empty(),
                        Map.of(),
                        Map.of(),
                        Map::of,
                        Map::of);
        var text = new StringDeserializer();
        var consumer = new AsyncKafkaConsumer<>(config, text, text, Optional.of(application));
        try {
            consumer.subscribe(List.of("input"), new NoTasks());

            assertThatThrownBy(() -> consumer.poll(Duration.ofMinutes(1)))
                    .isInstanceOf(UnsupportedVersionException.class)
                    .hasMessageContaining("does not support the STREAMS group protocol");
        } finally {
            consumer.close(CloseOptions.timeout(Duration.ofSeconds(5)));
        }
    }

    private static final class NoTasks implements StreamsRebalanceListener {
        @Override
        public void onTasksRevoked(Set<StreamsRebalanceData.TaskId> tasks) {}

        @Override
        public void onTasksAssigned(StreamsRebalanceData.Assignment assignment) {}

        @Override
        public void onAllTasksLost() {}
    }
}
