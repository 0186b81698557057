import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;

/**
 * Copies the sequences of exactly_once_checks.py through a repartition topic and a state store.
 * Arguments: bootstrap servers, input topic, output topic, state directory.
 */
public final class StatefulCopy {
    public static void main(String[] args) {
        Properties config = new Properties();
        config.put("bootstrap.servers", args[0]);
        config.put("application.id", args[2] + "-app");
        config.put("state.dir", args[3]);
        config.put("processing.guarantee", "exactly_once_v2");
        config.put("replication.factor", 3);
        config.put("default.key.serde", Serdes.StringSerde.class);
        config.put("default.value.serde", Serdes.StringSerde.class);
        // Without a cache, every update of the store reaches the output.
        config.put("statestore.cache.max.bytes", 0);
        // The successor of a killed instance waits for this timeout.
        config.put("session.timeout.ms", 6000);
        config.put("heartbeat.interval.ms", 1000);

        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream(args[1])
                .groupBy((key, value) -> value.split(":")[0])
                .aggregate(() -> ":-1", (key, value, stored) -> checked(value, stored))
                .toStream()
                .to(args[2]);
        new KafkaStreams(builder.build(), config).start();
    }

    /** Spoils the output if the store was restored to anything but the preceding record. */
    private static String checked(String value, String stored) {
        return number(value) == number(stored) + 1 ? value : value + " after " + number(stored);
    }

    private static int number(String value) {
        return Integer.parseInt(value.split("[: ]")[1]);
    }
}
