package io.walrus.node.adapter.kafka.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.walrus.node.adapter.kafka.KafkaCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's Java client against three nodes whose segments change their leader after 20 entries. */
@Tag("slow")
final class TransactionApisTest {

    @RegisterExtension
    static final KafkaCluster CLUSTER =
            KafkaCluster.nodes(3).with(options -> options.segmentEntriesMax = 20);

    @Test
    void eachIsolationSeesItsOwnRecordsAcrossRollovers() throws Exception {
        TopicPartition partition = create("mixed");
        var producer = producer("mixed");
        var all = new ArrayList<String>();
        var committed = new ArrayList<String>();
        for (int n = 0; n < 10; n++) {
            producer.beginTransaction();
            for (int i = 0; i < 6; i++) {
                all.add(n + "." + i);
                send(producer, partition, n + "." + i);
            }
            if (n % 2 == 0) {
                producer.commitTransaction();
                committed.addAll(all.subList(6 * n, all.size()));
            } else {
                producer.abortTransaction();
            }
        }

        assertThat(readTo(consumer(partition, "read_committed"), 70)).isEqualTo(committed);
        assertThat(readTo(consumer(partition, "read_uncommitted"), 70)).isEqualTo(all);
        assertThat(describe("mixed").producerEpoch())
                .as("one epoch for each transaction")
                .isEqualTo(10);
    }

    @Test
    void openTransactionHoldsBackOffsetsAndIsDescribed() throws Exception {
        TopicPartition partition = create("open");
        var producer = producer("open");
        CLUSTER.producer().send(new ProducerRecord<>("open", 0, 1_000L, "k", "plain")).get();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("open", 0, 2_000L, "k", "held")).get();

        assertThat(offsets(partition, IsolationLevel.READ_COMMITTED)).containsExactly(1L, 0L, -1L);
        assertThat(offsets(partition, IsolationLevel.READ_UNCOMMITTED)).containsExactly(2L, 1L, 1L);
        TransactionDescription open = describe("open");
        assertThat(open.state()).isEqualTo(TransactionState.ONGOING);
        assertThat(open.topicPartitions()).containsExactly(partition);
        Admin admin = CLUSTER.admin();
        assertThat(
                        admin.describeProducers(List.of(partition))
                                .partitionResult(partition)
                                .get()
                                .activeProducers())
                .extracting(
                        state -> state.producerId(), state -> state.currentTransactionStartOffset())
                .containsExactly(tuple(open.producerId(), OptionalLong.of(1)));
        var ongoing =
                new ListTransactionsOptions()
                        .filterProducerIds(List.of(open.producerId()))
                        .filterStates(List.of(TransactionState.ONGOING));
        assertThat(admin.listTransactions(ongoing).all().get())
                .extracting(TransactionListing::transactionalId)
                .containsExactly("open");

        producer.commitTransaction();

        assertThat(readTo(consumer(partition, "read_committed"), 3))
                .containsExactly("plain", "held");
        assertThat(offsets(partition, IsolationLevel.READ_COMMITTED)).containsExactly(3L, 1L, 1L);
        assertThat(admin.listTransactions(ongoing).all().get()).isEmpty();
        assertThatThrownBy(() -> describe("absent"))
                .hasCauseInstanceOf(TransactionalIdNotFoundException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void offsetsOfAMemberFollowTheOutcome(String protocol) throws Exception {
        TopicPartition partition = create(protocol);
        send(CLUSTER.producer(), partition, "input");
        var consumer =
                CLUSTER.consumer(
                        "group.id",
                        protocol,
                        "group.protocol",
                        protocol,
                        "enable.auto.commit",
                        false);
        consumer.subscribe(List.of(protocol));
        Awaitility.await()
                .pollInSameThread()
                .until(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty());
        var producer = producer(protocol);

        producer.beginTransaction();
        producer.sendOffsetsToTransaction(
                Map.of(partition, new OffsetAndMetadata(1)), consumer.groupMetadata());
        producer.commitTransaction();
        producer.beginTransaction();
        producer.sendOffsetsToTransaction(
                Map.of(partition, new OffsetAndMetadata(2)), consumer.groupMetadata());
        producer.abortTransaction();

        assertThat(consumer.committed(Set.of(partition)))
                .containsEntry(partition, new OffsetAndMetadata(1));
    }

    @Test
    void newProducerFencesTheOldOneAndAbortsItsTransaction() throws Exception {
        TopicPartition partition = create("fenced");
        var zombie = producer("fenced");
        zombie.beginTransaction();
        send(zombie, partition, "old");
        var successor = producer("fenced");
        successor.beginTransaction();
        send(successor, partition, "new");

        assertThatThrownBy(zombie::commitTransaction).isInstanceOf(ProducerFencedException.class);
        successor.commitTransaction();
        assertThat(readTo(consumer(partition, "read_committed"), 4)).containsExactly("new");
    }

    private static TopicPartition create(String topic) throws Exception {
        CLUSTER.admin().createTopics(List.of(new NewTopic(topic, 1, (short) 3))).all().get();
        return new TopicPartition(topic, 0);
    }

    private static KafkaProducer<String, String> producer(String id) {
        var producer = CLUSTER.producer("transactional.id", id);
        producer.initTransactions();
        return producer;
    }

    private static void send(
            KafkaProducer<String, String> producer, TopicPartition partition, String value)
            throws Exception {
        producer.send(new ProducerRecord<>(partition.topic(), value)).get();
    }

    private static KafkaConsumer<String, String> consumer(
            TopicPartition partition, String isolation) {
        var consumer =
                CLUSTER.consumer("isolation.level", isolation, "max.partition.fetch.bytes", 90);
        consumer.assign(List.of(partition));
        return consumer;
    }

    private static List<String> readTo(KafkaConsumer<String, String> consumer, long position) {
        var values = new ArrayList<String>();
        Awaitility.await()
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .until(
                        () -> {
                            consumer.poll(Duration.ofMillis(100))
                                    .forEach(record -> values.add(record.value()));
                            return consumer.position(consumer.assignment().iterator().next())
                                    >= position;
                        });
        return values;
    }

    /** The end, the record with the latest timestamp, and the first one from the time 1,500. */
    private static List<Long> offsets(TopicPartition partition, IsolationLevel isolation)
            throws Exception {
        Admin admin = CLUSTER.admin();
        var offsets = new ArrayList<Long>();
        for (OffsetSpec spec :
                List.of(
                        OffsetSpec.latest(),
                        OffsetSpec.maxTimestamp(),
                        OffsetSpec.forTimestamp(1_500))) {
            offsets.add(
                    admin.listOffsets(Map.of(partition, spec), new ListOffsetsOptions(isolation))
                            .partitionResult(partition)
                            .get()
                            .offset());
        }
        return offsets;
    }

    private static TransactionDescription describe(String id) throws Exception {
        return CLUSTER.admin().describeTransactions(List.of(id)).description(id).get();
    }
}
