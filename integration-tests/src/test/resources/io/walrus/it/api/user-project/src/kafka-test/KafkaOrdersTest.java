import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.walrus.node.junit.WalrusExtension;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.AppInfoParser;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class KafkaOrdersTest {

    @RegisterExtension
    static final WalrusExtension walrus = WalrusExtension.nodes(1).withKafka();

    @Test
    void theApplicationsOwnKafkaClientProducesAndConsumes() throws Exception {
        assertTrue(AppInfoParser.getVersion().startsWith("3."), AppInfoParser.getVersion());
        String servers = walrus.kafkaBootstrapServers();

        for (String codec : List.of("lz4", "snappy", "zstd")) {
            Map<String, Object> config = Map.of("bootstrap.servers", servers, "compression.type", codec);
            try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
                producer.send(new ProducerRecord<>("orders", codec)).get();
            }
        }

        Map<String, Object> config =
                Map.of("bootstrap.servers", servers, "group.id", "billing", "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("orders"));
            ConsumerRecords<String, String> records = consumer.poll(Duration.ofMinutes(2));
            assertEquals("lz4", records.iterator().next().value());
            consumer.commitSync();
        }
    }
}
