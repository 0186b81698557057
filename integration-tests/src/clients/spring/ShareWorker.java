import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.core.DefaultShareConsumerFactory;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.ShareKafkaMessageListenerContainer;

/**
 * The worker that share_group_checks.py describes, as a listener of Spring Kafka. The container
 * accepts a record when the listener returns.
 */
public final class ShareWorker implements MessageListener<String, String> {
    private record Place(int partition, long offset) {}

    private final Map<Place, String> values = new ConcurrentHashMap<>();
    private final boolean holds;

    public static void main(String[] args) throws InterruptedException {
        var worker = new ShareWorker(args[3].equals("hold"));
        var properties = new ContainerProperties(args[1]);
        properties.setGroupId(args[2]);
        properties.setMessageListener(worker);
        properties.setShareAckMode(ContainerProperties.ShareAckMode.EXPLICIT);
        properties.setAcknowledgementCommitCallback(worker::onCommit);
        var consumers =
                new DefaultShareConsumerFactory<>(
                        Map.of("bootstrap.servers", System.getenv("BOOTSTRAP")),
                        StringDeserializer::new,
                        StringDeserializer::new,
                        true);
        new ShareKafkaMessageListenerContainer<>(consumers, properties).start();
        Thread.currentThread().join();
    }

    private ShareWorker(boolean holds) {
        this.holds = holds;
    }

    @Override
    public void onMessage(ConsumerRecord<String, String> record) {
        var place = new Place(record.partition(), record.offset());
        values.put(place, record.value());
        report("received", place);
        while (holds) {
            LockSupport.park();
        }
    }

    private void onCommit(Map<TopicIdPartition, Set<Long>> offsets, @Nullable Exception failure) {
        if (failure != null) {
            System.err.println(failure);
            return;
        }
        for (var entry : offsets.entrySet()) {
            for (long offset : entry.getValue()) {
                report("confirmed", new Place(entry.getKey().partition(), offset));
            }
        }
    }

    private void report(String event, Place place) {
        long micros = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
        System.out.println(
                "%s %d %d %d %s"
                        .formatted(
                                event, micros, place.partition, place.offset, values.get(place)));
    }
}
