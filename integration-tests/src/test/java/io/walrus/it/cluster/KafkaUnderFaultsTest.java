package io.walrus.it.cluster;

import static io.walrus.it.kafka.KafkaClients.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.it.kafka.KafkaClients;
import io.walrus.it.process.NodesUnderTest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills leaders and wipes a disk under an idempotent Kafka producer and two consumer groups.
 *
 * <p>The value of each record is the offset that it must get, so any gap, duplicate or reordering
 * shows as a difference between the two.
 */
@Tag("exhaustive")
@Tag("slow")
class KafkaUnderFaultsTest {
    private static final String TOPIC = "orders";
    private static final int NODES = 3;
    private static final int PARTITIONS = 3;
    private static final int SEGMENT_ENTRIES = 100;
    private static final int IN_FLIGHT_MAX = 60;
    private static final long PAUSE_NANOS = 3_000_000;

    /**
     * An active group would hide a lost commit with its next one, so these commit and then rest.
     */
    private static final List<String> IDLE_GROUPS =
            IntStream.range(0, 8).mapToObj(n -> "idle-" + n).toList();

    private final AtomicLong acknowledged = new AtomicLong();
    private final List<Member> members = List.of(new Member("classic"), new Member("consumer"));
    private final List<Future<?>> tasks = new ArrayList<>();
    private volatile boolean isProducing = true;
    private volatile boolean isConsuming = true;

    @Test
    void recordsAndCommitsSurviveKilledLeadersAndAWipedDisk(
            @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path dir) throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        try (var cluster =
                FaultyCluster.startWithKafka(
                        NODES, dir, NodesUnderTest.smallSegments(SEGMENT_ENTRIES, 10_000))) {
            var kafka = new KafkaClients(cluster.kafkaBootstrapServers());
            kafka.createTopic(TOPIC, PARTITIONS, NODES);
            Future<Long> producer = threads.submit(() -> produce(kafka));
            tasks.add(producer);
            members.forEach(member -> tasks.add(threads.submit(() -> member.consume(kafka))));
            awaitProgress();

            try (Admin admin = kafka.admin()) {
                crash(cluster, admin, () -> leader(admin), false);
                crash(cluster, admin, () -> coordinator(admin, "classic"), true);
            }

            isProducing = false;
            long sent = producer.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            awaitCommitted(sent);
            isConsuming = false;
            for (Future<?> task : tasks) {
                task.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            }
            for (int partition = 0; partition < PARTITIONS; partition++) {
                assertThat(kafka.readAll(TOPIC, partition))
                        .hasSize((int) sent)
                        .allSatisfy(KafkaUnderFaultsTest::assertAtItsOffset);
            }
            cluster.passed();
        } finally {
            threads.shutdownNow();
        }
    }

    /** Kills a node, checks that the others continue without it, and starts it again. */
    private void crash(
            FaultyCluster cluster, Admin admin, Callable<Integer> chooseVictim, boolean wipesDisk)
            throws Exception {
        var commit =
                Map.of(
                        new TopicPartition(TOPIC, 0),
                        new OffsetAndMetadata(acknowledged.get() / PARTITIONS));
        for (String group : IDLE_GROUPS) {
            admin.alterConsumerGroupOffsets(group, commit).all().get();
        }
        int victim =
                await().atMost(TIMEOUT)
                        .ignoreExceptions()
                        .until(chooseVictim, cluster.ids()::contains);
        cluster.kill(victim);
        if (wipesDisk) {
            cluster.wipe(victim);
        }
        awaitProgress();
        cluster.launch(victim);
        cluster.awaitReady(victim);
        cluster.awaitVoters();
        awaitProgress();
        for (String group : IDLE_GROUPS) {
            assertThat(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get())
                    .as(group)
                    .isEqualTo(commit);
        }
    }

    /** Sends until it is stopped, and returns the number of records in each partition. */
    private long produce(KafkaClients kafka) throws Exception {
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
                awaitAcks(inFlight, IN_FLIGHT_MAX);
                LockSupport.parkNanos(PAUSE_NANOS);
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

    /**
     * Waits until both groups have committed a segment's worth of new records in each partition.
     */
    private void awaitProgress() {
        awaitCommitted(acknowledged.get() / PARTITIONS + SEGMENT_ENTRIES);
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

    private static int leader(Admin admin) throws Exception {
        return Objects.requireNonNull(
                        admin.describeTopics(List.of(TOPIC)).topicNameValues().get(TOPIC))
                .get()
                .partitions()
                .get(0)
                .leader()
                .id();
    }

    private static int coordinator(Admin admin, String group) throws Exception {
        return Objects.requireNonNull(
                        admin.describeConsumerGroups(List.of(group)).describedGroups().get(group))
                .get()
                .coordinator()
                .id();
    }

    private static void assertAtItsOffset(ConsumerRecord<String, String> record) {
        assertThat(record.value())
                .as("value in partition %d", record.partition())
                .isEqualTo(Long.toString(record.offset()));
    }

    /** The only member of a group that is named after its protocol. */
    private final class Member {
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

        void consume(KafkaClients kafka) {
            try (var consumer =
                    kafka.consumer(Map.of("group.id", protocol, "group.protocol", protocol))) {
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
