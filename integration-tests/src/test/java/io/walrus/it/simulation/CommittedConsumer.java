package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.walrus.protocol.Partition;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.requests.FetchResponse;

/** A Kafka consumer that reads one partition with {@code read_committed}. */
final class CommittedConsumer {

    private final KafkaPorts ports;
    private final String topic;
    private final int partition;
    private final Consumer<Record> handler;
    private long position;

    /** The position takes account of the writes that were lost before this moment. */
    private long positionMoment;

    CommittedConsumer(KafkaPorts ports, String topic, int partition, Consumer<String> values) {
        this(
                ports,
                topic,
                partition,
                0,
                record -> values.accept(StandardCharsets.UTF_8.decode(record.value()).toString()));
    }

    CommittedConsumer(
            KafkaPorts ports,
            String topic,
            int partition,
            long position,
            Consumer<Record> handler) {
        this.position = position;
        this.positionMoment = ports.cluster.time.moment();
        this.ports = ports;
        this.topic = topic;
        this.partition = partition;
        this.handler = handler;
    }

    long position() {
        return position;
    }

    /** Sends one Fetch, and completes with whether the position has advanced. */
    Future<Boolean> fetch(Machine through, int bytesMax) {
        // Later records reuse the offsets of lost ones, so the consumer moves back to them.
        position = Math.min(position, firstLost());
        positionMoment = ports.cluster.time.moment();
        long from = position;
        var wanted =
                new FetchRequestData.FetchPartition()
                        .setPartition(partition)
                        .setFetchOffset(from)
                        .setPartitionMaxBytes(bytesMax);
        var request =
                new FetchRequestData()
                        .setMinBytes(1)
                        .setMaxWaitMs(200)
                        .setIsolationLevel(IsolationLevel.READ_COMMITTED.id());
        request.topics()
                .add(
                        new FetchRequestData.FetchTopic()
                                .setTopic(topic)
                                .setPartitions(List.of(wanted)));
        KafkaLink link = ports.connect(through.id);
        if (ports.cluster.batches.chooses()) {
            // Sarama has every codec, and any node serves it.
            link.as(KafkaLink.SARAMA);
        }
        return link.send(request, 12, FetchResponseData.class)
                .andThen(answered -> link.close())
                .map(
                        reply -> {
                            reply.filter(any -> firstLost() >= from)
                                    .ifPresent(
                                            found ->
                                                    found.responses()
                                                            .forEach(
                                                                    one ->
                                                                            handle(
                                                                                    one.partitions()
                                                                                            .get(
                                                                                                    0))));
                            return position > from;
                        });
    }

    private long firstLost() {
        return ports.cluster.lostWrites.firstOffsetSince(
                new Partition(topic, partition).storedName(), positionMoment);
    }

    private void handle(FetchResponseData.PartitionData data) {
        for (var batch : FetchResponse.recordsOrFail(data).batches()) {
            for (var record : batch) {
                if (!batch.isControlBatch() && record.offset() >= position) {
                    handler.accept(record);
                }
            }
            position = Math.max(position, batch.nextOffset());
        }
    }
}
