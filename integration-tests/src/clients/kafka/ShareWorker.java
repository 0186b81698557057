import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * The worker that share_group_checks.py describes, with Kafka's default settings. Each poll accepts
 * the records of the previous one.
 */
public final class ShareWorker {
    private record Place(int partition, long offset) {}

    private final Map<Place, String> values = new HashMap<>();

    public static void main(String[] args) {
        new ShareWorker().run(args[1], args[2], args[3].equals("hold"));
    }

    private void run(String topic, String group, boolean holds) {
        Map<String, Object> config =
                Map.of("bootstrap.servers", System.getenv("BOOTSTRAP"), "group.id", group);
        try (var consumer =
                new KafkaShareConsumer<>(
                        config, new StringDeserializer(), new StringDeserializer())) {
            consumer.setAcknowledgementCommitCallback(
                    (offsets, failure) -> {
                        if (failure == null) {
                            offsets.forEach(this::confirm);
                        } else {
                            System.err.println(failure);
                        }
                    });
            consumer.subscribe(List.of(topic));
            while (true) {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    var place = new Place(record.partition(), record.offset());
                    values.put(place, record.value());
                    report("received", place);
                    while (holds) {
                        LockSupport.park();
                    }
                }
            }
        }
    }

    private void confirm(TopicIdPartition partition, Set<Long> offsets) {
        offsets.forEach(offset -> report("confirmed", new Place(partition.partition(), offset)));
    }

    private void report(String event, Place place) {
        long micros = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
        System.out.println(
                "%s %d %d %d %s"
                        .formatted(
                                event, micros, place.partition, place.offset, values.get(place)));
    }
}
