package io.walrus.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.client.Entry;
import io.walrus.client.EntryBatch;
import io.walrus.client.Place;
import io.walrus.client.TopicOptions;
import io.walrus.client.WalrusClient;
import io.walrus.it.kafka.KafkaClients;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka producer whose transactions write to a compacted topic, and to a topic that has no
 * retention and rolls over often. Only merging keeps their metadata from growing. The lock guards
 * the producer and the outcomes.
 */
final class TransactionLoad implements AutoCloseable {

    private static final String HISTORY = "history";
    private static final String LATEST = "latest";
    private static final int KEYS = 7;
    private static final int ABORTED_ONE_IN = 5;
    private static final int COMPACTION_MILLIS = 10_000;

    private final WalrusClient client;
    private final KafkaClients kafka;
    private final BitSet committed = new BitSet();

    /** Also has the transactions whose commit got no reply. */
    private final BitSet mayBeCommitted = new BitSet();

    private @Nullable KafkaProducer<String, String> producer;
    private int nextNumber;
    private volatile int commits;

    TransactionLoad(WalrusClient client, KafkaClients kafka) {
        this.client = client;
        this.kafka = kafka;
        client.register(HISTORY).await();
        client.register(
                        LATEST,
                        new TopicOptions()
                                .setCompacted(true)
                                .setCompactionLagMillisMax(COMPACTION_MILLIS)
                                .setTombstoneRetentionMillis(COMPACTION_MILLIS))
                .await();
    }

    /** After a failure, the next transaction uses a new producer, which fences the old one. */
    synchronized void transact() {
        try {
            if (producer == null) {
                producer =
                        kafka.producer(
                                Map.of("transactional.id", "soak", "compression.type", "lz4"));
                producer.initTransactions();
            }
            transact(producer, nextNumber++);
        } catch (KafkaException failed) {
            close();
            throw failed;
        }
    }

    private void transact(KafkaProducer<String, String> sender, int number) {
        String value = Integer.toString(number);
        sender.beginTransaction();
        for (var record :
                List.<ProducerRecord<String, String>>of(
                        new ProducerRecord<>(HISTORY, value),
                        new ProducerRecord<>(LATEST, keyOf(number), value),
                        new ProducerRecord<>(LATEST, "deleted-" + number, value),
                        new ProducerRecord<>(LATEST, "deleted-" + number, null))) {
            // The commit reports a failure of any record.
            var _ = sender.send(record);
        }
        sender.flush();
        if (number % ABORTED_ONE_IN == 0) {
            sender.abortTransaction();
            return;
        }
        mayBeCommitted.set(number);
        sender.commitTransaction();
        committed.set(number);
        commits = committed.cardinality();
    }

    /** Runs independently of the transactions, so that some of them span two segments. */
    void roll() throws IOException {
        if (client.send(new Command.Roll(HISTORY)).await() instanceof Reply.Err error) {
            throw new IOException(error.message());
        }
    }

    Map<String, Integer> progress() {
        return Map.of(
                "transactions",
                commits,
                "rollovers",
                client.topicState(HISTORY).await().currentSegment() - 1);
    }

    /** Reads both topics through the native protocol. */
    synchronized void assertAllStored() {
        List<Integer> history = readAll(HISTORY).stream().map(TransactionLoad::numberIn).toList();
        assertThat(history)
                .as("the transactions in " + HISTORY)
                .isSorted()
                .doesNotHaveDuplicates()
                .allMatch(mayBeCommitted::get)
                .containsAll(committed.stream().boxed().toList());

        var expected = new HashMap<String, Integer>();
        history.forEach(number -> expected.put(keyOf(number), number));
        var found = new HashMap<String, Integer>();
        List<Entry> survivors = readAll(LATEST);
        for (Entry entry : survivors) {
            found.compute(
                    String.valueOf(entry.key()),
                    (key, before) -> entry.value() == null ? null : numberIn(entry));
        }
        assertThat(found).as("the keys of " + LATEST).isEqualTo(expected);
        assertThat(survivors.size())
                .as("records that compaction has left")
                .isLessThan(2 * history.size());
    }

    private List<Entry> readAll(String topic) {
        var entries = new ArrayList<Entry>();
        Place place = Place.FIRST;
        while (true) {
            EntryBatch batch = client.readRecords(topic, place, 1 << 20).await();
            entries.addAll(batch.entries());
            if (batch.next().equals(place)) {
                return entries;
            }
            place = batch.next();
        }
    }

    private static int numberIn(Entry entry) {
        return Integer.parseInt(String.valueOf(entry.value()));
    }

    private static String keyOf(int number) {
        return "key-" + number % KEYS;
    }

    @Override
    public synchronized void close() {
        if (producer != null) {
            producer.close(Duration.ZERO);
            producer = null;
        }
    }
}
