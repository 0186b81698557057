import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Writes the sequences that exactly_once_checks.py describes, and aborts every third transaction.
 * Arguments: bootstrap servers, topic, and a file whose existence stops the program.
 */
public final class Sequences {
    private static final int KEYS = 6;
    private static final int RECORDS_PER_KEY = 5;

    public static void main(String[] args) throws InterruptedException {
        Map<String, Object> config =
                Map.of("bootstrap.servers", args[0], "transactional.id", args[1]);
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            int length = 0;
            do {
                for (boolean commits : new boolean[] {true, false, true}) {
                    if (write(producer, args[1], length, commits)) {
                        length += RECORDS_PER_KEY;
                    }
                }
                Thread.sleep(20);
            } while (Files.notExists(Path.of(args[2])));
            System.out.println("length " + length);
        }
    }

    /** Returns whether the transaction was committed. A fatal error makes the abort throw too. */
    private static boolean write(
            Producer<String, String> producer, String topic, int start, boolean commits) {
        producer.beginTransaction();
        try {
            for (int key = 0; key < KEYS; key++) {
                for (int n = start; n < start + RECORDS_PER_KEY; n++) {
                    String value = key + ":" + n + (commits ? "" : " aborted");
                    producer.send(new ProducerRecord<>(topic, key % 3, null, value));
                }
            }
            producer.flush();
            if (commits) {
                producer.commitTransaction();
                return true;
            }
        } catch (TimeoutException unknownOutcome) {
            throw unknownOutcome;
        } catch (KafkaException refused) {
            refused.printStackTrace();
        }
        producer.abortTransaction();
        return false;
    }
}
