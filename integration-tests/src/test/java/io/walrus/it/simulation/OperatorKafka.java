package io.walrus.it.simulation;

import static io.walrus.it.simulation.Script.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.it.simulation.PartitionModel.Slot;
import io.walrus.protocol.TopicRecord;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.record.internal.Record;

/** The Kafka producer and consumer of an operator's topic. */
final class OperatorKafka {

    private final Operator operator;
    private final Cluster cluster;
    private final KafkaPorts ports;

    OperatorKafka(Operator operator) {
        this.operator = operator;
        this.cluster = operator.clients.cluster;
        this.ports = new KafkaPorts(cluster);
        operator.awaitChange();
    }

    /** Returns false if the records need a native append, or were chosen for one. */
    boolean tryAppend(PartitionModel partition, List<Slot> slots) {
        List<TopicRecord> records = slots.stream().map(slot -> slot.record).toList();
        if (records.stream().anyMatch(record -> record.key() == null)
                || !cluster.batches.chooses()) {
            return false;
        }
        var request =
                KafkaWriter.request(
                        TOPIC,
                        partition.index,
                        KafkaWriter.encode(
                                records,
                                KafkaWriter.Numbers.NONE,
                                cluster.batches.kafkaCompression()));
        ProduceResponseData reply =
                operator.clients
                        .await(
                                ports.call(
                                        cluster.anyMachine().id,
                                        request,
                                        12,
                                        ProduceResponseData.class))
                        .orElseThrow();
        assertThat(reply.responses().iterator().next().partitionResponses().get(0).baseOffset())
                .as("the offset in %s", reply)
                .isEqualTo(slots.get(0).offset);
        return true;
    }

    /** Reads a partition from any offset, which may be inside a batch. */
    void consume() {
        PartitionModel partition = operator.oneOf(operator.partitions);
        int from =
                operator.time.between(
                        partition.start(), (partition.start() + partition.stable()) / 2);
        operator.note("Kafka's consumer reads %s from %d".formatted(partition.name, from));
        List<Slot> expected = partition.readable(from);
        List<Slot> found = new ArrayList<>();
        var consumer =
                new CommittedConsumer(
                        ports,
                        TOPIC,
                        partition.index,
                        from,
                        record -> found.add(slotOf(record, partition)));
        for (int tries = 0; tries < 200 && consumer.position() < partition.stable(); tries++) {
            operator.clients.await(
                    consumer.fetch(cluster.anyMachine(), operator.oneOf(List.of(200, 1 << 20))));
        }
        operator.compare();
        // Retention may have overtaken the consumer.
        if (consumer.position() >= partition.start()) {
            Operator.assertEntries(found, expected);
        }
    }

    private static Slot slotOf(Record record, PartitionModel partition) {
        Slot slot = partition.slots.get((int) record.offset());
        TopicRecord read = KafkaReader.decode(record);
        assertThat(read.value()).isEqualTo(slot.record.value());
        if (slot.record.key() != null) {
            assertThat(read).isEqualTo(slot.record);
        }
        return slot;
    }
}
