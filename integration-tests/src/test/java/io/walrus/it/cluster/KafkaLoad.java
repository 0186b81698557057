package io.walrus.it.cluster;

import static io.walrus.it.kafka.KafkaClients.TIMEOUT;
import static org.apache.kafka.common.protocol.Errors.UNKNOWN_SERVER_ERROR;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.it.kafka.KafkaClients;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.UnknownServerException;

/**
 * An idempotent Kafka producer and a consumer group of each protocol, which run until the load is
 * finished.
 *
 * <p>The value of each record is the offset that it must get, so any gap, duplicate or reordering
 * shows as a difference between the two.
 */
public final class KafkaLoad implements AutoCloseable {
    static final String TOPIC = "orders";
    private static final int PARTITIONS = 3;

    private final KafkaClients kafka;
    private final long pauseNanos;
    private final int inFlightMax;
    private final AtomicLong acknowledged = new AtomicLong();
    private final List<Member> members = List.of(new Member("classic"), new Member("consumer"));
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> tasks = new ArrayList<>();
    private volatile boolean isProducing = true;
    private volatile boolean isConsuming = true;
    private volatile Callable<Boolean> isServerErrorExpected = () -> false;

    /**
     * @param pauseNanos the pause after each round of one record for every partition
     * @param inFlightMax how many records may be unacknowledged after a round
     */
    public KafkaLoad(KafkaClients kafka, long pauseNanos, int inFlightMax) {
        this.kafka = kafka;
        this.pauseNanos = pauseNanos;
        this.inFlightMax = inFlightMax;
    }

    /** Creates the topic with a replica on each of the nodes, and starts the clients. */
    public void start(int nodes) throws Exception {
        kafka.createTopic(TOPIC, PARTITIONS, nodes);
        tasks.add(threads.submit(this::produce));
        members.forEach(member -> tasks.add(threads.submit(member)));
    }

    /** Replaces a consumer that gets {@code UNKNOWN_SERVER_ERROR} while the condition holds. */
    public void expectServerErrorsIf(Callable<Boolean> condition) {
        isServerErrorExpected = condition;
    }

    /** Returns the number of records that every partition has acknowledged. */
    long acknowledged() {
        return acknowledged.get() / PARTITIONS;
    }

    /** Waits until both groups have committed this many new records in each partition. */
    public void awaitProgress(int records) {
        awaitCommitted(acknowledged() + records);
    }

    /** Stops the clients, and checks that the topic has exactly the acknowledged records. */
    public void finish() throws Exception {
        isProducing = false;
        tasks.remove(0).get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        awaitCommitted(acknowledged());
        isConsuming = false;
        for (Future<?> task : tasks) {
            task.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
        for (int partition = 0; partition < PARTITIONS; partition++) {
            assertThat(kafka.readAll(TOPIC, partition))
                    .hasSize((int) acknowledged())
                    .allSatisfy(KafkaLoad::assertAtItsOffset);
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }

    private long produce() throws Exception {
        Queue<Future<RecordMetadata>> inFlight = new ArrayDeque<>();
        // Small batches keep several requests in flight for each partition.
        var producer = kafka.producer(Map.of("batch.size", 200, "delivery.timeout.ms", 600_000));
        try {
            long offset = 0;
            for (; isProducing; offset++) {
                for (int partition = 0; partition < PARTITIONS; partition++) {
                    inFlight.add(
                            producer.send(
                                    new ProducerRecord<>(
                                            TOPIC, partition, null, Long.toString(offset))));
                }
                awaitAcks(inFlight, inFlightMax);
                LockSupport.parkNanos(pauseNanos);
            }
            awaitAcks(inFlight, 0);
            return offset;
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    private void awaitAcks(Queue<Future<RecordMetadata>> inFlight, int remaining) throws Exception {
        while (inFlight.size() > remaining) {
            RecordMetadata ack = inFlight.remove().get();
            assertThat(ack.offset())
                    .as("acknowledged offset in partition %d", ack.partition())
                    .isEqualTo(acknowledged.getAndIncrement() / PARTITIONS);
        }
    }

    private void awaitCommitted(long offset) {
        await().atMost(TIMEOUT)
                .until(
                        () -> {
                            for (Future<?> task : tasks) {
                                if (task.isDone()) {
                                    task.get();
                                }
                            }
                            return members.stream().allMatch(member -> member.hasCommitted(offset));
                        });
    }

    private static void assertAtItsOffset(ConsumerRecord<String, String> record) {
        assertThat(record.value())
                .as("value in partition %d", record.partition())
                .isEqualTo(Long.toString(record.offset()));
    }

    /** The only member of a group that is named after its protocol. */
    private final class Member implements Callable<Member> {
        private final String protocol;
        private final long[] next = new long[PARTITIONS];
        private final AtomicLongArray committed = new AtomicLongArray(PARTITIONS);

        Member(String protocol) {
            this.protocol = protocol;
        }

        boolean hasCommitted(long offset) {
            return IntStream.range(0, PARTITIONS)
                    .allMatch(partition -> committed.get(partition) >= offset);
        }

        @Override
        public Member call() throws Exception {
            while (isConsuming) {
                try {
                    consume();
                } catch (KafkaException failed) {
                    // The classic consumer keeps only the error's message.
                    boolean isServerError =
                            failed instanceof UnknownServerException
                                    || failed.toString().contains(UNKNOWN_SERVER_ERROR.message());
                    if (!isServerError || !isServerErrorExpected.call()) {
                        throw failed;
                    }
                }
            }
            return this;
        }

        private void consume() {
            // Long fetches keep a consumer cheap while it has nothing to read.
            var settings =
                    Map.of(
                            "group.id",
                            protocol,
                            "group.protocol",
                            protocol,
                            "fetch.max.wait.ms",
                            1000);
            try (var consumer = kafka.consumer(settings)) {
                consumer.subscribe(List.of(TOPIC));
                while (isConsuming) {
                    ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(100));
                    records.forEach(this::check);
                    try {
                        consumer.commitSync(records.nextOffsets());
                        records.nextOffsets()
                                .forEach(
                                        (partition, end) ->
                                                committed.set(partition.partition(), end.offset()));
                    } catch (CommitFailedException | RebalanceInProgressException rejoining) {
                        // The member rejoins its group, and reads the uncommitted records again.
                    }
                }
            }
        }

        /**
         * Only records whose commit was not confirmed may be redelivered, and none may be skipped.
         */
        private void check(ConsumerRecord<String, String> record) {
            assertAtItsOffset(record);
            int partition = record.partition();
            assertThat(record.offset())
                    .as("offset in partition %d for group %s", partition, protocol)
                    .isBetween(committed.get(partition), next[partition]);
            next[partition] = record.offset() + 1;
        }
    }
}
